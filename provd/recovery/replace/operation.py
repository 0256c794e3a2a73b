"""The replacement of a dead node: a rebuild from its configuration backup that locks the old system out."""

from attrs import evolve

from provd.baremetal import boot_steps
from provd.cluster.guests import autostart, restore_steps
from provd.cluster.join.weighted_votes import own_votes
from provd.cluster.last_node import steps as last_node
from provd.cluster.leave import steps as leave
from provd.domain.cluster.config_backup import Membership, NodeFacts
from provd.domain.hosts import Host
from provd.domain.operations import Departure, Operation
from provd.operations.context import Services
from provd.operations.definition import Phase
from provd.operations.step import Situation, Step
from provd.provisioning.rebuild.operation import PHASES, REBUILD, prepare_installation, with_servers
from provd.provisioning.rebuild.steps import join, set_up, start_servers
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
    db, node, replacement = change.db, options.member, options.replacement
    assert node is not None
    future = evolve(host, server_type=replacement.server_type)
    if replacement.machine is not None:
        future = evolve(future, mac=replacement.machine.mac, memory_mib=None)
    prepare_installation(services, change, future, operation, options)
    replace.put(db, operation.id, replacement)
    departures.put(db, operation.id, Departure.of(node, options))
    safeguards.put(db, operation.id, options.safeguards)
    votes = own_votes(db, host.id, node.votes)
    if replacement.snapshot_id is not None:
        own = config_backup.copy(db, replacement.snapshot_id, operation.id)
    else:
        own = config_backup.add(db, host.id, operation.id, NodeFacts(), change.at)
    config_backup.pin(db, host.id, own)
    pinned = config_backup.pinned(db, host.id)
    assert pinned is not None
    entry = Membership(nodeid=node.nodeid or None, votes=votes, links=dict(node.links))
    facts = evolve(
        pinned.facts,
        membership=entry,
        restore=options.restore,
        keep_root_password=options.keep_root_password,
        revival=replacement.revival,
    )
    config_backup.set_facts(db, own, facts)


def _instead_of(step: Step) -> tuple[Step, ...]:
    """Return the steps that a replacement runs in place of this step of a rebuild.

    Leaving the cluster becomes the lockout, and the installation steps run only while the old system is off.
    Some steps are dropped.
    """
    if step is leave.LEAVE:
        return steps.LOCK_OUT
    if step in (
        boot_steps.BOOT,
        boot_steps.START_INSTALLER,
        boot_steps.INSTALL,
        boot_steps.START_SYSTEM,
        set_up.LOG_IN,
        join.CONFIRM,
    ):
        return (last_node.while_old_system_is_off(step),)
    return () if step in (leave.LEAVE_OFFLINE, autostart.START_GUESTS) else (step,)


def _unless_last_node(step: Step) -> Step:
    """Return the step, made to be skipped for the last node if it needs the old cluster to be running."""

    def when(situation: Situation) -> bool:
        is_last_node = (
            isinstance(situation.options, ReplaceOptions)
            and situation.options.replacement.revival is not None
        )
        return step.when(situation) and not is_last_node

    return evolve(step, when=when) if step.name in last_node.OF_THE_OLD_CLUSTER else step


_, *_INSTALL, _JOIN, _READY = (
    evolve(
        phase, steps=with_servers(_unless_last_node(new) for step in phase.steps for new in _instead_of(step))
    )
    for phase in PHASES
)

REPLACE = evolve(
    REBUILD,
    phases=[
        Phase("turn", "Check the old system", [steps.CONFIRM_DEAD]),
        *_INSTALL,
        evolve(
            _JOIN,
            steps=[
                *_JOIN.steps,
                _unless_last_node(steps.SHARE_KEY),
                restore_steps.RESTORE_GUESTS,
                start_servers.CHECK_RESTART,
            ],
        ),
        _READY,
    ],
    options=ReplaceOptions,
    on_start=_start,
    explain=steps.with_lockout,
    is_urgent=True,
)
