"""Asks the operator to confirm an unknown machine as soon as it has described itself."""

from collections.abc import Callable

from attrs import field, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.identity import Identity, Question
from provd.domain.hosts import Host, OperationId
from provd.domain.lifecycle import State
from provd.store import activity, hosts, operations
from provd.store.baremetal import identities
from provd.store.database import Db
from provd.store.host_changes import AppState, Change
from provd.system.rate_limit import RateLimit


@frozen(eq=False)
class NewMachineQuestions:
    app_state: AppState
    must_confirm: Callable[[Host], bool]
    _writes: RateLimit = field(init=False, factory=lambda: RateLimit(burst=5, seconds=60))
    """Limits the writes, because machines can send any number of reports."""

    async def inspected(self, host: Host, machine: Identity) -> None:
        """Offer the machine that the live system has reported for confirmation, if it needs one."""
        identity = self.app_state.store.read(lambda db: identities.get(db, host.id))
        is_news = identity.after_inspection(machine) != identity
        if not is_news or not self.must_confirm(host) or not self._writes.allows(host.id):
            return

        def write(change: Change) -> None:
            # Once the answer file is sent, the question is about the machine that has got it.
            if hosts.get(change.db, host.id).state is State.PXE_BOOTED:
                identities.update(change.db, host.id, lambda known: known.after_inspection(machine))
                announce(change, host, must_confirm=True)

        await self.app_state.change(write)


def record_answered(db: Db, host: Host, operation_id: OperationId, machine: Identity) -> None:
    """Record `machine` as the one that gets the host's answer file."""
    before = identities.get(db, host.id)
    is_confirmed_early = before.known is not None and _was_announced(db, operation_id, before.known)
    identities.put(db, host.id, before.after_request(machine, is_confirmed_early=is_confirmed_early))


def _was_announced(db: Db, operation_id: OperationId, machine: Identity) -> bool:
    """Whether the operation has asked for the confirmation of this machine."""
    rows = activity.milestones(db, operation_id, [Event.HOST_MACHINE_UNCONFIRMED])
    return any(_confirm_command(machine) in row.message for row in rows)


def _confirm_command(machine: Identity) -> str:
    return f"`provd machine confirm {machine.key}`"


def announce(change: Change, host: Host, *, must_confirm: bool) -> None:
    """Log a warning if the host's machine needs a confirmation, once for each machine."""
    identity = identities.get(change.db, host.id)
    question = identity.question(hosts.get(change.db, host.id).state, must_confirm=must_confirm)
    operation = operations.active_on(change.db, host.id)
    if question is not Question.NEW or identity.undecided is None or operation is None:
        return
    if not _was_announced(change.db, operation.id, identity.undecided):
        message = (
            f"this machine needs your confirmation before provd sets it up. If it is yours, run "
            f"{_confirm_command(identity.undecided)}: {identity.undecided.described}"
        )
        change.note(
            NewActivity(
                event=Event.HOST_MACHINE_UNCONFIRMED, message=message, level=Level.WARNING, host_id=host.id
            )
        )
