"""Migrates the guests of a node to other nodes before it leaves, and back after its rebuild.

HA moves its own services in maintenance mode. This module does the rest: guests without HA, and services that
HA leaves where they are. Guests that cannot migrate live are shut down to move, if the operator allows that.
"""

import math
import re
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress

import trio
from attrs import evolve

from provd.cluster.drain.away import forget_guest, put_guest
from provd.cluster.drain.placement import MigrationMode, Placement, Refusals, plan_return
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
from provd.proxmox.read.placement.preconditions import afresh_if_refused, reusing_preconditions
from provd.proxmox.read_limit import ReadTimedOut, reading
from provd.store import hosts
from provd.store.database import Db
from provd.store.guests import guests_away, known_guests
from provd.store.updates import results
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import AuthRefused

POLL_SECONDS = 1.0

MIGRATION_SECONDS = 2 * 3600.0
"""Time limit for one guest, whose local disks are copied over the network."""

SHUTDOWN_SECONDS = 300.0
"""How long a guest may take to shut down. provd never forces it."""

SETTLE_SECONDS = 120.0
"""How long HA may take to act on a request, and a new node to activate its storages."""

MOVE_IT = "Migrate it yourself, with `qm migrate` or `pct migrate` on its node. Then try again."
STOP_IT = (
    "provd never forces a guest to stop. Shut it down at its console, then try again. `qm stop` or "
    "`pct stop` on its node acts like a power cut, so unsaved data is lost."
)


NextMoves = Callable[[Refusals], Awaitable[Sequence[Placement]]]
"""A function that plans the guests that still have to migrate, given the migrations that have failed."""
Objection = Callable[[Guest], Awaitable[str]]
"""A function that returns why a guest must not return to the host although it fits there, or "" if it may."""


