"""Makes sure that a dead node stays out of its cluster, and gives its place to the new machine."""

from collections.abc import Iterator
from functools import partial
from ipaddress import ip_address

import trio
from attrs import evolve

from provd.baremetal.boot_steps import manual_install_of, offer_installer
from provd.cluster.ceph.steps import note_lost_services
from provd.cluster.dead_node import confirmation
from provd.cluster.dead_node.is_dead import is_dead
from provd.cluster.dead_node.power_check import OldMachines
from provd.cluster.guests.restore_steps import RESTORE_GUESTS
from provd.cluster.infrastructure_guests import uplink
from provd.cluster.last_node.steps import require_others_off
from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.replication.steps import keep_old_disks
from provd.domain.activity import Event, Level
from provd.domain.baremetal.power import WakeOnLan
from provd.domain.errors import CannotInstall, ClusterFailed, Conflict, Reason
from provd.domain.hosts import Host
from provd.domain.lifecycle import ANSWERED, SETTLED
from provd.domain.operations import Stage
from provd.domain.recovery.replace import FormerHost, FormerSystem, NewMachine, Replacement
from provd.domain.steps import Idle
from provd.host_os.profile.apply import HostProfiles
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.provisioning.hosts.hardware_history import replace_hardware
from provd.proxmox.read.guests import output_of
from provd.recovery.replace import commands
from provd.recovery.replace.checks import has_quorum
from provd.recovery.replace.collect import as_node, find_candidate
from provd.recovery.replace.corosync_key import KeyUnchanged, catch_up, renew_key, uses_key
from provd.store import hosts, operations, unfinished_steps
from provd.store.baremetal import hardware, identities, manual_installs
from provd.store.cluster import departures, nodes, safeguards
from provd.store.database import Db
from provd.store.host_changes import Change
from provd.store.host_options import options_from_json, options_to_json
from provd.store.host_os import config_backup, removed_hosts
from provd.store.recovery import replace

ONLINE_SECONDS = 60.0
POLL_SECONDS = 1.0
COMMAND_SECONDS = 300.0

_STAYS_LOCKED_OUT = "The old system of {} stays locked out of the cluster."
_BEGIN_AGAIN = "Switch it off, and replace it again."


def replacement_of(context: Context) -> Replacement:
    """Return the stored plan of the host's most recent replacement."""
    return context.store.read(lambda db: replace.of_host(db, context.host_id))[0]


async def _confirm_dead(context: Context) -> None:
    """Check again that the old system is off, wait for quorum, and switch the host to its new machine.

    One transaction takes the membership lock, changes the machine and offers any installer. A repeated run
    does nothing.
    """
    if context.host.state in SETTLED and _former(context) is None:
        begin = partial(_begin, context, replacement_of(context))
        await context.services[MembershipLock].acquire(context.operation, partial(_obstacle, context), begin)


async def _obstacle(context: Context, changing: frozenset[str]) -> str | None:
    """Return why the replacement has to wait for quorum, or None if it can begin.

    Raises `CannotInstall` if the old system may run: the operation may have waited since its checks.
    """
    replacement = replacement_of(context)
    node = context.node
    life = await context.services[OldMachines].observe(context.host, manual_install_of(context))
    cluster = None
    if replacement.revival is None:
        cluster = await context.services.admin.cluster(context.password, avoid=node)
    else:
        await require_others_off(context, replacement.revival)
    is_off = replacement.declared_off
    is_other = replacement.machine is not None
    entry = cluster.node(node) if cluster is not None else None
    dead = is_dead(node, entry, life, declared_off=is_off, other_machine=is_other)
    if dead.final:
        raise CannotInstall(f"{dead.message} Nothing was changed.", advice=[dead.advice])
    if reason := await confirmation.why_ended(context, has_cluster=cluster is not None):
        raise CannotInstall(f"{reason} Nothing was changed.", advice=[_BEGIN_AGAIN])
    if cluster is None:
        return None
    quorum = has_quorum(node, cluster, may_lower=replacement.lower_votes)
    return f"{quorum.message} {quorum.advice}" if quorum.blocks else None


def _begin(context: Context, replacement: Replacement, change: Change) -> None:
    """Switch the host's records to the replacement, and offer the installer unless the install is manual."""
    _take_over(context, replacement, change)
    if manual_installs.of(change.db, context.operation.id) is None:
        offer_installer(context.services, change, hosts.get(change.db, context.host_id), context.operation)


