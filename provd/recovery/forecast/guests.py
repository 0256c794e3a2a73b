"""Follows each guest through the rescue and the replacement, and keeps its best way back.

A real plan leaves open what it can only read when a server or the node is back. Today all of that answers.
"""

from collections.abc import Awaitable, Callable, Iterator, Sequence
from functools import partial

from attrs import Factory, evolve, frozen

from provd.cluster.dead_node.backup_listing import list_backups
from provd.cluster.dead_node.backup_search import read_ahead
from provd.cluster.dead_node.boot_disk import boot_disk
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import Backup, GuestCondition, MissingRoom, Place, Replica, VolumeCondition
from provd.domain.guests.copy_time import earliest_of, time_warning
from provd.domain.guests.data_sources import Source, rank_sources
from provd.domain.guests.recovery_options import in_older_backups
from provd.domain.recovery.forecast.result import (
    Cause,
    Failure,
    GapReason,
    GuestForecast,
    Origin,
    VolumeForecast,
    Way,
)
from provd.domain.recovery.forecast.steps import shared_id_advice
from provd.domain.recovery.rescue import Loss, PlannedGuest, Verdict
from provd.domain.text.wording import listed
from provd.proxmox.read.guest_config import is_runtime_path, is_true
from provd.proxmox.read.guests import StoredGuest, needed_paths
from provd.proxmox.read.probe import each
from provd.recovery.forecast.after_failure import RemainingData, SimulatedRecoveryReader
from provd.recovery.forecast.assume_dead import AssumedDeath
from provd.recovery.forecast.not_backed_up import excluded_paths, has_no_data, unsaved, unused_disks
from provd.recovery.forecast.uncompressed import UncompressedRoom
from provd.recovery.rescue.candidates import missing_room
from provd.recovery.rescue.facts import RescueFacts
from provd.recovery.rescue.sources import backed_up
from provd.system import clock

Copy = Backup | Replica | None


