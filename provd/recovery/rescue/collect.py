"""Reads the facts for a rescue. The queries run concurrently, and each one serves many guests."""

from collections.abc import Collection, Sequence
from datetime import datetime, timedelta
from functools import partial

import trio
from attrs import Factory, evolve, frozen

from provd.cluster.dead_node.backup_listing import list_backups
from provd.cluster.dead_node.backup_search import read_ahead
from provd.cluster.dead_node.disks import node_name
from provd.cluster.dead_node.guests import RecoveryReader
from provd.cluster.dead_node.heartbeat import read_heartbeat_age
from provd.cluster.dead_node.power_check import OldMachines, SignsOfLife
from provd.cluster.dead_node.rescue_cache import CachedAnswers, RescueCache
from provd.cluster.dead_node.saved_config import dead_node
from provd.cluster.guests import move_config
from provd.cluster.guests.restore_volumes.capacity import usable
from provd.cluster.ok_to_stop.unavailable import Away
from provd.cluster.old_volumes.risky_jobs import find_reversed_jobs
from provd.domain.errors import ClusterFailed
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import Place
from provd.domain.health import Reading
from provd.domain.hosts import Host
from provd.domain.recovery.rescue import RescueRequest
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read import guests as guest_reader
from provd.proxmox.read.backups import read_bound_jobs
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.placement.capacity import read_capacities
from provd.proxmox.read.placement.resources import Inactive, Offers, read_free_space, read_offers
from provd.proxmox.read.probe import ClusterObservation, each, run_on
from provd.recovery.replace.corosync_key import read_conf
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts
from provd.store import operations
from provd.store.database import Db, now
from provd.store.guests import guest_orders
from provd.store.monitoring import node_readings
from provd.store.recovery import discarded_old_data

REPROBE_SECONDS = 1.0
"""The timeout for probing again a system that was silent. A running system answers within it."""


