"""Plans what a failback does with each rescued guest. The dry run and the operation both use it."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial

from attrs import Factory, evolve, frozen

from provd.cluster.drain.placement import MigrationMode, Placement, plan_return
from provd.cluster.rescued_guests import storage_route
from provd.cluster.rescued_guests.devices import ReturnedDevices, returned_devices
from provd.cluster.rescued_guests.observe import HomeObservation
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.guests.migration import Migrations
from provd.domain.recovery.failback import RescuedGuest
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.channels import see_old_volumes
from provd.domain.text.wording import listed
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.guest_config import GuestConfig, is_true
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.placement.resources import read_free_space
from provd.proxmox.read.probe import run_on
from provd.proxmox.read_limit import reading


@frozen(kw_only=True)
class PlannedFailback:
    """The plan for returning one rescued guest to its original node."""

    guest: RescuedGuest
    stored: StoredGuest | None = None
    """The guest's current configuration. None if it was deleted, or belongs to another node."""
    obstacle: str = ""
    """Why the guest cannot return. Empty if it can."""
    placement: Placement | None = None
    """The planned migration, or None if the guest needs none."""
    way: storage_route.Route = Factory(storage_route.Route)
    renamed: Sequence[str] = ()
    """The volumes on the original node that are renamed first."""
    moves: Mapping[str, str] = Factory(dict)
    """The storages to which volumes move after the migration, by key."""
    devices: ReturnedDevices = Factory(ReturnedDevices)
    is_unrestored: bool = False
    """Whether the guest's restore never happened, and its own volumes have survived."""
    restarts: bool = False
    client_labels: tuple[str, ...] = ()
    clients: tuple[int, ...] = ()
    """The running guests on its storage, which are shut down while it restarts."""

    @property
    def message(self) -> str:
        """Return a description of what the failback does with the guest, or of why it cannot return."""
        return " ".join(self._sentences())

    def _sentences(self) -> Iterator[str]:
        """Yield the sentences of the plan's message: its obstacle, or the migration and disk changes."""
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
            yield f"The guests on its storage are off meanwhile: {listed(self.client_labels)}."
        yield from (f"The old {name} first gets a name with a date." for name in self.renamed)
        yield from (f"{key} first moves to {storage}." for key, storage in self.way.hops.items())
        yield from (f"Its volumes on {old} go to {new}." for old, new in self.way.mapped.items())
        yield from (f"{key} moves to {storage}." for key, storage in self.moves.items())
        yield from (*self.devices.notes, *self.devices.lacks)
        back = {*self.devices.returned, *dict(self.devices.waiting)}
        if not self.is_unrestored and (
            keys := [volume.key for volume in self.guest.volumes if volume.key not in back]
        ):
            yield f"Its old {listed(keys)} will be kept until you choose."


