"""Migrates the guests of a member to others before it leaves, and back after its rebuild.

HA moves its own services in maintenance mode. This module does the rest: guests without HA, and services that
HA leaves where they are. Guests that cannot migrate live are shut down to move, if the operator allows that.
"""

import math
import re
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress

import trio
from attrs import evolve

from provd.cluster.drain.placement import Placement, Refusals, Way, plan_return
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed, DeadlinePassed, HostKeyMismatch, Incomplete, SshFailed
from provd.domain.guests.migration import Migrations
from provd.domain.operations import Guests
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import duration
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.commands import leave
from provd.proxmox.context import OperationContext
from provd.store import hosts, unfinished_steps
from provd.store.database import Db
from provd.system.polling import Pauses
from provd.system.ssh import AuthRefused

POLL_SECONDS = 1.0

MIGRATION_SECONDS = 2 * 3600.0
"""Time limit for one guest, whose local disks are copied over the network."""

SHUTDOWN_SECONDS = 300.0
"""How long a guest may take to shut down. provd never forces it."""

SETTLE_SECONDS = 120.0
"""How long HA may take to act on a request, and a new member to activate its storages."""

MOVE_IT = "Migrate it yourself, with `qm migrate` or `pct migrate` on its node. Then try again."
STOP_IT = (
    "provd never forces a guest to stop. Shut it down at its console, then try again. `qm stop` or "
    "`pct stop` on its node acts like a power cut, so unsaved data is lost."
)


NextMoves = Callable[[Refusals], Awaitable[Sequence[Placement]]]
"""Returns the guests that still have to go."""
Objection = Callable[[Guest], Awaitable[str]]
"""Returns why a guest must not return to the host although it has a place there. Empty: it may."""


