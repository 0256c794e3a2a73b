"""What a rebuild records at its start and its end. Its steps are in `sequence.py`."""

from collections.abc import Sequence

from attrs import evolve

from provd.baremetal import boot_steps
from provd.baremetal.images.installer_mode import installer_of
from provd.baremetal.installer import memory
from provd.baremetal.power.control import ACTION_NEEDED
from provd.baremetal.progress.deadlines import HostDeadlines
from provd.cluster.leave import save_config
from provd.config.provisioning import NewMachines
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
from provd.domain.provisioning.restore import describe_root_password
from provd.host_os.profile.apply import HostProfiles
from provd.operations.context import Context, Services
from provd.operations.definition import Definition
from provd.provisioning.hosts import inventory_outbox
from provd.provisioning.preflight.last_check import LastCheck
from provd.provisioning.rebuild import sequence
from provd.provisioning.rebuild.failure import explain_failure
from provd.provisioning.rebuild.options import RebuildOptions
from provd.provisioning.rebuild.steps import join, restore, temporary_key
from provd.store import hosts, images, operations, unfinished_steps
from provd.store.baremetal import boot_consents, disk_selections, first_networks, identities, manual_installs
from provd.store.cluster import created_cluster, departures, node_machines, rejoins, safeguards
from provd.store.guests import found_guests
from provd.store.host_changes import Change
from provd.store.host_os import config_backup
from provd.store.images import Image
from provd.store.updates import pending
from provd.system.installation import own_command


def _choose_first_node(services: Services, change: Change, host: Host, options: RebuildOptions) -> None:
    """Plan provd's access to the host if it is the first node.

    A machine that would have to wait for a confirmation is installed without that access.
    """
    db = change.db
    is_trusted = options.trust_first_machine or services.config.identity is not NewMachines.CONFIRM
    is_first = created_cluster.get(db) is None and services.access.first_node(db, host) == host
    if is_first and (is_trusted or identities.get(db, host.id).confirmed):
        plan_single_node(services, change, host)


def plan_single_node(services: Services, change: Change, host: Host) -> None:
    """Plan a cluster without a name, so that provd gets access to this host."""
    services.access.plan(change.db, "", host.id)
    created_cluster.set_subscription(change.db, False)


