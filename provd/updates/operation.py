"""Defines the operations that update or reboot a running node, and that start and end a maintenance."""

from attrs import evolve

from provd.cluster.ceph import steps as ceph
from provd.cluster.drain import end_move, shutdown
from provd.cluster.drain import steps as guests
from provd.cluster.final_backup import restore
from provd.cluster.replication import steps as replication
from provd.domain.activity import Event, NewActivity
from provd.domain.hosts import Host
from provd.domain.operations import Departure, Kind, Operation
from provd.operations.context import Services
from provd.operations.definition import Definition, Phase
from provd.operations.step import Situation, Step
from provd.store.cluster import departures, safeguards
from provd.store.host_changes import Change
from provd.store.updates import pending
from provd.updates.options import UpdateOptions
from provd.updates.steps import fencing, old_kernels, packages, prepare, reboot, restart, result, verify

STARTED = {
    Kind.UPDATE: Event.UPDATE_STARTED,
    Kind.REBOOT: Event.RESTART_STARTED,
    Kind.MAINTENANCE: Event.MAINTENANCE_REQUESTED,
    Kind.END_MAINTENANCE: Event.MAINTENANCE_END_REQUESTED,
}
"""The event that logs the start of each kind of operation."""


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: UpdateOptions
) -> None:
    record_node(change, operation, options)
    message = f"{operation.noun} started by {operation.started_by}"
    change.note(NewActivity(event=STARTED[operation.kind], message=message, host_id=host.id))


def record_node(change: Change, operation: Operation, options: UpdateOptions) -> None:
    """Store the node's cluster entry, safeguards and options for a new operation.

    The departure stays at its first stage, because the node never leaves the cluster.
    """
    assert options.cluster_node is not None, "the checks require it"
    departures.put(change.db, operation.id, Departure.of(options.cluster_node, options))
    safeguards.put(change.db, operation.id, options.safeguards)
    pending.begin(
        change.db,
        operation.id,
        may_restart=options.may_restart,
        shut_down_guests=options.shut_down_guests,
        is_scheduled=options.is_scheduled,
        unpin_kernel=options.unpin_kernel,
    )


def if_restarted(*steps: Step) -> list[Step]:
    """Return copies of the steps that are not planned at the start, because only a reboot needs them.

    `EXPECT_RESTART` and `DECIDE_RESTART` add them to the plan.
    """
    return [evolve(step, when=lambda _: False) for step in steps]


def _if_unfinished(step: Step) -> Step:
    """Return a copy of the step that is planned only if the host has it as an unfinished step.

    The operation must also have the option `drain`, so a node that an operator has put into maintenance stays
    there.
    """
    return evolve(step, when=lambda situation: situation.options.drain and step.name in situation.unfinished)


def _always_if_unfinished(step: Step) -> Step:
    """Return a copy of the step that is planned if the host has it as unfinished, even in maintenance."""
    return evolve(step, when=lambda situation: step.name in situation.unfinished)


def _was_drained(situation: Situation) -> bool:
    """Whether a return to service has to end the node's HA maintenance.

    It has to, unless it only calls off a move to new hardware that has left no such unfinished step: the move
    of the only node involves no HA maintenance.
    """
    return guests.END_MAINTENANCE.name in situation.unfinished or not end_move.KEEP_OLD_DISK.when(situation)


DRAINING = if_restarted(shutdown.LEAVE_HA, restart.START_MAINTENANCE, prepare.MOVE_RUNNING_GUESTS)
"""The steps that take the guests off the node.

They precede apt if a reboot is expected, and follow it if one turns out to be due.
"""

PREPARE_REBOOT = Phase(
    "turn",
    "Prepare to reboot",
    if_restarted(replication.SUSPEND_REPLICATION, prepare.SET_NOOUT, fencing.DISARM_HA),
)

RETURN_TO_SERVICE = (
    *if_restarted(reboot.CHECK_KERNEL),
    verify.VERIFY_NODE,
    _always_if_unfinished(shutdown.START_AGAIN),
    _always_if_unfinished(fencing.ARM_HA),
    _if_unfinished(ceph.END_NOOUT),
    _if_unfinished(replication.RESUME_REPLICATION),
    _if_unfinished(guests.END_MAINTENANCE_AND_WAIT),
    _always_if_unfinished(shutdown.RETURN_TO_HA),
    _if_unfinished(guests.RETURN_GUESTS),
    _if_unfinished(ceph.WAIT_FOR_CEPH),
)

_RESTARTING = (
    PREPARE_REBOOT,
    Phase("restart", "Reboot", if_restarted(reboot.RESTART_NODE, reboot.WAIT_FOR_BOOT)),
    Phase(
        "return",
        "Return to service",
        [
            *RETURN_TO_SERVICE,
            old_kernels.REMOVE_KERNELS,
            result.RECORD_RESULT,
        ],
    ),
)
"""The phases that an update and a reboot share: prepare, reboot, and return to service."""

UPDATE = Definition(
    phases=[
        Phase(
            "packages",
            "Install updates",
            [
                prepare.WAIT_FOR_TURN,
                packages.CHECK_UPDATES,
                packages.DOWNLOAD_UPDATES,
                result.NOTE_STATE,
                restart.EXPECT_RESTART,
                *DRAINING,
                packages.INSTALL_UPDATES,
                restart.DECIDE_RESTART,
            ],
        ),
        *_RESTARTING,
    ],
    options=UpdateOptions,
    on_start=_start,
    strict=True,
)

REBOOT = Definition(
    phases=[
        Phase(
            "check",
            "Take the guests off the node",
            [prepare.WAIT_FOR_TURN, result.NOTE_STATE, restart.CHECK_RESTART, *DRAINING],
        ),
        *_RESTARTING,
    ],
    options=UpdateOptions,
    on_start=_start,
    strict=True,
)

MAINTENANCE = Definition(
    phases=[
        Phase(
            "turn",
            "Take the guests off the node",
            [
                prepare.WAIT_FOR_TURN,
                guests.START_MAINTENANCE,
                guests.MOVE_GUESTS,
                replication.SUSPEND_REPLICATION,
                prepare.SET_NOOUT,
                prepare.CONFIRM_EMPTY,
            ],
        )
    ],
    options=UpdateOptions,
    on_start=_start,
)

END_MAINTENANCE = Definition(
    phases=[
        Phase(
            "return",
            "Return to service",
            [
                prepare.WAIT_FOR_TURN,
                verify.VERIFY_NODE,
                _if_unfinished(ceph.END_NOOUT),
                _if_unfinished(replication.RESUME_REPLICATION),
                evolve(guests.END_MAINTENANCE_AND_WAIT, when=_was_drained),
                end_move.KEEP_OLD_DISK,
                *restore.STEPS,
                _if_unfinished(guests.RETURN_GUESTS),
                evolve(ceph.WAIT_FOR_CEPH, when=lambda situation: situation.options.safeguards.ceph),
            ],
        )
    ],
    options=UpdateOptions,
    on_start=_start,
    strict=True,
)