class GuestMigration:
    """Migrates guests away from the node of an operation, and back to it."""

    def __init__(self, admin: ClusterAdmin) -> None:
        self._admin = admin
        self._storage_deadline = math.inf

    async def move_away(self, context: OperationContext, next_moves: NextMoves) -> None:
        """Migrate the node's guests away one at a time, and record where each one has gone.

        After a failed migration, another target is tried. It warns of a planned guest that stays after all.
        Raises `ClusterFailed` as soon as a guest has no target and cannot stay. The moved ones stay away.
        """
        departure = context.departure
        if departure is None or departure.guests is Guests.STAY:
            return
        may_restart = departure.guests is Guests.RESTART

        async def remember(guest: Guest, node: str) -> None:
            """Store that the guest is on `node`, so that it can be returned later. Empty means unknown."""
            await context.app_state.change(
                lambda change: _record(change.db, context, guest, node, may_restart)
            )

        async def has_stayed(guest: Guest) -> bool:
            """Whether the guest is still on the operation's node. If so, that is also stored."""
            everything = await self._admin.guests(context.password, avoid=context.node)
            if is_here := any(
                other.vmid == guest.vmid and _is_on_own_node(context, other) for other in everything
            ):
                await remember(guest, context.node)
            return is_here

        async def plan_the_rest() -> Sequence[Placement]:
            placements = await next_moves(refusals)
            _require_places(placements, may_restart=may_restart)
            return placements

        refusals: dict[tuple[int, str], str] = {}
        started: set[int] = set()
        unmoved: dict[int, Guest] = {}
        # A move can take hours, so the rest is planned again after each one.
        with reusing_preconditions() as known:
            while placements := await afresh_if_refused(plan_the_rest):
                unmoved |= {move.guest.vmid: move.guest for move in placements}
                guest = placements[0].guest
                target = placements[0].target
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
                    del unmoved[guest.vmid]
                elif await has_stayed(guest):
                    known.forget()
                    if leave.HAS_STARTED in failure and guest.vmid not in started:
                        started.add(guest.vmid)
                        message = f"{guest.label} has started since the plan, so provd plans its move again"
                        await context.report(Event.GUEST_MOVES, message)
                        continue
                    refusals[guest.vmid, target] = failure
                    message = f"{guest.label} could not migrate to {target}: {failure}"
                    await context.report(Event.GUEST_MOVES, message, Level.WARNING)
                else:
                    raise _not_migrated(guest, f"{target}: {failure}")
        for guest in unmoved.values():
            if await has_stayed(guest):
                is_refused = any(vmid == guest.vmid for vmid, _ in refusals)
                why = (
                    "its migration has failed" if is_refused else "it has stopped, or has no target any more"
                )
                message = f"{guest.label} stays on {context.node}, because {why}"
                await context.report(Event.GUEST_STAYS, message, Level.WARNING)

    async def require_fit_for_ha(self, context: OperationContext, objection: Objection) -> None:
        """Raise `ClusterFailed` if HA would return a guest that the host cannot run after maintenance."""
        unchecked = set(await self._admin.displaced_from(context.node, context.password))
        while unchecked and (found := await self._read_away(context, unchecked)):
            # If a rule holds a service back, HA leaves it where it is.
            free = evolve(found, services={})
            placements = plan_return(free, context.node, by_ha=unchecked)
            # HA restarts its containers on their way back, as it has on their way out.
            _require_places(
                [await _apply_objection(objection, move) for move in placements], may_restart=True
            )
            unchecked -= {migration.guest.vmid for migration in found.each}

    async def move_back(self, context: OperationContext, objection: Objection) -> None:
        """Migrate the guests that provd has moved away back to the node.

        Raises `Incomplete` at the end if a guest could not move back.
        """
        moved = context.store.read(lambda db: guests_away.of(db, context.host_id))
        if not moved:
            return
        try:
            everything = await self._admin.guests(context.password, avoid=context.node)
        except ClusterFailed as exc:
            raise context.incomplete(Event.GUEST_STAYS, f"the guests did not migrate back: {exc}") from exc
        failures = []
        returning = [guest for guest in everything if guest.vmid in moved]
        if gone := moved.keys() - {guest.vmid for guest in returning}:
            names = context.store.read(lambda db: known_guests.labels(db, gone))
            message = f"These guests do not return, because the cluster no longer has them: {names}"
            await context.report(Event.GUEST_STAYS, message, Level.WARNING)
        with reusing_preconditions(ahead=returning) as known:
            for guest in returning:
                try:
                    await self._return_guest(
                        context, guest, objection, may_restart=moved[guest.vmid].may_restart
                    )
                    await _forget(context, guest)
                except (ClusterFailed, DeadlinePassed) as exc:
                    known.forget()
                    await context.report(Event.GUEST_STAYS, exc.reason.cause, Level.WARNING)
                    failures.append(exc.reason.cause)
        if failures:
            raise Incomplete("; ".join(failures))

    async def _return_guest(
        self, context: OperationContext, guest: Guest, objection: Objection, *, may_restart: bool
    ) -> None:
        """Migrate one guest back to the operation's node, unless it is there already or is gone.

        Raises `ClusterFailed` if it must not or cannot migrate.
        """

        async def plan() -> tuple[Placement, bool] | None:
            found = await self._read_away(context, {guest.vmid})
            if found is None:
                return None
            [placement] = plan_return(found, context.node)
            _require_places([await _apply_objection(objection, placement)], may_restart=may_restart)
            return placement, guest.vmid in found.services

        if (planned := await afresh_if_refused(plan)) is None:
            return
        placement, is_managed = planned
        if is_managed and not await self.wait_for_maintenance_end(context):
            raise _not_migrated(guest, f"{context.node} is still in HA maintenance")
        if placement.way is MigrationMode.RESTARTS:
            await context.store.write(lambda db: results.note_restart(db, context.operation.id, guest.vmid))
        if failure := await self._migrate(context, placement):
            raise _not_migrated(guest, f"{context.node}: {failure}")

    async def move(
        self,
        context: OperationContext,
        placement: Placement,
        storages: Mapping[str, str],
        shares: Iterable[str],
    ) -> None:
        """Migrate one guest to the target of its placement. Raises `ClusterFailed` and `DeadlinePassed`.

        See `migrate_command` for `storages` and `shares`.
        """
        if failure := await self._migrate(context, placement, storages.items(), shares):
            raise ClusterFailed(f"its migration to {placement.target} failed: {failure}")

    async def wait_for_maintenance_end(self, context: OperationContext) -> bool:
        """Wait until HA has taken the node out of maintenance, and return False after a timeout.

        HA needs two rounds for that. Until then, it drops requests to migrate to the node.
        """
        with trio.move_on_after(SETTLE_SECONDS):
            pauses = Pauses(POLL_SECONDS)
            while True:
                if not await self._admin.is_in_maintenance(context.node, context.password):
                    return True
                await pauses.wait()
        return False

    async def wait_for_ha(self, context: OperationContext, vmids: Collection[int]) -> frozenset[int]:
        """Wait until HA has brought these guests back or has stopped moving them.

        Return those that stay away.
        """
        away = frozenset(vmids)
        pauses = Pauses(POLL_SECONDS)
        limit = trio.current_time() + MIGRATION_SECONDS
        if away:
            names = ", ".join(map(str, sorted(away)))
            await context.report(
                Event.OPERATION_WAITS, f"waiting until HA has brought these guests back: {names}"
            )
        with trio.move_on_after(SETTLE_SECONDS) as timeout:
            while away:
                with suppress(ClusterFailed):
                    services = [
                        service
                        for service in await self._admin.services(context.password)
                        if service.vmid in away
                    ]
                    busy = {
                        service.vmid
                        for service in services
                        if service.state in ("migrate", "relocate", "starting")
                    }
                    here = {
                        service.vmid for service in services if service.stays or service.node == context.node
                    }
                    away = frozenset(service.vmid for service in services) - (here - busy)
                    if busy:
                        timeout.deadline = min(limit, trio.current_time() + SETTLE_SECONDS)
                if away:
                    await pauses.wait()
        return away

    async def _read_away(self, context: OperationContext, vmids: Collection[int]) -> Migrations | None:
        """Read the migration data of these guests on the first other node that has any, or return None.

        It waits up to `SETTLE_SECONDS` until the host has activated the storages that they need.
        """
        pauses = Pauses(POLL_SECONDS)
        while found := await self._read(
            context, lambda guest: guest.vmid in vmids and not _is_on_own_node(context, guest)
        ):
            needed = {
                (context.node, storage) for migration in found.each for storage in migration.needs.storages
            }
            if needed.isdisjoint(found.inactive):
                break
            self._storage_deadline = min(self._storage_deadline, trio.current_time() + SETTLE_SECONDS)
            if trio.current_time() >= self._storage_deadline:
                break
            await pauses.wait()
        return found

    async def _read(self, context: OperationContext, wanted: Callable[[Guest], bool]) -> Migrations | None:
        """Read the migration data of the wanted guests on the first node that has any, or return None.

        It waits until none of them is migrating, for up to `MIGRATION_SECONDS`.
        """
        deadline = trio.current_time() + MIGRATION_SECONDS
        reported = None
        pauses = Pauses(POLL_SECONDS)
        while guests := list(filter(wanted, await self._admin.guests(context.password, avoid=context.node))):
            node = guests[0].node
            try:
                with reading(node, "where its guests can migrate"):
                    found = await self._admin.migrations(
                        node, [guest for guest in guests if guest.node == node]
                    )
            except (SshFailed, ReadTimedOut) as exc:
                raise _not_migrated(guests[0], str(exc)) from exc
            busy = next((migration.guest.label for migration in found.each if migration.under_way), None)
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
        """Run the migration of one guest on its node. Return why it failed, or "" if the guest has moved.

        Raises `ClusterFailed` if SSH fails, or the guest does not shut down or is left stopped. Raises
        `DeadlinePassed` after `MIGRATION_SECONDS`.
        """
        guest = placement.guest
        target = placement.target
        restarts = placement.way is MigrationMode.RESTARTS
        how = f", with a restart: {placement.reason}" if restarts else ""
        await context.report(Event.GUEST_MOVES, f"migrating {guest.label} from {guest.node} to {target}{how}")
        command = leave.migrate_command(
            guest, target, shutdown=SHUTDOWN_SECONDS if restarts else None, storages=storages, shares=shares
        )
        try:
            with trio.fail_after(MIGRATION_SECONDS):
                async with self._admin.open_node(guest.node) as session:
                    done = await session.run(command)
                if done.exit_status == leave.STILL_RUNS:
                    late = f"{guest.label} did not shut down within {duration(SHUTDOWN_SECONDS)}"
                    raise ClusterFailed(late, advice=[STOP_IT])
                if leave.NOT_RESTARTED in done.stdout:
                    raise _not_migrated(guest, f"it is stopped now: {errors_in(done.stdout)}")
                if done.exit_status != 0:
                    return errors_in(done.stdout) or f"exit status {done.exit_status}"
                return "" if await self._wait_until_moved(context, guest) else "HA did not migrate it"
        except (AuthRefused, HostKeyMismatch) as exc:
            raise _not_migrated(guest, str(exc)) from exc
        except SshFailed as exc:
            advice = f"Try again when {guest.node} answers. If it is dead, rescue its guests first."
            raise _not_migrated(guest, str(exc), advice) from exc
        except trio.TooSlowError as exc:
            raise DeadlinePassed(
                f"{guest.label} did not migrate to {target} within two hours", advice=[MOVE_IT]
            ) from exc

    async def _wait_until_moved(self, context: OperationContext, guest: Guest) -> bool:
        """Wait until the guest has left its node, and return False after a timeout.

        For an HA service, the migration command only sends a request, which HA can drop.
        """
        with trio.move_on_after(SETTLE_SECONDS) as timeout:
            pauses = Pauses(POLL_SECONDS)
            while True:
                everything = await self._admin.guests(context.password, avoid=context.node)
                if (guest.vmid, guest.node) not in {(other.vmid, other.node) for other in everything}:
                    return True
                for service in await self._admin.services_on(guest.node, context.password):
                    if service.sid.endswith(f":{guest.vmid}") and service.state in ("migrate", "relocate"):
                        timeout.deadline = trio.current_time() + SETTLE_SECONDS
                await pauses.wait()
        return False