def _take_over(context: Context, replacement: Replacement, change: Change) -> None:
    """Apply the replacement's machine, server type and disks to the host, and list its unfinished steps.

    The former values are saved first, so that they can be restored.
    """
    db = change.db
    replace.set_former(db, context.operation.id, _current_state(context, db))
    departures.set_stage(db, context.operation.id, Stage.LEFT if replacement.revival else Stage.RELEASED)
    hosts.set_server_type(db, context.host_id, replacement.server_type)
    hosts.set_options(db, context.host_id, as_node(hosts.get(db, context.host_id).options))
    if replacement.machine is not None:
        _change_machine(context, change, replacement.machine)
    if replacement.disks:
        hosts.set_options(
            db, context.host_id, evolve(hosts.get(db, context.host_id).options, disks=replacement.disks)
        )
    if replacement.revival is None:
        key_change = "The change of the corosync key, which locks its old system out, is not complete."
        unfinished_steps.put(db, context.host_id, RENEW_KEY.name, key_change)
        unfinished_steps.put(
            db, context.host_id, REVOKE_KEYS.name, "The SSH key of its old system still opens all nodes."
        )
    if safeguards.of(db, context.operation.id).ceph:
        note_lost_services(db, context.host_id, context.node)
        unfinished_steps.put(
            db, context.host_id, FORGET_CEPH.name, "Ceph still lists the services of its old system."
        )
    for step in (RESTORE_GUESTS.name, uplink.START_NETWORK, uplink.START_SERVERS):
        unfinished_steps.resolve(db, context.host_id, step)  # Only the last request counts.
    uplink.mark_servers_unfinished(db, context.host_id, replacement.infrastructure_guests)
    asked = ", ".join(str(restore.vmid) for restore in replacement.restores)
    message = f"These guests are to be restored: {asked}." if asked else "Its guests have not been checked."
    unfinished_steps.put(db, context.host_id, RESTORE_GUESTS.name, message)


def _current_state(context: Context, db: Db) -> FormerHost:
    """Return the host's current settings and unfinished steps, as a record for undoing the replacement."""
    host = hosts.get(db, context.host_id)
    pinned = config_backup.pinned(db, context.host_id)
    return FormerHost(
        mac=host.mac,
        server_type=host.server_type,
        identity=identities.get(db, host.id),
        memory_mib=host.memory_mib,
        options=options_to_json(host.options),
        cards=pinned.facts.cards if pinned is not None else None,
        unfinished=tuple(unfinished_steps.steps(db, host.id)),
        system=_system_of(db, host) if manual_installs.of(db, context.operation.id) else None,
    )


def _system_of(db: Db, host: Host) -> FormerSystem:
    """Return the old system's IP address, SSH host keys, disk layout and hardware, for a later undo."""
    reported = hardware.get(db, host.id)
    return FormerSystem(
        ip=str(host.ip) if host.ip is not None else None,
        host_keys=hosts.host_keys(db, host.id),
        layout=host.layout,
        hardware=reported.hardware if reported is not None else None,
    )


def _to_put_back(context: Context) -> FormerHost | None:
    """Return the host's former state if the replacement can still be undone, or else None.

    That is possible until the old system is locked out or a new one is installed.
    """
    if _has_switched_key(context):
        return None
    is_untouched = manual_install_of(context) is not None and context.must_leave
    return _former(context) if is_untouched or context.host.state not in ANSWERED else None


def _has_switched_key(context: Context) -> bool:
    """Whether this operation may have locked the old system out."""
    former = _former(context)
    was_locked_out = former is not None and replace.LOCKED_OUT in former.unfinished
    return context.has_done(RENEW_KEY.name) or (
        context.has_unfinished(replace.LOCKED_OUT) and not was_locked_out
    )


def _former(context: Context) -> FormerHost | None:
    """Return the host's state from before this replacement, or None if it has not been changed yet."""
    return context.store.read(lambda db: replace.former(db, context.operation.id))


async def _undo_take_over(context: Context) -> None:
    """Give the host its former machine and settings back, if the replacement can still be undone."""
    if (former := _to_put_back(context)) is not None:
        await context.app_state.change(partial(_put_back, context, former))


