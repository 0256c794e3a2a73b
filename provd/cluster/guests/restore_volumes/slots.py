"""Tells which volume in a backup belongs to which volume of today. A disk can have changed its slot."""

import re
from collections.abc import Callable, Mapping

from provd.domain.guests.condition import Backup, SavedVolume
from provd.proxmox.read.backups import BackupContent, ListedBackup
from provd.proxmox.read.guest_config import GuestConfig, Volume
from provd.proxmox.read.guests import StoredGuest

_FIXED = re.compile(r"rootfs|efidisk0|tpmstate0")


def is_cloud_init(volume: Volume) -> bool:
    return re.search(r"[:/]vm-\d+-cloudinit(\.\w+)?$", volume.name) is not None


def backup_of(guest: StoredGuest, listed: ListedBackup, content: BackupContent) -> Backup:
    """Describe a backup with each of its volumes matched to the key that this disk has in the guest today."""
    slots = _slots(guest, content.config)
    volumes = tuple(
        SavedVolume(
            key=volume.key,
            slot=slots.get(volume.key, ""),
            storage=volume.storage,
            size=volume.size,
            path=_path(content.config, volume),
            is_held=volume.key in content.holds,
            is_cloud_init=is_cloud_init(volume),
        )
        for volume in content.config.volumes()
    )
    holds = frozenset(slots[key] for key in content.holds & slots.keys())
    return Backup(listed.volume, listed.at, holds, volumes, listed.size, listed.time_range)


def _path(config: GuestConfig, volume: Volume) -> str:
    """Return the path at which a container mounts this volume, or "" if it has no `mp` option."""
    return config.options(volume.key).get("mp", "")


def _slots(guest: StoredGuest, saved: GuestConfig) -> Mapping[str, str]:
    """Map each disk key of the backup to the key that this disk has today, by path, name, key and size.

    A name alone is weak evidence, because a restore numbers disks anew.
    """
    today = guest.config
    is_machine = guest.kind == "qemu"
    in_both = saved.settings.keys() & today.settings.keys()
    signs: list[Callable[[Volume, Volume], bool]] = [
        lambda old, new: not is_machine and _path(saved, old).strip("/") == _path(today, new).strip("/"),
        lambda old, new: old.name == new.name and old.key == new.key,
        lambda old, new: old.name == new.name and not {old.key, new.key} <= in_both,
        lambda old, new: is_machine and (old.key, old.size) == (new.key, new.size),
        lambda old, new: old.name == new.name,
        lambda old, new: is_machine and old.key == new.key,
    ]
    pairs = [
        (old, new)
        for old in saved.volumes()
        if not old.is_cdrom and not old.key.startswith("unused")
        for new in guest.disks
        if old.key == new.key or not (_FIXED.fullmatch(old.key) or _FIXED.fullmatch(new.key))
    ]
    slots: dict[str, str] = {}
    for sign in signs:
        for old, new in pairs:
            if old.key not in slots and new.key not in slots.values() and sign(old, new):
                slots[old.key] = new.key
    return slots
