"""Which keys provd stores, and when a change takes effect.

A key is a path in the YAML files, such as `install.domain`. A server type and a notification target are each
one key with a mapping as its value: `server_types.compute`, `notify.phone`.
"""

import difflib
from collections.abc import Mapping

Values = Mapping[str, object]
"""The values of settings by key, as JSON data."""

PUBLIC_URL = "server.public_url"
ROOT_HASH = "credentials.root_password_hash"
HEARTBEAT_URL = "heartbeat.url"
SECRETS = (ROOT_HASH, HEARTBEAT_URL)
NETWORK_BOOT = ("pxe.enabled", "pxe.interface", "pxe.subnet")
SERVER_TYPES = "server_types"
NOTIFY = "notify"

SSH_PORT = "ssh.port"
AT_ONCE = (
    ROOT_HASH,
    "credentials.root_ssh_keys",
    *(f"install.{name}" for name in ("domain", "country", "keyboard", "timezone", "mailto")),
    "install.filesystem",
    "install.raid",
    "identity",
    "proxmox.sign_in",
    HEARTBEAT_URL,
)
"""The keys that apply as soon as they are saved, as server types and notification targets do."""
WHEN_IDLE = (
    *NETWORK_BOOT,
    "pxe.unknown",
    PUBLIC_URL,
    "server.allowed_hosts",
    "proxmox.drain",
    "proxmox.own_guest",
    "proxmox.iso_mirror",
    "proxmox.api_port",
    "ssh.user",
    SSH_PORT,
)
"""The keys for which the daemon builds its parts again, as soon as nothing is running."""
KEYS = (*WHEN_IDLE, *AT_ONCE)
"""The keys that provd stores.

All others name files, open ports, weaken the sign-in or send credentials elsewhere.
"""

LISTS = ("server.allowed_hosts", "credentials.root_ssh_keys")

TOGETHER = (NETWORK_BOOT, ("install.filesystem", "install.raid"))
"""Groups of keys. A file that sets one key of a group decides all of them, so that stored values cannot
change its meaning.
"""


def path_of(key: str) -> tuple[str, ...]:
    """Split a key at its first dot into section and name. The name of a server type can have more dots."""
    return tuple(key.split(".", 1))


def group_of(key: str) -> tuple[str, ...]:
    """Return the group in `TOGETHER` that contains the key, or a group of only that key."""
    return next((group for group in TOGETHER if key in group), (key,))


def is_named(key: str) -> bool:
    """Whether the key is that of a server type or a notification target."""
    return key.startswith((f"{SERVER_TYPES}.", f"{NOTIFY}."))


def named(values: Values, section: str) -> dict[str, object]:
    """Return the values in one section, such as the server types or the notification targets, by name."""
    return {path_of(key)[1]: value for key, value in values.items() if key.startswith(f"{section}.")}


def why_not_stored(key: str) -> str:
    """Return why provd does not store this key, with a hint, or an empty text if it does."""
    if key in KEYS or is_named(key):
        return ""
    close = difflib.get_close_matches(key[:64], KEYS, n=1, cutoff=0.85)
    hint = f"did you mean {close[0]}?" if close else "other keys are only possible in provisioning.yaml"
    return f"is not a setting that provd stores; {hint}"