def _put_back(context: Context, former: FormerHost, change: Change) -> None:
    """Write the host's former machine, settings and identity back, and drop newly added unfinished steps."""
    db = change.db
    host_id = context.host_id
    hosts.set_machine(db, host_id, former.mac)
    hosts.set_found(db, host_id, None, former.memory_mib)
    hosts.set_server_type(db, host_id, former.server_type)
    hosts.set_options(db, host_id, options_from_json(former.options))
    identities.put(db, host_id, former.identity)
    if (system := former.system) is not None:
        hosts.set_found(db, host_id, ip_address(system.ip) if system.ip else None, None)
        hosts.set_host_keys(db, host_id, system.host_keys)
        hosts.set_layout(db, host_id, system.layout)
        if system.hardware is not None:
            replace_hardware(change, host_id, system.hardware)
    if (pinned := config_backup.pinned(db, host_id)) is not None:
        config_backup.set_facts(db, pinned.id, evolve(pinned.facts, cards=former.cards))
    # The hold on the guests is older than this replacement, which has only ended the way back.
    for step in unfinished_steps.steps(db, host_id) - {*former.unfinished, unfinished_steps.RELEASE_GUESTS}:
        if not unfinished_steps.is_paused_replication(step):  # The background job has added it meanwhile.
            unfinished_steps.resolve(db, host_id, step)
    message = f"{context.node} has its former machine ({former.mac}), disks and power drivers again"
    change.note(context.activity(Event.CLUSTER_UNDO, message))


def _on_early_cancel(context: Context) -> Iterator[str]:
    """Yield sentences saying that a cancellation gives the host its former machine back, if it still does."""
    if (former := _to_put_back(context)) is not None:
        yield f"{context.node} gets its former machine ({former.mac}), disks and power drivers back."
        if replacement_of(context).revival is None:
            yield "That holds until its old system is locked out of the cluster, which provd does next."


def _change_machine(context: Context, change: Change, machine: NewMachine) -> None:
    """Give the host the MAC, identity and NICs of the new machine, and remove that machine's spare host.

    Power drivers that would start the old machine are replaced by Wake-on-LAN. Raises `Conflict` if the
    machine has become a host that is in use.
    """
    db = change.db
    host = hosts.get(change.db, context.host_id)
    candidate = find_candidate(db, host, machine.mac)
    if candidate is not None and (spare := candidate.spare) is not None:
        if busy := operations.busy(db, spare):
            raise Conflict(busy)
        removed_hosts.remove(db, spare, change.at)
        change.note(context.activity(Event.HOST_CONFIGURED, f"removed the spare host {spare.hostname}"))
    hosts.set_machine(db, host.id, machine.mac)
    identities.put(db, host.id, machine.identity)
    if (pinned := config_backup.pinned(db, host.id)) is not None:
        cards = {nic.name: str(nic.mac) for nic in machine.cards}
        config_backup.set_facts(db, pinned.id, evolve(pinned.facts, cards=cards))
    mapping = "".join(f", {nic.name} is {nic.mac}" for nic in machine.cards)
    message = f"{host.hostname} now boots from {machine.mac} instead of {host.mac}{mapping}"
    change.note(context.activity(Event.HOST_CONFIGURED, message))
    server_type = context.services[HostProfiles].server_types.of(host)
    drivers = host.options.power or (server_type.power if server_type is not None else ())
    if not all(isinstance(driver, WakeOnLan) for driver in drivers):
        hosts.set_options(db, host.id, evolve(host.options, power=(WakeOnLan(),)))
        message = (
            "its power drivers would start the old machine, so it has Wake-on-LAN until you set new ones"
        )
        change.note(context.activity(Event.HOST_CONFIGURED, message, Level.WARNING))


async def _runs_again(context: Context) -> str:
    """Return a message if the old system runs again or may do so, or else an empty string.

    It can have started at any time, and its API answers before it has joined corosync. Once the node is
    removed, nothing is checked.
    """
    if not context.must_leave:
        return ""
    services = context.services
    node = context.node
    entry = (await services.admin.cluster(context.password, avoid=node)).node(node)
    if entry is not None and entry.online:
        return f"{node} runs again. Switch it off, or mark the host as ready."
    if await services[OldMachines].api_answers(node, manual_install_of(context)):
        return f"The old system of {node} runs again: its API answers. {_BEGIN_AGAIN}"
    reason = await confirmation.why_ended(context)
    return reason and f"{reason} {_BEGIN_AGAIN}"


async def _record_lockout(context: Context) -> str:
    """Record the lockout as an unfinished step just before corosync gets the new key.

    If the old system may run again, return why the old key must stay instead.
    """
    obstacle = await _runs_again(context)
    if context.must_leave and not obstacle:
        message = (
            "Its old system is locked out by a new corosync key, but the cluster still lists the node. "
            f"Keep that system off, and finish with `provd host replace {context.host.hostname}`."
        )
        await context.mark_unfinished(replace.LOCKED_OUT, message)
    return obstacle


