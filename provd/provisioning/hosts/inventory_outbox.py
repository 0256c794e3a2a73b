"""Registers ready hosts in the inventory, with retries. Errors never affect the host itself."""

from datetime import timedelta

import trio

from provd.config.provisioning import InfrastructureSection
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import InventoryFailed
from provd.domain.hosts import Host
from provd.domain.operations import Operation
from provd.domain.text.secrets import Secret
from provd.provisioning.hosts.inventory import Registration, hardware_id_of, register
from provd.store import inventory_outbox
from provd.store.database import now
from provd.store.host_changes import AppState, Change
from provd.store.inventory_outbox import PendingRegistration
from provd.store.retry import retry_delay
from provd.system.http.http_client import AsyncClient

ATTEMPT_SECONDS = 60.0
"""Time limit for one request, so that a slow one does not delay the others."""


def put(change: Change, section: InfrastructureSection, host: Host, operation: Operation) -> None:
    """Queue the registration of a host in the inventory, in the same transaction that makes it ready.

    It does nothing without an inventory, and only logs a warning if the server type is not mapped.
    """
    if not section.base_url:
        return
    type_id = section.server_type_map.get(host.server_type)
    if type_id is None:
        change.note(
            NewActivity(
                event=Event.INVENTORY_SKIPPED,
                message="not registered in the inventory: infrastructure.server_type_map has no entry for"
                f" {host.server_type!r}",
                level=Level.WARNING,
                host_id=host.id,
                operation_id=operation.id,
            )
        )
        return
    inventory_outbox.put(
        change.db,
        PendingRegistration(
            host_id=host.id,
            hardware_id=hardware_id_of(host),
            hostname=host.hostname,
            ip=str(host.ip),
            mac=str(host.mac),
            server_type_id=type_id,
            operation_id=operation.id,
            next_try_at=change.at,
        ),
    )


async def serve(
    app_state: AppState, section: InfrastructureSection, token: Secret | None, client: AsyncClient
) -> None:
    """Send due registrations until cancelled. Failed ones stay in the database.

    A start of provd retries all of them at once with short delays, because the cause is often fixed by then.
    """
    await app_state.store.write(lambda db: inventory_outbox.retry_all(db, now()))
    while True:
        changed = app_state.change_signal.next()
        waiting = app_state.store.read(inventory_outbox.everything)
        due = [pending for pending in waiting if pending.next_try_at <= now()]
        if due:
            await _deliver(app_state, section, token, client, due[0])
            continue
        pause = max(0.0, (waiting[0].next_try_at - now()).total_seconds()) if waiting else float("inf")
        with trio.move_on_after(pause):
            await changed.wait()


async def _deliver(
    app_state: AppState,
    section: InfrastructureSection,
    token: Secret | None,
    client: AsyncClient,
    pending: PendingRegistration,
) -> None:
    """Send one queued registration, and then remove it from the outbox or schedule its retry."""
    registration = Registration(
        hardware_id=pending.hardware_id,
        hostname=pending.hostname,
        ip=pending.ip,
        mac=pending.mac,
        server_type_id=pending.server_type_id,
    )
    error = f"the inventory at {section.base_url} took more than {round(ATTEMPT_SECONDS)} s to answer"
    with trio.move_on_after(ATTEMPT_SECONDS):
        try:
            await register(client, section.base_url, token, registration)
            error = ""
        except InventoryFailed as exc:
            error = str(exc)

    def write(change: Change) -> None:
        """Record and log the result of the attempt, unless the queued entry has changed meanwhile."""
        if inventory_outbox.of_host(change.db, pending.host_id) != pending:
            return  # the host was removed, or queued again, in the meantime
        if not error:
            inventory_outbox.delivered(change.db, pending.host_id)
            message = f"{pending.hostname} is in the inventory"
            event = Event.INVENTORY_TOLD
            level = Level.INFO
        else:
            delay = timedelta(seconds=retry_delay(pending.attempts + 1))
            inventory_outbox.failed(change.db, pending.host_id, error, change.at + delay)
            message = (
                "not registered in the inventory yet, next attempt in "
                f"{round(delay.total_seconds())} s: {error}"
            )
            event = Event.INVENTORY_PENDING
            level = Level.WARNING
        # Log each error once. The outbox has the number of attempts.
        if error != pending.last_error or not error:
            change.note(
                NewActivity(
                    event=event,
                    message=message,
                    level=level,
                    host_id=pending.host_id,
                    operation_id=pending.operation_id,
                )
            )

    await app_state.change(write)