@frozen(eq=False)
class RecoverySimulation:
    """Simulates the recovery from one failure, and keeps the best result found for each affected guest."""

    death: AssumedDeath
    failure: Failure
    known: dict[int, GuestForecast] = Factory(dict)
    _missing_in_rescue: dict[int, MissingRoom | None] = Factory(dict)
    _taken_by_ha: set[int] = Factory(set)
    """HA moves these guests to their replicas, so a replacement does not find them on their node."""

    def moment(self, way: Way) -> SimulatedRecoveryReader:
        """Return a reader that simulates the recovery stage `way`, given the guests' results so far."""
        return SimulatedRecoveryReader.at(self.death, self.failure, way, dict(self.known))

    async def follow_rescue(
        self, rows: Sequence[PlannedGuest], facts: RescueFacts, *, is_last: bool = False
    ) -> list[StoredGuest]:
        """Record what a rescue plan would make of each guest. `rows` have servers before their clients.

        If a guest needs a second rescue, because its replica turns out better than the planned backup, return
        all guests that stay. Otherwise, and with `is_last`, return none.
        """
        affected = {guest.vmid: guest for guest in facts.guests}
        refused = []
        left = []
        uncompressed = UncompressedRoom(self.death.today.probe, facts)
        for row in rows:
            moment = self.moment(Way.RESCUE)
            stored = affected[row.vmid].stored
            guest = affected[row.vmid].guest
            row = after_ha(row, guest)
            if row.target and row.after:
                guest = (await moment.recovery(stored, row.backup)).guest
                ranking = rank_sources(guest, without=[loss.key for loss in row.losses])
                if row.source is Source.BACKUP and ranking.replica_supersedes_backup:
                    refused.append(stored)
                    if not is_last:
                        continue
            if not row.target or stored in refused or _waits_in_vain(row, guest):
                left.append(stored)
                for copy in (copy for copy in (guest.replica, guest.backup) if copy is not None):
                    self._keep_if_better(await _forecast_guest(moment, stored, guest, copy, Way.BY_HAND))
                continue
            if guest.is_managed_by_ha and row.source is Source.REPLICA:
                self._taken_by_ha.add(row.vmid)
            for_copies = missing_room(facts, stored, guest.backup, row.target, row.storages)
            shortages = filter(None, (for_copies, await uncompressed.missing(stored, row)))
            self._missing_in_rescue[row.vmid] = max(shortages, key=lambda room: room.is_known, default=None)
            found = await _forecast_guest(moment, stored, guest, _copy_of(row, guest), Way.RESCUE)
            self._keep_if_better(_as_planned(found, row, guest) if found.way is Way.RESCUE else found)
        return [*refused, *left] if refused and not is_last else []

    async def follow_replacement(self) -> None:
        """Record what the node's replacement, and then manual recovery, would improve for each guest.

        At the end, it adds what only older backups have, and marks uncertain losses.
        """
        await self._follow_stage(Way.REPLACEMENT)
        await self._follow_stage(Way.BY_HAND)
        await self._complete(_with_older_backups)
        servers = (
            guest
            for guest in self.known.values()
            if self.death.today.infrastructure_guests.of_guest(guest.vmid)
        )
        if any(volume.older_backup for server in servers for volume in server.volumes):
            await self._follow_stage(Way.BY_HAND, opens_older_backups=True)
        await self._complete(_with_doubts)

    async def _follow_stage(self, way: Way, *, opens_older_backups: bool = False) -> None:
        """Record what a stage improves. It repeats while servers come back, which can have more copies."""
        while waiting := [
            guest for guest in self.death.affected_guests.values() if self._could_gain(guest, way)
        ]:
            moment = evolve(self.moment(way), opens_older_backups=opens_older_backups)
            await read_ahead(moment, waiting)
            found = await each(partial(self._after_replacement, moment), waiting)
            gained = [result for result in found if self._keep_if_better(result)]
            if not any(moment.infrastructure_guests.of_guest(result.vmid) for result in gained):
                break

    async def _complete(
        self, add: Callable[[SimulatedRecoveryReader, GuestForecast], Awaitable[GuestForecast]]
    ) -> None:
        for result in await each(partial(add, self.moment(Way.BY_HAND)), self.known.values()):
            self.known[result.vmid] = result

    async def missing_room(self) -> dict[int, MissingRoom]:
        """Return, by guest ID, the storage space that the restore in its best recovery would lack."""
        found = {}
        at_home = self.moment(Way.REPLACEMENT)
        for vmid, guest in self.known.items():
            if guest.backup and guest.way is Way.RESCUE:
                found[vmid] = self._missing_in_rescue.get(vmid)
            elif guest.backup and guest.way is Way.REPLACEMENT:
                found[vmid] = (
                    await at_home.recovery(self.death.affected_guests[vmid], guest.backup)
                ).guest.missing_room
        return {vmid: missing for vmid, missing in found.items() if missing is not None}

    def in_order(self) -> tuple[GuestForecast, ...]:
        """Return the guests' forecasts: infrastructure guests first, in start order, then the others by ID.

        A guest is entered anew when it finds a better way, so it stands behind its servers.
        """
        servers = [
            guest
            for guest in self.known.values()
            if self.death.today.infrastructure_guests.of_guest(guest.vmid)
        ]
        return (*servers, *(guest for _, guest in sorted(self.known.items()) if guest not in servers))

    async def _after_replacement(self, moment: SimulatedRecoveryReader, guest: StoredGuest) -> GuestForecast:
        """Return the guest's forecast for a recovery on its own node after the replacement.

        A server with a backup within reach waits for no other server that comes back with the node.
        """
        if moment.way is Way.REPLACEMENT and moment.infrastructure_guests.of_guest(guest.vmid):
            rescued = {
                vmid: guest
                for vmid, guest in self.known.items()
                if guest.way is Way.RESCUE and not _behind(guest)
            }
            first = await _forecast_in_place(
                SimulatedRecoveryReader.at(self.death, self.failure, moment.way, rescued), guest
            )
            if first.backup and first.way is Way.REPLACEMENT:
                return first
        return await _forecast_in_place(moment, guest)

    def _could_gain(self, guest: StoredGuest, way: Way) -> bool:
        """Whether the recovery stage `way` could still improve the guest's result."""
        if (found := self.known.get(guest.vmid)) is None:
            return True
        if guest.vmid in self._taken_by_ha and found.way is Way.RESCUE:
            return False
        return any(_drawbacks(found)) or (way is found.way and found.data_at is not None)

    def _keep_if_better(self, new: GuestForecast) -> bool:
        """Store a guest's forecast if it is better than the known one, and return whether it was stored.

        Of two equal ways, the earlier one stays, because it is faster.
        """
        if (old := self.known.get(new.vmid)) is not None:
            is_newer = (
                old.way is new.way and old.data_at and (new.data_at is None or new.data_at > old.data_at)
            )
            is_better = (_drawbacks(new), not is_newer) < (_drawbacks(old), True)
            if is_newer and new.way is Way.REPLACEMENT and old.backup and new.backup:
                # It gets the newest backup, even if that lacks a volume. Only a server waits for none.
                is_better = not self.death.today.infrastructure_guests.of_guest(new.vmid)
            if not is_better:
                return False
            del self.known[new.vmid]
        self.known[new.vmid] = new
        return True


