"""The settings as the API shows them: with the origin of each value, and without secrets."""

from collections.abc import Mapping, Sequence
from functools import reduce
from typing import Literal, TypedDict

from provd.admin.settings import keys
from provd.admin.settings.own_address import own_addresses, url_at
from provd.admin.settings.sealing import masked
from provd.config.provisioning import show_value
from provd.parts import Parts
from provd.web.admin.running import reload_blocker


class SettingView(TypedDict):
    key: str
    value: object
    """Each secret is `***`. Of a server type or notification target in a file, it is a summary."""
    source: Literal["file", "stored", "default"]
    file: str
    """The file that sets it, so that it cannot be changed here. Empty: there is none."""
    version: str
    """Changes with the stored value. It is for `If-Match`."""


class OwnAddressView(TypedDict):
    interface: str
    subnet: str
    public_url: str


class SettingsView(TypedDict):
    settings: Sequence[SettingView]
    network_confirmed: bool
    """False: provd answers no DHCP request, because nobody has decided about PXE boot."""
    public_url_outdated: bool
    """It has an address that provd's machine no longer has. Confirming the network replaces it."""
    proposal: Mapping[str, str]
    """What provd proposes for the network, by key."""
    addresses: Sequence[OwnAddressView]
    """Those of provd's machine, the most likely one first."""
    pending: Sequence[str]
    """The saved keys that apply as soon as nothing is running."""
    waiting_for: str
    """What the pending keys wait for."""


def settings_view(parts: Parts) -> SettingsView:
    """Return all settings as JSON, with the proposed network and the changes that are not applied yet."""
    settings = parts.admin.settings
    config = parts.admin.settings.wanted
    names = [
        *keys.KEYS,
        *(f"{keys.SERVER_TYPES}.{key}" for key in parts.server_types.current),
        *(f"{keys.NOTIFY}.{name}" for name in config.notify),
    ]
    waiting_for = reload_blocker(parts) if settings.pending else ""
    return {
        "settings": [setting_view(parts, key) for key in names],
        "network_confirmed": config.network_confirmed,
        "public_url_outdated": settings.is_url_outdated,
        "proposal": settings.proposed_network(),
        "addresses": [
            {
                "interface": own.interface,
                "subnet": str(own.address.network),
                "public_url": url_at(config, own),
            }
            for own in own_addresses()
        ],
        "pending": settings.pending if waiting_for else [],
        "waiting_for": waiting_for,
    }


def setting_view(parts: Parts, key: str) -> SettingView:
    """Return a setting as JSON: its value without secrets, and its source (file, stored or default)."""
    file = parts.admin.settings.file_of(key)
    stored = parts.admin.settings.stored
    if keys.is_named(key):
        value = _summary(parts, key) if file else masked(key, stored[key])
    else:
        value = show_value(None, None, reduce(getattr, keys.path_of(key), parts.admin.settings.wanted))
    source: Literal["file", "stored", "default"]
    if file:
        source = "file"
    elif key in stored:
        source = "stored"
    else:
        source = "default"
    return {
        "key": key,
        "value": value,
        "source": source,
        "file": file,
        "version": parts.admin.settings.version(key),
    }


def _summary(parts: Parts, key: str) -> dict[str, object]:
    """Return only the harmless fields of a server type or notification target that a file defines.

    Commands and URLs in a file can have secrets that provd cannot recognize.
    """
    section, name = keys.path_of(key)
    if section == keys.NOTIFY:
        return {"events": list(parts.config.notify[name].events)}
    server_type = parts.server_types.current[name]
    return {
        "display_name": server_type.display_name,
        "boot_disk": server_type.boot_disk,
        "hostname_prefix": server_type.hostname_prefix,
        "power": [{"driver": driver.driver} for driver in server_type.power],
    }
