"""How a node leaves its cluster, before a rebuild or for good.

    asked      it works as before: its guests move away, and provd waits until the others can do without it
    released   the other nodes have quorum without its vote: it may go offline at any time
    left       it was removed from the cluster, and its files there were saved and removed

With provd's own SSH key, the old system's cluster services are disabled first. A removal then removes the
node and powers it off. A rebuild reboots it, and removes it during the installation: see `cluster/way_back`.
Without the key, the operator switches the machine, and the node is removed when the cluster sees it offline.
All commands for the cluster run on another node. Each step does nothing if it was done already, or if the
host is not in the cluster.
"""

from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from functools import partial

import trio
from attrs import frozen

from provd.cluster.leave.remove_node import remove_node, stop_voting
from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed, DeadlinePassed, SshFailed
from provd.domain.operations import Stage
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.admin import ONLY_LOGIN_SECONDS, ClusterAdmin
from provd.proxmox.commands import leave as leave_commands
from provd.proxmox.context import OperationContext
from provd.proxmox.read.cluster.fencing import Fencing
from provd.store import holds, unfinished_steps
from provd.store.cluster import departures, way_back
from provd.store.host_changes import Change
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import Completed, Session

POLL_SECONDS = 1.0
DRAIN_SECONDS = 3600.0
"""Moving a guest can take long: its memory and disks are copied."""
POWER_OFF_SECONDS = 1800.0
CONNECT_SECONDS = 8.0
"""A machine that is off does not answer. An operation that cleans up must have time left to report that."""

Disarm = Callable[[Session], Awaitable[Completed]]
"""Runs `disarm_command` on a node."""
ENABLE_SERVICES = (
    "its cluster services were disabled: rename /etc/corosync/authkey.disarmed-by-provd to authkey and run "
    "`systemctl enable --now corosync pve-ha-crm pve-ha-lrm` on it"
)


async def _disarm(session: Session) -> Completed:
    return await session.run(leave_commands.disarm_command())


