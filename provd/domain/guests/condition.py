"""What provd has found of a guest of a dead node: its volumes, its replica and its backup."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from enum import StrEnum

from attrs import Factory, frozen

from provd.domain.guests.copy_time import TimeRange
from provd.domain.guests.infrastructure_guests import GuestRole
from provd.domain.text.wording import guest_label


class Place(StrEnum):
    """Where a volume of a guest is."""

    SHARED = "shared"
    """A running node has found it on shared storage."""
    PRESENT = "present"
    """The running node that has the guest has found it."""
    DATA_DISK = "data_disk"
    """A data disk of the dead node."""
    SYSTEM_DISK = "system_disk"
    MISSING_DISK = "missing_disk"
    """A data disk that the new machine does not have, or that an installer has overwritten."""
    ABSENT = "absent"
    """Its storage answers, and does not have it."""
    HALF_WRITTEN = "half_written"
    """An interrupted restore has left a volume with its name."""
    UNREACHABLE = "unreachable"
    """No running node could read its shared storage."""
    UNKNOWN = "unknown"


GONE = frozenset({Place.SYSTEM_DISK, Place.ABSENT, Place.HALF_WRITTEN})

HA_HAS_GIVEN_UP = ("recovery", "error", "disabled", "ignored")

PLACE_WORDS = {
    Place.SHARED: "is on shared storage",
    Place.PRESENT: "was found",
    Place.DATA_DISK: "is on a data disk",
    Place.SYSTEM_DISK: "is on the old system disk",
    Place.MISSING_DISK: "is on a disk that is missing or was erased",
    Place.ABSENT: "is not on its storage",
    Place.HALF_WRITTEN: "may be half written",
    Place.UNREACHABLE: "could not be verified",
    Place.UNKNOWN: "could not be located",
}


@frozen
class VolumeCondition:
    key: str
    """Like `scsi0`."""
    name: str
    """`storage:volume`, or the path of a device or bind mount."""
    place: Place
    note: str = ""
    is_in_memory: bool = False
    """It is a path that is empty after each boot, such as one in /run."""

    @property
    def is_path(self) -> bool:
        """Whether the volume is a device or bind mount, and not on a storage."""
        return self.name.startswith("/")

    @property
    def is_found(self) -> bool:
        """Whether a running node has found the volume, on shared storage or on its own."""
        return self.place in (Place.SHARED, Place.PRESENT)

    def __str__(self) -> str:
        where = (
            "is in its node's memory, and has no data to lose"
            if self.is_in_memory
            else PLACE_WORDS[self.place]
        )
        return f"{self.key} {where}" + (f" ({self.note})" if self.note else "")


@frozen(kw_only=True)
class SavedVolume:
    """A volume in the configuration of a backup."""

    key: str
    slot: str
    """The key that it has today. Empty: the guest no longer has it."""
    storage: str
    size: int
    path: str
    """The path of a mount point, inside its container."""
    is_held: bool
    is_cloud_init: bool


@frozen
class Backup:
    volume: str
    at: datetime
    holds: frozenset[str]
    """Today's keys of the volumes whose data it has."""
    volumes: tuple[SavedVolume, ...] = ()
    size: int = 0
    """In bytes, as its storage lists it. 0: unknown."""
    time_range: TimeRange | None = None
    """None: `at` is certain."""


@frozen
class MissingRoom:
    """Why a restore may not fit. provd still tries it, because the data can be smaller than its volume."""

    message: str
    advice: str
    is_known: bool
    """provd could read the free space."""

    def __str__(self) -> str:
        return f"{self.message} {self.advice}"


@frozen
class Replica:
    node: str
    at: datetime
    holds: frozenset[str]
    time_range: TimeRange | None = None
    """None: `at` is certain."""


