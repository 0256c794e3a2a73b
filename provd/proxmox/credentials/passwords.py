"""The cluster's root password: from a credential file, or entered for one operation.

An entered password is only kept in memory, until its operation ends or the daemon stops.
"""

from attrs import evolve

from provd.domain.activity import Event, Level
from provd.domain.hosts import OperationId
from provd.domain.text.secrets import Secret
from provd.proxmox.access import ClusterAccess
from provd.proxmox.context import OperationContext
from provd.store.change_signal import ChangeSignal


class ClusterPasswords:
    """Holds the configured root password, and those that were entered for single operations."""

    def __init__(self, access: ClusterAccess) -> None:
        self.configured = access.credentials.password
        self._access = access
        self._given: dict[OperationId, Secret] = {}
        self._change_signal = ChangeSignal()

    @property
    def must_be_entered(self) -> bool:
        """Whether the operator has to enter the password for each operation that changes the cluster."""
        return self.configured is None and self._access.credentials.key is None

    @property
    def is_asked_for(self) -> bool:
        """Whether dialogs have a field for the password."""
        return self.configured is None and not self._access.credentials.has_own_access

    def give(self, operation_id: OperationId, password: Secret) -> None:
        """Keep an entered password for this operation, and wake the operation if it waits for one."""
        self._given[operation_id] = password
        self._change_signal.notify()

    def forget(self, operation_id: OperationId) -> None:
        """Drop the password that was entered for this operation."""
        self._given.pop(operation_id, None)

    def of(self, operation_id: OperationId) -> Secret | None:
        """Return the password that was entered for this operation, or else the configured one, or None."""
        return self._given.get(operation_id) or self.configured

    async def add_to(self, context: OperationContext) -> OperationContext:
        """Return the context with the root password.

        If one is needed, it waits without a deadline until it is entered.
        """
        operation_id = context.operation.id
        if self.of(operation_id) is None and self.must_be_entered:
            await context.report(
                Event.JOIN_NEEDS_LOGIN,
                "the cluster's root password is needed: enter it on this operation's page. provd keeps it in"
                " memory only and loses it when it restarts",
                Level.WARNING,
            )
            while True:
                changed = self._change_signal.next()
                if self.of(operation_id) is not None:
                    break
                await changed.wait()
        return evolve(context, password=self.of(operation_id))
