"""Follows each guest through the rescue and the replacement, and keeps its best way back.

A real plan leaves open what it can only read when a server or the node is back. Today all of that answers.
"""

from collections.abc import Iterator, Sequence
from functools import partial

from attrs import Factory, evolve, frozen

from provd.cluster.dead_node.backup_listing import list_backups
from provd.cluster.dead_node.backup_search import read_ahead
from provd.cluster.dead_node.boot_disk import boot_disk
from provd.domain.guests.recovery_options import (
    Backup,
    GuestCondition,
    MissingRoom,
    Place,
    Replica,
    VolumeCondition,
    better_replica,
)
from provd.domain.recovery.forecast.result import (
    Cause,
    Failure,
    GuestForecast,
    Origin,
    Reason,
    VolumeForecast,
    Way,
)
from provd.domain.recovery.forecast.steps import shared_id_advice
from provd.domain.recovery.rescue import Loss, PlannedGuest, Source, Verdict
from provd.domain.text.wording import guest_label, listed
from provd.proxmox.read.guest_config import is_runtime_path, is_true
from provd.proxmox.read.guests import StoredGuest, needed_paths
from provd.proxmox.read.probe import NoAnswer, each
from provd.recovery.forecast.after_failure import Aftermath, Left
from provd.recovery.forecast.assume_dead import Death
from provd.recovery.forecast.not_backed_up import has_no_data, left_out, unsaved, unused
from provd.recovery.forecast.uncompressed import UncompressedRoom
from provd.recovery.rescue.candidates import missing_room
from provd.recovery.rescue.facts import RescueFacts
from provd.recovery.rescue.sources import backed_up

Copy = Backup | Replica | None


@frozen(eq=False)
class Ways:
    death: Death
    failure: Failure
    known: dict[int, GuestForecast] = Factory(dict)
    _missing_in_rescue: dict[int, MissingRoom | None] = Factory(dict)
    _taken_by_ha: set[int] = Factory(set)
    """HA moves these guests to their replicas, so a replacement does not find them on their node."""

    def moment(self, way: Way) -> Aftermath:
        return Aftermath.at(self.death, self.failure, way, dict(self.known))

    async def follow_rescue(
        self, rows: Sequence[PlannedGuest], facts: RescueFacts, *, is_last: bool = False
    ) -> list[StoredGuest]:
        """`rows` have servers before their clients. If one needs a second start, returns all that stay."""
        affected, refused, left = {one.vmid: one for one in facts.guests}, [], []
        uncompressed = UncompressedRoom(self.death.today.probe, facts)
        for row in rows:
            moment = self.moment(Way.RESCUE)
            stored, guest = affected[row.vmid].stored, affected[row.vmid].guest
            row = after_ha(row, guest)
            if row.target and row.after:
                guest = (await moment.fate(stored, row.backup)).guest
                if row.source is Source.BACKUP and better_replica(guest, [it.key for it in row.losses]):
                    refused.append(stored)
                    if not is_last:
                        continue
            if not row.target or stored in refused or _waits_in_vain(row, guest):
                left.append(stored)
                for copy in (one for one in (guest.replica, guest.backup) if one is not None):
                    self._keep(await _judge(moment, stored, guest, copy, Way.BY_HAND))
                continue
            if guest.is_managed_by_ha and row.source is Source.REPLICA:
                self._taken_by_ha.add(row.vmid)
            for_copies = missing_room(facts, stored, guest.backup, row.target, row.storages)
            shortages = filter(None, (for_copies, await uncompressed.missing(stored, row)))
            self._missing_in_rescue[row.vmid] = max(shortages, key=lambda room: room.is_known, default=None)
            found = await _judge(moment, stored, guest, _copy_of(row, guest), Way.RESCUE)
            self._keep(_as_planned(found, row, guest) if found.way is Way.RESCUE else found)
        return [*refused, *left] if refused and not is_last else []

    async def follow_replacement(self) -> None:
        """Each server that comes back can bring more copies within reach."""
        for way in (Way.REPLACEMENT, Way.BY_HAND):
            while waiting := [one for one in self.death.stricken.values() if self._could_gain(one, way)]:
                moment = self.moment(way)
                await read_ahead(moment, waiting)
                found = await each(partial(self._after_replacement, moment), waiting)
                gained = [one for one in found if self._keep(one)]
                if not any(moment.servers.of_guest(one.vmid) for one in gained):
                    break
        end = self.moment(Way.BY_HAND)
        for complete in (_with_older_backups, _with_doubts):
            for one in await each(partial(complete, end), self.known.values()):
                self.known[one.vmid] = one

    async def missing_room(self) -> dict[int, MissingRoom]:
        """Return the room that is missing on the best way back, by guest."""
        found, at_home = {}, self.moment(Way.REPLACEMENT)
        for vmid, guest in self.known.items():
            if guest.backup and guest.way is Way.RESCUE:
                found[vmid] = self._missing_in_rescue.get(vmid)
            elif guest.backup and guest.way is Way.REPLACEMENT:
                found[vmid] = (await at_home.fate(self.death.stricken[vmid], guest.backup)).guest.missing_room
        return {vmid: missing for vmid, missing in found.items() if missing is not None}

    def in_order(self) -> tuple[GuestForecast, ...]:
        """A guest is entered anew when it finds a better way, so it stands behind its servers."""
        servers = [one for one in self.known.values() if self.death.today.servers.of_guest(one.vmid)]
        return (*servers, *(one for _, one in sorted(self.known.items()) if one not in servers))

    async def _after_replacement(self, moment: Aftermath, guest: StoredGuest) -> GuestForecast:
        """A server with a backup within reach waits for no other server that comes back with the node."""
        if moment.way is Way.REPLACEMENT and moment.servers.of_guest(guest.vmid):
            rescued = {
                vmid: one for vmid, one in self.known.items() if one.way is Way.RESCUE and not _behind(one)
            }
            first = await _at_home(Aftermath.at(self.death, self.failure, moment.way, rescued), guest)
            if first.backup and first.way is Way.REPLACEMENT:
                return first
        return await _at_home(moment, guest)

    def _could_gain(self, guest: StoredGuest, way: Way) -> bool:
        if (found := self.known.get(guest.vmid)) is None:
            return True
        if guest.vmid in self._taken_by_ha and found.way is Way.RESCUE:
            return False
        return any(_drawbacks(found)) or (way is found.way and found.data_at is not None)

    def _keep(self, new: GuestForecast) -> bool:
        """Whether it is better than what was known. Of two equal ways, the earlier one is faster."""
        if (old := self.known.get(new.vmid)) is not None:
            is_newer = (
                old.way is new.way and old.data_at and (new.data_at is None or new.data_at > old.data_at)
            )
            is_better = (_drawbacks(new), not is_newer) < (_drawbacks(old), True)
            if is_newer and new.way is Way.REPLACEMENT and old.backup and new.backup:
                # It gets the newest backup, even if that lacks a volume. Only a server waits for none.
                is_better = not self.death.today.servers.of_guest(new.vmid)
            if not is_better:
                return False
            del self.known[new.vmid]
        self.known[new.vmid] = new
        return True