@frozen(kw_only=True)
class Planner:
    """Plans the failback of guests from one observation of the cluster and their original node."""

    admin: ClusterAdmin
    observation: HomeObservation
    infrastructure_guests: InfrastructureGuests
    kept: frozenset[str]
    """The names of the old volumes."""
    own: int | None
    """The guest in which provd runs."""
    closed: Mapping[str, str]
    """Why no guest may leave or reach a node now, by the name of its host."""

    async def planned_failbacks(self, guests: Sequence[RescuedGuest]) -> list[PlannedFailback]:
        """Plan the return of each guest: its migration, disk moves and restart, or what prevents it."""
        plans = {guest.vmid: self._plan_guest(self.observation.verified(guest)) for guest in guests}
        moving = [
            plan.stored
            for plan in plans.values()
            if plan.stored and not plan.obstacle and not plan.is_unrestored
        ]
        for node in sorted({guest.node for guest in moving} - {self.observation.home.node}):
            there = [guest for guest in moving if guest.node == node]
            try:
                with reading(node, "where its guests can migrate"):
                    migrations = await self.admin.migrations(node, [self._listed(guest) for guest in there])
                    plans |= self._placed(await self._with_room(migrations), plans)
            except (ClusterFailed, SshFailed) as exc:
                why = str(exc).removesuffix(".")
                plans |= {guest.vmid: evolve(plans[guest.vmid], obstacle=why) for guest in there}
        return [self.with_restart(self._with_moves(plan)) for plan in plans.values()]

    def _plan_guest(self, guest: RescuedGuest) -> PlannedFailback:
        """Begin a guest's plan with the devices that it gets back and any obstacle, but no migration yet.

        Obstacles are an offline or closed node, a full pool and a lock. A guest whose restore never happened
        is marked as unrestored.
        """
        home = self.observation.home
        stored = self.observation.stored(guest)
        if stored is None or not guest.returns:
            return PlannedFailback(guest=guest)
        plan = PlannedFailback(guest=guest, stored=stored, devices=returned_devices(guest, stored, home))
        lock = stored.config.settings.get("lock")
        if stored.node not in self.observation.view.online:
            advice = f"start it, or use `provd host rescue {stored.node.lower()}`. {MAY_STAY_OFF}"
            return evolve(plan, obstacle=f"{stored.node} is offline: {advice}")
        if why := self.closed.get(stored.node.lower()) or self.closed.get(home.node.lower()):
            return evolve(plan, obstacle=why)
        paused = self.observation.view.paused.get(guest.vmid)
        if paused is not None and home.node in paused.full_nodes and stored.node != home.node:
            advice = f"see `provd host unfinished {home.node.lower()}`"
            return evolve(plan, obstacle=f"{home.node} has no room for it beside the old volumes: {advice}")
        if lock != "create":
            return evolve(plan, obstacle=f"it is locked ({lock})" if lock else "")
        old = {(volume.key, volume.name) for volume in GuestConfig(guest.settings, False).volumes()}
        own = {volume.name for volume in guest.volumes if not volume.is_newer} | home.in_use
        disks = [disk for disk in stored.disks if disk.storage]
        if (
            disks
            and stored.node != home.node
            and all(
                (disk.key, disk.name) in old and disk.name in own and home.has(disk.name) for disk in disks
            )
        ):
            return evolve(plan, is_unrestored=True)
        return evolve(
            plan,
            obstacle=f"its restore has not ended: see `provd host guests {home.node.lower()}`",
        )

    def _listed(self, stored: StoredGuest) -> Guest:
        """Build the guest's list entry from its configuration, with only the status from the cluster's list.

        That list is some seconds behind.
        """
        status = next(
            (guest.status for guest in self.observation.view.guests if guest.vmid == stored.vmid), "unknown"
        )
        return Guest(
            vmid=stored.vmid,
            kind=stored.kind,
            node=stored.node,
            name=stored.name,
            status=status,
            template=is_true(stored.config.settings.get("template")),
        )

    async def _with_room(self, migrations: Migrations) -> Migrations:
        """Add the free space of those storages on the original node that the cluster reports as inactive.

        A node that has just started has not reported its storages yet.
        """
        node = self.observation.home.node
        room = {}
        for storage in (
            storage for storage in self.observation.home.listed if (node, storage) in migrations.inactive
        ):
            with suppress(ClusterFailed):
                room[node, storage] = await read_free_space(partial(run_on, self.admin, node), storage)
        return evolve(
            migrations, room={**migrations.room, **room}, inactive=migrations.inactive.difference(room)
        )

    def _placed(
        self, migrations: Migrations, plans: Mapping[int, PlannedFailback]
    ) -> dict[int, PlannedFailback]:
        """Return the plans of the migrating guests with placement, storage route, renames and obstacle."""
        observation = self.observation
        moves = []
        ways = {}
        placed = {}
        for direct in migrations.each:
            vmid = direct.guest.vmid
            migration, ways[vmid] = storage_route.route_migration(
                direct,
                plans[vmid].guest,
                observation.configs[vmid],
                observation.home,
                observation.view.jobs_of(vmid),
                migrations.room,
            )
            moves.append(migration)
        short = {
            migration.guest.vmid
            for migration in moves
            for storage, size in migration.copied.items()
            if not migration.obstacle and size > migrations.room.get((observation.home.node, storage), size)
        }
        for placement in plan_return(evolve(migrations, each=moves), observation.home.node):
            vmid = placement.guest.vmid
            obstacle = placement.reason if placement.way is MigrationMode.STAYS else ""
            if obstacle and vmid in short:
                name = observation.home.node.lower()
                obstacle += (
                    ". A thin disk counts with its full size, because a migration can fill it. Enlarge that "
                    f"storage, or free space on it. For its old volumes, {see_old_volumes(name)}"
                )
            kept = self.kept - plans[vmid].guest.taken_along
            renamed, why = storage_route.conflicting_volumes(
                observation.configs[vmid], observation.home, ways[vmid], kept
            )
            placed[vmid] = evolve(
                plans[vmid],
                placement=placement,
                way=ways[vmid],
                renamed=renamed,
                obstacle=obstacle or why,
            )
        return placed

    def _with_moves(self, plan: PlannedFailback) -> PlannedFailback:
        """Add the disk moves that bring the guest's volumes back to their original storages.

        A guest with snapshots gets a note instead. A guest that was migrated back by hand gets no moves,
        because the owner has chosen its storages.
        """
        is_migrated_by_provd = plan.placement or plan.guest.comes_from  # Now, or in an earlier attempt.
        if plan.stored is None or not is_migrated_by_provd:
            return plan
        moves = storage_route.moves(plan.guest, plan.stored, self.observation.home, plan.way)
        if moves and plan.stored.config.has_snapshots:
            note = f"It has snapshots, so {listed(list(moves))} cannot move to the original storage."
            return evolve(
                plan,
                devices=evolve(plan.devices, lacks=[*plan.devices.lacks, note]),
            )
        return evolve(plan, moves=moves)

    def with_restart(self, plan: PlannedFailback) -> PlannedFailback:
        """Mark the plan as restarting the guest if it runs and the changes need that, and add its clients.

        If provd's own guest uses its storage, the plan gets an obstacle instead.
        """
        if plan.stored is None or plan.obstacle or self._listed(plan.stored).status == "stopped":
            return plan
        if not (
            plan.way.hops
            or plan.moves
            or plan.devices.lines
            or (plan.placement and plan.placement.way is MigrationMode.RESTARTS)
        ):
            return plan
        clients = self.clients(plan.guest.vmid)
        if self.own in clients:
            why = (
                f"provd runs in guest {self.own}, which uses its storage: move the disks of that guest first"
            )
            return evolve(plan, obstacle=why)
        labels = tuple(self.observation.configs[vmid].label for vmid in clients)
        return evolve(plan, restarts=True, clients=clients, client_labels=labels)

    def clients(self, vmid: int) -> tuple[int, ...]:
        """Return the IDs of the running guests with a volume that this guest serves, directly or indirectly.

        Servers come before their clients.
        """
        found = [vmid]
        observation = self.observation
        for server in (server for server in found if self.infrastructure_guests.of_guest(server)):
            served = (guest for guest in observation.configs.values() if server in self._servers_of(guest))
            running = (
                guest
                for guest in served
                if guest.node in observation.view.online and self._listed(guest).status != "stopped"
            )
            found += [guest.vmid for guest in running if guest.vmid not in found]
        return tuple(found[1:])

    def _servers_of(self, guest: StoredGuest) -> set[int]:
        """Return the IDs of the guests that serve this guest's disks or bind mounts."""
        alternatives = (
            self.infrastructure_guests.of_storage(disk.storage)
            or self.infrastructure_guests.of_path(disk.name, guest.node)
            for disk in guest.disks
        )
        return {server.vmid for servers in alternatives for server in servers}
