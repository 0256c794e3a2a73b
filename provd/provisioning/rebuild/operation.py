"""A rebuild, and the rejoin that repeats its end on the system that it has installed."""

from collections.abc import Iterable, Sequence

from attrs import evolve

from provd.baremetal import boot_steps
from provd.baremetal.images.installer_mode import installer_of
from provd.baremetal.installer import memory
from provd.baremetal.progress.deadlines import HostDeadlines
from provd.baremetal.progress.timeline import MILESTONES
from provd.cluster.ceph import steps
from provd.cluster.drain import steps as guests
from provd.cluster.final_backup import back_up
from provd.cluster.final_backup import restore as bring_back
from provd.cluster.guests import autostart, restore_steps
from provd.cluster.join import match_versions, weighted_votes
from provd.cluster.leave import archive_files, save_config
from provd.cluster.leave import steps as leave
from provd.cluster.qdevice import steps as qdevice
from provd.cluster.replication import steps as replication
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.identity import HostIdentity
from provd.domain.checks import Check
from provd.domain.errors import Conflict
from provd.domain.hosts import Host, StaticAddress
from provd.domain.lifecycle import BOOTS, Boots, Fact, State, advance
from provd.domain.operations import (
    Departure,
    Operation,
)
from provd.domain.provisioning.products import Product
from provd.host_os.profile.apply import HostProfiles
from provd.operations.context import Context, Services
from provd.operations.definition import Definition, Phase
from provd.operations.step import Step
from provd.provisioning.hosts import inventory_outbox
from provd.provisioning.preflight.last_check import LastCheck
from provd.provisioning.rebuild.options import RebuildOptions
from provd.provisioning.rebuild.steps import join, restore, set_up, start_servers, temporary_key
from provd.provisioning.rebuild.steps.release import RELEASE_FOR_REBUILD
from provd.store import hosts, images, operations
from provd.store.baremetal import boot_consents, disk_selections, first_networks, identities, manual_installs
from provd.store.cluster import created_cluster, departures, node_machines, rejoins, safeguards
from provd.store.host_changes import Change
from provd.store.updates import pending

SAVE_AND_DRAIN = (
    save_config.SAVE_CONFIG,
    archive_files.ARCHIVE,
    back_up.TAKE_FROM_HA,
    guests.START_MAINTENANCE,
    guests.MOVE_GUESTS,
    back_up.BACK_UP_GUESTS,
    replication.SUSPEND_REPLICATION,
)
"""The steps that save a node's configuration and files, and move or back up its guests."""
PREPARE = (*SAVE_AND_DRAIN, steps.STOP_CEPH, RELEASE_FOR_REBUILD)
"""The steps before a node leaves its cluster. It works as before until the last of them has ended."""

BEFORE_JOIN = (
    join.CONFIRM,
    restore.PACKAGES,
    restore.FILES,
    restore.NETWORK,
    set_up.NETWORK,
    set_up.DATA_DISKS,
    set_up.PROFILE,
    match_versions.MATCH_VERSIONS,
    set_up.RESTART,
    join.WAIT_TO_JOIN,
)

AFTER_JOIN = (
    restore.SDN,
    join.FINISH_JOIN,
    weighted_votes.RESTORE_VOTES,
    qdevice.CONNECT_QDEVICE,
    steps.START_CEPH,
    restore.SERVICES,
    set_up.FINISH_PROFILE,
    restore.COMPARE,
    autostart.START_GUESTS,
    temporary_key.REMOVE_KEY,
    replication.RESUME_REPLICATION,
    guests.END_MAINTENANCE,
    *bring_back.STEPS,
    guests.RETURN_GUESTS,
    steps.WAIT_FOR_CEPH,
)


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: RebuildOptions
) -> None:
    """Record the start of a rebuild, and offer the installer unless the host must leave a cluster first.

    For a node, it saves the departure and the safeguards, and begins a configuration backup. A manual
    installation gets no installer.
    """
    prepare_installation(services, change, host, operation, options)
    boot_consents.put(change.db, host, operation.id, options.accepted_boot_doubts)
    if options.member is not None:
        departures.put(change.db, operation.id, Departure.of(options.member, options))
        safeguards.put(change.db, operation.id, options.safeguards)
        save_config.begin_config_backup(change, host, operation, options)
        message = (
            f"{operation.started_by} has started the {operation.noun}; {host.hostname} prepares to leave"
        )
        change.note(NewActivity(event=Event.REBUILD_PREPARES, message=message, host_id=host.id))
    elif options.manual_install is None:
        boot_steps.offer_installer(services, change, host, operation)
    save_config.choose_restore(change, host, options.restore, keep_root_password=options.keep_root_password)