def after_ha(row: PlannedGuest, guest: GuestCondition) -> PlannedGuest:
    """HA starts the replica before anybody can restore a newer backup."""
    if row.target and guest.is_managed_by_ha and guest.replica and not guest.replica_lacks:
        return evolve(row, source=Source.REPLICA, target=guest.replica.node, storages={})
    return row


def _drawbacks(guest: GuestForecast) -> tuple[int, ...]:
    origins = [one.origin for one in guest.volumes]
    return (
        guest.way is Way.NONE,
        origins.count(Origin.NOTHING),
        origins.count(Origin.UNKNOWN),
        guest.way is Way.BY_HAND,
        _behind(guest),
    )


def _behind(guest: GuestForecast) -> int:
    """How many of its volumes survive, and stay in the dead node during a rescue."""
    keys = {one.key for one in guest.without}
    return sum(one.is_saved and one.key in keys for one in guest.volumes)


def _waits_in_vain(row: PlannedGuest, guest: GuestCondition) -> bool:
    """The plan hopes for a backup on a server that is down. Without a useful one, the guest stays."""
    needed = {one.key for one in guest.volumes if not (one.is_found or one.is_path)}
    needed -= {one.key for one in row.losses}
    is_useless = (copy := _copy_of(row, guest)) is None or needed.isdisjoint(copy.holds)
    return bool(row.after and needed) and is_useless


def _copy_of(row: PlannedGuest, guest: GuestCondition) -> Copy:
    if row.source is Source.REPLICA:
        return guest.replica
    return None if row.source is Source.SHARED and not row.after else guest.backup or guest.replica


def _as_planned(found: GuestForecast, row: PlannedGuest, guest: GuestCondition) -> GuestForecast:
    """A backup that the plan could not open may lack more than it expects."""
    there = {one.key for one in guest.volumes if one.is_found} | {one.key for one in row.losses}
    copied = {one.key for one in found.volumes if one.data_at}
    more = (
        Loss(one.key, f"{one.name} is not in its {'replica' if row.source is Source.REPLICA else 'backup'}")
        for one in guest.volumes
        if one.key not in there | copied
    )
    by_ha = "HA recovers it, and can choose another node." if row.verdict is Verdict.BY_HA else ""
    return evolve(
        found, target=row.target, without=(*row.losses, *more), message=f"{found.message} {by_ha}".strip()
    )