async def _apply_objection(objection: Objection, placement: Placement) -> Placement:
    """Return the placement, or one in which the guest stays if `objection` gives a reason against it."""
    reason = await objection(placement.guest)
    return Placement(placement.guest, MigrationMode.STAYS, reason) if reason else placement


def _require_places(placements: Sequence[Placement], *, may_restart: bool) -> None:
    """Raise `ClusterFailed` if a guest cannot migrate, or would have to restart without `may_restart`."""
    prefixes = {MigrationMode.STAYS: ""}
    if not may_restart:
        prefixes[MigrationMode.RESTARTS] = "it must restart to migrate, which was not allowed, because "
    problems = [
        f"{move.guest.label} cannot migrate away from {move.guest.node}: {prefixes[move.way]}{move.reason}"
        for move in placements
        if move.way in prefixes
    ]
    if problems:
        # A migration by hand would do the very harm for which a guest stays, such as overwriting a replica.
        stays = any(move.way is MigrationMode.STAYS for move in placements)
        advice = "Remove the cause, then try again." if stays else MOVE_IT
        raise ClusterFailed("; ".join(problems), advice=[advice])


def _not_migrated(guest: Guest, why: str, advice: str = MOVE_IT) -> ClusterFailed:
    return ClusterFailed(f"{guest.label} could not be migrated: {why}", advice=[advice])


