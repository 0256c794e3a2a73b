"""Reads the facts of a rescue. Its questions run side by side, and each one serves many guests."""

from collections.abc import Collection, Sequence
from functools import partial

import trio
from attrs import Factory, evolve, frozen

from provd.cluster.dead_node.backup_listing import list_backups
from provd.cluster.dead_node.backup_search import read_ahead
from provd.cluster.dead_node.disks import node_name
from provd.cluster.dead_node.guests import RecoveryReader
from provd.cluster.dead_node.power_check import OldMachines, SignsOfLife
from provd.cluster.dead_node.rescue_cache import Remembered, RescueCache
from provd.cluster.dead_node.saved_config import dead_node
from provd.cluster.guests import move_config
from provd.cluster.guests.restore_volumes.capacity import usable
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.errors import ClusterFailed
from provd.domain.guests.recovery_options import Place
from provd.domain.health import Reading
from provd.domain.hosts import Host
from provd.domain.recovery.rescue import RescueRequest
from provd.host_os.config_backup.read_node import SystemReader
from provd.proxmox.read import guests as remains
from provd.proxmox.read.backups import read_bound_jobs
from provd.proxmox.read.capacity import read_capacities
from provd.proxmox.read.guest_config import is_true
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import ClusterView, NoAnswer, each, run_on
from provd.proxmox.read.resources import Inactive, Offers, read_free_space, read_offers
from provd.recovery.replace.corosync_key import read_conf
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts
from provd.store import operations
from provd.store.database import Db, now
from provd.store.guests import guest_orders
from provd.store.monitoring import node_readings

SECOND_LOOK_SECONDS = 1.0
"""A system that runs answers within that time. Only a dead one makes provd wait longer."""


@frozen(eq=False)
class RescueReader:
    old_system: SystemReader
    old_machines: OldMachines
    cache: RescueCache = Factory(RescueCache)

    async def collect(self, host: Host, request: RescueRequest, known: Collection[int]) -> RescueFacts:
        """`known` are guests that the host has had."""
        self.old_system.admin.forget_logins()
        memory = self.cache.of(host)
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self._look_for_life, host, memory)
            try:
                facts = await self._read_cluster(host, request, known, memory)
            except ClusterFailed as exc:
                facts = RescueFacts(node=host.hostname, at=now(), cluster=str(exc))
        return evolve(facts, life=memory.life or SignsOfLife())

    async def _look_for_life(self, host: Host, memory: Remembered) -> None:
        if memory.life is None or memory.life.answers:
            memory.life = await self.old_machines.look(host)
            return
        with trio.move_on_after(SECOND_LOOK_SECONDS):
            memory.life = await self.old_machines.look(host)
            return
        power, driver = await self.old_machines.power_of(host)
        memory.life = SignsOfLife(power=power, driver=driver)

    async def _read_cluster(
        self, host: Host, request: RescueRequest, known: Collection[int], memory: Remembered
    ) -> RescueFacts:
        admin, read = self.old_system.admin, self.old_system.store.read
        view = await ClusterView.read(admin)
        assert view.cluster is not None, "it was just read"
        if (member := view.cluster.node(host.hostname)) is not None and member.online:
            return RescueFacts(node=member.name, at=view.at, cluster=view.cluster)
        dead = await dead_node(self.old_system, host, member)
        node = member.name if member is not None else node_name(host, dead.settings)
        last_known_guests = read(node_readings.everyone).get(host.hostname, Reading()).guests
        others = {*known, *(one.vmid for one in last_known_guests)}
        stored, reader = await RecoveryReader.open(partial(run_on, admin), view, node, others, dead=dead)
        memory.storages = reader.storages
        stored = await _before_unfinished_moves(reader, stored)
        reader = evolve(reader, is_rescue=True, opened=memory.opened, vmids=tuple(one.vmid for one in stored))
        return await self.facts(
            host, request, stored, reader, {one.vmid for one in last_known_guests if one.was_off}
        )

    async def facts(
        self,
        host: Host,
        request: RescueRequest,
        stored: Sequence[StoredGuest],
        reader: RecoveryReader,
        stopped: Collection[int],
        among: Sequence[StoredGuest] = (),
    ) -> RescueFacts:
        """Without signs of life. Plans with one `among` ask the same questions. Raises `ClusterFailed`."""
        admin, read, view, node = self.old_system.admin, self.old_system.store.read, reader.view, reader.node
        assert view.cluster is not None, "a rescue is in a cluster"
        offers: list[Offers | NoAnswer] = []

        async def ask_survivors() -> None:
            offers.append(await self._offers(reader, among or stored) if stored else Offers())

        async with trio.open_nursery() as nursery:
            nursery.start_soon(ask_survivors)
            guests = await _stranded(reader, stored, request, stopped)
            present, unread = await _present(reader, guests)
            jobs = await reader.probe.ask(view.online, read_bound_jobs, node)
        if isinstance(offered := offers[0], NoAnswer):
            raise ClusterFailed(offered.reason)
        if isinstance(jobs, NoAnswer):
            unread[f"which backup jobs only run on {node}"], jobs = jobs.reason, ()
        tasks = {one.vmid: one for one in read(lambda db: guest_orders.of(db, host.id))}
        return RescueFacts(
            node=node,
            at=view.at,
            cluster=view.cluster,
            guests=[evolve(one, task=tasks.get(one.vmid)) for one in guests],
            storages=reader.storages,
            servers=reader.servers,
            layout=reader.layout,
            offers=offered,
            closed=read(partial(_closed, nodes=view.online)),
            present=present,
            corosync_conf=await read_conf(admin, avoid=node) if view.cluster.has_lowered_votes else "",
            backup_jobs=jobs,
            unread=unread,
        )

    async def _offers(self, reader: RecoveryReader, guests: Sequence[StoredGuest]) -> Offers | NoAnswer:
        nodes = reader.view.online
        snippets = frozenset(
            it for one in guests for it in one.config.snippets if not reader.has_died(it, reader.node)
        )
        if isinstance(offers := await reader.probe.ask(nodes, read_offers, snippets), NoAnswer):
            return offers
        # Other paths are never taken along, and a look at one on a dead share would hang.
        paths = {
            it.path
            for one in guests
            for it in one.config.paths()
            if it.is_common or it.path.startswith("/dev/")
        }
        capacities = await read_capacities(self.old_system.admin.open_node, nodes, offers.snippets, paths)

        async def free(place: tuple[str, str]) -> int | NoAnswer | None:
            node, storage = place
            if reader.has_died(storage, node):
                return None
            if place in offers.members.inactive:
                return await reader.probe.ask([node], _room_if_active, storage)
            return offers.members.room[place]

        places = [place for place in offers.members.room if place[0] in nodes]
        answers = list(zip(places, await each(free, places), strict=True))
        room = {place: usable(it) for place, it in answers if isinstance(it, int)}
        members = evolve(
            offers.members,
            capacities=capacities,
            room=room,
            inactive=frozenset(places).difference(room),
            shared=frozenset(name for name, it in reader.storages.items() if it.is_shared),
        )
        return evolve(offers, members=members, unread={**offers.unread, **_unread(answers)})


