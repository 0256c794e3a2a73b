"""Withholds the answer file and each order to erase from a node that the cluster cannot do without."""

from contextlib import suppress

import trio
from attrs import frozen

from provd.cluster.ok_to_stop.late_guests import ASK_SECONDS, require_no_new_guests
from provd.cluster.way_back.last_check import require_safe_to_erase
from provd.domain.errors import CannotInstall, ClusterFailed, HostKeyMismatch
from provd.domain.operations import Kind, Operation
from provd.operations.runner import Operations
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.context import OperationContext
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.store.host_changes import AppState


@frozen(eq=False)
class GuestCheck:
    """The last check of the cluster before a node gets the answer file that erases it."""

    app_state: AppState
    admin: ClusterAdmin
    passwords: ClusterPasswords
    runner: Operations

    async def objection(self, operation: Operation) -> str:
        """Return why the node must not get its answer file, or an empty text if it may.

        A new guest, or a lost node or backup, also fails the operation. If the cluster lists the removed
        node again, it pauses all operations.
        """
        password = self.passwords.of(operation.id)
        context = OperationContext(app_state=self.app_state, operation=operation, password=password)
        if await self._is_listed_again(context):
            reason = f"the cluster lists {context.node} again, although provd has removed it"
            await self.runner.pause(reason)
            return reason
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

    async def _is_listed_again(self, context: OperationContext) -> bool:
        """Whether the cluster lists the node although this operation has removed it.

        Then another instance of this provd has finished the operation without its knowledge. False if the
        cluster does not respond.
        """
        departure = context.departure
        if departure is not None and context.has_left and not departure.keep_entry:
            with trio.move_on_after(ASK_SECONDS), suppress(ClusterFailed):
                cluster = await self.admin.cluster(context.password, avoid=context.node)
                return cluster.quorate and cluster.node(context.node) is not None
        return False
