"""Returns one rescued guest, or gives it an old volume. Each part checks first, so it can be repeated."""

from collections.abc import Awaitable, Callable, Collection, Sequence
from contextlib import suppress
from functools import partial

from attrs import evolve, frozen

from provd.baremetal.protection import Protection
from provd.cluster.drain.away import forget_guest
from provd.cluster.drain.migrate import SHUTDOWN_SECONDS, STOP_IT, GuestMigration, errors_in
from provd.cluster.drain.version_lag import why_too_old_for
from provd.cluster.guests import temporary_options, unfinished
from provd.cluster.rescued_guests import commands
from provd.cluster.rescued_guests.devices import ReturnedDevices, lines_to_swap_in
from provd.cluster.rescued_guests.rename_volumes import observe_and_save, rename_old_volumes
from provd.domain.activity import Event
from provd.domain.cluster.temporary_options import TemporaryOption
from provd.domain.errors import ClusterFailed, DeadlinePassed, SshFailed
from provd.domain.recovery.failback import RescuedGuest, UnusedVolume
from provd.domain.text.wording import duration
from provd.operations.context import Context
from provd.proxmox.commands.leave import STILL_RUNS
from provd.proxmox.read import guests
from provd.recovery.failback.choices import planner_for
from provd.recovery.failback.plan import PlannedFailback, Planner
from provd.recovery.failback.suspend import GuestSuspension
from provd.store.guests import guests_away
from provd.store.host_changes import Change
from provd.store.recovery import failback


