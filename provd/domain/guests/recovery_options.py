"""How each guest of a dead node can come back, and the message that explains it."""

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from enum import StrEnum

from attrs import frozen

from provd.domain.guests.condition import (
    PLACE_WORDS,
    Backup,
    GuestCondition,
    Place,
    Replica,
    VolumeSplit,
    split_volumes,
)
from provd.domain.guests.copy_time import how_old, time_warning
from provd.domain.guests.data_sources import rank_sources
from provd.domain.guests.infrastructure_guests import HOLD_DATA, RoleEvidence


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


RESTORE_BY_HAND = "`provd manual restore-guest`"
ADD_OTHER_NODES = "Under Datacenter > Storage in Proxmox VE, edit {}, and add the other nodes."


@frozen(kw_only=True)
class GuestRecovery:
    guest: GuestCondition
    recovery_option: RecoveryOption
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
            recovery_option=option,
            message=" ".join([*_role_sentences(guest), message + notes, *guest.start_obstacles]),
        )
    option = _by_copies(guest)
    replica = guest.replica if _helps(guest.replica, guest) else None
    is_superseded = rank_sources(guest).replica_supersedes_backup
    backup = guest.backup if _helps(guest.backup, guest) and not is_superseded else None
    split = split_volumes(guest)
    can_restore = backup is not None and split.restored and not split.doubtful and not guest.restore_obstacle
    sentences = [*_role_sentences(guest), *_losses(guest, option)]
    if replica is not None:
        sentences.append(f"{replica.node} has a replica that is {how_old(replica.at, at)}.")
        sentences.append(time_warning("replica", replica, at))
        sentences += [*_lacking("The replica", guest.replica_lacks), *guest.start_obstacles]
    if backup is not None and option is not RecoveryOption.KEPT_DISK:
        sentences.append(f"Its newest suitable backup is {how_old(backup.at, at)}: {backup.volume}.")
        sentences += [
            time_warning("backup", backup, at),
            f"{guest.may_be_newer} may be newer." if guest.may_be_newer else "",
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
        recovery_option=option,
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
        guest=guest,
        recovery_option=RecoveryOption.UNKNOWN,
        message=" ".join(filter(None, sentences)),
        backup=backup,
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
    """Return what is left of a guest with lost volumes. `rank_sources` decides which source it gets."""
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
    return any(volume.place is place for volume in guest.volumes)


def _helps(copy: Backup | Replica | None, guest: GuestCondition) -> bool:
    """Whether the backup or replica has one of the guest's volumes that was not found."""
    return copy is not None and any(
        volume.key in copy.holds for volume in guest.volumes if not volume.is_found
    )


def _what_a_restore_does(split: VolumeSplit) -> Iterator[str]:
    """Yield a sentence if a restore on the guest's node has to wait, or keeps some of the volumes."""
    if keys := ", ".join(split.doubtful):
        yield f"On its own node, a restore has to wait until {keys} is found or known to be gone."
    elif split.restored and split.kept:
        restored = ", ".join(split.restored)
        kept = ", ".join(split.kept)
        yield f"On its own node, provd restores {restored} and keeps {kept}."


def _how_to_keep(guest: GuestCondition) -> str:
    """Return a warning not to overwrite or remove a guest whose disks may have survived. Empty: none may.

    It needs no backup, because the owner may know of one.
    """
    if not (left := ", ".join(f"{volume.key} ({volume.name})" for volume in guest.disks_left)):
        return ""
    return (
        f"These disks may be left: {left}. Do not restore over this guest in Proxmox VE or remove it, "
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
    jobs = dict.fromkeys(server.job for server in guest.serves if server.proof is not RoleEvidence.NAME)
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
    elif any(server.proof is RoleEvidence.NAME for server in guest.backups_wait_for):
        yield (
            "By its name, this guest may serve that storage. If it does, restore or start the guest from "
            "what provd has found. Otherwise make the storage readable first, because it may have newer data."
        )


def _survivors(guest: GuestCondition) -> str:
    """Return a sentence on the guest's surviving volumes, which may hold the backups that it serves."""
    left = [volume for volume in guest.volumes if volume.is_found or volume.place is Place.DATA_DISK]
    if found := ", and ".join(f"{volume.key} ({volume.name}) {PLACE_WORDS[volume.place]}" for volume in left):
        return f"The backups have survived if they are here: {found}."
    return "None of its volumes is known to have survived, but it may keep its data on a device or share."
