"""Finds the newest usable backup of a dead node's guest."""

import re
import shlex
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from functools import partial
from math import ceil

from attrs import Factory, define, evolve

from provd.cluster.dead_node.backup_listing import is_local, list_backups, nodes_with_backup
from provd.cluster.dead_node.query import GuestQuery
from provd.cluster.guests.restore_volumes.slots import backup_of
from provd.cluster.storage.location import backups_in
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import Backup, GuestCondition, Place, split_volumes
from provd.domain.guests.copy_time import WIDEST_ZONES, is_order_in_doubt
from provd.proxmox.read import backups
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import each

BACKUPS_READ = 5
"""How many usable backups of a guest provd opens, and after how many unreadable ones it skips a storage."""
UNFIT_READ = 240
"""How many backups of other guests, or without disks, provd skips per storage: ten days of hourly backups."""
LOCKED_READ = 30
"""How many backups with another encryption key provd skips per storage. Each costs a command per search."""
_OTHER_KEY = re.compile(r"(wrong|missing) key|manifest has no signature")
"""Matches the errors of proxmox-backup-client about a wrong or missing encryption key."""
OPENED_TOGETHER = 12
"""How many backups one command opens, one after the other, unless that would take too many commands."""
COMMANDS_PER_NODE = 4
MOST_OPENED_TOGETHER = 250
"""The length of a command has a limit."""


async def read_ahead(guest_query: GuestQuery, guests: Sequence[StoredGuest]) -> None:
    """Cache the contents of the newest backup of each guest that has a local disk, with few commands."""
    shared = {name for name, storage in guest_query.storages.items() if storage.is_shared}
    local = [guest for guest in guests if any(disk.storage not in shared for disk in guest.disks)]
    wanted: dict[str, list[backups.ListedBackup]] = {}
    for guest, (listed, _) in zip(local, await each(partial(list_backups, guest_query), local), strict=True):
        if (newest := next((backup for backup in listed if not backup.defect), None)) is not None:
            wanted.setdefault(nodes_with_backup(guest_query, guest, newest)[0], []).append(newest)
    await each(partial(_open_all, guest_query), wanted.items())


async def _open_all(guest_query: GuestQuery, wanted: tuple[str, Sequence[backups.ListedBackup]]) -> None:
    """Open these backups on one node. A command has a time limit, so it goes on while they make progress."""
    node, listing = wanted
    left = tuple(backup for backup in listing if backup not in guest_query.opened)
    while left:
        size = min(max(OPENED_TOGETHER, ceil(len(left) / COMMANDS_PER_NODE)), MOST_OPENED_TOGETHER)
        batches = [(node, left[start : start + size]) for start in range(0, len(left), size)]
        await each(partial(_open_together, guest_query), batches)
        before, left = left, tuple(backup for backup in left if backup not in guest_query.opened)
        if left == before or size == OPENED_TOGETHER:
            return


async def _open_together(
    guest_query: GuestQuery, batch: tuple[str, tuple[backups.ListedBackup, ...]]
) -> None:
    """Read the contents of a batch of backups on one node into the query's cache. A failure is ignored."""
    node, listing = batch
    answer = await guest_query.probe.ask([node], backups.read_contents, node, listing)
    guest_query.opened.update({} if isinstance(answer, NoAnswer) else answer)


