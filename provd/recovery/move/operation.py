"""Prepares the move of a running node to a new disk or machine. A replacement completes it.

The owner can take days for the hardware, and only then knows the new machine. So no operation waits for that.
"""

from attrs import evolve

from provd.cluster.leave import save_config
from provd.domain.activity import Event, NewActivity
from provd.domain.hosts import Host
from provd.domain.operations import Departure, Operation, OperationOptions
from provd.domain.recovery.move import next_steps
from provd.operations.context import Services
from provd.operations.definition import Definition, Phase
from provd.provisioning.rebuild.sequence import SAVE_AND_DRAIN
from provd.recovery.move import steps
from provd.store import unfinished_steps
from provd.store.cluster import departures, safeguards
from provd.store.host_changes import Change
from provd.store.recovery import move as moves
from provd.updates.steps import prepare


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: OperationOptions
) -> None:
    """Record the node's departure and safeguards when a move starts, and begin its configuration backup."""
    assert options.cluster_node is not None, "the checks require it"
    departures.put(change.db, operation.id, Departure.of(options.cluster_node, options))
    safeguards.put(change.db, operation.id, options.safeguards)
    save_config.begin_config_backup(change, host, operation, options)
    message = f"{operation.noun} started by {operation.started_by}: no disk is erased"
    change.note(NewActivity(event=Event.MOVE_STARTED, message=message, host_id=host.id))


def _record(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """Record on success an unfinished step that tells the owner how to complete the move."""
    unfinished_steps.put(change.db, host.id, moves.WAITS, " ".join(next_steps(host.hostname)))


MOVE = Definition(
    phases=[
        Phase("turn", "Save and empty the node", [prepare.WAIT_FOR_TURN, *SAVE_AND_DRAIN, prepare.SET_NOOUT]),
        Phase("off", "Switch it off", [steps.SAVE, steps.SWITCH_OFF]),
    ],
    on_start=_start,
    on_success=_record,
    explain=lambda context, reason: evolve(reason, advice=[*reason.advice, *steps.restart_advice(context)]),
)