async def _renew_key(context: Context) -> str:
    """Give the online nodes a new corosync key that locks the old system out, and return their names.

    Offline nodes are recorded as an unfinished step. The step is incomplete if corosync does not
    authenticate.
    """
    admin = context.services.admin
    await context.services[MembershipLock].acquire(context.operation)
    cluster = await admin.cluster(context.password, avoid=context.node)
    if obstacle := await _runs_again(context):
        raise CannotInstall(obstacle)
    if offline := ", ".join(cluster.without_node(context.node).offline):
        await context.mark_unfinished(
            SHARE_KEY.name, f"These nodes were offline and need the new corosync key: {offline}."
        )
    online = [node.name for node in cluster.nodes if node.online]
    was_locked_out = context.has_unfinished(replace.LOCKED_OUT)
    failure = None
    try:
        await renew_key(admin, cluster, partial(_record_lockout, context))
    except KeyUnchanged as exc:
        failure = exc
    if failure is not None:
        if not was_locked_out:
            await context.resolve(replace.LOCKED_OUT)
        raise failure
    if not context.must_leave:
        await context.services[MembershipLock].release(context.operation)
    if not await uses_key(admin, avoid=context.node):
        message = (
            "corosync.conf turns authentication off, so no key keeps the old system out: set secauth: on. "
            "That needs a restart of corosync on all nodes, so stop HA first, or it can reset them"
        )
        raise context.incomplete(Event.CLUSTER_KEY_MISSED, message)
    message = f"{', '.join(online)} got a new corosync key: the old system of {context.node} stays out"
    await context.report(Event.CLUSTER_KEY_RENEWED, message)
    return ", ".join(online)


async def _remove(context: Context) -> None:
    """Remove the dead node from the cluster, and protect its old disks from replication.

    `leave_when_offline` lowers the expected votes if that is needed, so the permission is checked here.
    """
    services = context.services
    cluster = await services.admin.cluster(context.password, avoid=context.node)
    if not cluster.quorate and not replacement_of(context).lower_votes:
        raise ClusterFailed("The cluster has lost its quorum.", advice=["Replace the host again."])
    if obstacle := await _runs_again(context):  # Its successor would get an address that is in use.
        raise CannotInstall(obstacle)
    if cluster.quorate:  # Otherwise only the removal makes the jobs writable.
        await keep_old_disks(context)
    await services[ClusterLeave].leave_when_offline(context)
    await keep_old_disks(context)


async def _revoke_keys(context: Context) -> str:
    """Revoke the old system's root SSH key and TLS key in the cluster, and return a summary.

    An SSH key that an online node also uses stays, and the step is reported as incomplete.
    """
    admin = context.services.admin
    cluster = await admin.cluster(context.password, avoid=context.node)
    past = context.store.read(lambda db: replace.of_host(db, context.host_id))
    keys = {replacement.root_key for replacement in past} - {""}
    sharing = []
    for node in (peer for peer in cluster.nodes if peer.online):
        if (own := await _root_key(context, node.name)) in keys:
            keys.remove(own)
            sharing.append(node.name)
    entry = cluster.node(context.node)
    is_back = entry is not None and entry.online  # Then the name belongs to the new system.
    await admin.run(
        commands.revoke_command("" if is_back else context.node, sorted(keys)), avoid=context.node
    )
    if sharing:
        message = f"{', '.join(sharing)} has the same /root/.ssh/id_rsa as the old system: give it a new one"
        raise context.incomplete(Event.CLUSTER_FILES_REMAIN, message)
    return "its root SSH key and its TLS key"


async def _root_key(context: Context, node: str) -> str:
    """Read root's public SSH key from a node, or "" if it has none. Raises `ClusterFailed` on a timeout."""
    with trio.move_on_after(COMMAND_SECONDS):
        async with context.services.admin.open_node(node) as session:
            return (await output_of(session.run, commands.root_key_command())).strip()
    raise ClusterFailed(f"{node} does not answer over SSH")