@define
class _Search:
    """A search that opens the backups with a guest's ID, newest first, and skips the unusable ones."""

    guest_query: GuestQuery
    guest: StoredGuest
    waiting: list[backups.ListedBackup]
    is_chosen: bool
    unfit: dict[backups.ListedBackup, str] = Factory(dict)
    """The unusable backups, each with the reason."""
    unread: list[backups.ListedBackup] = Factory(list)
    """The backups in `unfit` that were not read, and so may still be usable."""
    choosable: list[backups.ListedBackup] = Factory(list)
    """The backups in `unfit` that only differ from the guest in their uid."""
    _fit_count: int = 0
    _misses: Counter[tuple[str, str, int]] = Factory(Counter)

    async def next_fit(self) -> tuple[backups.ListedBackup, Backup] | None:
        """Return the next older usable backup, or None if none is left or `BACKUPS_READ` were returned."""
        while self.waiting and self._fit_count < BACKUPS_READ:
            listed = self.waiting.pop(0)
            if listed.defect:
                self.unfit[listed] = listed.defect
            elif backup := await self._open(listed):
                self._fit_count += 1
                return listed, backup
        return None

    async def _open(self, listed: backups.ListedBackup) -> Backup | None:
        """Read a backup's contents, and return it if it is usable.

        Otherwise record why not, and return None.
        """
        guest_query = self.guest_query
        nodes = nodes_with_backup(self.guest_query, self.guest, listed)
        if listed not in guest_query.opened and self._misses[(*listed.place, UNFIT_READ)] and not self.unread:
            batch = (
                listed,
                *(other for other in self._waiting_in_same_place(listed) if other not in guest_query.opened),
            )
            await _open_together(guest_query, (nodes[0], batch[:OPENED_TOGETHER]))
        content: backups.BackupContent | NoAnswer
        if listed in guest_query.opened:
            content = guest_query.opened[listed]
        else:
            content = await guest_query.probe.ask(nodes, backups.read_content, listed)
        if isinstance(content, NoAnswer):
            self.unread.append(listed)
            limit = LOCKED_READ if _OTHER_KEY.search(content.reason) else BACKUPS_READ
            self._skip(listed, f"it cannot be read ({content.reason})", limit)
            return None
        guest_query.opened[listed] = content
        backup = backup_of(self.guest, listed, content)
        content = evolve(content, holds=backup.holds)
        if reason := backups.why_unfit(content, self.guest, is_chosen=self.is_chosen):
            has_system = self.guest.has_system_in(content.holds)
            if has_system and not backups.why_unfit(content, self.guest, is_chosen=True):
                self.choosable.append(listed)
            self._skip(listed, reason, UNFIT_READ)
            return None
        return backup

    def _skip(self, listed: backups.ListedBackup, reason: str, limit: int) -> None:
        """Record a backup as unusable.

        After `limit` such backups in one place, skip the rest of that place.
        """
        self.unfit[listed] = reason
        self._misses[key := (*listed.place, limit)] += 1
        if self._misses[key] == limit:
            self.unread += (rest := self._waiting_in_same_place(listed))
            self.unfit |= dict.fromkeys(rest, f"the search has stopped after {limit} unusable backups there")
            self.waiting = [other for other in self.waiting if other not in self.unfit]

    def _waiting_in_same_place(self, listed: backups.ListedBackup) -> list[backups.ListedBackup]:
        """Return the unopened backups without a defect that are in the same place as this one."""
        return [other for other in self.waiting if other.place == listed.place and not other.defect]


async def with_backup(
    guest_query: GuestQuery, guest: StoredGuest, condition: GuestCondition, wanted: str
) -> GuestCondition:
    """Return the guest's state with its newest usable backup, or with the `wanted` one.

    It also adds older backups that have the volumes which that one lacks, the backups that were skipped, and
    the storages that could not be searched.
    """
    listing, unsearched = await list_backups(guest_query, guest, wanted.partition(":")[0])
    search = _Search(guest_query, guest, [row for row in listing if wanted in ("", row.volume)], bool(wanted))
    kept = split_volumes(condition, elsewhere=guest_query.is_rescue).kept
    needed = {volume.key for volume in condition.volumes if volume.key not in kept and not volume.is_path}
    best, behind = await _best(search, needed)
    passed_over = dict(search.unfit)
    if best is not None:
        listed, backup = best
        older = await _older(search, behind, needed - backup.holds)
        obstacle = await _obstacle(guest_query, guest, listed)
        rivals = (row.volume for row in listing if _is_rival(search, listed, row))
        condition = evolve(
            condition, backup=backup, older=older, restore_obstacle=obstacle, may_be_newer=next(rivals, "")
        )
    opened = (row for row in passed_over if row in guest_query.opened)
    foreign = {row.storage for row in opened if backups.is_foreign(guest_query.opened[row], guest)}
    copies = [copy for copy in (condition.backup, condition.replica) if copy is not None]
    newer = [row for row in search.choosable if all(row.at > copy.at for copy in copies)]
    return evolve(
        condition,
        backup_advice=_how_to_choose(guest_query, guest, newer[0]) if newer else "",
        is_backup_chosen=bool(wanted),
        unsearched=[*condition.unsearched, *unsearched],
        unsearched_in_node=[name for name in unsearched if await _is_in_dead_node(guest_query, guest, name)],
        unsearched_limited=[name for name in unsearched if _is_limited(guest_query, name)],
        passed_over=_by_reason(passed_over | {row: search.unfit[row] for row in search.unread}),
        has_unread_backup=bool(search.unread),
        shares_id_on=sorted(foreign),
    )


def _is_rival(search: _Search, best: backups.ListedBackup, other: backups.ListedBackup) -> bool:
    """Whether the `other` backup may be newer than the one that provd has picked, and may be usable."""
    is_unusable = bool(other.defect) or other in search.unfit
    # provd reads the times of the newest files only, so a wrong clock of the storage shows only in those.
    is_far_older = other.place == best.place and not other.is_dated and other.at < best.at - WIDEST_ZONES
    return not (search.is_chosen or is_unusable or is_far_older) and is_order_in_doubt(best, other)


