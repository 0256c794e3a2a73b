"""What has become of each guest of a dead member, volume by volume."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from enum import StrEnum

from attrs import Factory, evolve, frozen

from provd.domain.guests.infrastructure_guests import HOLD_DATA, Proof, Server
from provd.domain.text.wording import age


class RecoveryOption(StrEnum):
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


class Place(StrEnum):
    """Where a volume of a guest is."""

    SHARED = "shared"
    """A running member has found it on shared storage."""
    PRESENT = "present"
    """The running member that has the guest has found it."""
    DATA_DISK = "data_disk"
    """A data disk of the dead member."""
    SYSTEM_DISK = "system_disk"
    MISSING_DISK = "missing_disk"
    """A data disk that the new machine does not have, or that an installer has overwritten."""
    ABSENT = "absent"
    """Its storage answers, and does not have it."""
    HALF_WRITTEN = "half_written"
    """An interrupted restore has left a volume with its name."""
    UNREACHABLE = "unreachable"
    """No running member could look into its shared storage."""
    UNKNOWN = "unknown"


GONE = frozenset({Place.SYSTEM_DISK, Place.ABSENT, Place.HALF_WRITTEN})

HA_HAS_GIVEN_UP = ("recovery", "error", "disabled", "ignored")

RESTORE_BY_HAND = "`provd manual restore-guest`"

_WHERE = {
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

    @property
    def is_path(self) -> bool:
        return self.name.startswith("/")

    @property
    def is_found(self) -> bool:
        return self.place in (Place.SHARED, Place.PRESENT)

    def __str__(self) -> str:
        return f"{self.key} {_WHERE[self.place]}" + (f" ({self.note})" if self.note else "")


@frozen(kw_only=True)
class SavedVolume:
    """A volume in the configuration of a backup."""

    key: str
    slot: str
    """The key that it has today. Empty: the guest no longer has it."""
    storage: str
    size: int
    path: str
    """Of a mount point, inside its container."""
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
    """`node` is not the member that has died."""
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
    replica: Replica | None = None
    backup: Backup | None = None
    """The newest one that is sound and belongs to this guest."""
    is_backup_chosen: bool = False
    """An order names it, so it counts even if a replica is newer."""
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
    """Storages and members on which provd could not look for a copy."""
    unsearched_in_node: Sequence[str] = ()
    """The storages among them that only its dead node has, apart from the system disk."""
    restore_obstacle: str = ""
    """Why Proxmox VE would refuse to restore `backup`, as a sentence."""
    missing_room: MissingRoom | None = None
    """For a restore of `backup` on its own node."""
    start_obstacles: Sequence[str] = ()
    """Why it would refuse to start the guest, as sentences."""
    serves: tuple[Server, ...] = ()
    disks_wait_for: tuple[Server, ...] = ()
    """The guests that do not run, and without which one of its volumes cannot be reached."""
    backups_wait_for: tuple[Server, ...] = ()
    """The same for the storages that may have a backup. It can be among them itself."""

    @property
    def waits_for(self) -> tuple[int, ...]:
        """The other guests that come first. A server with a copy does not wait for a newer one."""
        has_enough = self.serves and (self.backup or self.replica)
        servers = (*self.disks_wait_for, *(() if has_enough else self.backups_wait_for))
        return tuple(dict.fromkeys(one.vmid for one in servers if one.vmid != self.vmid))

    @property
    def holds_own_backup(self) -> bool:
        """No copy was found, and it is the only server for which its backups wait."""
        return not (self.backup or self.replica) and {one.vmid for one in self.backups_wait_for} == {
            self.vmid
        }

    @property
    def is_in_hands_of_ha(self) -> bool:
        return self.ha_state not in ("", *HA_HAS_GIVEN_UP)

    @property
    def is_whole(self) -> bool:
        return not self.is_unfinished and all(one.is_found for one in self.volumes)

    @property
    def has_no_backup(self) -> bool:
        """Whether it needs one, and a complete search has found none."""
        is_open = self.runs or self.is_unfinished or self.unsearched or self.has_unread_backup
        return self.backup is None and not is_open and any(volume.place in GONE for volume in self.volumes)

    @property
    def replica_lacks(self) -> tuple[str, ...]:
        holds = self.replica.holds if self.replica is not None else frozenset()
        return tuple(
            one.key for one in self.volumes if one.key not in holds and one.place is not Place.SHARED
        )

    @property
    def backup_lacks(self) -> tuple[str, ...]:
        return restoration(self).lacking


@frozen(kw_only=True)
class VolumeSplit:
    """What a restore does with each volume, by its key."""

    restored: tuple[str, ...]
    kept: tuple[str, ...]
    lacking: tuple[str, ...]
    doubtful: tuple[str, ...]
    """These may have survived, but cannot be attached. Then provd does not restore the guest."""


def restoration(guest: GuestCondition, *, elsewhere: bool = False) -> VolumeSplit:
    """`elsewhere` is on another member, which cannot reach the disks of the dead one."""
    holds = guest.backup.holds if guest.backup is not None else frozenset()
    restored, kept, lacking, doubtful = (list[str]() for _ in range(4))
    for one in guest.volumes:
        if one.is_found:
            kept.append(one.key)
        elif one.place in GONE or (elsewhere and one.place is not Place.UNREACHABLE):
            (restored if one.key in holds else lacking).append(one.key)
        elif (one.place is Place.DATA_DISK and not guest.has_moved) or (one.is_path and one.key not in holds):
            kept.append(one.key)
        else:
            doubtful.append(one.key)
    return VolumeSplit(restored=(*restored,), kept=(*kept,), lacking=(*lacking,), doubtful=(*doubtful,))


@frozen(kw_only=True)
class GuestRecovery:
    guest: GuestCondition
    fate: RecoveryOption
    message: str
    backup: Backup | None = None
    """The one that provd can restore."""
    replica: Replica | None = None
    """The one from which provd can start it."""
    had_no_backup: bool = False
    """provd cannot search for one yet, but the last forecast saw none that would survive."""


def recovery_of(guest: GuestCondition, at: datetime) -> GuestRecovery:
    if guest.is_unfinished:
        return _unfinished(guest)
    if guest.is_whole or (guest.has_moved and guest.runs):
        fate, message = _intact(guest)
        notes = "".join(f" {one}." for one in guest.volumes if one.note)
        return GuestRecovery(
            guest=guest, fate=fate, message=" ".join([*_jobs(guest), message + notes, *guest.start_obstacles])
        )
    fate = _by_copies(guest)
    replica = guest.replica if _helps(guest.replica, guest) else None
    backup = guest.backup if _helps(guest.backup, guest) and _beats_replica(guest) else None
    split = restoration(guest)
    can_restore = backup is not None and split.restored and not split.doubtful and not guest.restore_obstacle
    sentences = [*_jobs(guest), *_losses(guest, fate)]
    if replica is not None:
        sentences.append(f"{replica.node} has a replica that is {age(replica.at, at)} old.")
        sentences += [*_lacking("The replica", guest.replica_lacks), *guest.start_obstacles]
    if backup is not None and fate is not RecoveryOption.KEPT_DISK:
        sentences.append(f"Its newest suitable backup is {age(backup.at, at)} old: {backup.volume}.")
        sentences += [
            *_lacking("The backup", split.lacking),
            *_what_a_restore_does(split),
            str(guest.missing_room or ""),
            guest.restore_obstacle,
        ]
    if fate is not RecoveryOption.KEPT_DISK:
        sentences += [*_doubts(guest, fate), _how_to_keep(guest)]
    can_move = (guest.is_node_online or not guest.has_moved) and not _has(guest, Place.UNREACHABLE)
    return GuestRecovery(
        guest=guest,
        fate=fate,
        message=" ".join(filter(None, sentences)),
        backup=backup if can_restore else None,
        replica=replica if can_move else None,
    )


def _unfinished(guest: GuestCondition) -> GuestRecovery:
    backup = None if guest.restore_obstacle or restoration(guest).doubtful else guest.backup
    sentences = [
        "A restore runs, or was interrupted.",
        *(f"{one}." for one in guest.volumes if one.note or one.place is Place.HALF_WRITTEN),
        guest.restore_obstacle,
        "Restore it again: provd waits for the first attempt, or cleans up."
        if backup
        else f"See {RESTORE_BY_HAND}.",
    ]
    return GuestRecovery(
        guest=guest, fate=RecoveryOption.UNKNOWN, message=" ".join(filter(None, sentences)), backup=backup
    )


def _intact(guest: GuestCondition) -> tuple[RecoveryOption, str]:
    if guest.has_moved and guest.ha_state:
        state = "runs" if guest.runs else f"does not run (HA state: {guest.ha_state})"
        return RecoveryOption.RECOVERED, f"HA has recovered it on {guest.node}, where it {state}."
    if guest.has_moved:
        return RecoveryOption.MOVED, f"It is on {guest.node}."
    if _has(guest, Place.PRESENT):
        return RecoveryOption.KEPT_DISK, f"Its disks are on {guest.node}."
    return (
        RecoveryOption.SHARED,
        "Its disks were found on shared storage." if guest.volumes else "It has no disks.",
    )


def _by_copies(guest: GuestCondition) -> RecoveryOption:
    if _has(guest, Place.UNREACHABLE):
        return RecoveryOption.UNKNOWN
    if all(one.is_found or one.place is Place.DATA_DISK for one in guest.volumes):
        return RecoveryOption.KEPT_DISK
    if _helps(guest.replica, guest):
        return RecoveryOption.REPLICA
    if _helps(guest.backup, guest):
        return RecoveryOption.BACKUP
    is_doubtful = guest.unsearched or guest.passed_over or guest.older or _has(guest, Place.UNKNOWN)
    return RecoveryOption.UNKNOWN if is_doubtful else RecoveryOption.LOST


def _has(guest: GuestCondition, place: Place) -> bool:
    return any(one.place is place for one in guest.volumes)


def _helps(copy: Backup | Replica | None, guest: GuestCondition) -> bool:
    """Whether it has a volume that was not found."""
    return copy is not None and any(one.key in copy.holds for one in guest.volumes if not one.is_found)


def _beats_replica(guest: GuestCondition) -> bool:
    backup, replica = guest.backup, guest.replica
    if backup is None or replica is None or guest.is_backup_chosen:
        return True
    return backup.at > replica.at or not backup.holds.isdisjoint(guest.replica_lacks)


def better_replica(guest: GuestCondition, without: Sequence[str] = ()) -> Replica | None:
    """For a backup that the plan of a rescue could not read: it can turn out to be missing, or older."""
    guest = evolve(guest, volumes=[one for one in guest.volumes if one.key not in without])
    return None if guest.is_backup_chosen or (guest.backup and _beats_replica(guest)) else guest.replica


def _what_a_restore_does(split: VolumeSplit) -> Iterator[str]:
    if keys := ", ".join(split.doubtful):
        yield f"On its own node, a restore has to wait until {keys} is found or known to be gone."
    elif split.restored and split.kept:
        restored, kept = ", ".join(split.restored), ", ".join(split.kept)
        yield f"On its own node, provd restores {restored} and keeps {kept}."


def _how_to_keep(guest: GuestCondition) -> str:
    """The warning for a guest that is not whole. It needs no backup, because the owner may know of one."""
    volumes = (one for one in guest.volumes if one.place not in GONE and not one.is_path)
    if not (left := ", ".join(f"{one.key} ({one.name})" for one in volumes)):
        return ""
    return (
        f"These disks may be left: {left}. Do not restore over this guest in Proxmox VE or remove it, "
        f"because that would delete them ({RESTORE_BY_HAND})."
    )


def _losses(guest: GuestCondition, fate: RecoveryOption) -> Iterator[str]:
    if guest.has_moved:
        yield f"Only its configuration has moved to {guest.node}."
    if fate is RecoveryOption.KEPT_DISK:
        yield "It is intact if its data disk works and is in the machine."
    yield from (
        f"{one}." for one in guest.volumes if one.note or not (one.is_found or one.place is Place.DATA_DISK)
    )


def _lacking(copy: str, keys: Sequence[str]) -> list[str]:
    return [f"{copy} lacks {', '.join(keys)}."] if keys else []


def in_older_backups(older: Mapping[str, str]) -> Iterator[str]:
    for backup in dict.fromkeys(older.values()):
        keys = ", ".join(key for key, one in older.items() if one == backup)
        yield (
            f"The older backup {backup} has {keys}. Protect it from pruning. To reach that data, "
            "restore it under a new ID in Proxmox VE, and do not start both guests."
        )


def _doubts(guest: GuestCondition, fate: RecoveryOption) -> Iterator[str]:
    yield from in_older_backups(guest.older)
    if guest.passed_over:
        yield f"provd does not use {'; '.join(guest.passed_over)}."
        yield guest.backup_advice
    if guest.unsearched:
        yield f"provd could not look for a copy on {', '.join(guest.unsearched)}."
        yield from _way_to_copies(guest)
    if fate is RecoveryOption.LOST:
        yield "provd found no replica and no backup that has this data."


def _jobs(guest: GuestCondition) -> list[str]:
    jobs = dict.fromkeys(one.job for one in guest.serves if one.proof is not Proof.NAME)
    return [f"It is {' and '.join(jobs)}."] if jobs else []


def _way_to_copies(guest: GuestCondition) -> Iterator[str]:
    others = dict.fromkeys(str(one) for one in guest.backups_wait_for if one.vmid != guest.vmid)
    if others:
        yield f"A copy there may be intact, and can be read when {' and '.join(others)} is back."
    elif guest.unsearched_in_node and not guest.backups_wait_for:
        storages = ", ".join(guest.unsearched_in_node)
        yield f"{storages} is on a data disk or share of {guest.node}. provd looks there when it is back."
    elif not guest.backups_wait_for:
        yield "A copy there may be intact. If its server is a guest, bring that back first, and check again."
    elif guest.holds_own_backup:
        yield "provd cannot restore it from a storage that needs this guest itself."
        if any(one.role in HOLD_DATA for one in guest.backups_wait_for):
            yield _survivors(guest)
        yield "`provd manual servers` shows how to reach the backups. Never remove and add the storage."


def _survivors(guest: GuestCondition) -> str:
    left = [one for one in guest.volumes if one.is_found or one.place is Place.DATA_DISK]
    if found := ", and ".join(f"{one.key} ({one.name}) {_WHERE[one.place]}" for one in left):
        return f"The backups have survived if they are here: {found}."
    return "None of its volumes is known to have survived, but it may keep its data on a device or share."
