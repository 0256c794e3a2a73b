"""Migrates the guests of a member to others before it leaves, and back after its rebuild.

HA moves its own services in maintenance mode. This module does the rest: guests without HA, and services that
HA leaves where they are. Guests that cannot migrate live are shut down to move, if the operator allows that.
"""

import re
from collections.abc import Sequence

import trio

from provd.cluster.changes import ClusterAdmin
from provd.cluster.leave import commands
from provd.cluster.operation_context import OperationContext
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import Guest
from provd.domain.cluster.migration import Migration, Way
from provd.domain.errors import ClusterFailed, DeadlinePassed, Incomplete, SshFailed
from provd.domain.operations import Guests
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import duration
from provd.store import leftovers

POLL_SECONDS = 1.0

MIGRATION_SECONDS = 2 * 3600.0
"""Time limit for one guest, whose local disks are copied over the network."""

SHUTDOWN_SECONDS = 300.0
"""How long a guest may take to shut down. provd never forces it."""

MOVE_IT = "Move it yourself, with `qm migrate` or `pct migrate` on its node. Then try again."
STOP_IT = "provd never forces a guest to stop. Run `qm stop` or `pct stop` on its node, then try again."


class GuestMigration:
    def __init__(self, admin: ClusterAdmin) -> None:
        self._admin = admin

    async def move_away(self, context: OperationContext) -> None:
        """Raises `ClusterFailed` if a guest cannot move. The others then stay on their new nodes."""
        departure = context.departure
        if departure is None or departure.guests is Guests.STAY:
            return
        may_restart = departure.guests is Guests.RESTART

        async def remember(vmid: int, node: str) -> None:
            await context.fleet.change(
                lambda change: leftovers.put_guest(
                    change.db, context.host_id, vmid, node, may_restart=may_restart
                )
            )

        while guest := await self._guest_on(context):
            members = await self._admin.free_members(context.password, avoid=context.node)
            await remember(guest.vmid, "")
            try:
                await remember(guest.vmid, await self._move(context, guest, members, may_restart=may_restart))
            except ClusterFailed as exc:
                # After a lost connection, the migration may still be running.
                if not isinstance(exc.__cause__, SshFailed) and await self._guest_on(context) == guest:
                    await _forget(context, guest)
                raise

    async def obstacle(self, context: OperationContext) -> str | None:
        """Names a guest that has arrived since the checks. Raises `ClusterFailed`."""
        if context.safeguards.no_guests and (guest := await self._guest_on(context)):
            return f"guest {named(guest)} is on {context.node} now: move it to another member"
        return None

    async def _guest_on(self, context: OperationContext) -> Guest | None:
        everything = await self._admin.guests(context.password, avoid=context.node)
        return next((one for one in everything if one.node.lower() == context.node.lower()), None)

    async def move_back(self, context: OperationContext) -> None:
        """Raises `Incomplete` at the end if a guest could not move back."""
        moved = context.fleet.store.read(lambda db: leftovers.guests(db, context.host_id))
        if not moved:
            return
        try:
            everything = await self._admin.guests(context.password, avoid=context.node)
        except ClusterFailed as exc:
            await context.report(Event.GUEST_STAYS, f"the guests did not move back: {exc}", Level.WARNING)
            raise Incomplete(str(exc)) from exc
        failures = []
        for guest in (one for one in everything if one.vmid in moved):
            try:
                if guest.node.lower() != context.node.lower():
                    await self._move(context, guest, [context.node], may_restart=moved[guest.vmid])
                await _forget(context, guest)
            except (ClusterFailed, DeadlinePassed) as exc:
                await context.report(Event.GUEST_STAYS, exc.reason.cause, Level.WARNING)
                failures.append(exc.reason.cause)
        if failures:
            raise Incomplete("; ".join(failures))

    async def _move(
        self, context: OperationContext, guest: Guest, members: Sequence[str], *, may_restart: bool
    ) -> str:
        """Migrate it to the first of `members` that accepts it, and return that. Raises `ClusterFailed`."""
        try:
            found = await self._admin.migrations(guest.node, [guest])
        except SshFailed as exc:
            raise ClusterFailed(f"{named(guest)} could not be migrated: {exc}", advice=[MOVE_IT]) from exc
        [migration], [outlook] = found.each, found.outlook(members)
        failure = outlook.reason if outlook.way is Way.STAYS else ""
        if outlook.way is Way.RESTARTS and not may_restart:
            failure = f"it must restart to move, which was not allowed, because {outlook.reason}"
        targets = () if failure else migration.targets(members, found.room)
        for target in targets:
            how = f", with a restart: {migration.shutdown}" if migration.shutdown else ""
            message = f"migrating {named(guest)} from {guest.node} to {target}{how}"
            await context.report(Event.GUEST_MOVES, message)
            failure = await self._migrate(context, migration, target)
            if not failure:
                return target
        raise ClusterFailed(f"{named(guest)} cannot move away from {guest.node}: {failure}", advice=[MOVE_IT])

    async def _migrate(self, context: OperationContext, migration: Migration, target: str) -> str:
        """Returns why it failed. Empty: the guest has moved."""
        guest = migration.guest
        command = commands.migrate_command(
            guest, target, shutdown=SHUTDOWN_SECONDS if migration.shutdown else None
        )
        try:
            with trio.fail_after(MIGRATION_SECONDS):
                async with self._admin.open_node(guest.node) as session:
                    done = await session.run(command)
                if done.exit_status == commands.STILL_RUNS:
                    late = f"{named(guest)} did not shut down within {duration(SHUTDOWN_SECONDS)}"
                    raise ClusterFailed(late, advice=[STOP_IT])
                if done.exit_status != 0:
                    return f"{target}: {errors_in(done.stdout)}"
                await self._until_moved(context, guest)
                return ""
        except SshFailed as exc:
            raise ClusterFailed(f"{named(guest)} could not be migrated: {exc}", advice=[MOVE_IT]) from exc
        except trio.TooSlowError as exc:
            raise DeadlinePassed(
                f"{named(guest)} did not move to {target} within two hours", advice=[MOVE_IT]
            ) from exc

    async def _until_moved(self, context: OperationContext, guest: Guest) -> None:
        """For services of HA, the command returns before the migration."""
        while True:
            everything = await self._admin.guests(context.password, avoid=context.node)
            if (guest.vmid, guest.node) not in {(one.vmid, one.node) for one in everything}:
                break
            await trio.sleep(POLL_SECONDS)


async def _forget(context: OperationContext, guest: Guest) -> None:
    await context.fleet.change(lambda change: leftovers.forget_guest(change.db, context.host_id, guest.vmid))


def named(guest: Guest) -> str:
    return f"{guest.vmid} ({guest.name})" if guest.name else str(guest.vmid)


def errors_in(output: str) -> str:
    """What a migration task says about its failure. Its last line only says that there was one."""
    lines = output.strip().splitlines()
    # The reason can be in a line of the target, which begins with its name, or in one about a disk.
    reason = re.compile(r"(?:ERROR: |^(?:[-\d]+ [:\d]+ )?(?=\[[\w.-]+\] |can(?:'t|not) migrate))(.+)")
    errors = [found[1] for line in lines if (found := reason.search(line))]
    return one_line("; ".join(errors or lines[-1:]))
