"""The state and the recovery options of each guest of a dead node, volume by volume."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from datetime import datetime
from enum import StrEnum

from attrs import Factory, frozen

from provd.domain.guests.infrastructure_guests import HOLD_DATA, Proof, Server
from provd.domain.text.wording import age, guest_label


class RecoveryOption(StrEnum):
    """How a guest can come back. The best one that applies counts."""

    RECOVERED = "recovered"
    """HA runs it on another node."""
    MOVED = "moved"
    """It has left the node in another way since the configuration backup."""
    SHARED = "shared"
    KEPT_DISK = "kept_disk"
    REPLICA = "replica"
    BACKUP = "backup"
    UNKNOWN = "unknown"
    LOST = "lost"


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

DISKS_LEFT = "These disks may be left"
"""Begins the warning in a guest's message that the command line must never shorten."""
RESTORE_BY_HAND = "`provd manual restore-guest`"
ADD_OTHER_NODES = "Under Datacenter > Storage in Proxmox VE, edit {}, and add the other nodes."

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
            "is in its node's memory, and has no data to lose" if self.is_in_memory else _WHERE[self.place]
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
    serves: tuple[Server, ...] = ()
    disks_wait_for: tuple[Server, ...] = ()
    """The guests that do not run, and without which one of its volumes cannot be reached."""
    backups_wait_for: tuple[Server, ...] = ()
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
    def waits_for(self) -> tuple[int, ...]:
        """The IDs of the other guests that have to run first, because they serve its disks or backups.

        An infrastructure guest with a backup or replica does not wait for a newer one.
        """
        has_enough = self.serves and (self.backup or self.replica)
        servers = (*self.disks_wait_for, *(() if has_enough else self.backups_wait_for))
        return tuple(dict.fromkeys(server.vmid for server in servers if server.vmid != self.vmid))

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
    def is_whole(self) -> bool:
        """Whether all its volumes were found, and no restore is unfinished."""
        return not self.is_unfinished and all(volume.is_found for volume in self.volumes)

    @property
    def has_no_backup(self) -> bool:
        """Whether the guest has lost a volume, and a complete search has found no backup."""
        is_open = self.runs or self.is_unfinished or self.unsearched or self.has_unread_backup
        return self.backup is None and not is_open and any(volume.place in GONE for volume in self.volumes)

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


@frozen(kw_only=True)
class GuestRecovery:
    guest: GuestCondition
    fate: RecoveryOption
    message: str
    backup: Backup | None = None
    """The backup that provd can restore."""
    replica: Replica | None = None
    """The replica from which provd can start the guest."""
    had_no_backup: bool = False
    """provd cannot search for one yet, but the last forecast saw none that would survive."""
    seen_in_backup: frozenset[str] = frozenset()
    """provd cannot search for one yet, but the last forecast saw one with the volumes of these keys."""
    other_losses: tuple[str, ...] = ()
    """The keys of data outside `guest.volumes` that the last forecast saw only on the system disk."""


def recovery_of(guest: GuestCondition, at: datetime) -> GuestRecovery:
    """Decide how the guest can come back, with a message and the backup or replica that provd can use."""
    if guest.is_unfinished:
        return _unfinished(guest)
    if guest.is_whole or (guest.has_moved and guest.runs):
        option, message = _intact(guest)
        notes = "".join(f" {volume}." for volume in guest.volumes if volume.note)
        return GuestRecovery(
            guest=guest,
            fate=option,
            message=" ".join([*_role_sentences(guest), message + notes, *guest.start_obstacles]),
        )
    option = _by_copies(guest)
    replica = guest.replica if _helps(guest.replica, guest) else None
    backup = guest.backup if _helps(guest.backup, guest) and beats_replica(guest) else None
    split = split_volumes(guest)
    can_restore = backup is not None and split.restored and not split.doubtful and not guest.restore_obstacle
    sentences = [*_role_sentences(guest), *_losses(guest, option)]
    if replica is not None:
        sentences.append(f"{replica.node} has a replica that is {age(replica.at, at)} old.")
        sentences += [*_lacking("The replica", guest.replica_lacks), *guest.start_obstacles]
    if backup is not None and option is not RecoveryOption.KEPT_DISK:
        sentences.append(f"Its newest suitable backup is {age(backup.at, at)} old: {backup.volume}.")
        sentences += [
            *_lacking("The backup", split.lacking),
            *_what_a_restore_does(split),
            str(guest.missing_room or ""),
            guest.restore_obstacle,
        ]
    if option is not RecoveryOption.KEPT_DISK:
        sentences += [*_doubts(guest, option), _how_to_keep(guest)]
    can_move = (guest.is_node_online or not guest.has_moved) and not _has(guest, Place.UNREACHABLE)
    return GuestRecovery(
        guest=guest,
        fate=option,
        message=" ".join(filter(None, sentences)),
        backup=backup if can_restore else None,
        replica=replica if can_move else None,
    )


