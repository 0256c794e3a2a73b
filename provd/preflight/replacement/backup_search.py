"""Finds the newest backup that is fit for a guest of a dead member."""

from collections.abc import Sequence
from functools import partial

from attrs import evolve

from provd.cluster.guest_restore.slots import backup_of
from provd.cluster.replace import backups
from provd.cluster.replace.remains import StorageDefinition, StoredGuest
from provd.domain.cluster.fates import (
    Backup,
    GuestRemains,
    Place,
    restoration,
)
from provd.preflight.replacement.inquiry import Inquiry
from provd.preflight.replacement.witnesses import NoAnswer, each

BACKUPS_READ = 5
"""For each guest, provd opens at most so many to find one that is fit."""
OPENED_TOGETHER = 12
"""One command opens so many backups, one after the other."""


async def read_ahead(inquiry: Inquiry, guests: Sequence[StoredGuest]) -> None:
    """Open the newest backup of each guest that has a local disk, with few commands."""
    shared = {name for name, one in inquiry.storages.items() if one.is_shared}
    local = [guest for guest in guests if any(one.storage not in shared for one in guest.disks)]
    wanted: dict[str, list[backups.ListedBackup]] = {}
    for guest, (listed, _) in zip(local, await each(partial(list_backups, inquiry), local), strict=True):
        newest = next((one for one in listed if not one.defect), None)
        if newest is not None and newest not in inquiry.opened:
            wanted.setdefault(_holders(inquiry, guest, newest)[0], []).append(newest)
    batches = [
        (node, tuple(listed[start : start + OPENED_TOGETHER]))
        for node, listed in wanted.items()
        for start in range(0, len(listed), OPENED_TOGETHER)
    ]
    for answer in await each(lambda it: inquiry.witnesses.ask([it[0]], backups.read_contents, *it), batches):
        inquiry.opened.update({} if isinstance(answer, NoAnswer) else answer)


async def with_backup(inquiry: Inquiry, guest: StoredGuest, found: GuestRemains, wanted: str) -> GuestRemains:
    listed, unsearched = await list_backups(inquiry, guest, wanted.partition(":")[0])
    found = evolve(found, unsearched=[*found.unsearched, *unsearched], is_backup_chosen=bool(wanted))
    passed_over, behind, opened = [], [], 0
    kept = restoration(found, elsewhere=inquiry.is_rescue).kept
    needed = {one.key for one in found.volumes if one.key not in kept and not one.is_path}
    for one in listed:
        if wanted not in ("", one.volume) or opened == BACKUPS_READ:
            continue
        opened += not one.defect
        fit = one.defect or await _open_backup(inquiry, guest, one, is_chosen=bool(wanted))
        if not isinstance(fit, Backup):
            passed_over.append(f"{one.volume}, because {fit}")
            continue
        if (final := found.backup) is not None:
            if not fit.holds & needed > final.holds & needed:
                behind.append(one)
                continue
            passed_over.append(f"{final.volume}, because it lacks {', '.join(sorted(needed - final.holds))}")
        found = evolve(found, backup=fit, restore_obstacle=await _obstacle(inquiry, guest, one))
        # provd's own backup must not hide a more complete one of the owner.
        if not one.is_final or needed <= fit.holds:
            break
    found = evolve(found, passed_over=passed_over[:BACKUPS_READ])
    sound = [one for one in listed if not one.defect and not wanted]
    for one in [*behind, *sound[opened:BACKUPS_READ]]:
        found = await _with_older(inquiry, guest, found, one, needed)
    return found


async def _with_older(
    inquiry: Inquiry, guest: StoredGuest, found: GuestRemains, listed: backups.ListedBackup, needed: set[str]
) -> GuestRemains:
    """A volume can have been excluded lately. Only the owner can tell whether its old data is of use."""
    if (newer := found.backup) is None or not (lacking := needed - newer.holds - found.older.keys()):
        return found
    fit = await _open_backup(inquiry, guest, listed, is_chosen=False)
    if isinstance(fit, Backup):
        return evolve(found, older={**found.older, **dict.fromkeys(sorted(fit.holds & lacking), fit.volume)})
    if listed in inquiry.opened:
        return found
    return evolve(found, passed_over=[*found.passed_over, f"{listed.volume}, because {fit}"])