class GuestMigration:
    def __init__(self, admin: ClusterAdmin) -> None:
        self._admin = admin
        self._storage_deadline = math.inf

    async def move_away(self, context: OperationContext, next_moves: NextMoves) -> None:
        """Raises `ClusterFailed` as soon as a guest has no place. Those that have moved stay away."""
        departure = context.departure
        if departure is None or departure.guests is Guests.STAY:
            return
        may_restart = departure.guests is Guests.RESTART

        async def remember(guest: Guest, node: str) -> None:
            await context.fleet.change(lambda change: _record(change.db, context, guest, node, may_restart))

        async def has_stayed(guest: Guest) -> bool:
            everything = await self._admin.guests(context.password, avoid=context.node)
            if is_here := any(one.vmid == guest.vmid and _is_home(context, one) for one in everything):
                await remember(guest, context.node)
            return is_here

        refusals: dict[tuple[int, str], str] = {}
        # A move can take hours, so the rest is planned again after each one.
        while placements := await next_moves(refusals):
            _require_places(placements, may_restart=may_restart)
            guest, target = placements[0].guest, placements[0].target
            await remember(guest, "")
            failure: str | ClusterFailed
            try:
                failure = await self._migrate(context, placements[0])
            except ClusterFailed as exc:
                failure = exc
            if isinstance(failure, ClusterFailed):
                # After a lost connection, the migration may still be running.
                if not isinstance(failure.__cause__, SshFailed):
                    await has_stayed(guest)
                raise failure
            if not failure:
                await remember(guest, target)
            elif await has_stayed(guest):
                refusals[guest.vmid, target] = failure
            else:
                raise _not_migrated(guest, f"{target}: {failure}")

    async def require_fit_for_ha(self, context: OperationContext, objection: Objection) -> None:
        """Raises `ClusterFailed` if HA would move a service back that the host cannot run."""
        left = set(await self._admin.displaced_from(context.node, context.password))
        while left and (found := await self._read_away(context, left)):
            # If a rule holds a service back, HA leaves it where it is.
            free = evolve(found, services={})
            placements = plan_return(free, context.node, by_ha=left)
            _require_places([await _unless(objection, one) for one in placements], may_restart=False)
            left -= {one.guest.vmid for one in found.each}

    async def move_back(self, context: OperationContext, objection: Objection) -> None:
        """Raises `Incomplete` at the end if a guest could not move back."""
        moved = context.store.read(lambda db: unfinished_steps.guests(db, context.host_id))
        if not moved:
            return
        try:
            everything = await self._admin.guests(context.password, avoid=context.node)
        except ClusterFailed as exc:
            raise context.incomplete(Event.GUEST_STAYS, f"the guests did not migrate back: {exc}") from exc
        failures = []
        for guest in (one for one in everything if one.vmid in moved):
            try:
                await self._return(context, guest, objection, may_restart=moved[guest.vmid])
                await _forget(context, guest)
            except (ClusterFailed, DeadlinePassed) as exc:
                await context.report(Event.GUEST_STAYS, exc.reason.cause, Level.WARNING)
                failures.append(exc.reason.cause)
        if failures:
            raise Incomplete("; ".join(failures))

    async def _return(
        self, context: OperationContext, guest: Guest, objection: Objection, *, may_restart: bool
    ) -> None:
        found = await self._read_away(context, {guest.vmid})
        if found is None:
            return
        [placement] = plan_return(found, context.node)
        _require_places([await _unless(objection, placement)], may_restart=may_restart)
        if guest.vmid in found.services and not await self.maintenance_ends(context):
            raise _not_migrated(guest, f"{context.node} is still in HA maintenance")
        if failure := await self._migrate(context, placement):
            raise _not_migrated(guest, f"{context.node}: {failure}")

    async def move(
        self,
        context: OperationContext,
        placement: Placement,
        storages: Mapping[str, str],
        shares: Iterable[str],
    ) -> None:
        """See `migrate_command` for the arguments. Raises `ClusterFailed` and `DeadlinePassed`."""
        if failure := await self._migrate(context, placement, storages.items(), shares):
            raise ClusterFailed(f"its migration to {placement.target} failed: {failure}")

    async def maintenance_ends(self, context: OperationContext) -> bool:
        """HA needs two rounds for that. Until then, it drops requests to migrate to the node."""
        with trio.move_on_after(SETTLE_SECONDS):
            pauses = Pauses(POLL_SECONDS)
            while True:
                if not await self._admin.is_in_maintenance(context.node, context.password):
                    return True
                await pauses.wait()
        return False

    async def wait_for_ha(self, context: OperationContext, vmids: Collection[int]) -> frozenset[int]:
        """Until HA has brought these guests back, or moves none any more. Returns those that stay away."""
        away, pauses, limit = frozenset(vmids), Pauses(POLL_SECONDS), trio.current_time() + MIGRATION_SECONDS
        if away:
            names = ", ".join(map(str, sorted(away)))
            await context.report(
                Event.OPERATION_WAITS, f"waiting until HA has brought these guests back: {names}"
            )
        with trio.move_on_after(SETTLE_SECONDS) as patience:
            while away:
                with suppress(ClusterFailed):
                    services = [
                        one for one in await self._admin.services(context.password) if one.vmid in away
                    ]
                    busy = {one.vmid for one in services if one.state in ("migrate", "relocate", "starting")}
                    here = {one.vmid for one in services if one.stays or one.node == context.node}
                    away = frozenset(one.vmid for one in services) - (here - busy)
                    if busy:
                        patience.deadline = min(limit, trio.current_time() + SETTLE_SECONDS)
                if away:
                    await pauses.wait()
        return away

    async def _read_away(self, context: OperationContext, vmids: Collection[int]) -> Migrations | None:
        """Like `_read`, for guests on other members. The host gets time to activate their storages."""
        pauses = Pauses(POLL_SECONDS)
        while found := await self._read(context, lambda it: it.vmid in vmids and not _is_home(context, it)):
            needed = {(context.node, storage) for one in found.each for storage in one.needs.storages}
            if needed.isdisjoint(found.inactive):
                break
            self._storage_deadline = min(self._storage_deadline, trio.current_time() + SETTLE_SECONDS)
            if trio.current_time() >= self._storage_deadline:
                break
            await pauses.wait()
        return found

    async def _read(self, context: OperationContext, wanted: Callable[[Guest], bool]) -> Migrations | None:
        """Ask the first node that has wanted guests, once none of them is migrating. None: there are none."""
        deadline, reported = trio.current_time() + MIGRATION_SECONDS, None
        pauses = Pauses(POLL_SECONDS)
        while guests := list(filter(wanted, await self._admin.guests(context.password, avoid=context.node))):
            node = guests[0].node
            try:
                with trio.fail_after(SETTLE_SECONDS):
                    found = await self._admin.migrations(node, [one for one in guests if one.node == node])
            except (SshFailed, trio.TooSlowError) as exc:
                raise _not_migrated(guests[0], str(exc) or f"{node} does not answer") from exc
            busy = next((named(one.guest) for one in found.each if one.under_way), None)
            if busy is None or trio.current_time() >= deadline:
                return found
            if busy != reported:
                reported = busy
                await context.report(Event.GUEST_MOVES, f"waiting for the migration of {busy} to end")
            await pauses.wait()
        return None

    async def _migrate(
        self,
        context: OperationContext,
        placement: Placement,
        storages: Iterable[tuple[str, str]] = (),
        shares: Iterable[str] = (),
    ) -> str:
        """Returns why it failed. Empty: the guest has moved."""
        guest, target, restarts = placement.guest, placement.target, placement.way is Way.RESTARTS
        how = f", with a restart: {placement.reason}" if restarts else ""
        await context.report(
            Event.GUEST_MOVES, f"migrating {named(guest)} from {guest.node} to {target}{how}"
        )
        command = leave.migrate_command(
            guest, target, shutdown=SHUTDOWN_SECONDS if restarts else None, storages=storages, shares=shares
        )
        try:
            with trio.fail_after(MIGRATION_SECONDS):
                async with self._admin.open_node(guest.node) as session:
                    done = await session.run(command)
                if done.exit_status == leave.STILL_RUNS:
                    late = f"{named(guest)} did not shut down within {duration(SHUTDOWN_SECONDS)}"
                    raise ClusterFailed(late, advice=[STOP_IT])
                if leave.NOT_RESTARTED in done.stdout:
                    raise _not_migrated(guest, f"it is stopped now: {errors_in(done.stdout)}")
                if done.exit_status != 0:
                    return errors_in(done.stdout) or f"exit status {done.exit_status}"
                return "" if await self._moves(context, guest) else "HA did not migrate it"
        except (AuthRefused, HostKeyMismatch) as exc:
            raise _not_migrated(guest, str(exc)) from exc
        except SshFailed as exc:
            advice = f"Try again when {guest.node} answers. If it is dead, rescue its guests first."
            raise _not_migrated(guest, str(exc), advice) from exc
        except trio.TooSlowError as exc:
            raise DeadlinePassed(
                f"{named(guest)} did not migrate to {target} within two hours", advice=[MOVE_IT]
            ) from exc

    async def _moves(self, context: OperationContext, guest: Guest) -> bool:
        """For services of HA, the command only sends a request, which HA can drop."""
        with trio.move_on_after(SETTLE_SECONDS) as patience:
            pauses = Pauses(POLL_SECONDS)
            while True:
                everything = await self._admin.guests(context.password, avoid=context.node)
                if (guest.vmid, guest.node) not in {(one.vmid, one.node) for one in everything}:
                    return True
                for service in await self._admin.services_on(guest.node, context.password):
                    if service.sid.endswith(f":{guest.vmid}") and service.state in ("migrate", "relocate"):
                        patience.deadline = trio.current_time() + SETTLE_SECONDS
                await pauses.wait()
        return False