def _unfinished(guest: GuestCondition) -> GuestRecovery:
    """Return the recovery of a guest whose restore runs or was interrupted, with the backup for a retry."""
    backup = None if guest.restore_obstacle or split_volumes(guest).doubtful else guest.backup
    sentences = [
        "A restore runs, or was interrupted.",
        *(f"{volume}." for volume in guest.volumes if volume.note or volume.place is Place.HALF_WRITTEN),
        guest.restore_obstacle,
        "Restore it again: provd waits for the first attempt, or cleans up."
        if backup
        else f"See {RESTORE_BY_HAND}.",
    ]
    return GuestRecovery(
        guest=guest, fate=RecoveryOption.UNKNOWN, message=" ".join(filter(None, sentences)), backup=backup
    )


def _intact(guest: GuestCondition) -> tuple[RecoveryOption, str]:
    """Return the recovery option and message for a guest that has all its disks, or runs on another node."""
    if guest.has_moved and guest.ha_state:
        state = "runs" if guest.runs else f"does not run (HA state: {guest.ha_state})"
        return RecoveryOption.RECOVERED, f"It is an HA service on {guest.node}, where it {state}."
    if guest.has_moved:
        return RecoveryOption.MOVED, f"It is on {guest.node}."
    if _has(guest, Place.PRESENT):
        return RecoveryOption.KEPT_DISK, f"Its disks are on {guest.node}."
    return (
        RecoveryOption.SHARED,
        "Its disks were found on shared storage." if guest.volumes else "It has no disks.",
    )


def _by_copies(guest: GuestCondition) -> RecoveryOption:
    """Return the best option for a guest with lost volumes: data disk, replica, backup, unknown or lost."""
    if _has(guest, Place.UNREACHABLE):
        return RecoveryOption.UNKNOWN
    if all(volume.is_found or volume.place is Place.DATA_DISK for volume in guest.volumes):
        return RecoveryOption.KEPT_DISK
    if _helps(guest.replica, guest):
        return RecoveryOption.REPLICA
    if _helps(guest.backup, guest):
        return RecoveryOption.BACKUP
    is_doubtful = guest.unsearched or guest.passed_over or guest.older or _has(guest, Place.UNKNOWN)
    return RecoveryOption.UNKNOWN if is_doubtful else RecoveryOption.LOST


def _has(guest: GuestCondition, place: Place) -> bool:
    """Whether one of the guest's volumes is in this place."""
    return any(volume.place is place for volume in guest.volumes)


def _helps(copy: Backup | Replica | None, guest: GuestCondition) -> bool:
    """Whether the backup or replica has one of the guest's volumes that was not found."""
    return copy is not None and any(
        volume.key in copy.holds for volume in guest.volumes if not volume.is_found
    )


def beats_replica(guest: GuestCondition) -> bool:
    """Whether the backup is preferred to the replica: it is chosen, newer, or has a volume that the other
    lacks.

    Also true if either of them is missing.
    """
    backup, replica = guest.backup, guest.replica
    if backup is None or replica is None or guest.is_backup_chosen:
        return True
    return backup.at > replica.at or not backup.holds.isdisjoint(guest.replica_lacks)


def _what_a_restore_does(split: VolumeSplit) -> Iterator[str]:
    """Yield a sentence if a restore on the guest's node has to wait, or keeps some of the volumes."""
    if keys := ", ".join(split.doubtful):
        yield f"On its own node, a restore has to wait until {keys} is found or known to be gone."
    elif split.restored and split.kept:
        restored, kept = ", ".join(split.restored), ", ".join(split.kept)
        yield f"On its own node, provd restores {restored} and keeps {kept}."


def _how_to_keep(guest: GuestCondition) -> str:
    """Return a warning not to overwrite or remove a guest whose disks may have survived. Empty: none may.

    It needs no backup, because the owner may know of one.
    """
    volumes = (volume for volume in guest.volumes if volume.place not in GONE and not volume.is_path)
    if not (left := ", ".join(f"{volume.key} ({volume.name})" for volume in volumes)):
        return ""
    return (
        f"{DISKS_LEFT}: {left}. Do not restore over this guest in Proxmox VE or remove it, "
        f"because that would delete them ({RESTORE_BY_HAND})."
    )


