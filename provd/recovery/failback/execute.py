"""Brings one rescued guest home, or gives it an old volume. Each part looks first, so it can be repeated."""

from collections.abc import Awaitable, Callable, Collection, Sequence
from contextlib import suppress
from functools import partial

from attrs import evolve, frozen

from provd.baremetal.protection import Protection
from provd.cluster.drain.migrate import SHUTDOWN_SECONDS, STOP_IT, GuestMigration, errors_in
from provd.cluster.drain.version_lag import too_old_for
from provd.cluster.guests import temporary_options, unfinished
from provd.cluster.rescued_guests import commands
from provd.cluster.rescued_guests.devices import ReturnedDevices, swapped
from provd.cluster.rescued_guests.rename_volumes import make_way, observe_and_save
from provd.domain.activity import Event
from provd.domain.cluster.temporary_options import TemporaryOption
from provd.domain.errors import ClusterFailed, DeadlinePassed, SshFailed
from provd.domain.recovery.failback import PendingUndo, RescuedGuest, Spare
from provd.domain.text.wording import duration
from provd.operations.context import Context
from provd.proxmox.commands.leave import STILL_RUNS
from provd.proxmox.read import guests
from provd.recovery.failback.choices import planner_for
from provd.recovery.failback.plan import PlannedFailback, Planner
from provd.recovery.failback.suspend import Surroundings
from provd.store import unfinished_steps
from provd.store.host_changes import Change
from provd.store.recovery import failback


