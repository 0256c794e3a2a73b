"""The secrets in settings: sealed in the database, and *** everywhere else."""

import json
from collections.abc import Iterable, Iterator
from copy import deepcopy
from typing import Any

from provd.admin.settings.keys import NOTIFY, SECRETS, SERVER_TYPES, path_of
from provd.domain.errors import Problem, StoreError
from provd.domain.text.input_parser import KeyPath
from provd.domain.text.secrets import MASK
from provd.store.admin.settings import StoredSetting, seal_context
from provd.system.keys import Seal


def _secret_fields(key: str, value: object) -> Iterator[tuple[KeyPath, dict[str, Any], str]]:
    """Yield where a notification target or server type has a secret: the path of the mapping that holds it,
    that mapping, and its name there.
    """
    if not isinstance(value, dict):
        return
    candidates: list[tuple[KeyPath, object, str]] = []
    if path_of(key)[0] == NOTIFY:
        candidates = [((), value, name) for name in ("url", "webhook", "secret")]
    elif path_of(key)[0] == SERVER_TYPES:
        drivers = value["power"] if isinstance(value.get("power"), list) else []
        candidates = [(("power", number), driver, "password") for number, driver in enumerate(drivers)]
        candidates.append((("profile",), value.get("profile"), "subscription_key"))
    yield from (
        (path, holder, name)
        for path, holder, name in candidates
        if isinstance(holder, dict) and holder.get(name)
    )


def secrets_in(key: str, value: object) -> list[str]:
    """Return the secrets that the value of this setting contains, in plain text."""
    if key in SECRETS and isinstance(value, str):
        return [value]
    return [str(holder[name]) for _, holder, name in _secret_fields(key, value)]


def masked(key: str, value: object) -> object:
    """Return a copy of the setting's value with *** in place of each secret."""
    if key in SECRETS:
        return MASK
    value = deepcopy(value)
    for _, holder, name in _secret_fields(key, value):
        holder[name] = MASK
    return value


def without_secrets(key: str, value: object) -> object:
    """Return a copy of the setting's value without its secrets, or None if it is useless without them."""
    if key in SECRETS or path_of(key)[0] == NOTIFY:
        return None
    value = deepcopy(value)
    for _, holder, name in _secret_fields(key, value):
        del holder[name]
    return value


def restore_secrets(key: str, value: object, old: object) -> list[Problem]:
    """Replace each *** in `value` with the secret in `old`. Returns those that have to be entered again.

    A power password is kept only for an unchanged driver, so that it is never sent to another address.
    """

    def identity(holder: dict[str, Any], name: str) -> object:
        """Return what must match to keep an old secret: its name and, for a password, its driver settings."""
        return (name, {**holder, name: ""} if name == "password" else None)

    known = [(identity(holder, name), holder[name]) for _, holder, name in _secret_fields(key, old)]
    problems: list[Problem] = []
    for path, holder, name in _secret_fields(key, value):
        if holder[name] == MASK:
            holder[name] = next(
                (secret for known_as, secret in known if known_as == identity(holder, name)), None
            )
            if holder[name] is None:
                problems.append(((*path_of(key), *path, name), "must be entered again"))
    return problems


def seal_setting(key: str, value: object, seal: Seal) -> StoredSetting:
    """Return the database row for a setting.

    If it has secrets, the row holds a masked value and the encrypted whole.
    """
    if (shown := masked(key, value)) == value:
        return StoredSetting(key, value)
    return StoredSetting(key, shown, seal.seal(json.dumps(value).encode(), seal_context(key)))


def open_setting(row: StoredSetting, seal: Seal | None) -> object:
    """Return the value of a stored setting with its secrets, or None if they cannot be decrypted."""
    if row.sealed is None:
        return row.value
    try:
        return json.loads(seal.open(row.sealed, seal_context(row.key))) if seal is not None else None
    except StoreError:
        return None


def open_settings(rows: Iterable[StoredSetting], seal: Seal | None) -> dict[str, object]:
    """Return the values of the stored settings by key.

    Secrets that cannot be decrypted are left out, and so is a setting that is useless without them.
    """
    opened = ((row, open_setting(row, seal)) for row in rows)
    values = {
        row.key: without_secrets(row.key, row.value) if value is None else value for row, value in opened
    }
    return {key: value for key, value in values.items() if value is not None}