def _is_on_own_node(context: OperationContext, guest: Guest) -> bool:
    return guest.node.lower() == context.node.lower()


def _record(db: Db, context: OperationContext, guest: Guest, node: str, may_restart: bool) -> None:
    """Store that a guest is on `node` and has to return to its home host, or forget that once it is home.

    A guest has one home. One that was only moved to this node temporarily still belongs to its first host.
    """
    home = guests_away.home_of(db, guest.vmid) or context.host_id
    if node.lower() == hosts.get(db, home).hostname:
        forget_guest(db, home, guest.vmid)
    else:
        earlier = guests_away.of(db, home).get(guest.vmid)
        may_restart = may_restart or (earlier is not None and earlier.may_restart)
        put_guest(db, home, guest.vmid, node, may_restart=may_restart)


async def _forget(context: OperationContext, guest: Guest) -> None:
    """Delete the record that the guest has to return to the operation's host."""
    await context.app_state.change(lambda change: forget_guest(change.db, context.host_id, guest.vmid))


def errors_in(output: str) -> str:
    """Return the errors in a migration task's output as one line, or else its last line.

    That last line only says that there was a failure.
    """
    # pve-container says that with the name on the source, which can mean an older volume on the target.
    lines = [line for line in output.strip().splitlines() if "found stale volume copy" not in line]
    # The reason can be in a line of the target, which begins with its name, or in one about a disk.
    reason = re.compile(r"(?:ERROR: |^(?:[-\d]+ [:\d]+ )?(?=\[[\w.-]+\] |can(?:'t|not) migrate))(.+)")
    errors = [found[1] for line in lines if (found := reason.search(line))]
    return one_line("; ".join(errors or lines[-1:]))
