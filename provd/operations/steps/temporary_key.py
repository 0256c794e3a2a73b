"""Removes the temporary SSH key from the new system. Only after a failure it stays, for a retry."""

from collections.abc import Iterator

from provd.cluster.ssh import key_removal
from provd.cluster.ssh.temporary_key import key_expiry
from provd.domain.activity import Event, Level
from provd.domain.errors import ProvdError, Reason
from provd.domain.hosts import Host
from provd.domain.lifecycle import SETTLED, State
from provd.domain.operations import Operation, Outcome
from provd.operations.steps.context import INSTALLED, Context, Services
from provd.operations.steps.join import HOST_SECONDS, join_deadline, run_once
from provd.operations.steps.step import Step, Undo
from provd.store import activity, operations
from provd.store.cluster import rejoins
from provd.store.database import now
from provd.store.host_changes import Change


async def _remove(context: Context) -> None:
    with join_deadline(context):
        await key_removal.remove_and_verify(context, context.ssh)


def can_retry(context: Context) -> bool:
    """Whether an operation that has ended can be continued without a new installation."""
    if context.ending is not Outcome.FAILED or context.host.state not in INSTALLED or context.host.is_test:
        return False
    expiry = context.services.keys.expiry(context)
    return expiry is not None and expiry > now()


def keep_for_retry(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """The same transaction wipes the key from the operation."""
    if host.state not in INSTALLED:
        return
    if operation.ending is Outcome.CANCELLED or activity.has_in(change.db, operation.id, [Event.KEY_REMOVED]):
        rejoins.forget(change.db, host.id)
    elif (key := operations.key(change.db, operation.id)) is not None:
        retry = rejoins.Retry(operation_id=operation.id, key=key, expires_at=key_expiry(change.db, operation))
        rejoins.put(change.db, host.id, retry)


async def _clean_up(context: Context) -> None:
    is_removed = context.services.keys.expiry(context) is None
    if context.host.state not in INSTALLED or is_removed or can_retry(context):
        return
    try:
        problem = await run_once(context, key_removal.remove_key_command(context.ssh.key.body))
    except ProvdError as exc:
        problem = str(exc)
    if problem:
        message = f"could not remove the temporary SSH key from the host; it expires within a day: {problem}"
        await context.report(Event.KEY_REMAINS, message, Level.WARNING)
    else:
        await context.report(Event.KEY_REMOVED, "removed the temporary SSH key from the host")


def _if_skipped(context: Context) -> str:
    return "The temporary SSH key on the host expires within a day." if context.has_temporary_key else ""


def _on_cancel(context: Context) -> Iterator[str]:
    state, host = context.host.state, context.operation.hostname
    if state in (State.INSTALLING, State.INSTALLED):
        yield "The tokens in the answer file stop working."
    if state in INSTALLED:
        yield f"provd deletes its temporary SSH key, and removes it from {host} if the host answers."
        yield "“Retry from join” is not available after a cancellation."
    elif state is State.INSTALLED:
        yield f"provd deletes its temporary SSH key. The copy on {host} expires within a day."
    elif state not in SETTLED:
        yield "provd deletes its temporary SSH key."


REMOVE_KEY = Step(
    name="remove_key",
    title="Remove the temporary SSH key",
    do=_remove,
    undo=Undo(_clean_up, HOST_SECONDS + 2, always=True, if_skipped=_if_skipped),
    on_cancel=_on_cancel,
    commits=Reason("the host is ready, but its guests may not have returned"),
)