def _losses(guest: GuestCondition, option: RecoveryOption) -> Iterator[str]:
    """Yield sentences about what has happened to the guest's configuration and volumes."""
    if guest.has_moved:
        yield f"Only its configuration has moved to {guest.node}."
    if option is RecoveryOption.KEPT_DISK:
        yield "It is intact if its data disk works and is in the machine."
    yield from (
        f"{volume}."
        for volume in guest.volumes
        if volume.note or not (volume.is_found or volume.place is Place.DATA_DISK)
    )


def _lacking(copy: str, keys: Sequence[str]) -> list[str]:
    """Return a sentence that names the volumes which the backup or replica lacks, or none without `keys`."""
    return [f"{copy} lacks {', '.join(keys)}."] if keys else []


def in_older_backups(older: Mapping[str, str]) -> Iterator[str]:
    """Yield advice for each older backup that has missing volumes. `older` maps volume keys to backups."""
    for backup in dict.fromkeys(older.values()):
        keys = ", ".join(key for key, holder in older.items() if holder == backup)
        yield (
            f"The older backup {backup} has {keys}. Protect it from pruning. To reach that data, "
            "restore it under a new ID in Proxmox VE, and do not start both guests."
        )


def _doubts(guest: GuestCondition, option: RecoveryOption) -> Iterator[str]:
    """Yield sentences about older, rejected and unreachable backups, or that provd has found none."""
    yield from in_older_backups(guest.older)
    if guest.passed_over:
        yield f"provd does not use {'; '.join(guest.passed_over)}."
        yield guest.backup_advice
    if guest.unsearched:
        yield f"provd could not look for a backup or replica on {', '.join(guest.unsearched)}."
        yield from _way_to_copies(guest)
    if option is RecoveryOption.LOST:
        yield "provd found no replica and no backup that has this data."


def _role_sentences(guest: GuestCondition) -> list[str]:
    """Return a sentence that names the guest's infrastructure roles, if it has any. Guesses do not count."""
    jobs = dict.fromkeys(server.job for server in guest.serves if server.proof is not Proof.NAME)
    return [f"It is {' and '.join(jobs)}."] if jobs else []


def _way_to_copies(guest: GuestCondition) -> Iterator[str]:
    """Yield advice on how to reach the backups on storages that provd could not search."""
    others = dict.fromkeys(str(server) for server in guest.backups_wait_for if server.vmid != guest.vmid)
    if others:
        yield f"A backup or replica there may be intact, and can be read when {' and '.join(others)} is back."
    elif guest.unsearched_limited and not guest.backups_wait_for:
        for storage in guest.unsearched_limited:
            yield f"No running node may use {storage}. {ADD_OTHER_NODES.format(storage)}"
    elif guest.unsearched_in_node and not guest.backups_wait_for:
        storages = ", ".join(guest.unsearched_in_node)
        yield f"{storages} is on a data disk or share of {guest.node}. provd looks there when it is back."
    elif not guest.backups_wait_for:
        yield (
            "A backup or replica there may be intact, so check again when it answers. For a storage, enable "
            "it if it is disabled, mount its disk, or bring its server back."
        )
    elif guest.holds_own_backup:
        yield "provd cannot restore it from a storage that needs this guest itself."
        if any(server.role in HOLD_DATA for server in guest.backups_wait_for):
            yield _survivors(guest)
        yield "`provd manual backup-server` shows how to reach the backups. Never remove and add the storage."
    elif any(server.proof is Proof.NAME for server in guest.backups_wait_for):
        yield (
            "By its name, this guest may serve that storage. If it does, restore or start the guest from "
            "what provd has found. Otherwise make the storage readable first, because it may have newer data."
        )


def _survivors(guest: GuestCondition) -> str:
    """Return a sentence on the guest's surviving volumes, which may hold the backups that it serves."""
    left = [volume for volume in guest.volumes if volume.is_found or volume.place is Place.DATA_DISK]
    if found := ", and ".join(f"{volume.key} ({volume.name}) {_WHERE[volume.place]}" for volume in left):
        return f"The backups have survived if they are here: {found}."
    return "None of its volumes is known to have survived, but it may keep its data on a device or share."