def after_ha(row: PlannedGuest, guest: GuestCondition) -> PlannedGuest:
    """Return the plan's row, redirected to the guest's replica if HA would start the guest there.

    HA starts a complete replica before anybody can restore a newer backup.
    """
    if row.target and guest.ha_target:
        return evolve(row, source=Source.REPLICA, target=guest.ha_target, storages={})
    return row


def _drawbacks(guest: GuestForecast) -> tuple[int, ...]:
    """Return a key that ranks a guest's forecast, where lower is better.

    It counts no recovery, lost volumes, unknown volumes, manual work and volumes left behind, in that order.
    """
    origins = [volume.origin for volume in guest.volumes]
    return (
        guest.way is Way.NONE,
        origins.count(Origin.NOTHING),
        origins.count(Origin.UNKNOWN),
        guest.way is Way.BY_HAND,
        _behind(guest),
    )


def _behind(guest: GuestForecast) -> int:
    """Return how many of the guest's volumes survive, but stay in the dead node during a rescue."""
    keys = {loss.key for loss in guest.without}
    return sum(volume.is_saved and volume.key in keys for volume in guest.volumes)


def _waits_in_vain(row: PlannedGuest, guest: GuestCondition) -> bool:
    """Whether the plan waits for a server that turns out to have no copy of the volumes the guest needs.

    The guest then stays.
    """
    needed = {volume.key for volume in guest.volumes if not (volume.is_found or volume.is_path)}
    needed -= {loss.key for loss in row.losses}
    is_useless = (copy := _copy_of(row, guest)) is None or needed.isdisjoint(copy.holds)
    return bool(row.after and needed) and is_useless


def _copy_of(row: PlannedGuest, guest: GuestCondition) -> Copy:
    """Return the replica or backup that this plan row would use, or None if it needs or has none."""
    if row.source is Source.REPLICA:
        return guest.replica
    return None if row.source is Source.SHARED and not row.after else guest.backup or guest.replica