async def _unless(objection: Objection, placement: Placement) -> Placement:
    reason = await objection(placement.guest)
    return Placement(placement.guest, Way.STAYS, reason) if reason else placement


def _require_places(placements: Sequence[Placement], *, may_restart: bool) -> None:
    excuses = {Way.STAYS: ""}
    if not may_restart:
        excuses[Way.RESTARTS] = "it must restart to migrate, which was not allowed, because "
    problems = [
        f"{named(one.guest)} cannot migrate away from {one.guest.node}: {excuses[one.way]}{one.reason}"
        for one in placements
        if one.way in excuses
    ]
    if problems:
        # A migration by hand would do the very harm for which a guest stays, such as to overwrite a copy.
        stays = any(one.way is Way.STAYS for one in placements)
        advice = "Remove the cause, then try again." if stays else MOVE_IT
        raise ClusterFailed("; ".join(problems), advice=[advice])


def _not_migrated(guest: Guest, why: str, advice: str = MOVE_IT) -> ClusterFailed:
    return ClusterFailed(f"{named(guest)} could not be migrated: {why}", advice=[advice])


def _is_home(context: OperationContext, guest: Guest) -> bool:
    return guest.node.lower() == context.node.lower()


def _record(db: Db, context: OperationContext, guest: Guest, node: str, may_restart: bool) -> None:
    """A guest has one home. One that was only parked on this member still belongs to its first host."""
    home = unfinished_steps.home_of(db, guest.vmid) or context.host_id
    if node.lower() == hosts.get(db, home).hostname:
        unfinished_steps.forget_guest(db, home, guest.vmid)
    else:
        may_restart = may_restart or unfinished_steps.guests(db, home).get(guest.vmid, False)
        unfinished_steps.put_guest(db, home, guest.vmid, node, may_restart=may_restart)


async def _forget(context: OperationContext, guest: Guest) -> None:
    await context.fleet.change(
        lambda change: unfinished_steps.forget_guest(change.db, context.host_id, guest.vmid)
    )


def named(guest: Guest) -> str:
    return f"{guest.vmid} ({guest.name})" if guest.name else str(guest.vmid)


def errors_in(output: str) -> str:
    """What a migration task says about its failure. Its last line only says that there was one."""
    # pve-container says that with the name on the source, which can mean an older volume on the target.
    lines = [one for one in output.strip().splitlines() if "found stale volume copy" not in one]
    # The reason can be in a line of the target, which begins with its name, or in one about a disk.
    reason = re.compile(r"(?:ERROR: |^(?:[-\d]+ [:\d]+ )?(?=\[[\w.-]+\] |can(?:'t|not) migrate))(.+)")
    errors = [found[1] for line in lines if (found := reason.search(line))]
    return one_line("; ".join(errors or lines[-1:]))
