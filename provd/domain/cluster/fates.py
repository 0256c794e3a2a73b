"""What has become of each guest of a dead member."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from enum import Enum, StrEnum, auto

from attrs import frozen

from provd.domain.text.wording import duration


class Fate(StrEnum):
    """The best one that applies counts."""

    RECOVERED = "recovered"
    """HA runs it on another member."""
    MOVED = "moved"
    """It has left the member in another way since the snapshot."""
    SHARED = "shared"
    KEPT_DISK = "kept_disk"
    REPLICA = "replica"
    BACKUP = "backup"
    UNKNOWN = "unknown"
    LOST = "lost"


class Place(Enum):
    """Where a disk of a guest is."""

    SHARED = auto()
    DATA_DISK = auto()
    SYSTEM_DISK = auto()
    MISSING_DISK = auto()
    """A data disk that the new machine does not have."""
    UNKNOWN = auto()


@frozen
class Backup:
    volume: str
    at: datetime


@frozen
class Replica:
    node: str
    at: datetime


@frozen(kw_only=True)
class GuestRemains:
    vmid: int
    kind: str
    """`qemu` or `lxc`."""
    name: str = ""
    places: Mapping[str, Place]
    """By the key of each disk, like `scsi0`."""
    moved_to: str = ""
    """The member that has its configuration now, if that is not the dead one."""
    runs: bool = False
    ha_state: str = ""
    """Empty: it is no HA service."""
    replica: Replica | None = None
    backup: Backup | None = None
    unsearched: Sequence[str] = ()
    """Storages and members on which provd could not look for a copy."""


@frozen(kw_only=True)
class GuestFate:
    vmid: int
    kind: str
    name: str
    fate: Fate
    message: str
    backup: Backup | None = None
    """The one that provd can restore."""

    @property
    def label(self) -> str:
        return f"{self.vmid} {self.name}".rstrip()


_GONE = {
    Place.SYSTEM_DISK: "on the old system disk",
    Place.MISSING_DISK: "on a disk that has not moved along",
}


def fate_of(guest: GuestRemains, at: datetime) -> GuestFate:
    fate, message = _elsewhere(guest) or _by_disks(guest, at)
    all_gone = set(guest.places.values()) == {Place.SYSTEM_DISK}
    can_restore = fate is Fate.BACKUP and all_gone and not guest.moved_to
    if fate is Fate.BACKUP and not can_restore:
        message += " Restore it in Proxmox VE, where you can choose its disks and storage."
    if guest.moved_to and fate not in (Fate.RECOVERED, Fate.MOVED):
        message = f"HA has moved only its configuration to {guest.moved_to}. {message}"
    return GuestFate(
        vmid=guest.vmid,
        kind=guest.kind,
        name=guest.name,
        fate=fate,
        message=message,
        backup=guest.backup if can_restore else None,
    )


def _elsewhere(guest: GuestRemains) -> tuple[Fate, str] | None:
    """HA also moves a guest whose disks stay behind. Then it does not run."""
    node = guest.moved_to
    if not node:
        return None
    if not guest.ha_state:
        return Fate.MOVED, f"It is on {node}."
    has_replica = guest.replica is not None and guest.replica.node == node
    if guest.runs or has_replica or set(guest.places.values()) <= {Place.SHARED}:
        state = "runs" if guest.runs else f"does not run (HA state: {guest.ha_state})"
        return Fate.RECOVERED, f"HA has recovered it on {node}, where it {state}."
    return None


def _by_disks(guest: GuestRemains, at: datetime) -> tuple[Fate, str]:
    def age(moment: datetime) -> str:
        return duration(max(60, round((at - moment).total_seconds() / 60) * 60))

    places = set(guest.places.values())
    if places <= {Place.SHARED}:
        return Fate.SHARED, "It is intact on shared storage." if places else "It has no disks."
    if places <= {Place.SHARED, Place.DATA_DISK}:
        return Fate.KEPT_DISK, "It is intact if its data disk works and is in the machine."
    gone = [f"{key} is {_GONE[place]}" for key, place in guest.places.items() if place in _GONE]
    loss = f"Its disk {', '.join(gone)}." if gone else "provd does not know which disk has its storage."
    if guest.replica is not None:
        node = guest.replica.node
        return Fate.REPLICA, f"{loss} {node} has a replica that is {age(guest.replica.at)} old."
    if guest.backup is not None:
        return Fate.BACKUP, f"{loss} Its newest backup is {age(guest.backup.at)} old: {guest.backup.volume}."
    if guest.unsearched:
        return Fate.UNKNOWN, f"{loss} provd could not look for a copy on {', '.join(guest.unsearched)}."
    return Fate.LOST if gone else Fate.UNKNOWN, f"{loss} It has no replica, and no backup on shared storage."
