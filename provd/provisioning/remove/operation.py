"""The removal of a host for good, which can include a wipe."""

from provd.baremetal.protection import Protection
from provd.cluster.drain import steps as guests
from provd.cluster.leave import steps as leave
from provd.cluster.undo_advice import commands_by_hand
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.wipe import DiskState
from provd.domain.hosts import Host
from provd.domain.operations import Departure, Operation, OperationOptions
from provd.operations.context import Services
from provd.operations.definition import Definition, Phase
from provd.provisioning.remove.steps import LEAVE_INVENTORY
from provd.provisioning.wipe.disks import DiskWipe, check_idle_and_unprotected
from provd.provisioning.wipe.operation import WIPE
from provd.provisioning.wipe.options import WipeOptions
from provd.store.baremetal import wipes
from provd.store.cluster import departures, safeguards
from provd.store.host_changes import Change
from provd.store.host_os import removed_hosts


def _start_removal(
    services: Services, change: Change, host: Host, operation: Operation, options: OperationOptions
) -> None:
    """Begin a removal: record that the node is to leave the cluster, and prepare the wipe if one is wanted.

    Raises `Conflict` if the host is busy or protected.
    """
    check_idle_and_unprotected(host, services[Protection])
    if options.cluster_node is not None:
        departures.put(change.db, operation.id, Departure.of(options.cluster_node, options))
        safeguards.put(change.db, operation.id, options.safeguards)
    if isinstance(options, WipeOptions):
        services[DiskWipe].prepare(change, host, operation, options)
    message = f"removal from cluster and inventory started by {operation.started_by}"
    change.note(NewActivity(event=Event.HOST_LEAVES, message=message, host_id=host.id))


def _forget(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """Delete the host from provd's database, and log that, after its removal has succeeded."""
    for advice in commands_by_hand(change.db, host, stays=False):
        change.note(
            NewActivity(event=Event.CLUSTER_UNDO, message=advice, level=Level.WARNING, host_id=host.id)
        )
    message = f"{host.hostname} ({host.mac}) was removed"
    change.note(NewActivity(event=Event.HOST_REMOVED, message=message, host_id=host.id))
    wipe = wipes.find(change.db, operation.id)
    is_erased = wipe is not None and not wipe.in_state(DiskState.KEPT)
    removed_hosts.remove(change.db, host, change.at, is_erased=is_erased)


DECOMMISSION = Definition(
    phases=[
        Phase("turn", "Prepare to leave", [guests.START_MAINTENANCE, guests.MOVE_GUESTS, leave.RELEASE]),
        Phase("leaving", "Leave the cluster", [leave.LEAVE_FOR_GOOD]),
        Phase("inventory", "Remove from the inventory", [leave.LEAVE_HA_RULES, LEAVE_INVENTORY]),
        *WIPE.phases,
        Phase("gone", "Remove from provd"),
    ],
    on_start=_start_removal,
    on_resume=WIPE.on_resume,
    on_success=_forget,
)
