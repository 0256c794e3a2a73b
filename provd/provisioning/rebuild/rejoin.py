"""The rejoin, which repeats the end of a failed rebuild, replacement or addition on its new system."""

from attrs import evolve

from provd.cluster.guests import autostart
from provd.domain.errors import Conflict
from provd.domain.hosts import Host
from provd.domain.lifecycle import Fact, State
from provd.domain.operations import Operation
from provd.operations.context import Services
from provd.operations.step import Situation, Step
from provd.provisioning.manual_install.adapt_steps import ADAPT
from provd.provisioning.manual_install.steps import TAKE_OVER
from provd.provisioning.rebuild import sequence
from provd.provisioning.rebuild.operation import REBUILD, plan_single_node
from provd.provisioning.rebuild.options import RebuildOptions
from provd.provisioning.rebuild.sequence import in_state
from provd.provisioning.rebuild.steps import join, offline_install, set_up, start_infrastructure
from provd.proxmox.access import ClusterAccess
from provd.store import steps
from provd.store.cluster import created_cluster, rejoins
from provd.store.database import Db, now
from provd.store.host_changes import Change
from provd.store.host_os import data_pools


def connects_single_node(db: Db, access: ClusterAccess, host: Host) -> bool:
    """Whether the failed installation was to give provd its single node, and a retry still can."""
    retry = rejoins.of(db, host.id, now())
    left = steps.not_done(db, retry.operation_id) if retry is not None else ()
    has_no_cluster = created_cluster.get(db) is None and access.first_node(db, host) is not None
    return has_no_cluster and any(row.name == join.JOIN.name for row in left)


def _plan(services: Services, change: Change, host: Host, options: RebuildOptions) -> None:
    if connects_single_node(change.db, services.access, host):
        plan_single_node(services, change, host)


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: RebuildOptions
) -> None:
    """Record the start of a retry from the join. Raises `Conflict` if no temporary key was kept for that."""
    retry = rejoins.of(change.db, host.id, change.at)
    if retry is None or host.state is not State.FAILED:
        raise Conflict(f"the join of {host.hostname} can no longer be retried")
    data_pools.confirm(change.db, operation.id, data_pools.confirmed(change.db, retry.operation_id))
    change.fact(host.id, Fact.REJOIN_STARTED, f"retry from join started by {operation.started_by}")


def _has_joined(situation: Situation) -> bool:
    return join.JOIN.name in situation.done


def _was_taken_over(situation: Situation) -> bool:
    return TAKE_OVER.name in situation.done


def _awaits_internet(situation: Situation) -> bool:
    return _was_taken_over(situation) or offline_install.AWAIT.name in situation.unfinished


def _once(step: Step) -> Step:
    return step.unless(lambda situation: step.name in situation.done)


REJOIN = evolve(
    REBUILD,
    phases=[
        in_state(
            State.FIRST_BOOT,
            *(_once(step).only_if(_was_taken_over) for step in ADAPT),  # They would undo restored files.
            set_up.LOG_IN,
            offline_install.CHECK_INTERNET.only_if(_was_taken_over),
            join.CONFIRM.unless(_has_joined),
            start_infrastructure.POSTPONE,
            # A node must not reboot or change its network again.
            *(step.unless(_has_joined) for step in sequence.BEFORE_JOIN),
        ),
        in_state(
            State.JOINING,
            _once(join.JOIN),
            *sequence.AFTER_JOIN,
            _once(autostart.START_GUESTS),  # The owner may have shut guests down since.
            *sequence.RETURN_TO_SERVICE,
            sequence.RESTORE_LOST_GUESTS,
            *sequence.LATE_DOWNLOADS,
            evolve(offline_install.AWAIT, when=_awaits_internet),
        ),
        sequence.READY,
    ],
    before_plan=_plan,
    on_start=_start,
)