async def list_backups(
    inquiry: Inquiry, guest: StoredGuest, only: str = ""
) -> tuple[list[backups.ListedBackup], list[str]]:
    """On all storages, or `only` on one. The newest comes first. Also returns where there may be more."""
    storages = [one for one in inquiry.storages.values() if only in ("", one.storage)]
    own = [
        (one, "" if one.is_shared else guest.node)
        for one in storages
        if _may_have_backups(inquiry, guest, one)
    ]
    others = [
        (one, node)
        for one in storages
        if "backup" in one.content.split(",") and not one.is_shared and not one.disable
        for node in inquiry.view.online
        if node != guest.node and one.is_on(node) and not inquiry.has_died(one.storage, node)
    ]
    listed, unsearched = await _search(inquiry, guest, own + others if inquiry.is_rescue else own)
    if not listed and not inquiry.is_rescue and inquiry.node not in inquiry.view.online:
        # Such a storage is often configured for all nodes, and exists only on one.
        listed, _ = await _search(inquiry, guest, others)
    return sorted(listed, key=lambda one: one.at, reverse=True), unsearched


async def _search(
    inquiry: Inquiry, guest: StoredGuest, places: Sequence[tuple[StorageDefinition, str]]
) -> tuple[list[backups.ListedBackup], list[str]]:
    """Each storage that is not shared comes with a node."""

    async def read(place: tuple[StorageDefinition, str]) -> Sequence[backups.ListedBackup] | NoAnswer:
        storage, node = place
        nodes = _readers(inquiry, guest, storage) if node in ("", guest.node) else [node]
        return await inquiry.backups_on(storage.storage, nodes, guest)

    listed, unsearched = [], []
    for (storage, node), answer in zip(places, await each(read, places), strict=True):
        if isinstance(answer, NoAnswer):
            unsearched.append(storage.storage + ("" if node in ("", guest.node) else f" of {node}"))
        else:
            listed += [evolve(it, node=node) for it in answer]
    return listed, unsearched


def _may_have_backups(inquiry: Inquiry, guest: StoredGuest, storage: StorageDefinition) -> bool:
    if "backup" not in storage.content.split(","):
        return False
    if storage.is_shared:
        return True
    is_gone = inquiry.old_system(guest.node).place_of_storage(storage) is Place.SYSTEM_DISK
    return storage.is_on(guest.node) and (guest.node in inquiry.view.online or not is_gone)


def _readers(inquiry: Inquiry, guest: StoredGuest, storage: StorageDefinition) -> list[str]:
    """The guest's own node is the best one, because a restore reads the backup there."""
    nodes = [one for one in inquiry.view.online if storage.is_on(one) and not storage.disable]
    if inquiry.outage.why_dead(storage.storage, guest.node):
        return []
    if guest.node in nodes:
        return [guest.node]
    return nodes if storage.is_shared and not inquiry.is_served_by_dead(storage) else []


def _holders(inquiry: Inquiry, guest: StoredGuest, listed: backups.ListedBackup) -> list[str]:
    storage = inquiry.storages[listed.volume.partition(":")[0]]
    return [listed.node] if listed.node else _readers(inquiry, guest, storage)


async def _open_backup(
    inquiry: Inquiry, guest: StoredGuest, listed: backups.ListedBackup, *, is_chosen: bool
) -> Backup | str:
    """Or why it is not fit. An encrypted one only opens with its key."""
    nodes = _holders(inquiry, guest, listed)
    content: backups.BackupContent | NoAnswer
    if listed in inquiry.opened:
        content = inquiry.opened[listed]
    else:
        content = await inquiry.witnesses.ask(nodes, backups.read_content, listed)
    if isinstance(content, NoAnswer):
        return f"it cannot be read ({content.reason})"
    inquiry.opened[listed] = content
    backup = backup_of(guest, listed, content)
    return backups.why_unfit(evolve(content, holds=backup.holds), guest, is_chosen=is_chosen) or backup


async def _obstacle(inquiry: Inquiry, guest: StoredGuest, listed: backups.ListedBackup) -> str:
    storage = inquiry.storages[listed.volume.partition(":")[0]]
    if not inquiry.is_rescue and listed.node not in ("", guest.node):
        return f"Only {listed.node} has it. `provd host rescue {inquiry.node.lower()}` restores it there."
    if not inquiry.is_rescue and not storage.is_on(guest.node):
        return f"To restore it, make the storage {storage.storage} available on {guest.node}."
    rules = await inquiry.witnesses.ask(inquiry.view.online, backups.read_id_rules)
    if isinstance(rules, NoAnswer):
        return f"provd could not read the options of the datacenter ({rules.reason})."
    return backups.why_id_is_refused(rules, guest.vmid)