def _as_planned(forecast: GuestForecast, row: PlannedGuest, guest: GuestCondition) -> GuestForecast:
    """Add the rescue plan's target and losses to a guest's forecast, and the volumes that its copy lacks.

    A backup that the plan could not open may lack more than it expects.
    """
    there = {volume.key for volume in guest.volumes if volume.is_found} | {loss.key for loss in row.losses}
    copied = {volume.key for volume in forecast.volumes if volume.data_at}
    more = (
        Loss(
            volume.key,
            f"{volume.name} is not in its {'replica' if row.source is Source.REPLICA else 'backup'}",
        )
        for volume in guest.volumes
        if volume.key not in there | copied
    )
    by_ha = "HA recovers it, and can choose another node." if row.verdict is Verdict.BY_HA else ""
    if guest.is_managed_by_ha and row.source is Source.BACKUP and guest.replica is None:
        by_ha = "HA cannot recover it, because it has a local disk without a replica. It needs the rescue."
    return evolve(
        forecast,
        target=row.target,
        without=(*row.losses, *more),
        message=f"{forecast.message} {by_ha}".strip(),
    )


async def _forecast_in_place(moment: SimulatedRecoveryReader, stored: StoredGuest) -> GuestForecast:
    """Return the forecast for bringing a guest back on the node that it is on, from its disks or backup."""
    guest = (await moment.recovery(stored)).guest
    way = moment.way
    if guest.restore_obstacle or (guest.has_moved and guest.backup):
        way = Way.BY_HAND
    elif guest.has_moved and way is Way.REPLACEMENT:
        way = Way.SERVER
    found = await _forecast_guest(moment, stored, guest, guest.backup, way)
    return evolve(found, target=stored.node) if found.way in (Way.REPLACEMENT, Way.SERVER) else found


async def _forecast_guest(
    moment: SimulatedRecoveryReader, stored: StoredGuest, guest: GuestCondition, copy: Copy, way: Way
) -> GuestForecast:
    """Build the forecast for recovering a guest from `copy`: the origin of each volume, and notes.

    `way` becomes `BY_HAND` if a storage may not answer, and `NONE` if the boot disk is not saved, a volume is
    unreachable or a restore is unfinished.
    """
    volumes = [
        await _volume(moment, stored, volume, copy)
        for volume in guest.volumes
        if not has_no_data(volume.name)
    ]
    volumes = _with_older(volumes, guest)
    if stored.config.settings.get("bios") != "ovmf":
        # Only that firmware uses an EFI disk. With another one, vzdump always leaves it out.
        volumes = [volume for volume in volumes if volume.key != "efidisk0"]
    storages = sorted({disk.storage for disk in stored.disks})
    if silent := [storage for storage in storages if await moment.may_not_answer(storage, stored.node)]:
        way = Way.BY_HAND
    volumes += [*await unused_disks(moment, stored, guest.replica), *await unsaved(moment, stored)]
    can_boot = all(volume.is_saved for volume in volumes if volume.key == boot_disk(stored))
    if (
        not can_boot
        or guest.is_unfinished
        or any(volume.place is Place.UNREACHABLE for volume in guest.volumes)
    ):
        way = Way.NONE
    backup = (
        copy.volume
        if isinstance(copy, Backup) and any(volume.data_at == copy.at for volume in volumes)
        else ""
    )
    volumes += await excluded_paths(moment, stored, backup, volumes)
    places = list(filter(None, (backup, *(volume.name for volume in guest.volumes))))
    outage = moment.death.outage(moment.death.affected_guests)
    forecast = GuestForecast(
        vmid=stored.vmid,
        kind=stored.kind,
        name=guest.name,
        node=stored.node,
        identity=stored.config.identity,
        runs=stored.vmid not in moment.death.stopped,
        is_protected=is_true(stored.config.settings.get("protection")),
        way=way,
        backup=backup,
        needs_older_backup=moment.opens_older_backups,
        volumes=tuple(volumes),
        after=tuple(
            sorted(
                {server.vmid for place in places for server in outage.missing(place, stored.node)}
                - {stored.vmid}
            )
        ),
    )
    notes = list(_notes(moment, forecast, guest, places))
    if way is not Way.NONE and (paths := [path for path, _ in needed_paths(stored) if is_runtime_path(path)]):
        notes.append(f"It only starts when a service of its node has created {listed(paths)}.")
    if silent and way is Way.BY_HAND:
        notes.append(
            f"provd only brings it back when {listed(silent)} answers again. "
            "Until then, you can restore a backup under a new ID in Proxmox VE."
        )
    return evolve(forecast, message=" ".join(dict.fromkeys(notes)))