def _how_to_choose(guest_query: GuestQuery, guest: StoredGuest, listed: backups.ListedBackup) -> str:
    """Return advice with the command that restores this backup although it has another uid than the guest."""
    arguments = f"{guest_query.node.lower()} --backup {shlex.quote(f'{guest.vmid}={listed.volume}')}"
    rescue = f"`provd host rescue {arguments}`"
    at_home = f"`provd host guests {arguments}`"
    if guest_query.is_rescue or listed.node not in ("", guest.node):
        command = rescue
    elif guest.node in guest_query.view.online:
        command = at_home
    else:
        command = f"{rescue}, or {at_home} after a replacement"
    return f"If you know that the backup with another uid is of this guest, run {command}."


async def _best(
    search: _Search, needed: set[str]
) -> tuple[tuple[backups.ListedBackup, Backup] | None, list[Backup]]:
    """Return the backup to restore, and the older ones that were opened on the way."""
    if (best := await search.next_fit()) is None:
        return None, []
    (listed, backup) = best
    behind = []
    # provd's own backup must not hide a more complete one of the owner.
    while listed.is_final and not needed <= backup.holds and (other := await search.next_fit()):
        if other[1].holds & needed > backup.holds & needed:
            search.unfit[listed] = f"it lacks {', '.join(sorted(needed - backup.holds))}"
            listed, backup = other
        else:
            behind.append(other[1])
    return (listed, backup), behind


async def _older(search: _Search, opened: list[Backup], lacking: set[str]) -> dict[str, str]:
    """Map each lacking volume to the newest older backup that has it, and open more backups as needed.

    A volume can have been excluded from the backups only recently.
    """
    while lacking.difference(*(backup.holds for backup in opened)) and (fit := await search.next_fit()):
        opened = [*opened, fit[1]]
    older: dict[str, str] = {}
    for backup in opened:
        older |= dict.fromkeys(sorted(backup.holds & lacking - older.keys()), backup.volume)
    return older


def _by_reason(unfit: Mapping[backups.ListedBackup, str]) -> list[str]:
    """Return a phrase for each reason to skip backups, which names the newest one and counts the others."""
    volumes = defaultdict[str, list[str]](list)
    for listed, reason in unfit.items():
        volumes[reason].append(listed.volume)
    return [
        f"{newest}, because {reason}" + (f" (likewise {len(others)} more)" if others else "")
        for reason, (newest, *others) in list(volumes.items())[:BACKUPS_READ]
    ]


def _is_limited(guest_query: GuestQuery, name: str) -> bool:
    """Whether this backup storage is on another machine, and no online node may use it."""
    storage = guest_query.storages.get(name)
    if storage is None or storage.disable or not storage.is_shared:
        return False
    dead = guest_query.node
    if storage.needs_shared_flag and guest_query.locate(backups_in(name), dead).node == dead.lower():
        return False  # In spite of its flag, it is on a disk of the dead node.
    return not guest_query.is_served_by_dead(name) and not any(map(storage.is_on, guest_query.view.online))


async def _is_in_dead_node(guest_query: GuestQuery, guest: StoredGuest, name: str) -> bool:
    """Whether this backup storage is local to the guest's offline node, and on one of its data disks."""
    storage = guest_query.storages.get(name)
    if storage is None or storage.disable or guest.node in guest_query.view.online:
        return False
    is_kept = guest_query.saved_place(backups_in(name), guest.node) is Place.DATA_DISK
    return is_kept and await is_local(guest_query, guest, storage)


async def _obstacle(guest_query: GuestQuery, guest: StoredGuest, listed: backups.ListedBackup) -> str:
    """Return why the guest cannot be restored from this backup, or an empty string if it can."""
    storage = guest_query.storages[listed.volume.partition(":")[0]]
    if not guest_query.is_rescue and listed.node not in ("", guest.node):
        return f"Only {listed.node} has it. `provd host rescue {guest_query.node.lower()}` restores it there."
    if not guest_query.is_rescue and not storage.is_on(guest.node):
        return f"To restore it, make the storage {storage.storage} available on {guest.node}."
    rules = await guest_query.probe.ask(guest_query.view.online, backups.read_id_rules)
    if isinstance(rules, NoAnswer):
        return f"provd could not read the options of the datacenter ({rules.reason})."
    return backups.why_id_is_refused(rules, guest.vmid)
