"""The replacement of a dead node: a rebuild from its configuration backup that locks the old system out."""

from attrs import evolve

from provd.baremetal import boot_steps
from provd.cluster.guests import restore_steps
from provd.cluster.join.weighted_votes import own_votes
from provd.cluster.last_node.steps import while_old_system_is_off
from provd.domain.cluster.config_backup import ClusterEntry, NodeFacts
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Departure, Operation
from provd.operations.context import Services
from provd.operations.definition import Phase
from provd.operations.step import Step
from provd.provisioning.manual_install.operation import ADAPT_SYSTEM, TAKE_OVER_PHASE
from provd.provisioning.rebuild import sequence
from provd.provisioning.rebuild.operation import REBUILD, prepare_installation
from provd.provisioning.rebuild.options import is_last_node, is_manual_install
from provd.provisioning.rebuild.sequence import in_state
from provd.provisioning.rebuild.steps import join, offline_install, set_up, start_infrastructure
from provd.recovery.replace import steps
from provd.recovery.replace.options import ReplaceOptions
from provd.store.cluster import departures, safeguards
from provd.store.host_changes import Change
from provd.store.host_os import config_backup
from provd.store.recovery import replace


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: ReplaceOptions
) -> None:
    """Store a starting replacement's plan, and pin a copy of the configuration backup that it restores.

    Without a backup, an empty one is pinned. It gets the node's ID, votes and links.
    """
    db = change.db
    node = options.cluster_node
    replacement = options.replacement
    assert node is not None
    future = evolve(host, server_type=replacement.server_type)
    if replacement.machine is not None:
        future = evolve(future, mac=replacement.machine.mac, memory_mib=None)
    prepare_installation(services, change, future, operation, options)
    replace.put(db, operation.id, replacement)
    departures.put(db, operation.id, Departure.of(node, options))
    safeguards.put(db, operation.id, options.safeguards)
    votes = own_votes(db, host.id, node.votes)
    if replacement.config_backup_id is not None:
        own = config_backup.copy(db, replacement.config_backup_id, operation.id)
    else:
        own = config_backup.add(db, host.id, operation.id, NodeFacts(), change.at)
    config_backup.pin(db, host.id, own)
    pinned = config_backup.pinned(db, host.id)
    assert pinned is not None
    entry = ClusterEntry(nodeid=node.nodeid or None, votes=votes, links=dict(node.links))
    facts = evolve(
        pinned.facts,
        membership=entry,
        restore=options.restore,
        keep_root_password=options.keep_root_password,
        is_password_chosen=options.is_password_chosen,
        revival=replacement.revival,
    )
    config_backup.set_facts(db, own, facts)


def _by_pxe(step: Step) -> Step:
    return while_old_system_is_off(step).unless(is_manual_install)


REPLACE = evolve(
    REBUILD,
    phases=[
        Phase("turn", "Check the old system", [steps.CONFIRM_DEAD]),
        TAKE_OVER_PHASE,
        in_state(
            State.PXE_READY, *(step.unless(is_last_node) for step in steps.LOCK_OUT), _by_pxe(boot_steps.BOOT)
        ),
        in_state(State.PXE_BOOTED, _by_pxe(boot_steps.START_INSTALLER)),
        in_state(State.INSTALLING, _by_pxe(boot_steps.INSTALL)),
        in_state(State.INSTALLED, _by_pxe(boot_steps.START_SYSTEM)),
        in_state(
            State.FIRST_BOOT,
            *ADAPT_SYSTEM,
            while_old_system_is_off(set_up.LOG_IN),
            offline_install.CHECK_INTERNET.only_if(is_manual_install),
            while_old_system_is_off(join.CONFIRM),
            start_infrastructure.POSTPONE,
            *sequence.BEFORE_JOIN,
        ),
        in_state(
            State.JOINING,
            join.JOIN,
            *sequence.AFTER_JOIN,
            *sequence.RETURN_TO_SERVICE,
            steps.SHARE_KEY.unless(is_last_node),
            restore_steps.RESTORE_GUESTS,
            *sequence.LATE_DOWNLOADS,
            offline_install.AWAIT,
        ),
        sequence.READY,
    ],
    options=ReplaceOptions,
    on_start=_start,
    explain=steps.with_lockout,
    is_urgent=True,
)