@frozen(eq=False)
class RescueReader:
    """Queries the cluster and the dead host for everything that a rescue plan needs."""

    old_system: SystemReader
    old_machines: OldMachines
    cache: RescueCache = Factory(RescueCache)

    async def collect(self, host: Host, request: RescueRequest, known: Collection[int]) -> RescueFacts:
        """Read the facts for a rescue from the cluster, while probing the host for signs of life.

        `known` are the IDs of guests that the host has had. If the cluster cannot be read, the facts hold the
        reason.
        """
        self.old_system.admin.forget_logins()
        memory = self.cache.of(host)
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self._probe_old_system, host, memory)
            try:
                facts = await self._read_cluster(host, request, known, memory)
            except ClusterFailed as exc:
                facts = RescueFacts(node=host.hostname, at=now(), cluster=NoAnswer(str(exc)))
        return evolve(facts, life=memory.life or SignsOfLife())

    async def _probe_old_system(self, host: Host, memory: CachedAnswers) -> None:
        """Probe whether the host's old system still answers, and store the result in `memory`.

        If it was silent last time, the probe gets a short timeout, after which only the power state is read.
        """
        if memory.life is None or memory.life.answers:
            memory.life = await self.old_machines.observe(host)
            return
        with trio.move_on_after(REPROBE_SECONDS):
            memory.life = await self.old_machines.observe(host)
            return
        power, driver = await self.old_machines.power_of(host)
        memory.life = SignsOfLife(power=power, driver=driver)

    async def _read_cluster(
        self, host: Host, request: RescueRequest, known: Collection[int], memory: CachedAnswers
    ) -> RescueFacts:
        """Read the cluster's state, the dead node's guests and what the survivors offer.

        If the node is online, the facts hold only the cluster. Raises `ClusterFailed`.
        """
        admin = self.old_system.admin
        read = self.old_system.store.read
        view = await ClusterObservation.read(admin)
        assert view.cluster is not None, "it was just read"
        if (entry := view.cluster.node(host.hostname)) is not None and entry.online:
            return RescueFacts(node=entry.name, at=view.at, cluster=view.cluster)
        dead = await dead_node(self.old_system, host, entry)
        node = entry.name if entry is not None else node_name(host, dead.settings)
        last_reading = read(node_readings.everyone).get(host.hostname, Reading())
        with_reversed_job = await _with_reversed_job(admin, view, node)
        others = {*known, *with_reversed_job, *(guest.vmid for guest in last_reading.guests)}
        stored, reader = await RecoveryReader.open(
            partial(run_on, admin), view, node, others, dead=dead, api=admin.api_reader_among(view.online)
        )
        memory.storages = reader.storages
        stored = await _before_unfinished_moves(reader, stored)
        reader = evolve(
            reader, is_rescue=True, opened=memory.opened, vmids=tuple(guest.vmid for guest in stored)
        )
        stopped = {guest.vmid for guest in last_reading.guests if guest.was_off}
        facts = await self.facts(host, request, stored, reader, stopped)
        facts = evolve(
            facts,
            replica_nodes={guest.vmid: view.replica_nodes(guest.vmid) for guest in stored},
            with_reversed_job=with_reversed_job,
            discarded={vmid for name, vmid in read(discarded_old_data.everyone) if name == host.hostname},
        )
        if not any(affected.guest.backups_wait_for for affected in facts.guests):
            return facts
        return evolve(facts, down_since=await _down_since(reader, last_reading.away_since))

    async def facts(
        self,
        host: Host,
        request: RescueRequest,
        stored: Sequence[StoredGuest],
        reader: RecoveryReader,
        stopped: Collection[int],
        among: Sequence[StoredGuest] = (),
    ) -> RescueFacts:
        """Collect the rescue facts for the guests in `stored`: disks, backups and the survivors' resources.

        Signs of life are not included. `stopped` are the guests that were off. The survivors are queried for
        the guests in `among`, if given, so that plans with the same `among` share their queries. Raises
        `ClusterFailed`.
        """
        admin = self.old_system.admin
        read = self.old_system.store.read
        view = reader.view
        node = reader.node
        assert view.cluster is not None, "a rescue is in a cluster"
        offers: list[Offers | NoAnswer] = []

        async def ask_survivors() -> None:
            offers.append(await self._offers(reader, among or stored) if stored else Offers())

        async with trio.open_nursery() as nursery:
            nursery.start_soon(ask_survivors)
            guests = await _affected_guests(reader, stored, request, stopped)
            present, unread = await _present(reader, guests)
            jobs = await reader.probe.ask(view.online, read_bound_jobs, node)
        if isinstance(offered := offers[0], NoAnswer):
            raise ClusterFailed(offered.reason)
        if isinstance(jobs, NoAnswer):
            unread[f"which backup jobs only run on {node}"] = jobs.reason
            jobs = ()
        tasks = {task.vmid: task for task in read(lambda db: guest_orders.of(db, host.id))}
        return RescueFacts(
            node=node,
            at=view.at,
            cluster=view.cluster,
            guests=[evolve(guest, task=tasks.get(guest.vmid)) for guest in guests],
            storages=reader.storages,
            infrastructure_guests=reader.infrastructure_guests,
            layout=reader.layout,
            offers=offered,
            closed=read(partial(_closed_nodes, nodes=view.online)),
            present=present,
            corosync_conf=await read_conf(admin, avoid=node) if view.cluster.has_lowered_votes else "",
            backup_jobs=jobs,
            unread=unread,
        )

    async def _offers(self, reader: RecoveryReader, guests: Sequence[StoredGuest]) -> Offers | NoAnswer:
        """Query the online nodes for what they can offer these guests: capacity, devices and free space."""
        nodes = reader.view.online
        snippets = frozenset(
            snippet
            for guest in guests
            for snippet in guest.config.snippets
            if not reader.has_died(snippet, reader.node)
        )
        if isinstance(offers := await reader.probe.ask_cluster(nodes, read_offers, snippets), NoAnswer):
            return offers
        # Other paths are never taken along, and probing one on a dead share would hang.
        paths = {
            path.path
            for guest in guests
            for path in guest.config.paths()
            if path.is_common or path.path.startswith("/dev/")
        }
        capacities = await read_capacities(self.old_system.admin.open_node, nodes, offers.snippets, paths)

        async def free(place: tuple[str, str]) -> int | NoAnswer | None:
            """Return the free bytes of a (node, storage) pair, or None if the storage is dead or inactive."""
            node, storage = place
            if reader.has_died(storage, node):
                return None
            if place in offers.migrations.inactive:
                return await reader.probe.ask([node], _room_if_active, storage)
            return offers.migrations.room[place]

        places = [place for place in offers.migrations.room if place[0] in nodes]
        answers = list(zip(places, await each(free, places), strict=True))
        room = {place: usable(answer) for place, answer in answers if isinstance(answer, int)}
        migrations = evolve(
            offers.migrations,
            capacities=capacities,
            room=room,
            inactive=frozenset(places).difference(room),
            shared=frozenset(name for name, storage in reader.storages.items() if storage.is_shared),
        )
        return evolve(offers, migrations=migrations, unread={**offers.unread, **_unread(answers)})


async def _with_reversed_job(admin: ClusterAdmin, view: ClusterObservation, node: str) -> set[int]:
    """Return the guests whose job may overwrite newer data on the node. In doubt, each job to it counts."""
    try:
        return {job.guest for job in await find_reversed_jobs(admin, view, node)}
    except ClusterFailed:
        return {job.guest for job in view.jobs or () if job.target == node}


async def _room_if_active(run: guest_reader.Run, storage: str) -> int | None:
    """Return the free bytes of a storage, or None if it is inactive."""
    try:
        return await read_free_space(run, storage)
    except Inactive:
        return None


