"""Keeps the answer file from a member that has got a guest, or has joined again, since it passed the gate."""

from contextlib import suppress

import trio
from attrs import frozen

from provd.cluster.ok_to_stop.late_guests import ASK_SECONDS, require_no_arrivals
from provd.domain.errors import CannotInstall, ClusterFailed
from provd.domain.operations import Operation
from provd.operations.runner import Operations
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.context import OperationContext
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.store.host_changes import Fleet


@frozen(eq=False)
class GuestCheck:
    fleet: Fleet
    admin: ClusterAdmin
    passwords: ClusterPasswords
    runner: Operations

    async def objection(self, operation: Operation) -> str:
        """Empty: there is none. A new guest also fails the operation."""
        password = self.passwords.of(operation.id)
        context = OperationContext(fleet=self.fleet, operation=operation, password=password)
        if await self._is_listed_again(context):
            reason = f"the cluster lists {context.node} again, although provd has removed it"
            await self.runner.pause(reason)
            return reason
        try:
            await require_no_arrivals(self.admin, context)
        except CannotInstall as exc:
            error = exc
        except ClusterFailed as exc:
            return f"{exc}. Restart the machine when the cluster responds"
        else:
            return ""
        await self.runner.fail(operation.id, error)
        return str(error)

    async def _is_listed_again(self, context: OperationContext) -> bool:
        """Then a copy of this provd has finished the operation, and nothing has told this one."""
        departure = context.departure
        if departure is not None and context.has_left and not departure.keep_entry:
            with trio.move_on_after(ASK_SECONDS), suppress(ClusterFailed):
                cluster = await self.admin.cluster(context.password, avoid=context.node)
                return cluster.quorate and cluster.node(context.node) is not None
        return False