def prepare_installation(
    services: Services, change: Change, host: Host, operation: Operation, options: RebuildOptions
) -> None:
    """Save what the new system needs, such as its temporary SSH key, without offering the installer.

    Raises `Conflict` if the host is protected, its state allows no rebuild, or there is no image.
    """
    if advance(host.state, Fact.REBUILD_STARTED) is not State.PXE_READY:
        raise Conflict(f"{host.hostname} is {host.state} and cannot be rebuilt now")
    if host.protected:
        raise Conflict(f"{host.hostname} is protected: {host.protected}")
    rejoins.forget(change.db, host.id)
    services.keys.create(change, operation, options.temporary_key)
    if options.manual_install is None:
        _prepare_installer(services, change, host, operation, options)
    else:
        manual_installs.put(change.db, operation.id, options.manual_install)
    if options.kept_address is not None and options.kept_address != host.options.address:
        _keep_address(change, host, operation, options.kept_address)
    if options.overridden:
        _record_overridden(change, host, operation, options.overridden)


def _prepare_installer(
    services: Services, change: Change, host: Host, operation: Operation, options: RebuildOptions
) -> None:
    """Save what the installer needs: the expected machine, layout, disks, first network and image."""
    _expect_machine(change, host, operation, options)
    if options.layout is not None:
        hosts.set_layout(change.db, host.id, options.layout)
    if options.system_disks is not None:
        disk_selections.put(change.db, operation.id, options.system_disks)
    if options.first_network is not None:
        first_networks.put(change.db, operation.id, options.first_network)
    if not services.config.proxmox.installer_url:
        _choose_image(change, host, operation, services[HostProfiles].server_types.product_of(host))


def _start_rejoin(
    services: Services, change: Change, host: Host, operation: Operation, options: RebuildOptions
) -> None:
    """Record the start of a retry from the join. Raises `Conflict` if no temporary key was kept for that."""
    if rejoins.of(change.db, host.id, change.at) is None:
        is_joined = host.state is State.FAILED and join.has_joined(change.db, host.id)
        advice = (
            f"It has joined the cluster. {join.MARK_AS_READY}"
            if is_joined
            else "Rebuild, replace or add it again."
        )
        raise Conflict(
            f"the join of {host.hostname} cannot be retried: it did not fail within the last day, or "
            f"provd's temporary key was removed from the host. {advice}"
        )
    change.fact(host.id, Fact.REJOIN_STARTED, f"retry from join started by {operation.started_by}")


def _require_key_and_image(context: Context) -> None:
    """Require a decryptable temporary SSH key, and an intact image if the node has yet to leave."""
    if context.ending is None:
        context.services.keys.check(context)
    if context.must_leave:
        context.services[LastCheck].require_image(context)