async def _at_home(moment: Aftermath, stored: StoredGuest) -> GuestForecast:
    guest, way = (await moment.fate(stored)).guest, moment.way
    if guest.restore_obstacle or (guest.has_moved and guest.backup):
        way = Way.BY_HAND
    elif guest.has_moved and way is Way.REPLACEMENT:
        way = Way.SERVER
    found = await _judge(moment, stored, guest, guest.backup, way)
    return evolve(found, target=stored.node) if found.way in (Way.REPLACEMENT, Way.SERVER) else found


async def _judge(
    moment: Aftermath, stored: StoredGuest, guest: GuestCondition, copy: Copy, way: Way
) -> GuestForecast:
    volumes = [await _volume(moment, stored, one, copy) for one in guest.volumes if not has_no_data(one.name)]
    volumes = _with_older(volumes, guest)
    if stored.config.settings.get("bios") != "ovmf":
        # Only that firmware uses an EFI disk. With another one, vzdump always leaves it out.
        volumes = [one for one in volumes if one.key != "efidisk0"]
    storages = sorted({one.storage for one in stored.disks})
    if silent := [one for one in storages if await moment.may_stay_silent(one, stored.node)]:
        way = Way.BY_HAND
    volumes += [*await unused(moment, stored, guest.replica), *await unsaved(moment, stored)]
    can_boot = all(one.is_saved for one in volumes if one.key == boot_disk(stored))
    if not can_boot or guest.is_unfinished or any(one.place is Place.UNREACHABLE for one in guest.volumes):
        way = Way.NONE
    backup = (
        copy.volume if isinstance(copy, Backup) and any(one.data_at == copy.at for one in volumes) else ""
    )
    volumes += await left_out(moment, stored, backup, volumes)
    places = list(filter(None, (backup, *(one.name for one in guest.volumes))))
    outage = moment.death.outage(moment.death.stricken)
    found = GuestForecast(
        vmid=stored.vmid,
        kind=stored.kind,
        name=guest.name,
        node=stored.node,
        identity=stored.config.identity,
        runs=stored.vmid not in moment.death.stopped,
        is_protected=is_true(stored.config.settings.get("protection")),
        way=way,
        backup=backup,
        volumes=tuple(volumes),
        after=tuple(
            sorted({it.vmid for one in places for it in outage.missing(one, stored.node)} - {stored.vmid})
        ),
    )
    notes = list(_notes(moment, found, guest, places))
    if way is not Way.NONE and (paths := [path for path, _ in needed_paths(stored) if is_runtime_path(path)]):
        notes.append(f"It only starts when a service of its node has created {listed(paths)}.")
    if silent and way is Way.BY_HAND:
        notes.append(
            f"provd only brings it back when {listed(silent)} answers again. "
            "Until then, you can restore a backup under a new ID in Proxmox VE."
        )
    return evolve(found, message=" ".join(dict.fromkeys(notes)))


async def _volume(
    moment: Aftermath, stored: StoredGuest, volume: VolumeCondition, copy: Copy
) -> VolumeForecast:
    left = await moment.left_of(volume.name, stored.node)
    is_cut_off = moment.has_died(volume.name, stored.node)
    if volume.place is Place.ABSENT:
        left = Left(Origin.NOTHING)
    elif volume.place in (Place.UNKNOWN, Place.UNREACHABLE) and not is_cut_off:
        left = Left(Origin.UNKNOWN)
    found = left.as_volume(volume.key, volume.name)
    if not volume.is_found and copy is not None and volume.key in copy.holds:
        return evolve(
            found, origin=Origin.BACKUP if isinstance(copy, Backup) else Origin.REPLICA, data_at=copy.at
        )
    return found