async def _forget_ceph(context: Context) -> str:
    """Remove the old system's Ceph daemons, except OSDs, from Ceph and ceph.conf, and return their names.

    If that fails, the step is reported as incomplete.
    """
    backup = context.config_backup
    admin = context.services.admin
    kinds = backup.facts.ceph.daemons if backup is not None else ()
    daemons = [kind if "." in kind else f"{kind}.{context.node}" for kind in kinds]
    if not daemons:
        return "there are none"
    try:
        with trio.fail_after(COMMAND_SECONDS):
            await admin.run(commands.forget_ceph_command(daemons), avoid=context.node)
    except (ClusterFailed, trio.TooSlowError) as exc:
        cause = str(exc) or "it did not answer"
        message = f"remove {', '.join(daemons)} from Ceph and from ceph.conf yourself: {cause}"
        raise context.incomplete(Event.CLUSTER_FILES_REMAIN, message) from exc
    return ", ".join(daemons)


async def _share_key(context: Context) -> str:
    """Give the new corosync key to the nodes that missed it, and wait until they are online.

    Return their names. If one fails, the step is reported as incomplete.
    """
    if not context.has_unfinished(SHARE_KEY.name):
        return Idle("all nodes were online")
    admin = context.services.admin
    problems = []
    offline = (await admin.cluster(context.password)).without_node(context.node).offline
    for name in offline:
        try:
            _require_trusted(context, name)
            await catch_up(admin, name)
            await _until_online(context, name)
        except ClusterFailed as exc:
            problems.append(str(exc))
    if problems:
        message = f"start these nodes, then repair {context.node}: {'; '.join(problems)}"
        raise context.incomplete(Event.CLUSTER_KEY_MISSED, message)
    return ", ".join(offline)


def _require_trusted(context: Context, name: str) -> None:
    """Raise `ClusterFailed` unless provd knows the node's SSH host key and is not reinstalling the node.

    The corosync key opens the cluster, so no unknown machine gets it, and none that is being replaced.
    """
    read = context.store.read
    pinned = any(node.name == name and node.ssh_host_keys for node in read(nodes.everyone))
    for host in read(hosts.everyone):
        if host.hostname == name.lower():
            if host.state not in SETTLED or read(partial(config_backup.pinned, host_id=host.id)) is not None:
                raise ClusterFailed(f"{name}: provd has not finished with it")
            pinned = pinned or bool(read(partial(hosts.host_keys, host_id=host.id)))
    if not pinned:
        raise ClusterFailed(
            f"{name}: provd does not know its SSH host key, so copy /etc/corosync to it yourself"
        )


async def _until_online(context: Context, name: str) -> None:
    """Wait until the cluster stops listing the node as offline. Raises `ClusterFailed` after a minute."""
    with trio.move_on_after(ONLINE_SECONDS):
        while True:
            if name not in (await context.services.admin.cluster(context.password, avoid=name)).offline:
                return
            await trio.sleep(POLL_SECONDS)
    raise ClusterFailed(f"{name}: it has the key, but stays offline")


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield sentences on what a cancellation does not undo: the lockout, and the removal of the node."""
    if _has_switched_key(context):
        yield _STAYS_LOCKED_OUT.format(context.node)
    if context.has_left:
        yield f"{context.node} stays removed from the cluster. The configurations of its guests stay."


def with_lockout(context: Context, reason: Reason) -> Reason:
    """Add to the reason of a failure or cancellation that the old system is locked out, if it is."""
    if not context.has_done(RENEW_KEY.name):
        return reason
    return evolve(reason, evidence=[*reason.evidence, _STAYS_LOCKED_OUT.format(context.node)])


CONFIRM_DEAD = Step(
    name="confirm_dead",
    title="Make sure that the old system is off",
    do=_confirm_dead,
    is_irreversible=True,
    undo=Undo(_undo_take_over, 30, is_harmless=True),
    on_cancel=_on_early_cancel,
)
RENEW_KEY = Step(
    name="renew_key",
    title="Give the cluster a new corosync key",
    do=_renew_key,
    on_cancel=_on_cancel,
    prevents_retry=True,
)
REMOVE_DEAD = Step(name=replace.LOCKED_OUT, title="Remove the dead node", do=_remove, prevents_retry=True)
REVOKE_KEYS = Step(
    name="revoke_keys", title="Revoke the keys of the old system", do=_revoke_keys, prevents_retry=True
)
FORGET_CEPH = Step(
    name="forget_ceph",
    title="Remove its old Ceph services",
    do=_forget_ceph,
    when=lambda situation: situation.options.safeguards.ceph,
    prevents_retry=True,
)
SHARE_KEY = Step(name="share_key", title="Give the key to nodes that were offline", do=_share_key)

LOCK_OUT = (RENEW_KEY, REMOVE_DEAD, REVOKE_KEYS, FORGET_CEPH)
"""The key comes first: without it, the old system cannot return while the expected votes are lowered."""