@frozen(kw_only=True)
class GuestCondition:
    vmid: int
    kind: str
    """`qemu` or `lxc`."""
    name: str = ""
    node: str
    """The node that has its configuration."""
    is_node_online: bool = False
    has_moved: bool = False
    """`node` is not the node that has died."""
    volumes: Sequence[VolumeCondition]
    runs: bool = False
    machine: str = ""
    """The machine type of a VM, like `pc-q35-10.1`."""
    identity: str = ""
    """Tells it from another guest with the same ID."""
    is_template: bool = False
    is_unfinished: bool = False
    """A restore runs, or was interrupted."""
    ha_state: str = ""
    """Empty: it is no HA service."""
    starts_at_boot: bool = False
    replica: Replica | None = None
    backup: Backup | None = None
    """The newest one that is sound and belongs to this guest."""
    is_backup_chosen: bool = False
    """An order names it, so it counts even if a replica is newer."""
    may_be_newer: str = ""
    """The volume ID of another backup that seems older than `backup`, but need not be."""
    passed_over: Sequence[str] = ()
    """Backups with its ID that are newer or did not open, each with the reason."""
    backup_advice: str = ""
    """How the owner can choose one of them that only differs in its uid, as a sentence."""
    has_unread_backup: bool = False
    """One of them did not open, so it may still be fit."""
    shares_id_on: Sequence[str] = ()
    """The storages on which one of them is of another guest."""
    older: Mapping[str, str] = Factory(dict)
    """The volume ID of an older backup, by the key of each volume that it has and `backup` lacks."""
    unsearched: Sequence[str] = ()
    """Storages and nodes on which provd could not search for a backup or replica."""
    unsearched_in_node: Sequence[str] = ()
    """The storages among them that only its dead node has, apart from the system disk."""
    unsearched_limited: Sequence[str] = ()
    """The shared storages among them that no running node may use."""
    unsearched_behind_server: Sequence[str] = ()
    """The storages among them that need a guest which does not run. Only an infrastructure guest has any."""
    restore_obstacle: str = ""
    """Why Proxmox VE would refuse to restore `backup`, as a sentence."""
    missing_room: MissingRoom | None = None
    """For a restore of `backup` on its own node."""
    start_obstacles: Sequence[str] = ()
    """Why it would refuse to start the guest, as sentences."""
    serves: tuple[GuestRole, ...] = ()
    disks_wait_for: tuple[GuestRole, ...] = ()
    """The guests that do not run, and without which one of its volumes cannot be reached."""
    backups_wait_for: tuple[GuestRole, ...] = ()
    """The same for the storages that may have a backup. It can be among them itself."""

    def is_off_on_purpose(self, stopped: Collection[int]) -> bool:
        """Whether it should not run. `stopped` has the guests that were off when their node was last seen.

        A node that shuts down stops its guests first, so `onboot` and HA know better.
        """
        should_run = self.starts_at_boot or self.ha_state == "started"
        return (self.vmid in stopped and not should_run) or self.ha_state == "stopped"

    @property
    def label(self) -> str:
        return guest_label(self.kind, self.vmid, self.name)

    @property
    def holds_own_backup(self) -> bool:
        """Whether no backup or replica was found, and the guest is the only server that its backups need."""
        if self.backup or self.replica:
            return False
        return {server.vmid for server in self.backups_wait_for} == {self.vmid}

    @property
    def is_managed_by_ha(self) -> bool:
        """Whether HA manages the guest, and has not given up on it."""
        return self.ha_state not in ("", *HA_HAS_GIVEN_UP)

    @property
    def ha_target(self) -> str:
        """The node on which HA starts the guest's complete replica without asking, or an empty text."""
        return self.replica.node if self.replica and self.is_managed_by_ha and not self.replica_lacks else ""

    @property
    def is_whole(self) -> bool:
        """Whether all its volumes were found, and no restore is unfinished."""
        return not self.is_unfinished and all(volume.is_found for volume in self.volumes)

    @property
    def has_no_backup(self) -> bool:
        """Whether the guest has lost a volume, and a complete search has found no backup."""
        is_open = self.runs or self.is_unfinished or self.unsearched or self.has_unread_backup
        return self.backup is None and not is_open and any(volume.place in GONE for volume in self.volumes)

    @property
    def disks_left(self) -> list[VolumeCondition]:
        """Its volumes on storages that may have survived."""
        return [volume for volume in self.volumes if volume.place not in GONE and not volume.is_path]

    @property
    def replica_lacks(self) -> tuple[str, ...]:
        """The keys of its volumes that are neither in the replica nor on shared storage."""
        holds = self.replica.holds if self.replica is not None else frozenset()
        return tuple(
            volume.key
            for volume in self.volumes
            if volume.key not in holds and volume.place is not Place.SHARED
        )

    @property
    def backup_lacks(self) -> tuple[str, ...]:
        """The keys of its lost volumes that the backup does not have."""
        return split_volumes(self).lacking


@frozen(kw_only=True)
class VolumeSplit:
    """What a restore does with each volume, by its key."""

    restored: tuple[str, ...]
    kept: tuple[str, ...]
    lacking: tuple[str, ...]
    doubtful: tuple[str, ...]
    """These may have survived, but cannot be attached. Then provd does not restore the guest."""


def split_volumes(guest: GuestCondition, *, elsewhere: bool = False) -> VolumeSplit:
    """Sort the guest's volumes by what a restore of its backup does: restored, kept, lacking or doubtful.

    With `elsewhere`, the restore is on another node, which cannot reach the disks of the dead one.
    """
    holds = guest.backup.holds if guest.backup is not None else frozenset()
    restored, kept, lacking, doubtful = (list[str]() for _ in range(4))
    for volume in guest.volumes:
        if volume.is_found:
            kept.append(volume.key)
        elif volume.place in GONE or (elsewhere and volume.place is not Place.UNREACHABLE):
            (restored if volume.key in holds else lacking).append(volume.key)
        elif (volume.place is Place.DATA_DISK and not guest.has_moved) or (
            volume.is_path and volume.key not in holds
        ):
            kept.append(volume.key)
        else:
            doubtful.append(volume.key)
    return VolumeSplit(restored=(*restored,), kept=(*kept,), lacking=(*lacking,), doubtful=(*doubtful,))
