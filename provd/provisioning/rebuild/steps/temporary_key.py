"""Removes the temporary SSH key from the new system. Only after a failure it stays, for a retry."""

from collections.abc import Iterator

import trio

from provd.baremetal.boot_steps import TAKE_OVER, manual_install_of
from provd.domain.activity import Event, Level
from provd.domain.errors import ProvdError, Reason
from provd.domain.hosts import Host
from provd.domain.lifecycle import SETTLED, State
from provd.domain.operations import Operation, Outcome
from provd.operations.context import INSTALLED, Context, Services
from provd.operations.registry import Registry
from provd.operations.step import Step, Undo
from provd.provisioning.manual_install.adapt_steps import ADAPT
from provd.provisioning.rebuild.steps.join import HOST_SECONDS, has_joined, join_deadline, run_once
from provd.proxmox.ssh import key_removal
from provd.proxmox.ssh.host import HostSsh
from provd.proxmox.ssh.temporary_key import key_expiry
from provd.store import activity, operations, steps
from provd.store.cluster import rejoins
from provd.store.database import Db, now
from provd.store.host_changes import Change
from provd.system.ssh.ssh_client import AuthRefused


async def _remove(context: Context) -> None:
    """Remove the temporary SSH key from the new system and verify that, within the join's deadline."""
    with join_deadline(context):
        await key_removal.remove_and_verify(context, context.ssh)


def can_retry(context: Context) -> bool:
    """Whether a failed operation can be retried from the join: the system is installed, the key valid."""
    if context.ending is not Outcome.FAILED or context.host.state not in INSTALLED or context.host.is_test:
        return False
    if context.store.read(lambda db: _is_too_early(context.services, db, context.operation)):
        return False
    expiry = context.services.keys.expiry(context)
    return expiry is not None and expiry > now()


def _is_too_early(services: Services, db: Db, operation: Operation) -> bool:
    """Whether the operation stopped in a step that a retry from the join would not repeat.

    A retry neither takes a manual installation over nor locks the old system out.
    """
    known = services[Registry].kinds[operation.kind].steps
    lock_out = {name for name, step in known.items() if step.prevents_retry}
    last = [row for row in steps.of(db, operation.id) if row.started][-1:]
    return any(row.phase == TAKE_OVER or row.name in lock_out for row in last)


def keep_for_retry(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """Keep the temporary SSH key of a failed operation, so that it can be retried from the join.

    After a cancellation or the key's removal, it drops a kept key instead. The same transaction wipes the key
    from the operation.
    """
    if host.state not in INSTALLED or _is_too_early(services, change.db, operation):
        return
    if operation.ending is Outcome.CANCELLED or activity.has_in(change.db, operation.id, [Event.KEY_REMOVED]):
        rejoins.forget(change.db, host.id)
    elif (key := operations.key(change.db, operation.id)) is not None:
        retry = rejoins.Retry(operation_id=operation.id, key=key, expires_at=key_expiry(change.db, operation))
        rejoins.put(change.db, host.id, retry)


def _has_key(context: Context) -> bool:
    """Whether the host has a new system that was given the temporary SSH key."""
    return context.host.state in INSTALLED or manual_install_of(context) is not None


def _ssh_to_new_system(context: Context) -> HostSsh:
    """Return the SSH access to the new system with the temporary key.

    A manual installation that is not adapted yet is reached at its original address.
    """
    if (system := manual_install_of(context)) is not None and not context.has_done(ADAPT[0].name):
        return context.services.keys.ssh_to(context, system)
    return context.ssh


async def _is_refused_after_join(context: Context) -> bool:
    """Whether the host has joined and refuses the temporary key, without which no retry can work."""
    if context.store.read(lambda db: has_joined(db, context.host_id)):
        with trio.move_on_after(HOST_SECONDS):
            try:
                async with context.ssh.open():
                    return False
            except ProvdError as exc:
                return isinstance(exc, AuthRefused)
    return False


async def _clean_up(context: Context) -> None:
    """Remove the temporary SSH key from the host after a failure or cancellation, unless a retry needs it.

    It logs the result. A key that cannot be removed only causes a warning.
    """
    is_removed = context.services.keys.expiry(context) is None
    if not _has_key(context) or is_removed:
        return
    if can_retry(context):
        if await _is_refused_after_join(context):  # The removal has failed after it took effect.
            await context.report(Event.KEY_REMOVED, "the host no longer accepts the temporary SSH key")
        return
    try:
        ssh = _ssh_to_new_system(context)
        problem = await run_once(context, key_removal.remove_key_command(ssh.key.body), ssh)
    except ProvdError as exc:
        problem = str(exc)
    if problem:
        message = f"could not remove the temporary SSH key from the host; it expires within a day: {problem}"
        await context.report(Event.KEY_REMAINS, message, Level.WARNING)
    else:
        await context.report(Event.KEY_REMOVED, "removed the temporary SSH key from the host")


def _if_skipped(context: Context) -> str:
    """Return the note that the temporary SSH key expires, for when its removal is skipped.

    Empty without a key.
    """
    return "The temporary SSH key on the host expires within a day." if context.has_temporary_key else ""


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield sentences on what a cancellation does to the temporary SSH key, the tokens and a retry."""
    state = context.host.state
    host = context.operation.hostname
    if state in (State.INSTALLING, State.INSTALLED):
        yield "The tokens in the answer file stop working."
    if _has_key(context):
        yield f"provd deletes its temporary SSH key, and removes it from {host} if the host answers."
        if state in INSTALLED and context.store.read(lambda db: has_joined(db, context.host_id)):
            yield f"To keep the new system, mark {host} as ready afterwards, and repair it."
        elif manual_install_of(context) is not None:
            yield "You can start again onto the same system, without a new installation."
        else:
            yield "After a cancellation, provd cannot continue without a reinstallation."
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
