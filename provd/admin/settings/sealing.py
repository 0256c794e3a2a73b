"""The secrets in settings: sealed in the database, and *** everywhere else."""

import json
from collections.abc import Iterable, Iterator
from copy import deepcopy
from typing import Any

from provd.admin.settings.keys import NOTIFY, SECRETS, SERVER_TYPES, path_of
from provd.domain.errors import Problem, StoreError
from provd.domain.text.input_parser import KeyPath
from provd.store.admin.settings import StoredSetting, seal_context
from provd.system.keys import Seal

MASK = "***"


def _places(key: str, value: object) -> Iterator[tuple[KeyPath, dict[str, Any], str]]:
    """Each secret of a mapping: the path of the mapping that has it, that mapping, and its name."""
    if not isinstance(value, dict):
        return
    found: list[tuple[KeyPath, object, str]] = []
    if path_of(key)[0] == NOTIFY:
        found = [((), value, name) for name in ("url", "webhook", "secret")]
    elif path_of(key)[0] == SERVER_TYPES:
        drivers = value["power"] if isinstance(value.get("power"), list) else []
        found = [(("power", number), driver, "password") for number, driver in enumerate(drivers)]
        found.append((("profile",), value.get("profile"), "subscription_key"))
    yield from ((path, one, name) for path, one, name in found if isinstance(one, dict) and one.get(name))


def secrets_in(key: str, value: object) -> list[str]:
    if key in SECRETS and isinstance(value, str):
        return [value]
    return [str(holder[name]) for _, holder, name in _places(key, value)]


def masked(key: str, value: object) -> object:
    if key in SECRETS:
        return MASK
    value = deepcopy(value)
    for _, holder, name in _places(key, value):
        holder[name] = MASK
    return value


def without_secrets(key: str, value: object) -> object:
    """None if nothing is left that works."""
    if key in SECRETS or path_of(key)[0] == NOTIFY:
        return None
    value = deepcopy(value)
    for _, holder, name in _places(key, value):
        del holder[name]
    return value


def restore_secrets(key: str, value: object, old: object) -> list[Problem]:
    """Replace each *** in `value` with the secret in `old`. Returns those that have to be entered again.

    A power password is kept only for an unchanged driver, so that it is never sent to another address.
    """

    def identity(holder: dict[str, Any], name: str) -> object:
        return (name, {**holder, name: ""} if name == "password" else None)

    known = [(identity(holder, name), holder[name]) for _, holder, name in _places(key, old)]
    problems: list[Problem] = []
    for path, holder, name in _places(key, value):
        if holder[name] == MASK:
            holder[name] = next((secret for one, secret in known if one == identity(holder, name)), None)
            if holder[name] is None:
                problems.append(((*path_of(key), *path, name), "must be entered again"))
    return problems


def seal_setting(key: str, value: object, seal: Seal) -> StoredSetting:
    if (shown := masked(key, value)) == value:
        return StoredSetting(key, value)
    return StoredSetting(key, shown, seal.seal(json.dumps(value).encode(), seal_context(key)))


def open_setting(row: StoredSetting, seal: Seal | None) -> object:
    """None if it has secrets that do not open."""
    if row.sealed is None:
        return row.value
    try:
        return json.loads(seal.open(row.sealed, seal_context(row.key))) if seal is not None else None
    except StoreError:
        return None


def open_settings(rows: Iterable[StoredSetting], seal: Seal | None) -> dict[str, object]:
    """Secrets that do not open are left out."""
    opened = ((row, open_setting(row, seal)) for row in rows)
    values = {
        row.key: without_secrets(row.key, row.value) if value is None else value for row, value in opened
    }
    return {key: value for key, value in values.items() if value is not None}
