"""Writes the stored settings as the YAML files that provd reads, without their secrets."""

from enum import StrEnum
from typing import Any

import yaml

from provd.admin.settings.keys import SERVER_TYPES, Values, path_of
from provd.admin.settings.sealing import masked, without_secrets


class ConfigFile(StrEnum):
    PROVISIONING = "provisioning.yaml"
    SERVER_TYPES = "server-types.yaml"


def export(stored: Values, file: ConfigFile) -> str:
    """Return the stored settings that belong in `file` as YAML text.

    Secrets are left out, and comments say which.
    """
    has_types = file is ConfigFile.SERVER_TYPES
    document: dict[str, Any] = {SERVER_TYPES: {}} if has_types else {}
    notes = ["The settings that were stored in provd. A value in this file wins over the stored one."]
    for key, value in sorted(stored.items()):
        section, *inner = path_of(key)
        if (section == SERVER_TYPES) != has_types:
            continue
        if (public := without_secrets(key, value)) is None:
            notes.append(f"{key} is left out, because it is secret. The stored value still applies.")
            continue
        if masked(key, value) != value:
            notes.append(f"{key} is without its secrets. Add each password_file and subscription_key.")
        parent = document.setdefault(section, {}) if inner else document
        parent[path_of(key)[-1]] = public
    comment = "".join(f"# {note}\n" for note in notes)
    return comment + yaml.safe_dump(document, sort_keys=False, allow_unicode=True, width=1000)