async def _volume(
    moment: SimulatedRecoveryReader, stored: StoredGuest, volume: VolumeCondition, copy: Copy
) -> VolumeForecast:
    """Return where one volume's data would come from: its own storage, `copy`, or nowhere known."""
    left = await moment.remaining_data(volume.name, stored.node)
    is_cut_off = moment.has_died(volume.name, stored.node)
    if volume.place is Place.ABSENT:
        left = RemainingData(Origin.NOTHING)
    elif volume.place in (Place.UNKNOWN, Place.UNREACHABLE) and not is_cut_off:
        left = RemainingData(Origin.UNKNOWN)
    found = left.as_volume(volume.key, volume.name)
    if not volume.is_found and copy is not None and volume.key in copy.holds:
        origin = Origin.BACKUP if isinstance(copy, Backup) else Origin.REPLICA
        return evolve(found, origin=origin, data_at=copy.at, earliest=earliest_of(copy))
    return found


async def _with_unread_nodes(moment: SimulatedRecoveryReader, forecast: GuestForecast) -> GuestForecast:
    """Turn lost volumes into unknown ones if a node that may have a copy of them could not be read.

    Another node can have a replica, also of a volume that backups leave out, or a backup of its own.
    """
    stored = moment.death.affected_guests[forecast.vmid]
    doubts = dict[str, str]()
    if not (lost := {volume.key for volume in forecast.volumes if volume.origin is Origin.NOTHING}):
        return forecast
    for backup in [
        backup
        for backup in moment.opened
        if backup.vmid == forecast.vmid and backup.node not in ("", moment.node)
    ]:
        storage = backup.volume.partition(":")[0]
        nodes = [node for node in moment.view.online if node == backup.node]
        is_listed = moment.view.cluster is not None and moment.view.cluster.node(backup.node) is not None
        if is_listed and isinstance(await moment.backups_on(storage, nodes, stored), NoAnswer):
            doubts |= dict.fromkeys(backed_up(stored), f"{storage} of {backup.node}")
    targets = {job.target for job in moment.view.jobs_of(forecast.vmid)}
    unread = sorted(targets.intersection((await moment.recovery(stored)).guest.unsearched)) if targets else []
    if unread or moment.view.jobs is None:
        pools = {name for name, storage in moment.storages.items() if storage.type == "zfspool"}
        keys = [disk.key for disk in stored.disks if disk.replicate and disk.storage in pools]
        doubts |= dict.fromkeys(keys, f"the replicas on {listed(unread) or 'other nodes'}")
    volumes = (
        evolve(volume, origin=Origin.UNKNOWN, cause=Cause(GapReason.UNREAD, doubts[volume.key]))
        if volume.key in lost & doubts.keys()
        else volume
        for volume in forecast.volumes
    )
    return evolve(forecast, volumes=tuple(volumes))


def _with_older(volumes: Sequence[VolumeForecast], guest: GuestCondition) -> list[VolumeForecast]:
    """Return the volumes, each unsaved one with the older backup that still has it, if there is one."""
    return [
        volume
        if volume.is_saved
        else evolve(volume, older_backup=guest.older.get(volume.key, volume.older_backup))
        for volume in volumes
    ]


async def _with_older_backups(moment: SimulatedRecoveryReader, forecast: GuestForecast) -> GuestForecast:
    """Search again for older backups of the guest's unsaved volumes, and add them to its forecast.

    More of them are within reach when the servers are back.
    """
    if all(volume.is_saved for volume in forecast.volumes):
        return forecast
    guest = (await moment.recovery(moment.death.affected_guests[forecast.vmid])).guest
    return evolve(forecast, volumes=tuple(_with_older(forecast.volumes, guest)))