async def _with_unread_nodes(moment: Aftermath, found: GuestForecast) -> GuestForecast:
    """Another node can have a replica, also of a volume that backups leave out, or a backup of its own."""
    stored, doubts = moment.death.stricken[found.vmid], dict[str, str]()
    if not (lost := {one.key for one in found.volumes if one.origin is Origin.NOTHING}):
        return found
    for one in [it for it in moment.opened if it.vmid == found.vmid and it.node not in ("", moment.node)]:
        storage, nodes = one.volume.partition(":")[0], [it for it in moment.view.online if it == one.node]
        is_member = moment.view.cluster is not None and moment.view.cluster.node(one.node) is not None
        if is_member and isinstance(await moment.backups_on(storage, nodes, stored), NoAnswer):
            doubts |= dict.fromkeys(backed_up(stored), f"{storage} of {one.node}")
    targets = {one.target for one in moment.view.jobs_of(found.vmid)}
    unread = sorted(targets.intersection((await moment.fate(stored)).guest.unsearched)) if targets else []
    if unread or moment.view.jobs is None:
        pools = {name for name, it in moment.storages.items() if it.type == "zfspool"}
        keys = [it.key for it in stored.disks if it.replicate and it.storage in pools]
        doubts |= dict.fromkeys(keys, f"the replicas on {listed(unread) or 'other nodes'}")
    volumes = (
        evolve(it, origin=Origin.UNKNOWN, cause=Cause(Reason.UNREAD, doubts[it.key]))
        if it.key in lost & doubts.keys()
        else it
        for it in found.volumes
    )
    return evolve(found, volumes=tuple(volumes))


def _with_older(volumes: Sequence[VolumeForecast], guest: GuestCondition) -> list[VolumeForecast]:
    return [
        one if one.is_saved else evolve(one, older_backup=guest.older.get(one.key, one.older_backup))
        for one in volumes
    ]


async def _with_older_backups(moment: Aftermath, found: GuestForecast) -> GuestForecast:
    """More of them are within reach when the servers are back."""
    if all(one.is_saved for one in found.volumes):
        return found
    guest = (await moment.fate(moment.death.stricken[found.vmid])).guest
    return evolve(found, volumes=tuple(_with_older(found.volumes, guest)))


async def _with_doubts(moment: Aftermath, found: GuestForecast) -> GuestForecast:
    """Nothing is lost for certain while a place could not be searched, or a backup could not be used."""
    stored, found = moment.death.stricken[found.vmid], await _with_unread_nodes(moment, found)
    open_keys = {one.key for one in found.volumes if one.origin is Origin.NOTHING} & {*backed_up(stored)}
    if not open_keys:
        return found
    if not ((guest := (await moment.fate(stored)).guest).unsearched or guest.passed_over):
        backups, _ = await list_backups(moment.death.today, stored)
        notes = _assumptions(moment, sorted({one.volume.partition(":")[0] for one in backups}), stored.node)
        new = " ".join(one for one in notes if one not in found.message)
        return evolve(found, message=f"{found.message} {new}".strip())
    volumes = (evolve(one, origin=Origin.UNKNOWN) if one.key in open_keys else one for one in found.volumes)
    note = f"provd could not look for a copy on {listed(guest.unsearched)}." if guest.unsearched else ""
    return evolve(found, volumes=tuple(volumes), message=f"{found.message} {note}".strip())


def _assumptions(moment: Aftermath, places: Sequence[str], node: str) -> Iterator[str]:
    """provd does not look into a server, which can also keep its data on a share."""
    for place in places:
        name = place.partition(":")[0]
        if (server := moment.server_of(place, node)) is not None:
            keys = listed([one.key for one in moment.holders(server, place)])
            yield f"provd assumes that guest {guest_label(server.vmid, server.name)} keeps {name} in {keys}."
        elif moment.death.is_server_of(place, node):
            yield f"provd assumes that {moment.node} keeps {name} on its own disks."


def _notes(
    moment: Aftermath, found: GuestForecast, guest: GuestCondition, places: Sequence[str]
) -> Iterator[str]:
    if guest.is_unfinished:
        yield "A restore runs, or was interrupted."
    if guest.passed_over:
        yield f"provd does not use {'; '.join(guest.passed_over)}."
    if found.way is Way.NONE:
        return
    if guest.shares_id_on:
        yield shared_id_advice(listed(guest.shares_id_on))
    if found.backup and guest.replica is not None:
        for one in (it for it in found.volumes if it.is_unused and it.origin is Origin.REPLICA):
            yield f"{one.key} is only left in the replica on {guest.replica.node}."
    if guest.restore_obstacle:
        yield guest.restore_obstacle
    yield from _assumptions(moment, places, guest.node)
    if found.way is Way.BY_HAND and moment.way is Way.BY_HAND:
        yield "You would have to reach its data yourself, as in `provd manual servers`."
    if found.way is Way.REPLACEMENT and moment.failure is Failure.MACHINE:
        gone = {
            one.name.partition(":")[0] for one in guest.volumes if not one.is_found
        } & moment.storages.keys()
        own = (name for name in gone if not moment.locate(name, moment.node).share)
        if names := [name for name in own if moment.saved_place(name, moment.node) is Place.DATA_DISK]:
            yield f"On the new machine, first set up {listed(sorted(names))} again."