@frozen
class GuestFailback:
    """Carries out the failback of one guest.

    Its methods raise `ClusterFailed`, `SshFailed`, `DeadlinePassed` and `Conflict`.
    """

    context: Context
    vmid: int

    @property
    def _surroundings(self) -> GuestSuspension:
        """Return the helper that suspends and resumes HA, replication and storage clients for this guest."""
        return GuestSuspension(self.context, self.vmid)

    async def fail_back(self) -> Sequence[str]:
        """Migrate the guest back to its node and give it its devices back. Return notes on what it lacks."""
        planner, plan = await self._plan()
        if plan.is_unrestored:
            await self._settle()
            if self.vmid not in self.context.store.read(lambda db: failback.of(db, self.context.host_id)):
                return ()
            planner, plan = await self._plan()
            if plan.is_unrestored:
                name = self.context.host.hostname
                raise ClusterFailed(f"no restore of provd has locked it: see `provd host guests {name}`")
        if plan.stored is not None:
            await rename_old_volumes(self.context, plan.guest, planner.observation.home, plan.renamed)
            plan = await self._guarded(planner, plan, partial(self._migrate_back, planner, plan))
        await self.context.app_state.change(partial(self._finish, plan))
        message = " ".join(["It is back.", *plan.devices.notes]) if plan.stored else plan.message
        await self.context.report(Event.GUEST_MOVES, f"{plan.guest.label}: {message}")
        return plan.devices.lacks

    async def use_old(self, unused_volumes: Collection[UnusedVolume]) -> None:
        """Attach these old volumes to the guest in place of its current ones, restarting it if it runs.

        The guest must be on its original node and must not be locked.
        """
        context = self.context
        guest = next(iter(unused_volumes)).guest
        is_recorded = self.vmid in context.store.read(lambda db: failback.of(db, context.host_id))
        planner = await self._observe(guest)
        home = planner.observation.home
        stored = planner.observation.stored(guest)
        if stored is None or stored.node != home.node:
            raise ClusterFailed(f"migrate it to {home.node} first" if stored else "it no longer exists")
        if lock := stored.config.settings.get("lock"):
            raise ClusterFailed(f"it is locked ({lock})")
        if missing := [unused.volume.name for unused in unused_volumes if not home.has(unused.volume.name)]:
            raise ClusterFailed(f"provd has not found {' and '.join(missing)} on {home.node}")
        lines = lines_to_swap_in(
            [unused for unused in unused_volumes if unused.volume.name not in home.in_use], stored
        )
        plan = _require_possible(
            planner.with_restart(PlannedFailback(guest=guest, stored=stored, devices=ReturnedDevices(lines)))
        )
        if not is_recorded:
            await context.app_state.change(
                lambda change: failback.put(change.db, context.host_id, evolve(guest, is_swap=True))
            )
        await self._guarded(planner, plan, partial(self._reconfigure, plan))
        await self._observe(guest)
        if now := ", ".join(f"{key} is {value.partition(',')[0]}" for key, value in lines):
            await context.report(Event.GUEST_RESTORED, f"{stored.label} has its old data again: {now}")

    async def _settle(self) -> None:
        """Finish or revert the interrupted rescue of this guest.

        The host's unfinished step for that is resolved unless other guests still need it.
        """
        moves = await unfinished.read(self.context)
        for move in (move for move in moves if move.guest.vmid == self.vmid):
            await unfinished.settle(self.context, move)
        if all(move.guest.vmid == self.vmid for move in moves):
            await self.context.resolve(unfinished.SETTLE_RESCUE.name)

    async def _observe(self, guest: RescuedGuest) -> Planner:
        """Observe the guest and its original node anew, and return a planner for that state."""
        context = self.context
        services = self.context.services
        observation = await observe_and_save(context, guest)
        if (stored := observation.stored(guest)) and stored.node in observation.view.online:
            runs = await guests.is_running(
                partial(self._surroundings.run, stored.node), stored.kind, self.vmid
            )
            observation = observation.with_status(self.vmid, runs=runs)
        return context.store.read(
            lambda db: planner_for(db, context.host_id, observation, services.admin, services[Protection])
        )

    async def _plan(self) -> tuple[Planner, PlannedFailback]:
        """Plan this guest's failback from a new observation. Raises `ClusterFailed` if it cannot return."""
        planner = await self._observe(self._surroundings.record)
        [plan] = await planner.planned_failbacks([self._surroundings.record])
        if plan.placement and not plan.obstacle:
            plan = evolve(plan, obstacle=await why_too_old_for(self.context, plan.placement.guest))
        return planner, _require_possible(plan)

    async def _guarded(
        self,
        planner: Planner,
        plan: PlannedFailback,
        work: Callable[[], Awaitable[PlannedFailback]],
    ) -> PlannedFailback:
        """Run `work` with HA, replication and storage clients suspended, and resume them even if it fails.

        If the guest has restarted or moved, this then waits for the storages that it serves.
        """
        failure: Exception | None = None
        try:
            await self._surroundings.clear(planner.observation, plan)
            plan = await work()
        except (ClusterFailed, SshFailed, DeadlinePassed) as exc:
            failure = exc
        if failure is not None:
            with suppress(ClusterFailed, SshFailed):  # The record keeps it, and the first error says more.
                await self._surroundings.put_back()
            raise failure
        await self._surroundings.put_back()
        if plan.restarts or plan.guest.comes_from:
            await self._surroundings.wait_for_server(self.vmid, planner.observation.home.node)
        return plan

    async def _migrate_back(self, planner: Planner, plan: PlannedFailback) -> PlannedFailback:
        """Migrate the guest to its original node if needed, then restore its storages and devices.

        Return the plan with the guest's new configuration.
        """
        stored = plan.stored
        node = planner.observation.home.node
        assert stored is not None
        if plan.placement is None:
            return await self._reconfigure(plan)
        await self._reconfigure(PlannedFailback(guest=plan.guest, stored=stored, moves=plan.way.hops))
        shares = [TemporaryOption(key, "shared", "1", None) for key in sorted(plan.way.shares)]
        await temporary_options.record(self.context, self.vmid, shares)
        await GuestMigration(self.context.services.admin).move(
            self.context, plan.placement, plan.way.mapped, plan.way.shares
        )
        _, plan = await self._plan()
        if plan.stored is None or plan.stored.node != node:
            raise ClusterFailed(f"it has not arrived on {node}")
        return await self._reconfigure(plan)

    async def _reconfigure(self, plan: PlannedFailback) -> PlannedFailback:
        """Apply the planned disk moves and configuration lines to the guest, which is shut down for that.

        Return the plan with the configuration that was read back. Without such changes, nothing happens.
        """
        stored = plan.stored
        lines = plan.devices.lines
        if stored is None or not (lines or plan.moves):
            return plan
        keys = ", ".join([*plan.moves, *dict(lines)])
        await self.context.report(Event.GUEST_MOVES, f"changing {keys} of {stored.label}")
        command = commands.refit_command(stored, lines, plan.devices.returned, plan.moves, SHUTDOWN_SECONDS)
        done = await self._surroundings.run(stored.node, command)
        if done.exit_status == STILL_RUNS:
            raise ClusterFailed(f"it did not shut down within {duration(SHUTDOWN_SECONDS)}. {STOP_IT}")
        if done.exit_status != 0:
            raise ClusterFailed(f"it is on {stored.node}, but {errors_in(done.stdout + done.stderr)}")
        after = await self._surroundings.stored(self.vmid)
        has = {*after.config.settings, *dict(after.config.raw)} if after else set()
        if after is None or dict(lines).keys() - has:
            raise ClusterFailed(f"its configuration lacks the change of {keys}")
        return evolve(plan, stored=after)

    def _finish(self, plan: PlannedFailback, change: Change) -> None:
        """Record the end of the failback: release the guest's record, and keep its unused old volumes.

        If some devices could not come back yet, a record with those remains for a later failback.
        """
        db = change.db
        host_id = self.context.host_id
        waiting = plan.devices.waiting
        used = {volume.name for volume in plan.stored.config.volumes()} if plan.stored else set()
        rest = [volume for volume in plan.guest.volumes if volume.name not in used]
        later = tuple(volume for volume in rest if volume.key in dict(waiting))
        failback.release(
            db,
            host_id,
            evolve(plan.guest, volumes=tuple(volume for volume in rest if volume not in later)),
        )
        if waiting:
            failback.put(
                db,
                host_id,
                evolve(plan.guest, left=tuple(waiting), volumes=later, comes_from=""),
            )
        if plan.stored is not None and (parked_for := guests_away.home_of(db, self.vmid)) is not None:
            forget_guest(db, parked_for, self.vmid)


def _require_possible(plan: PlannedFailback) -> PlannedFailback:
    """Return the plan unchanged, or raise `ClusterFailed` with its obstacle."""
    if plan.obstacle:
        raise ClusterFailed(plan.obstacle)
    return plan
