"""Decides whether a machine gets what erases its disks: an answer file, or an order of the live system."""

from collections.abc import Awaitable, Callable
from contextlib import suppress
from datetime import timedelta

import trio
from attrs import frozen

from provd.cluster.ok_to_stop.late_guests import ASK_SECONDS, require_no_new_guests
from provd.cluster.way_back.last_check import require_safe_to_erase
from provd.cluster.way_back.record import is_only_node
from provd.domain.errors import CannotInstall, ClusterFailed, HostKeyMismatch, MachineRefused
from provd.domain.hosts import CLOCK_TOLERANCE
from provd.domain.lifecycle import Boots, State
from provd.domain.operations import Kind, Operation
from provd.domain.text.wording import duration
from provd.operations.runner import Operations
from provd.provisioning.callbacks.active_host import ActiveHost
from provd.provisioning.callbacks.lease_check import LeaseCheck, Sender
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.context import OperationContext
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.store import hosts, operations
from provd.store.database import Db
from provd.store.host_changes import AppState


@frozen
class Verdict:
    """True if there is no objection."""

    objection: str

    def __bool__(self) -> bool:
        return not self.objection


@frozen(eq=False)
class EraseCheck:
    app_state: AppState
    admin: ClusterAdmin
    passwords: ClusterPasswords
    runner: Operations
    leases: LeaseCheck
    clock_difference: Callable[[], Awaitable[timedelta | None]]
    """Asks the cluster how far provd's clock is from its own."""

    async def may_erase(self, active: ActiveHost, keeps_lease_of: Sender | None = None) -> Verdict:
        """Run the last checks of provd's database, of a DHCP lease that would stay, and of the cluster.

        An objection that will not pass also fails the operation. If the database may be outdated, this pauses
        all operations, and raises `MachineRefused`.
        """
        await self.app_state.authority.observe()
        if reason := self.app_state.authority.refusal or await self._clock_problem():
            await self.runner.pause(reason)
            raise MachineRefused(reason)
        reason = await self.leases.objection(active, keeps_lease_of) if keeps_lease_of else ""
        return Verdict(reason or await self._objection_of_cluster(active.operation))

    def require_armed(self, db: Db, active: ActiveHost) -> None:
        """Raise `MachineRefused` unless the host still waits for its installation.

        Call it in the transaction that records the erasure: `may_erase` takes time, and requests can overlap.
        """
        host = hosts.get(db, active.host.id)
        is_armed = host.state is State.PXE_BOOTED and self.app_state.boots(host) is Boots.INSTALLER
        if not is_armed or not operations.get(db, active.operation.id).active:
            raise MachineRefused(f"{host.hostname} is no longer waiting for an installation")

    async def _clock_problem(self) -> str:
        """Return a message if provd's clock differs too much from the cluster's, else an empty text.

        A VM that was rolled back while it ran has an old clock, and does not know what happened since.
        """
        difference = await self.clock_difference()
        if difference is None or abs(difference) <= CLOCK_TOLERANCE:
            return ""
        apart = duration(abs(difference).total_seconds())
        return f"the clock of provd's machine differs from the cluster's by {apart}"

    async def _objection_of_cluster(self, operation: Operation) -> str:
        """Return why the cluster cannot do without the node, or an empty text."""
        password = self.passwords.of(operation.id)
        context = OperationContext(app_state=self.app_state, operation=operation, password=password)
        departure = context.departure
        if departure is not None and (context.has_left or is_only_node(context)) and not departure.keep_entry:
            is_listed = await self._is_listed(context)
            if is_listed:  # Another instance of this provd has finished the operation.
                reason = f"the cluster lists {context.node} again, although provd has removed it"
                await self.runner.pause(reason)
                return reason
            if is_listed is None and context.has_left:  # A silent cluster does not strand a removed node.
                return ""
        try:
            if operation.kind is Kind.REBUILD:
                await require_safe_to_erase(self.admin, context)
            await require_no_new_guests(self.admin, context)
        except CannotInstall as exc:
            error = exc
        except (ClusterFailed, HostKeyMismatch) as exc:
            return f"{exc}. Make the cluster respond: `provd cluster check` says what is wrong"
        else:
            return ""
        await self.runner.fail(operation.id, error)
        return str(error)

    async def _is_listed(self, context: OperationContext) -> bool | None:
        """Whether a cluster with quorum lists the node. None if it hangs."""
        with trio.move_on_after(ASK_SECONDS) as waiting, suppress(ClusterFailed):
            cluster = await self.admin.cluster(context.password, avoid=context.node)
            return cluster.quorate and cluster.node(context.node) is not None
        return None if waiting.cancelled_caught else False
