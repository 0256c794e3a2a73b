"""The wipe of a host's disks, and the removal of a host for good, which can include a wipe."""

from provd.cluster.drain import steps as guests
from provd.cluster.leave import steps as leave
from provd.domain.activity import Event, NewActivity
from provd.domain.hosts import Host
from provd.domain.operations import Departure, Operation, OperationOptions
from provd.operations.context import Services
from provd.operations.definition import Definition, Phase
from provd.provisioning.wipe import steps
from provd.provisioning.wipe.disks import check_can_go
from provd.store import hosts
from provd.store.cluster import departures, safeguards
from provd.store.host_changes import Change


def _start_wipe(
    services: Services, change: Change, host: Host, operation: Operation, options: OperationOptions
) -> None:
    check_can_go(host, services.protection)
    services.disk_wipe.prepare(change, host, operation, options)
    services.disk_wipe.offer(change, host, operation)
    message = f"disk erasure started by {operation.started_by}"
    change.note(NewActivity(event=Event.WIPE_STARTED, message=message, host_id=host.id))


def _start_removal(
    services: Services, change: Change, host: Host, operation: Operation, options: OperationOptions
) -> None:
    check_can_go(host, services.protection)
    if options.member is not None:
        departures.put(change.db, operation.id, Departure.of(options.member, options))
        safeguards.put(change.db, operation.id, options.safeguards)
    if options.disks is not None:
        services.disk_wipe.prepare(change, host, operation, options)
    message = f"removal from cluster and inventory started by {operation.started_by}"
    change.note(NewActivity(event=Event.HOST_LEAVES, message=message, host_id=host.id))


def _resume(services: Services, change: Change, host: Host, operation: Operation) -> None:
    services.disk_wipe.on_resume(change, host)


def _forget(services: Services, change: Change, host: Host, operation: Operation) -> None:
    message = f"{host.hostname} ({host.mac}) was removed"
    change.note(NewActivity(event=Event.HOST_REMOVED, message=message, host_id=host.id))
    hosts.remove(change.db, host.id)


WIPE = Definition(
    phases=[
        Phase("live", "Boot the live system", [steps.BOOT_LIVE, steps.CONFIRM_DISKS]),
        Phase("erase", "Erase the disks", [steps.ERASE]),
    ],
    on_start=_start_wipe,
    on_resume=_resume,
)

DECOMMISSION = Definition(
    phases=[
        Phase("turn", "Prepare to leave", [guests.START_MAINTENANCE, guests.MOVE_GUESTS, leave.RELEASE]),
        Phase("leaving", "Leave the cluster", [leave.LEAVE_FOR_GOOD]),
        Phase("inventory", "Remove from the inventory", [leave.LEAVE_HA_RULES, leave.LEAVE_INVENTORY]),
        *WIPE.phases,
        Phase("gone", "Remove from provd"),
    ],
    on_start=_start_removal,
    on_resume=_resume,
    on_success=_forget,
)
