"""Logs the diagnosis of a machine that only takes too long, so that the journal and notifications have it."""

from contextlib import suppress

import trio

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import NotFound
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Operation
from provd.parts import Parts
from provd.status.waits import delay_of
from provd.store import activity, operations

POLL_SECONDS = 10.0
_WAITS_FOR_MACHINE = (State.PXE_READY, State.PXE_BOOTED, State.INSTALLING, State.INSTALLED)


async def log_late_boots(parts: Parts) -> None:
    """Check the hosts that wait for their machine, until cancelled."""
    while True:
        changed = parts.app_state.change_signal.next()
        if not _waiting(parts):
            await changed.wait()
        await trio.sleep(POLL_SECONDS)
        for operation in _waiting(parts):
            with suppress(NotFound):  # Its host was removed meanwhile.
                await _log_once(parts, operation)


def _waiting(parts: Parts) -> list[Operation]:
    """Return the operations that wait for a machine to boot or to install."""
    return [
        operation
        for operation in parts.store.read_cached(operations.active)
        if operation.host_id is not None
        and (
            operation.kind is Kind.INSPECTION
            or parts.app_state.host(operation.host_id).state in _WAITS_FOR_MACHINE
        )
    ]


async def _log_once(parts: Parts, operation: Operation) -> None:
    assert operation.host_id is not None
    host = parts.app_state.host(operation.host_id)
    delay = delay_of(parts, host, operation)
    if delay.diagnosis is None or delay.is_logged:
        return
    rows = parts.store.read(lambda db: activity.milestones(db, operation.id, [Event.BOOT_MISSING_HOP]))
    messages = [row.message for row in rows]
    messages += [row.message for row, _ in parts.app_state.unwritten if row.operation_id == operation.id]
    if not any(message.startswith(delay.diagnosis.cause) for message in messages):
        await parts.app_state.note(
            NewActivity(
                event=Event.BOOT_MISSING_HOP,
                message=str(delay.diagnosis),
                level=Level.WARNING,
                host_id=host.id,
            )
        )