def _fail(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """Keep the temporary SSH key for a retry, and drop the plan for a single node that was not connected."""
    temporary_key.keep_for_retry(services, change, host, operation)
    planned = created_cluster.get(change.db)
    if planned is not None and planned.single_node == host.id and not planned.exists:
        created_cluster.forget(change.db)


def _start(
    services: Services, change: Change, host: Host, operation: Operation, options: RebuildOptions
) -> None:
    """Record the start of a rebuild, and offer the installer unless the host must leave a cluster first.

    For a node, it saves the departure and the safeguards, and begins a configuration backup. A manual
    installation gets no installer.
    """
    prepare_installation(services, change, host, operation, options)
    boot_consents.put(change.db, host, operation.id, options.accepted_boot_doubts)
    if options.cluster_node is not None:
        departures.put(change.db, operation.id, Departure.of(options.cluster_node, options))
        safeguards.put(change.db, operation.id, options.safeguards)
        save_config.begin_config_backup(change, host, operation, options)
        message = f"{host.hostname} prepares to leave the cluster"
        change.note(NewActivity(event=Event.REBUILD_PREPARES, message=message, host_id=host.id))
    elif options.manual_install is None:
        boot_steps.offer_installer(services, change, host, operation)
    save_config.choose_restore(
        change,
        host,
        options.restore,
        keep_root_password=options.keep_root_password,
        is_password_chosen=options.is_password_chosen,
    )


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
    message = _describe_start(operation, options)
    change.note(NewActivity(event=Event.REBUILD_REQUESTED, message=message, host_id=host.id))
    rejoins.forget(change.db, host.id)
    services.keys.create(change, operation, options.temporary_key)
    if options.manual_install is None:
        _prepare_installer(services, change, host, operation, options)
    else:
        manual_installs.put(change.db, operation.id, options.manual_install)
    if options.kept_address is not None and options.kept_address != host.options.address:
        _keep_address(change, host, operation, options.kept_address)
    if options.found_guests is not None:
        found_guests.put(change.db, operation.id, options.found_guests)
    if options.overridden:
        _record_overridden(change, host, operation, options.overridden)


def _describe_start(operation: Operation, options: RebuildOptions) -> str:
    """Say who has started the operation, which disks it erases, and what becomes of root's password."""
    is_manual_install = options.manual_install is not None
    selection = options.system_disks
    if is_manual_install:
        erased = "no disk"
    elif selection is not None and selection.chosen:
        erased = ", ".join(disk.described for disk in selection.chosen)
    else:
        planned = f" (planned: {', '.join(selection.names)})" if selection and selection.names else ""
        erased = f"a disk that is identified when the machine boots{planned}"
    password = describe_root_password(is_manual_install=is_manual_install, is_kept=options.keep_root_password)
    return f"{operation.noun} started by {operation.started_by}: erases {erased}; {password}"


def _prepare_installer(
    services: Services, change: Change, host: Host, operation: Operation, options: RebuildOptions
) -> None:
    """Save what the installer needs: the expected machine, layout, disks, first network and image."""
    _expect_machine(change, host, operation, options)
    if options.layout is not None:
        hosts.set_layout(change.db, host.id, options.layout)
    if options.needs is not None:
        hosts.set_needs(change.db, host.id, options.needs)
    if options.system_disks is not None:
        disk_selections.put(change.db, operation.id, options.system_disks)
    if options.first_network is not None:
        first_networks.put(change.db, operation.id, options.first_network)
    if not services.config.proxmox.installer_url:
        choose_image(change, host, operation, services[HostProfiles].server_types.product_of(host))


def _require_key_and_image(context: Context) -> None:
    """Require a decryptable temporary SSH key, and an intact image if the node has yet to leave."""
    if context.ending is None:
        context.services.keys.check(context)
    if context.must_leave and not context.is_answered:
        context.services[LastCheck].require_image(context)


def _resume(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """Renew the time for which the installer is offered, if a resumed operation still waits for it."""
    if BOOTS[host.state] is Boots.INSTALLER:
        hosts.arm(change.db, host.id, services[HostDeadlines].installer_end(host, operation, change.at))
    if host.state is State.PXE_BOOTED:
        message = f"The pause may have ended its boot. {ACTION_NEEDED}"
        change.note(
            NewActivity(event=Event.OPERATION_WAITS, message=message, level=Level.WARNING, host_id=host.id)
        )


def _complete(services: Services, change: Change, host: Host, operation: Operation) -> None:
    """Record a successful rebuild: mark the host as ready, and update its identity and the inventory."""
    joined = join.has_joined(change.db, host.id)
    is_in_cluster = joined and not services.access.is_standalone
    result = "in the cluster" if is_in_cluster else "ready, without a cluster"
    pending.forget_report(change.db, host.id)
    message = (
        f"{host.hostname} has new SSH host keys. For your ssh and Ansible, run "
        f"`{own_command('export -o known_hosts')} >> ~/.ssh/known_hosts`"
    )
    change.note(NewActivity(event=Event.HOST_KEYS_NEW, message=message, host_id=host.id))
    if not operation.is_first_installation:
        _note_root_password(change, host, operation)
    host = change.fact(host.id, Fact.COMPLETED, f"{operation.hostname} is {result}")
    created_cluster.finish(change.db, host.id)
    rejoins.forget(change.db, host.id)
    identities.update(change.db, host.id, HostIdentity.after_success)
    node_machines.after_erasing(change.db, host, joined=joined)
    inventory_outbox.put(change, services.config.infrastructure, host, operation)


def _note_root_password(change: Change, host: Host, operation: Operation) -> None:
    """Log which password root has on the new system."""
    backup = config_backup.pinned(change.db, host.id)
    is_kept = backup is not None and backup.facts.keep_root_password
    if is_kept and restore.FILES.name in unfinished_steps.steps(change.db, host.id):
        message = "root may have the password that is set in provd for new hosts until its files are restored"
    else:
        is_manual_install = manual_installs.of(change.db, operation.id) is not None
        message = describe_root_password(is_manual_install=is_manual_install, is_kept=is_kept)
    change.note(NewActivity(event=Event.HOST_ROOT_PASSWORD, message=message, host_id=host.id))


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


def choose_image(change: Change, host: Host, operation: Operation, product: Product) -> Image:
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
    return image


REBUILD = Definition(
    phases=sequence.REBUILD,
    options=RebuildOptions,
    before_plan=_choose_first_node,
    on_start=_start,
    on_run=_require_key_and_image,
    on_resume=_resume,
    on_success=_complete,
    on_failure=_fail,
    explain=explain_failure,
)
