"""The steps of a rebuild in their order. Other kinds of operations list some of the same groups."""

from attrs import evolve

from provd.baremetal import boot_steps
from provd.baremetal.progress.timeline import MILESTONES
from provd.cluster.ceph import steps as ceph
from provd.cluster.drain import steps as guests
from provd.cluster.final_backup import back_up
from provd.cluster.final_backup import restore as bring_back
from provd.cluster.guests import autostart, restore_steps
from provd.cluster.join import match_versions, weighted_votes
from provd.cluster.leave import archive_files, save_config
from provd.cluster.leave import steps as leave
from provd.cluster.qdevice import steps as qdevice
from provd.cluster.replication import steps as replication
from provd.cluster.way_back.disable import DISABLE_AND_REBOOT
from provd.cluster.way_back.watch import watching_old_system
from provd.domain.lifecycle import State
from provd.operations.definition import Phase
from provd.operations.step import Step
from provd.provisioning.rebuild.options import is_last_node, is_manual_install, is_only_node
from provd.provisioning.rebuild.steps import (
    clock,
    gpu,
    join,
    offline_install,
    only_node,
    other_nodes,
    restore,
    set_up,
    start_infrastructure,
    temporary_key,
)
from provd.provisioning.rebuild.steps.readiness import CHECK_READINESS
from provd.provisioning.rebuild.steps.release import RELEASE_FOR_REBUILD
from provd.provisioning.rebuild.steps.root_volume import GROW_ROOT
from provd.provisioning.rebuild.steps.start_infrastructure import needing_uplink
from provd.provisioning.rebuild.steps.storage import ADD_STORAGE


def in_state(state: State, *taken: Step) -> Phase:
    """Return the phase with the steps `taken` while the host is in `state`, titled after that state."""
    return Phase(state, MILESTONES[state].title, taken)


SAVE_AND_DRAIN = (
    save_config.SAVE_CONFIG,
    back_up.TAKE_FROM_HA,
    guests.START_MAINTENANCE,
    guests.MOVE_GUESTS,
    back_up.BACK_UP_GUESTS,
    save_config.SAVE_CONFIG_AGAIN,
    archive_files.ARCHIVE,
    replication.SUSPEND_REPLICATION,
)

BEFORE_JOIN = (
    clock.SET_CLOCK.unless(is_manual_install),
    GROW_ROOT,
    needing_uplink(restore.PACKAGES),
    restore.FILES,
    restore.NETWORK,
    set_up.NETWORK,
    set_up.DATA_DISKS,
    other_nodes.TAKE_REPOSITORY,
    set_up.PROFILE,
    needing_uplink(match_versions.MATCH_VERSIONS),
    set_up.RESTART,
    join.WAIT_TO_JOIN,
)

AFTER_JOIN = (
    restore.SDN,
    join.FINISH_JOIN,
    weighted_votes.RESTORE_VOTES.unless(is_last_node),
    needing_uplink(qdevice.CONNECT_QDEVICE).unless(is_last_node),
    needing_uplink(ceph.START_CEPH).unless(is_last_node),
    restore.SERVICES,
    set_up.FINISH_PROFILE,
    ADD_STORAGE,
    gpu.CHECK_GPU,
    restore.COMPARE,
    other_nodes.COMPARE_NODES,
    CHECK_READINESS,
)

RETURN_TO_SERVICE = (
    # The key goes first: the restore of a guest can outlast it, and its failure must not fail the node.
    temporary_key.REMOVE_KEY,
    start_infrastructure.START_NETWORK,
    start_infrastructure.START_SERVERS,
    replication.RESUME_REPLICATION.unless(is_last_node),
    guests.END_MAINTENANCE.unless(is_last_node),
    *bring_back.STEPS,
    guests.RETURN_GUESTS.unless(is_last_node),
    ceph.WAIT_FOR_CEPH.unless(is_last_node),
)

RESTORE_LOST_GUESTS = evolve(
    restore_steps.RESTORE_GUESTS,
    when=lambda situation: restore_steps.RESTORE_GUESTS.name in situation.unfinished,
)

LATE_DOWNLOADS = (offline_install.CATCH_UP, start_infrastructure.CHECK_RESTART)

READY = Phase(State.READY, "Ready")

REBUILD = (
    Phase(
        "turn",
        "Prepare to leave",
        [*SAVE_AND_DRAIN, ceph.STOP_CEPH, RELEASE_FOR_REBUILD.unless(is_only_node), only_node.RELEASE],
    ),
    in_state(
        State.PXE_READY,
        DISABLE_AND_REBOOT.unless(is_only_node),
        only_node.RESTART,
        watching_old_system(boot_steps.BOOT),
    ),
    in_state(State.PXE_BOOTED, watching_old_system(boot_steps.START_INSTALLER)),
    # The point of no return: the answer file.
    in_state(State.INSTALLING, leave.LEAVE_OFFLINE, boot_steps.INSTALL),
    in_state(State.INSTALLED, boot_steps.START_SYSTEM),
    in_state(State.FIRST_BOOT, set_up.LOG_IN, join.CONFIRM, start_infrastructure.POSTPONE, *BEFORE_JOIN),
    in_state(
        State.JOINING,
        join.JOIN,
        *AFTER_JOIN,
        autostart.START_GUESTS,
        *RETURN_TO_SERVICE,
        RESTORE_LOST_GUESTS,
        *LATE_DOWNLOADS,
        offline_install.AWAIT,
    ),
    READY,
)
