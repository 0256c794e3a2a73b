"""What a return does with each rescued guest. The dry run and the return itself use this plan."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial

import trio
from attrs import Factory, evolve, frozen

from provd.cluster.drain.migrate import SETTLE_SECONDS
from provd.cluster.drain.placement import Placement, Way, plan_return
from provd.cluster.rescued_guests import storage_route
from provd.cluster.rescued_guests.devices import ReturnedDevices, returned_devices
from provd.cluster.rescued_guests.observe import HomeObservation
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.guests.infrastructure_guests import Servers
from provd.domain.guests.migration import Migrations
from provd.domain.recovery.failback import RescuedGuest
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.wording import listed
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.guest_config import GuestConfig, is_true
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import run_on
from provd.proxmox.read.resources import read_free_space


@frozen(kw_only=True)
class PlannedFailback:
    guest: RescuedGuest
    stored: StoredGuest | None = None
    """None: it was deleted, or belongs to another node."""
    obstacle: str = ""
    placement: Placement | None = None
    """None: it needs no migration."""
    way: storage_route.Route = Factory(storage_route.Route)
    renamed: Sequence[str] = ()
    """The volumes at home that get another name first."""
    moves: Mapping[str, str] = Factory(dict)
    """By key, the storages to which volumes move afterwards."""
    belongings: ReturnedDevices = Factory(ReturnedDevices)
    is_unrestored: bool = False
    """Its restore never happened, and its own volumes have survived."""
    restarts: bool = False
    clients: tuple[int, ...] = ()

    @property
    def message(self) -> str:
        return " ".join(self._sentences())

    def _sentences(self) -> Iterator[str]:
        if self.obstacle:
            yield f"It cannot return: {self.obstacle}."
            return
        if self.stored is None:
            yield "It no longer exists." if self.guest.returns else "It belongs to another node."
        elif self.is_unrestored:
            yield "It was never restored, so it returns to its own disks. It stays off."
        else:
            yield f"It migrates from {self.stored.node}." if self.placement else "It is on its node already."
        if self.restarts:
            yield "It restarts."
        if self.clients:
            yield f"The guests on its storage are off meanwhile: {listed(list(map(str, self.clients)))}."
        yield from (f"The old {name} first gets a name with a date." for name in self.renamed)
        yield from (f"{key} first moves to {storage}." for key, storage in self.way.hops.items())
        yield from (f"Its volumes on {old} go to {new}." for old, new in self.way.mapped.items())
        yield from (f"{key} moves to {storage}." for key, storage in self.moves.items())
        yield from (*self.belongings.notes, *self.belongings.lacks)
        back = {*self.belongings.returned, *dict(self.belongings.waiting)}
        if not self.is_unrestored and (keys := [it.key for it in self.guest.volumes if it.key not in back]):
            yield f"Its old {listed(keys)} will be kept until you choose."


@frozen(kw_only=True)
class Planner:
    admin: ClusterAdmin
    look: HomeObservation
    servers: Servers
    kept: frozenset[str]
    """The names of the old volumes."""
    own: int | None
    """The guest in which provd runs."""
    closed: Mapping[str, str]
    """Why no guest may leave or reach a node now, by the name of its host."""

    async def planned_failbacks(self, guests: Sequence[RescuedGuest]) -> list[PlannedFailback]:
        planned_failbacks = {one.vmid: self._plan_guest(self.look.verified(one)) for one in guests}
        moving = [
            it.stored
            for it in planned_failbacks.values()
            if it.stored and not it.obstacle and not it.is_unrestored
        ]
        for node in sorted({one.node for one in moving} - {self.look.home.node}):
            there = [one for one in moving if one.node == node]
            try:
                with trio.fail_after(SETTLE_SECONDS):
                    found = await self.admin.migrations(node, [self._listed(one) for one in there])
                    planned_failbacks |= self._placed(await self._with_room(found), planned_failbacks)
            except (ClusterFailed, SshFailed, trio.TooSlowError) as exc:
                why = str(exc).removesuffix(".") or f"{node} does not answer"
                planned_failbacks |= {
                    one.vmid: evolve(planned_failbacks[one.vmid], obstacle=why) for one in there
                }
        return [self.with_restart(self._with_moves(one)) for one in planned_failbacks.values()]

    def _plan_guest(self, guest: RescuedGuest) -> PlannedFailback:
        home, stored = self.look.home, self.look.stored(guest)
        if stored is None or not guest.returns:
            return PlannedFailback(guest=guest)
        planned_failback = PlannedFailback(
            guest=guest, stored=stored, belongings=returned_devices(guest, stored, home)
        )
        lock = stored.config.settings.get("lock")
        if stored.node not in self.look.view.online:
            advice = f"start it, or use `provd host rescue {stored.node.lower()}`. {MAY_STAY_OFF}"
            return evolve(planned_failback, obstacle=f"{stored.node} is offline: {advice}")
        if why := self.closed.get(stored.node.lower()) or self.closed.get(home.node.lower()):
            return evolve(planned_failback, obstacle=why)
        if lock != "create":
            return evolve(planned_failback, obstacle=f"it is locked ({lock})" if lock else "")
        old = {(one.key, one.name) for one in GuestConfig(guest.settings, False).volumes()}
        own = {one.name for one in guest.volumes if not one.is_newer} | home.in_use
        disks = [one for one in stored.disks if one.storage]
        if (
            disks
            and stored.node != home.node
            and all((it.key, it.name) in old and it.name in own and home.has(it.name) for it in disks)
        ):
            return evolve(planned_failback, is_unrestored=True)
        return evolve(
            planned_failback,
            obstacle=f"its restore has not ended: see `provd host guests {home.node.lower()}`",
        )

    def _listed(self, stored: StoredGuest) -> Guest:
        """The list of the cluster is some seconds behind."""
        status = next((one.status for one in self.look.view.guests if one.vmid == stored.vmid), "unknown")
        return Guest(
            vmid=stored.vmid,
            kind=stored.kind,
            node=stored.node,
            name=stored.name,
            status=status,
            template=is_true(stored.config.settings.get("template")),
        )

    async def _with_room(self, found: Migrations) -> Migrations:
        """A node that has just started has not reported its storages yet."""
        node, room = self.look.home.node, {}
        for storage in (one for one in self.look.home.listed if (node, one) in found.inactive):
            with suppress(ClusterFailed):
                room[node, storage] = await read_free_space(partial(run_on, self.admin, node), storage)
        return evolve(found, room={**found.room, **room}, inactive=found.inactive.difference(room))

    def _placed(
        self, found: Migrations, planned_failbacks: Mapping[int, PlannedFailback]
    ) -> dict[int, PlannedFailback]:
        look, each, ways, placed = self.look, [], {}, {}
        for one in found.each:
            vmid = one.guest.vmid
            migration, ways[vmid] = storage_route.routed(
                one,
                planned_failbacks[vmid].guest,
                look.configs[vmid],
                look.home,
                look.view.jobs_of(vmid),
                found.room,
            )
            each.append(migration)
        short = {
            one.guest.vmid
            for one in each
            for storage, size in one.copied.items()
            if not one.obstacle and size > found.room.get((look.home.node, storage), size)
        }
        for it in plan_return(evolve(found, each=each), look.home.node):
            vmid, obstacle = it.guest.vmid, it.reason if it.way is Way.STAYS else ""
            if obstacle and vmid in short:
                name = look.home.node.lower()
                obstacle += (
                    ". A thin disk counts with its full size, because a migration can fill it. Enlarge that "
                    f"storage, or free space on it: `provd host volumes {name}` lists old volumes"
                )
            kept = self.kept - planned_failbacks[vmid].guest.taken_along
            renamed, why = storage_route.in_the_way(look.configs[vmid], look.home, ways[vmid], kept)
            placed[vmid] = evolve(
                planned_failbacks[vmid],
                placement=it,
                way=ways[vmid],
                renamed=renamed,
                obstacle=obstacle or why,
            )
        return placed

    def _with_moves(self, planned_failback: PlannedFailback) -> PlannedFailback:
        """Whoever has brought it home by hand has chosen its storages."""
        if planned_failback.stored is None or not (
            planned_failback.placement or planned_failback.guest.comes_from
        ):
            return planned_failback
        moves = storage_route.moves(
            planned_failback.guest, planned_failback.stored, self.look.home, planned_failback.way
        )
        if moves and planned_failback.stored.config.has_snapshots:
            note = f"It has snapshots, so {listed(list(moves))} cannot move to the original storage."
            return evolve(
                planned_failback,
                belongings=evolve(
                    planned_failback.belongings, lacks=[*planned_failback.belongings.lacks, note]
                ),
            )
        return evolve(planned_failback, moves=moves)

    def with_restart(self, planned_failback: PlannedFailback) -> PlannedFailback:
        if (
            planned_failback.stored is None
            or planned_failback.obstacle
            or self._listed(planned_failback.stored).status == "stopped"
        ):
            return planned_failback
        if not (
            planned_failback.way.hops
            or planned_failback.moves
            or planned_failback.belongings.lines
            or (planned_failback.placement and planned_failback.placement.way is Way.RESTARTS)
        ):
            return planned_failback
        clients = self.clients(planned_failback.guest.vmid)
        if self.own in clients:
            why = (
                f"provd runs in guest {self.own}, which uses its storage: move the disks of that guest first"
            )
            return evolve(planned_failback, obstacle=why)
        return evolve(planned_failback, restarts=True, clients=clients)

    def clients(self, vmid: int) -> tuple[int, ...]:
        """The running guests that have a volume on it, also through another one. Servers come first."""
        found, look = [vmid], self.look
        for server in (one for one in found if self.servers.of_guest(one)):
            served = (one for one in look.configs.values() if server in self._servers_of(one))
            running = (
                it for it in served if it.node in look.view.online and self._listed(it).status != "stopped"
            )
            found += [one.vmid for one in running if one.vmid not in found]
        return tuple(found[1:])

    def _servers_of(self, guest: StoredGuest) -> set[int]:
        each = (
            self.servers.of_storage(it.storage) or self.servers.of_path(it.name, guest.node)
            for it in guest.disks
        )
        return {one.vmid for servers in each for one in servers}