def _unread(answers: Sequence[tuple[tuple[str, str], object]]) -> dict[str, str]:
    """Return the reasons of the queries that got no answer, keyed by "NAME on NODE"."""
    return {
        f"{name} on {node}": answer.reason for (node, name), answer in answers if isinstance(answer, NoAnswer)
    }


async def _before_unfinished_moves(
    reader: RecoveryReader, stored: Sequence[StoredGuest]
) -> list[StoredGuest]:
    """Return the guests by ID, those with an unfinished move as they were configured before that move.

    The operation waits for such an earlier attempt, or reverts it. Raises `ClusterFailed`.
    """
    moves = await reader.probe.ask(reader.view.online, move_config.read_unfinished, reader.node)
    if isinstance(moves, NoAnswer):
        raise ClusterFailed(moves.reason)
    guests = {guest.vmid: guest for guest in (*stored, *(move.guest for move in moves if not move.has_ended))}
    return [guests[vmid] for vmid in sorted(guests)]


async def _affected_guests(
    reader: RecoveryReader, guests: Sequence[StoredGuest], request: RescueRequest, stopped: Collection[int]
) -> list[AffectedGuest]:
    """Find out for each guest what is left of its disks, which backups it has, and whether it was off."""

    async def examine(guest: StoredGuest) -> AffectedGuest:
        """Read what is left of one guest, list its backups if it needs one, and decide if it was off."""
        found = await reader.recovery(guest, request.choice(guest.vmid).backup)
        listed, _ = (
            ([], []) if found.guest.is_whole or found.guest.runs else await list_backups(reader, guest)
        )
        was_off = found.guest.is_off_on_purpose(stopped)
        return AffectedGuest(stored=guest, found=found, backups=listed, was_off=was_off)

    async with trio.open_nursery() as nursery:
        for guest in guests:
            nursery.start_soon(reader.disks, guest)  # `examine` then finds the answers ready.
        await read_ahead(reader, [guest for guest in guests if guest.node == reader.node])
    return await each(examine, guests)


async def _present(
    reader: RecoveryReader, guests: Sequence[AffectedGuest]
) -> tuple[frozenset[tuple[str, str]], dict[str, str]]:
    """Return the (node, name) pairs where an online node has a CD image or shared directory of a guest.

    Guests that run are skipped. The second result maps the places that could not be queried to the reason.
    """

    async def has(place: tuple[str, str]) -> bool | NoAnswer:
        """Whether the node of a (node, name) pair has that volume, or has that path on a network share."""
        node, name = place
        if reader.has_died(name, node):
            return False
        if name.startswith("/"):
            found = await reader.probe.ask([node], guest_reader.read_directory, name)
            return found if isinstance(found, NoAnswer) else found.is_remote
        if (storage := reader.storages.get(name.partition(":")[0])) is None or not storage.is_on(node):
            return False
        listed = await reader.probe.ask([node], guest_reader.read_volumes, storage.storage)
        return listed if isinstance(listed, NoAnswer) else name in listed

    waiting = [guest for guest in guests if not guest.guest.runs]
    names = {
        volume.name
        for guest in waiting
        for volume in guest.guest.volumes
        if volume.is_path and volume.place is Place.SHARED
    }
    names |= {
        volume.name for guest in waiting for volume in guest.stored.config.volumes() if ":iso/" in volume.name
    }
    places = [(node, name) for node in reader.view.online for name in names]
    answers = list(zip(places, await each(has, places), strict=True))
    return frozenset(place for place, found in answers if found is True), _unread(answers)


def _closed_nodes(db: Db, nodes: Sequence[str]) -> dict[str, str]:
    """Return why each of these nodes takes no guests now, such as maintenance or a running operation.

    Nodes that take guests are left out.
    """
    away = Away.read(db)
    emptied = away.drained_by_operator(
        [name for name, reading in node_readings.everyone(db).items() if reading.ha_maintenance]
    )
    away = evolve(away, in_maintenance=emptied)
    busy = {
        operation.hostname: f"{operation.hostname} is busy with {operation.noun} {operation.id}"
        for operation in operations.active(db)
    }
    return {node: why for node in nodes if (why := away.takes_no_guests(node) or busy.get(node.lower()))}


async def _down_since(reader: RecoveryReader, missed_at: datetime | None) -> datetime | None:
    """Return when the dead node last ran, or None unless both the cluster and provd have a record of that.

    The later one counts: provd may have lost contact long before, and the owner may have stopped pve-ha-lrm.
    """
    if missed_at is None:
        return None
    age = await reader.probe.ask(reader.view.online, read_heartbeat_age, reader.node)
    if age is None or isinstance(age, NoAnswer):
        return None
    return max(missed_at, reader.view.at - timedelta(seconds=age))