def _resume(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """Renew the time for which the installer is offered, if a resumed operation still waits for it."""
    if BOOTS[host.state] is Boots.INSTALLER:
        hosts.arm(change.db, host.id, services[HostDeadlines].installer_end(host, operation, change.at))


def _complete(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """Record a successful rebuild: mark the host as ready, and update its identity and the inventory."""
    joined = join.has_joined(change.db, host.id)
    is_in_cluster = joined and not services.access.is_standalone
    result = "in the cluster" if is_in_cluster else "ready, without a cluster"
    pending.forget_report(change.db, host.id)
    host = change.fact(host.id, Fact.COMPLETED, f"{operation.hostname} is {result}")
    created_cluster.finish(change.db, host.id)
    rejoins.forget(change.db, host.id)
    identities.update(change.db, host.id, HostIdentity.after_success)
    node_machines.after_erasing(change.db, host, joined=joined)
    inventory_outbox.put(change, services.config.infrastructure, host, operation)


def _expect_machine(change: Change, host: Host, operation: Operation, options: RebuildOptions) -> None:
    """Record which machine may answer for the host in this rebuild, and log if the first one is trusted."""
    trust = options.trust_first_machine
    identities.update(
        change.db, host.id, lambda known: known.before_rebuild(options.machine, trust_first=trust)
    )
    if trust:
        change.note(
            NewActivity(
                event=Event.HOST_MACHINE_CONFIRMED,
                message=f"{operation.started_by} trusts the first machine that answers as {host.mac}, "
                "for this rebuild",
                host_id=host.id,
                operation_id=operation.id,
            )
        )


def _keep_address(change: Change, host: Host, operation: Operation, address: StaticAddress) -> None:
    """Save the node's present address as the host's option `address`, and log that."""
    hosts.set_options(change.db, host.id, evolve(host.options, address=address))
    hosts.use_address(change.db, host.id, change.at)
    message = f"{host.hostname} keeps its address: {address.cidr} was saved as its option `address`"
    change.note(
        NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host.id, operation_id=operation.id)
    )


def _record_overridden(change: Change, host: Host, operation: Operation, checks: Sequence[Check]) -> None:
    """Log a warning with the blocking checks that the operator has overridden."""
    names = ", ".join(check.name for check in checks)
    reasons = " ".join(check.message for check in checks)
    change.note(
        NewActivity(
            event=Event.REBUILD_OVERRIDDEN,
            message=f"{operation.started_by} overrode these checks: {names}. {reasons}",
            level=Level.WARNING,
            host_id=host.id,
            operation_id=operation.id,
        )
    )


def _choose_image(change: Change, host: Host, operation: Operation, product: Product) -> None:
    """Fix the product's current default image for this operation, even if the default changes later.

    It logs a warning if the host has too little memory for it. Raises `Conflict` if there is no image.
    """
    image = images.default(change.db, product)
    if image is None:
        raise Conflict(
            f"there is no image to install: import an ISO of {product.label} with"
            " `provd image import FILE.iso` or on the Images page"
        )
    operations.set_image(change.db, operation.id, image.id)
    installer = installer_of(image)
    if not memory.fits(installer, host.memory_mib):
        change.note(
            NewActivity(
                event=Event.HOST_MEMORY_LOW,
                message=f"{host.hostname} has {host.memory_mib} MiB of memory, but the installer of "
                f"{image.release} needs {memory.memory_needed(installer)} MiB for a PXE boot",
                level=Level.WARNING,
                host_id=host.id,
            )
        )


def in_state(state: State, *taken: Step) -> Phase:
    """Return the phase with the steps `taken` while the host is in `state`, titled after that state."""
    return Phase(state, MILESTONES[state].title, taken)


def _unless_joined(step: Step) -> Step:
    """Return the step, planned only if the host has not joined yet.

    A node must not reboot, change its network or join again.
    """
    return evolve(step, when=lambda situation: step.when(situation) and join.JOIN.name not in situation.done)


def _start_guests_once(step: Step) -> Step:
    """Return the step unchanged, except that the one that starts guests is skipped if it is done already.

    The owner may have shut guests down since they were started.
    """
    if step is not autostart.START_GUESTS:
        return step
    return evolve(step, when=lambda situation: step.when(situation) and step.name not in situation.done)


def with_servers(some: Iterable[Step]) -> list[Step]:
    """Return the steps with those added that start the host's infrastructure guests.

    These start after the temporary key is removed, because a restore can outlast the key, and its failure
    must not fail the node.
    """
    return list(start_servers.with_servers(some, after=temporary_key.REMOVE_KEY))


_LOST_GUESTS = evolve(
    restore_steps.RESTORE_GUESTS,
    when=lambda situation: restore_steps.RESTORE_GUESTS.name in situation.unfinished,
)

READY = Phase(State.READY, "Ready")

PHASES = [
    Phase("turn", "Prepare to leave", PREPARE),
    in_state(State.PXE_READY, leave.LEAVE, boot_steps.BOOT),
    in_state(State.PXE_BOOTED, leave.LEAVE_OFFLINE, boot_steps.START_INSTALLER),
    in_state(State.INSTALLING, boot_steps.INSTALL),
    in_state(State.INSTALLED, boot_steps.START_SYSTEM),
    in_state(State.FIRST_BOOT, set_up.LOG_IN, *BEFORE_JOIN),
    in_state(State.JOINING, join.JOIN, *AFTER_JOIN),
    READY,
]
"""The phases of a rebuild, without the steps for infrastructure guests and for guests that have lost their
disks.
"""

*_UNTIL_JOIN, _JOIN, _ = (evolve(phase, steps=with_servers(phase.steps)) for phase in PHASES)

REBUILD = Definition(
    phases=[
        *_UNTIL_JOIN,
        evolve(_JOIN, steps=[*_JOIN.steps, _LOST_GUESTS, start_servers.CHECK_RESTART]),
        READY,
    ],
    options=RebuildOptions,
    on_start=_start,
    on_run=_require_key_and_image,
    on_resume=_resume,
    on_success=_complete,
    on_failure=temporary_key.keep_for_retry,
)

REJOIN = evolve(
    REBUILD,
    phases=[
        in_state(State.FIRST_BOOT, set_up.LOG_IN, *with_servers(map(_unless_joined, BEFORE_JOIN))),
        in_state(
            State.JOINING,
            _unless_joined(join.JOIN),
            *with_servers(map(_start_guests_once, AFTER_JOIN)),
            _LOST_GUESTS,
            start_servers.CHECK_RESTART,
        ),
        READY,
    ],
    on_start=_start_rejoin,
)