async def _room_if_active(run: remains.Run, storage: str) -> int | None:
    try:
        return await read_free_space(run, storage)
    except Inactive:
        return None


def _unread(answers: Sequence[tuple[tuple[str, str], object]]) -> dict[str, str]:
    return {f"{name} on {node}": it.reason for (node, name), it in answers if isinstance(it, NoAnswer)}


async def _before_unfinished_moves(
    reader: RecoveryReader, stored: Sequence[StoredGuest]
) -> list[StoredGuest]:
    """The operation waits for an earlier attempt, or takes it back. Raises `ClusterFailed`."""
    found = await reader.probe.ask(reader.view.online, move_config.read_unfinished, reader.node)
    if isinstance(found, NoAnswer):
        raise ClusterFailed(found.reason)
    guests = {one.vmid: one for one in (*stored, *(it.guest for it in found if not it.has_ended))}
    return [guests[vmid] for vmid in sorted(guests)]


async def _stranded(
    reader: RecoveryReader, guests: Sequence[StoredGuest], request: RescueRequest, stopped: Collection[int]
) -> list[AffectedGuest]:
    async def look(guest: StoredGuest) -> AffectedGuest:
        found = await reader.fate(guest, request.choice(guest.vmid).backup)
        listed, _ = (
            ([], []) if found.guest.is_whole or found.guest.runs else await list_backups(reader, guest)
        )
        # A node that shuts down stops its guests first, so `onboot` and HA know better.
        should_run = is_true(guest.config.settings.get("onboot")) or found.guest.ha_state == "started"
        was_off = (guest.vmid in stopped and not should_run) or found.guest.ha_state == "stopped"
        return AffectedGuest(stored=guest, found=found, backups=listed, was_off=was_off)

    async with trio.open_nursery() as nursery:
        for guest in guests:
            nursery.start_soon(reader.disks, guest)  # Its look then finds the answers ready.
        await read_ahead(reader, [one for one in guests if one.node == reader.node])
    return await each(look, guests)


async def _present(
    reader: RecoveryReader, guests: Sequence[AffectedGuest]
) -> tuple[frozenset[tuple[str, str]], dict[str, str]]:
    """Also returns where it could not look."""

    async def has(place: tuple[str, str]) -> bool | NoAnswer:
        node, name = place
        if reader.has_died(name, node):
            return False
        if name.startswith("/"):
            found = await reader.probe.ask([node], remains.read_directory, name)
            return found if isinstance(found, NoAnswer) else found.is_remote
        if (storage := reader.storages.get(name.partition(":")[0])) is None or not storage.is_on(node):
            return False
        listed = await reader.probe.ask([node], remains.read_volumes, storage.storage)
        return listed if isinstance(listed, NoAnswer) else name in listed

    waiting = [one for one in guests if not one.guest.runs]
    names = {
        it.name for one in waiting for it in one.guest.volumes if it.is_path and it.place is Place.SHARED
    }
    names |= {it.name for one in waiting for it in one.stored.config.volumes() if ":iso/" in it.name}
    places = [(node, name) for node in reader.view.online for name in names]
    answers = list(zip(places, await each(has, places), strict=True))
    return frozenset(place for place, found in answers if found is True), _unread(answers)


def _closed(db: Db, nodes: Sequence[str]) -> dict[str, str]:
    away = Away.read(db)
    emptied = away.emptied_by_operator(
        [name for name, it in node_readings.everyone(db).items() if it.ha_maintenance]
    )
    away = evolve(away, in_maintenance=emptied)
    busy = {one.hostname: f"{one.hostname} is busy with {one.noun} {one.id}" for one in operations.active(db)}
    return {node: why for node in nodes if (why := away.takes_no_guests(node) or busy.get(node.lower()))}