async def _with_doubts(moment: SimulatedRecoveryReader, forecast: GuestForecast) -> GuestForecast:
    """Turn lost volumes into unknown ones if a place could not be searched or a backup could not be used.

    If the loss is certain, the message gets provd's assumptions about where the backups are kept.
    """
    stored = moment.death.affected_guests[forecast.vmid]
    forecast = await _with_unread_nodes(moment, forecast)
    open_keys = {volume.key for volume in forecast.volumes if volume.origin is Origin.NOTHING} & {
        *backed_up(stored)
    }
    if not open_keys:
        return forecast
    if not ((guest := (await moment.recovery(stored)).guest).unsearched or guest.passed_over):
        backups, _ = await list_backups(moment.death.today, stored)
        notes = _assumptions(
            moment, sorted({backup.volume.partition(":")[0] for backup in backups}), stored.node
        )
        new = " ".join(note for note in notes if note not in forecast.message)
        return evolve(forecast, message=f"{forecast.message} {new}".strip())
    volumes = (
        evolve(volume, origin=Origin.UNKNOWN) if volume.key in open_keys else volume
        for volume in forecast.volumes
    )
    note = (
        f"provd could not look for a backup or replica on {listed(guest.unsearched)}."
        if guest.unsearched
        else ""
    )
    return evolve(forecast, volumes=tuple(volumes), message=f"{forecast.message} {note}".strip())


def _assumptions(moment: SimulatedRecoveryReader, places: Sequence[str], node: str) -> Iterator[str]:
    """Yield a sentence on where provd assumes the data to be, for each place whose server would stop.

    provd does not look into a server, which can also keep its data on a share.
    """
    for place in places:
        name = place.partition(":")[0]
        if (server := moment.server_of(place, node)) is not None:
            holders = moment.holders(server, place)
            keys = listed([holder.key for holder in holders])
            yield f"provd assumes that {server.label} keeps {name} in {keys}."
            older = {holder.key: holder.older_backup for holder in holders if holder.older_backup}
            yield from in_older_backups(older)
        elif moment.death.is_server_of(place, node):
            yield f"provd assumes that {moment.node} keeps {name} on its own disks."


def _notes(
    moment: SimulatedRecoveryReader, forecast: GuestForecast, guest: GuestCondition, places: Sequence[str]
) -> Iterator[str]:
    """Yield the sentences of a guest's forecast message: unused backups, assumptions and manual steps."""
    if guest.is_unfinished:
        yield "A restore runs, or was interrupted."
    if guest.passed_over:
        yield f"provd does not use {'; '.join(guest.passed_over)}."
    if forecast.way is Way.NONE:
        return
    if forecast.backup and guest.backup and (doubt := time_warning("backup", guest.backup, clock.now())):
        yield doubt
    if guest.shares_id_on:
        yield shared_id_advice(listed(guest.shares_id_on))
    if forecast.backup and guest.replica is not None:
        for volume in (
            volume for volume in forecast.volumes if volume.is_unused and volume.origin is Origin.REPLICA
        ):
            yield f"{volume.key} is only left in the replica on {guest.replica.node}."
    if guest.restore_obstacle:
        yield guest.restore_obstacle
    yield from _assumptions(moment, places, guest.node)
    if forecast.way is Way.BY_HAND and moment.way is Way.BY_HAND:
        yield "You would have to reach its data yourself, as in `provd manual backup-server`."
    if forecast.way is Way.REPLACEMENT and moment.failure is Failure.MACHINE:
        gone = {
            volume.name.partition(":")[0] for volume in guest.volumes if not volume.is_found
        } & moment.storages.keys()
        own = (name for name in gone if not moment.locate(name, moment.node).share)
        if names := [name for name in own if moment.saved_place(name, moment.node) is Place.DATA_DISK]:
            yield f"On the new machine, first set up {listed(sorted(names))} again."