@frozen
class GuestFailback:
    """Its methods raise `ClusterFailed`, `SshFailed`, `DeadlinePassed` and `Conflict`."""

    context: Context
    vmid: int

    @property
    def _around(self) -> Surroundings:
        return Surroundings(self.context, self.vmid)

    async def fail_back(self) -> Sequence[str]:
        """Returns what the guest lacks."""
        planner, planned_failback = await self._plan()
        if planned_failback.is_unrestored:
            await self._settle()
            if self.vmid not in self.context.store.read(lambda db: failback.of(db, self.context.host_id)):
                return ()
            planner, planned_failback = await self._plan()
            if planned_failback.is_unrestored:
                name = self.context.host.hostname
                raise ClusterFailed(f"no restore of provd has locked it: see `provd host guests {name}`")
        if planned_failback.stored is not None:
            await make_way(self.context, planned_failback.guest, planner.look.home, planned_failback.renamed)
            planned_failback = await self._guarded(
                planner, planned_failback, partial(self._travel, planner, planned_failback)
            )
        await self.context.fleet.change(partial(self._finish, planned_failback))
        said = (
            " ".join(["It is back.", *planned_failback.belongings.notes])
            if planned_failback.stored
            else planned_failback.message
        )
        await self.context.report(Event.GUEST_MOVES, f"guest {self.vmid}: {said}")
        return planned_failback.belongings.lacks

    async def use_old(self, spares: Collection[Spare]) -> None:
        context, guest = self.context, next(iter(spares)).guest
        is_recorded = self.vmid in context.store.read(lambda db: failback.of(db, context.host_id))
        planner = await self._look(guest)
        home, stored = planner.look.home, planner.look.stored(guest)
        if stored is None or stored.node != home.node:
            raise ClusterFailed(f"migrate it to {home.node} first" if stored else "it no longer exists")
        if lock := stored.config.settings.get("lock"):
            raise ClusterFailed(f"it is locked ({lock})")
        if missing := [one.volume.name for one in spares if not home.has(one.volume.name)]:
            raise ClusterFailed(f"provd has not found {' and '.join(missing)} on {home.node}")
        lines = swapped([one for one in spares if one.volume.name not in home.in_use], stored)
        planned_failback = _possible(
            planner.with_restart(
                PlannedFailback(guest=guest, stored=stored, belongings=ReturnedDevices(lines))
            )
        )
        if not is_recorded:
            await context.fleet.change(
                lambda it: failback.put(it.db, context.host_id, evolve(guest, is_swap=True))
            )
        await self._guarded(planner, planned_failback, partial(self._refit, planned_failback))
        await self._look(guest)
        if now := ", ".join(f"{key} is {value.partition(',')[0]}" for key, value in lines):
            await context.report(Event.GUEST_RESTORED, f"guest {self.vmid} has its old data again: {now}")

    async def _settle(self) -> None:
        moves = await unfinished.read(self.context)
        for move in (one for one in moves if one.guest.vmid == self.vmid):
            await unfinished.settle(self.context, move)
        if all(one.guest.vmid == self.vmid for one in moves):
            await self.context.resolve(unfinished.SETTLE_RESCUE.name)

    async def _look(self, guest: RescuedGuest) -> Planner:
        context, services = self.context, self.context.services
        look = await observe_and_save(context, guest)
        if (stored := look.stored(guest)) and stored.node in look.view.online:
            runs = await guests.is_running(partial(self._around.run, stored.node), stored.kind, self.vmid)
            look = look.with_status(self.vmid, runs=runs)
        return context.store.read(
            lambda db: planner_for(db, context.host_id, look, services.admin, services[Protection])
        )

    async def _plan(self) -> tuple[Planner, PlannedFailback]:
        planner = await self._look(self._around.record)
        [planned_failback] = await planner.planned_failbacks([self._around.record])
        if planned_failback.placement and not planned_failback.obstacle:
            planned_failback = evolve(
                planned_failback, obstacle=await too_old_for(self.context, planned_failback.placement.guest)
            )
        return planner, _possible(planned_failback)

    async def _guarded(
        self,
        planner: Planner,
        planned_failback: PlannedFailback,
        work: Callable[[], Awaitable[PlannedFailback]],
    ) -> PlannedFailback:
        failure: Exception | None = None
        try:
            await self._around.clear(planner.look, planned_failback)
            planned_failback = await work()
        except (ClusterFailed, SshFailed, DeadlinePassed) as exc:
            failure = exc
        if failure is not None:
            with suppress(ClusterFailed, SshFailed):  # The record keeps it, and the first error says more.
                await self._around.put_back()
            raise failure
        await self._around.put_back()
        if planned_failback.restarts or planned_failback.guest.comes_from:
            await self._around.wait_for_server(self.vmid, planner.look.home.node)
        return planned_failback

    async def _travel(self, planner: Planner, planned_failback: PlannedFailback) -> PlannedFailback:
        stored, node = planned_failback.stored, planner.look.home.node
        assert stored is not None
        if planned_failback.placement is None:
            return await self._refit(planned_failback)
        await self._refit(
            PlannedFailback(guest=planned_failback.guest, stored=stored, moves=planned_failback.way.hops)
        )
        shares = [TemporaryOption(key, "shared", "1", None) for key in sorted(planned_failback.way.shares)]
        await temporary_options.record(self.context, self.vmid, shares)
        await GuestMigration(self.context.services.admin).move(
            self.context, planned_failback.placement, planned_failback.way.mapped, planned_failback.way.shares
        )
        _, planned_failback = await self._plan()
        if planned_failback.stored is None or planned_failback.stored.node != node:
            raise ClusterFailed(f"it has not arrived on {node}")
        return await self._refit(planned_failback)

    async def _refit(self, planned_failback: PlannedFailback) -> PlannedFailback:
        stored, lines = planned_failback.stored, planned_failback.belongings.lines
        if stored is None or not (lines or planned_failback.moves):
            return planned_failback
        keys = ", ".join([*planned_failback.moves, *dict(lines)])
        await self.context.report(Event.GUEST_MOVES, f"changing {keys} of guest {self.vmid}")
        command = commands.refit_command(
            stored, lines, planned_failback.belongings.returned, planned_failback.moves, SHUTDOWN_SECONDS
        )
        done = await self._around.run(stored.node, command)
        if done.exit_status == STILL_RUNS:
            raise ClusterFailed(f"it did not shut down within {duration(SHUTDOWN_SECONDS)}. {STOP_IT}")
        if done.exit_status != 0:
            raise ClusterFailed(f"it is on {stored.node}, but {errors_in(done.stdout + done.stderr)}")
        after = await self._around.stored(self.vmid)
        has = {*after.config.settings, *dict(after.config.raw)} if after else set()
        if after is None or dict(lines).keys() - has:
            raise ClusterFailed(f"its configuration lacks the change of {keys}")
        return evolve(planned_failback, stored=after)

    def _finish(self, planned_failback: PlannedFailback, change: Change) -> None:
        db, host_id, waiting = change.db, self.context.host_id, planned_failback.belongings.waiting
        used = (
            {one.name for one in planned_failback.stored.config.volumes()}
            if planned_failback.stored
            else set()
        )
        rest = [one for one in planned_failback.guest.volumes if one.name not in used]
        later = tuple(one for one in rest if one.key in dict(waiting))
        failback.release(
            db,
            host_id,
            evolve(planned_failback.guest, volumes=tuple(one for one in rest if one not in later)),
        )
        if waiting:
            failback.put(
                db,
                host_id,
                evolve(
                    planned_failback.guest,
                    left=tuple(waiting),
                    volumes=later,
                    comes_from="",
                    owed=PendingUndo(),
                ),
            )
        if (
            planned_failback.stored is not None
            and (parked_for := unfinished_steps.home_of(db, self.vmid)) is not None
        ):
            unfinished_steps.forget_guest(db, parked_for, self.vmid)


def _possible(planned_failback: PlannedFailback) -> PlannedFailback:
    if planned_failback.obstacle:
        raise ClusterFailed(planned_failback.obstacle)
    return planned_failback