@frozen(eq=False)
class ClusterLeave:
    """Drains a node and removes it from the cluster, or undoes that after a failure."""

    _membership_lock: MembershipLock
    _admin: ClusterAdmin

    # --- while the node still works ---

    async def drain(self, context: OperationContext) -> None:
        """Put the node into HA maintenance, and wait until HA has migrated its started services away.

        In a cluster without HA services, or while HA is disarmed, it only logs the maintenance. Raises
        `ClusterFailed` if disarmed HA has services on the node, and `DeadlinePassed` after an hour.
        """
        node = context.node
        reported = ""
        discarded = context.safeguards.discarded
        # Any command would wake the HA master, which then keeps its watchdog for 15 minutes.
        if not await self._admin.uses_ha(context.password, avoid=node):
            await context.report(Event.MAINTENANCE_STARTED, f"{node} is in maintenance: it gets no guests")
            await context.report(Event.MAINTENANCE_DRAINED, "HA has no services, so provd leaves it idle")
            return
        # HA ignores the request while it is disarmed, and refuses it since Proxmox VE 9.3.
        if await self._admin.fencing(node, context.password) is Fencing.DISARMED:
            services = await self._admin.services_on(node, context.password)
            if any(not service.stays and service.vmid not in discarded for service in services):
                raise ClusterFailed(
                    f"HA is disarmed, so it migrates no service away from {node}.",
                    advice=["Run `ha-manager crm-command arm-ha`."],
                )
            await context.report(Event.MAINTENANCE_STARTED, f"{node} is in maintenance: it gets no guests")
            await context.report(Event.MAINTENANCE_DRAINED, "HA is disarmed, so provd leaves it alone")
            return
        await self._admin.set_maintenance(node, on=True)
        await context.report(
            Event.MAINTENANCE_STARTED, f"{node} is in HA maintenance: HA migrates its services away"
        )
        with trio.move_on_after(DRAIN_SECONDS):
            pauses = Pauses(POLL_SECONDS)
            while True:
                services = await self._admin.services_on(node, context.password)
                moving = ", ".join(
                    str(service)
                    for service in services
                    if not service.stays and service.vmid not in discarded
                )
                if not moving:
                    break
                if moving != reported:
                    reported = moving
                    await context.report(Event.MAINTENANCE_PROGRESS, f"still on {node}: {reported}")
                await pauses.wait()
            stay = ", ".join(
                f"{service}, discarded" if service.vmid in discarded else str(service) for service in services
            )
            await context.report(
                Event.MAINTENANCE_DRAINED,
                f"HA migrates only started services. These stay on {node}: {stay}"
                if stay
                else f"HA migrated all services away from {node}",
            )
            return
        raise DeadlinePassed(f"HA did not migrate {reported} away from {node} within an hour")

    # --- out of the cluster ---

    async def take_offline(self, context: OperationContext, disarm: Disarm = _disarm) -> None:
        """Disable and stop the cluster services of a running node, which keeps its entry.

        The caller holds the membership lock. Raises `SshFailed` and `ClusterFailed`.
        """
        await self._ignore_discarded(context)
        async with self._old_system(context.node, ONLY_LOGIN_SECONDS) as session:
            await _disable_services(context, session, disarm)
            await stop_voting(context, self._admin, session)

    async def leave_when_offline(self, context: OperationContext) -> None:
        """Remove a node whose old system has stopped, once the cluster sees it offline.

        If it is to keep its entry, only record that it has left.
        """
        departure = context.departure
        if departure is None or departure.stage is Stage.LEFT:
            return
        await self._membership_lock.acquire(context.operation)
        if departure.keep_entry:
            await context.report(
                Event.CLUSTER_ENTRY_KEPT,
                f"{context.node} keeps its entry in the cluster, and joins again under it",
            )
        else:
            await remove_node(context, self._admin)
        await self._mark_left(context)

    async def leave_for_good(self, context: OperationContext) -> None:
        """Remove a node from the cluster and power it off.

        Without an SSH key, wait until the operator has.
        """
        if await self._leave_running(context):
            await context.report(Event.HOST_POWERED_OFF, f"{context.node} was powered off")
        if context.must_leave:
            await self._until_offline(context)
            await self.leave_when_offline(context)

    async def remove_from_ha_rules(self, context: OperationContext) -> None:
        """Remove the node from all HA rules, and log each change. A failure is only a warning."""
        try:
            for change in await self._admin.forget_in_ha_rules(context.node, context.password):
                await context.report(Event.CLUSTER_HA_RULES, change)
        except ClusterFailed as exc:
            await context.report(
                Event.CLUSTER_HA_RULES, f"HA rules may still name {context.node}: {exc}", Level.WARNING
            )

    async def _leave_running(self, context: OperationContext) -> bool:
        """Remove a node from the cluster while its old system runs, then power it off.

        Returns whether that has run. The node is not removed if provd has no SSH key, or if it keeps its
        entry.
        """
        departure = context.departure
        if departure is None or departure.stage is Stage.LEFT:
            return False
        if self._admin.key is None or departure.keep_entry:
            # Others can change the cluster until this machine is offline.
            await self._membership_lock.release(context.operation)
            return False
        await self._membership_lock.acquire(context.operation)
        await self._ignore_discarded(context)
        removed = finished = False
        try:
            async with self._old_system(context.node, ONLY_LOGIN_SECONDS) as session:
                await _disable_services(context, session, _disarm)
                await remove_node(context, self._admin, session)
                removed = True
                # Before the database says that it has left: a killed provd would not repeat this.
                await session.run(leave_commands.power_off_command())
                finished = True
        except SshFailed as exc:
            if removed:
                await context.report(
                    Event.HOST_POWER_OFF_NEEDED,
                    f"{context.node} has left the cluster, but provd could not switch it off "
                    f"({exc}). Do that by hand",
                    Level.WARNING,
                )
            else:
                await context.report(
                    Event.CLUSTER_REMOVAL_WAITS,
                    f"{context.node} cannot be removed from the cluster while it runs: {exc}",
                )
        await (self._mark_left(context) if removed else self._membership_lock.release(context.operation))
        return finished

    async def _ignore_discarded(self, context: OperationContext) -> None:
        """Make HA ignore the services of the node's discarded guests.

        In maintenance, HA tries to migrate a service for ever, and does not stop on its node meanwhile.
        """
        departure = context.departure
        discarded = context.safeguards.discarded
        if not discarded or departure is None or not departure.drain:
            return
        with suppress(ClusterFailed):  # The operator may have overridden that HA cannot be read.
            for service in await self._admin.services_on(context.node, context.password):
                if service.vmid in discarded and not service.stays:
                    await context.app_state.change(partial(_note_ignored, context, service.sid))
                    await self._admin.run(leave_commands.ignore_command(service.sid), avoid=context.node)
                    undo = f"ha-manager set {service.sid} --state started"
                    message = f"HA now ignores {service.sid}, which is discarded. To undo that, run `{undo}`"
                    await context.report(Event.MAINTENANCE_PROGRESS, message, Level.WARNING)

    async def _until_offline(self, context: OperationContext) -> None:
        """Ask the operator to power the node off, and wait until the cluster sees it offline.

        Raises `DeadlinePassed` after `POWER_OFF_SECONDS`.
        """
        asked = False
        with trio.move_on_after(POWER_OFF_SECONDS):
            pauses = Pauses(POLL_SECONDS)
            while True:
                with suppress(ClusterFailed):
                    cluster = await self._admin.cluster(context.password, avoid=context.node)
                    entry = cluster.node(context.node)
                    if entry is None or not entry.online:
                        return
                if not asked:
                    asked = True
                    await context.report(
                        Event.HOST_POWER_OFF_NEEDED,
                        f"power off {context.node}, so that it can be removed from the cluster",
                        Level.WARNING,
                    )
                await pauses.wait()
        raise DeadlinePassed(f"{context.node} was not powered off within {POWER_OFF_SECONDS / 60:.0f} min")

    async def _mark_left(self, context: OperationContext) -> None:
        """Record that the node has left the cluster, and release the membership lock."""

        def write(change: Change) -> None:
            """Set the departure's stage to `LEFT`, release the lock, and log it unless the entry is kept."""
            departure = departures.of(change.db, context.operation.id)
            departures.set_stage(change.db, context.operation.id, Stage.LEFT)
            departures.release_lock(change.db, context.operation.id)
            way_back.forget(change.db, context.host_id)
            if departure is not None and not departure.keep_entry:
                change.note(context.activity(Event.CLUSTER_LEFT, f"{context.node} has left the cluster"))

        await context.app_state.change(write)

    # --- after a failure ---

    async def is_listed(self, context: OperationContext) -> bool:
        """Whether the cluster still lists the host, and its old system is enabled. Raises `ClusterFailed`."""
        departure = context.departure
        node = context.node
        if context.awaits_old_system or (context.is_answered and departure is not None):
            return False
        if departure is None or departure.stage is not Stage.RELEASED:
            return not context.has_left
        return (await self._admin.cluster(context.password, avoid=node)).node(node) is not None

    async def undo(self, context: OperationContext) -> None:
        """Enable and start the cluster services of a node that was released but has not left yet.

        If that fails, log what the operator has to do.
        """
        departure = context.departure
        node = context.node
        if departure is None or departure.stage is not Stage.RELEASED or self._admin.key is None:
            return
        if context.awaits_old_system:  # An earlier rebuild has disabled them.
            return
        if not await self.is_listed(context):
            await context.report(
                Event.CLUSTER_UNDO, f"{node} is no longer in the cluster: rebuild it", Level.WARNING
            )
            return
        try:
            async with self._old_system(node, CONNECT_SECONDS) as session:
                enabled = await session.run(leave_commands.arm_command())
        except SshFailed as exc:
            await context.report(
                Event.CLUSTER_SERVICES_REMAIN,
                f"{node} does not answer ({exc}). If its old system boots, {ENABLE_SERVICES}",
            )
            return
        if enabled.exit_status == 0:
            await context.report(
                Event.CLUSTER_SERVICES_ENABLED, f"the cluster services of {node} are running again"
            )
        else:
            await context.report(Event.CLUSTER_SERVICES_REMAIN, f"{node}: {ENABLE_SERVICES}", Level.WARNING)

    @asynccontextmanager
    async def _old_system(self, node: str, seconds: float) -> AsyncIterator[Session]:
        """Open an SSH session on the node's old system. Raises `SshFailed`, also after `seconds`."""
        async with AsyncExitStack() as stack:
            try:
                with trio.fail_after(seconds):
                    session = await stack.enter_async_context(self._admin.open_node(node))
            except trio.TooSlowError as exc:
                raise SshFailed("it does not answer") from exc
            yield session


async def _disable_services(context: OperationContext, session: Session, disarm: Disarm) -> None:
    """Disable the node's cluster services, because a removed node would come back at its next boot.

    Raises `SshFailed` if that is impossible.
    """
    done = await disarm(session)
    if done.exit_status != 0:
        raise SshFailed(f"its cluster services could not be disabled: {one_line(done.stderr)}")
    await context.report(
        Event.CLUSTER_SERVICES_DISABLED, f"the cluster services of {context.node} were disabled"
    )


def _note_ignored(context: OperationContext, sid: str, change: Change) -> None:
    """Record the hold on a discarded guest's service, unless its node leaves without a way back."""
    if (record := way_back.of(change.db, context.host_id)) is not None:
        step = unfinished_steps.RETURN_OLD_SYSTEM
        holds.put(change.db, context.host_id, step, way_back.IGNORED, {sid: "started"})
        way_back.put(change.db, context.host_id, record)  # Its message names the service.
