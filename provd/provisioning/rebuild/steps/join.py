"""Lets a new system into the cluster, one host at a time. The first host of a new cluster creates it."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from datetime import timedelta
from functools import partial

import trio

from provd.baremetal.boot_steps import NEW_SYSTEM_STEPS
from provd.baremetal.progress.deadlines import HostDeadlines
from provd.cluster.create.create import ClusterCreation
from provd.cluster.drain.steps import END_MAINTENANCE, MAINTENANCE
from provd.cluster.guests.autostart import mark_start_unfinished
from provd.cluster.join.join import REMOVAL_SECONDS, ClusterJoin, was_added
from provd.cluster.join.rules import membership_problem
from provd.cluster.join.weighted_votes import RESTORE_VOTES, mark_votes_unfinished
from provd.cluster.last_node.revival import is_first_node, revival_of
from provd.cluster.last_node.steps import LastNodeRestore
from provd.cluster.leave.steps import LEAVE_OFFLINE
from provd.cluster.qdevice.steps import plan_connection
from provd.cluster.replication.steps import keep_old_disks
from provd.config.provisioning import NewMachines
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed, DeadlinePassed, Incomplete, JoinFailed, ProvdError
from provd.domain.hosts import HostId, IPAddress
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.domain.steps import Idle
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import duration
from provd.host_os.profile.apply import HostProfiles
from provd.host_os.restore.operation_plan import restore_plan
from provd.operations.context import Context
from provd.operations.step import Situation, Step, Undo
from provd.provisioning.rebuild.options import is_last_node, is_only_node
from provd.proxmox.commands import join
from provd.proxmox.ssh.host import HostSsh
from provd.proxmox.ssh.temporary_key import KEY_LIVES
from provd.store import activity, operations, steps, unfinished_steps
from provd.store.baremetal import identities
from provd.store.database import Db, now
from provd.store.recovery import move, replace
from provd.system.ssh.ssh_client import AuthRefused

JOIN_TIME = timedelta(hours=4)
"""The last part of the temporary SSH key's lifetime, which is reserved for the join.

An operator has to confirm the machine before it begins.
"""

HOST_SECONDS = 10.0
"""Time limit for undoing something on the host. To undo a join takes 3 s."""

MARK_AS_READY = "Press “Mark as ready” on its page, or run `provd host repair HOST --mark-ready`."
"""The next step for an added host that has failed after its join."""

_MAY_HAVE_CLUSTER = (
    "{host} may already have the cluster's configuration. To go on, switch it off and replace it again"
)


async def _confirm(context: Context) -> str:
    """Wait until an operator confirms a new machine, unless it is known or new machines are trusted.

    Anyone can have the host's MAC address, and the next steps give the machine secrets. Raises
    `DeadlinePassed` when only `JOIN_TIME` is left of the temporary key's lifetime.
    """
    app_state = context.app_state
    host_id = context.host_id
    identity = app_state.store.read(lambda db: identities.get(db, host_id))
    if identity.established or context.services.config.identity is not NewMachines.CONFIRM:
        return (
            Idle("it is known") if identity.established else "skipped: the configuration trusts new machines"
        )
    if identity.undecided is not None:
        await context.report(
            Event.HOST_MACHINE_NEW,
            f"waiting for confirmation of this machine: {identity.undecided.described}. Confirm it on "
            f"the dashboard, or with `provd machine confirm {identity.undecided.key}`. A rebuild with "
            "`trust_first_machine` does not wait here",
            Level.WARNING,
        )
    remaining = (context.services.keys.expiry(context) or now()) - JOIN_TIME - now()
    with trio.move_on_after(max(0.0, remaining.total_seconds())):
        await app_state.found(host_id, lambda db: identities.get(db, host_id).established or None)
        return "an operator has confirmed it"
    raise DeadlinePassed(
        f"Nobody confirmed the machine within {duration((KEY_LIVES - JOIN_TIME).total_seconds())}.",
        advice=["Rebuild the host and confirm the machine, or enter its serial number at registration."],
    )


def _joiner(context: Context) -> ClusterCreation | ClusterJoin | LastNodeRestore:
    """Return what gets the host into a cluster: by restoring it as its last node, creating it or joining it.

    Raises `JoinFailed` if the host is no longer configured to join one.
    """
    services = context.services
    if not services.access.joins(context.host):
        raise JoinFailed(f"{context.operation.hostname} is no longer configured to join a cluster")
    if (revival := revival_of(context)) is not None:
        return LastNodeRestore(revival)
    return services[ClusterCreation] if services.access.creates(context.host) else services[ClusterJoin]


async def _wait_to_join(context: Context) -> None:
    """Wait for the lock that lets one host join at a time, and protect the host's disks from replication.

    For a replaced node, or one whose jobs provd will enable, it removes those that endanger newer data.
    """
    joiner = _joiner(context)
    await joiner.acquire_lock(context := await context.with_password())
    was_replaced = context.store.read(lambda db: replace.of_host(db, context.host_id))
    if isinstance(joiner, ClusterJoin) and (
        was_replaced or context.has_unfinished(unfinished_steps.RESUME_REPLICATION)
    ):
        await keep_old_disks(context)


async def _join(context: Context) -> None:
    """Join the host to the cluster, or create or restore the cluster on it, within the join's deadline.

    It marks the votes and the start of the guests as unfinished steps, and resolves those that waited for the
    join.
    """
    context = await context.with_password()
    joiner = _joiner(context)
    if isinstance(joiner, ClusterJoin):
        await mark_votes_unfinished(context)
    with join_deadline(context):
        await joiner.run(context, context.ssh, await _links(context))
    await mark_start_unfinished(context)
    for unfinished_step in (move.WAITS, replace.LOCKED_OUT, LEAVE_OFFLINE.name):
        if context.has_unfinished(unfinished_step):
            await context.resolve(unfinished_step)


async def _finish(context: Context) -> None:
    """Clean up on the host after its join, and plan the steps for the QDevice and HA maintenance if needed.

    A join from an earlier attempt is verified first. The host deletes what could undo its join, so the join
    must be recorded before.
    """
    services = context.services
    if not context.has_done(JOIN.name):  # It has joined in an earlier attempt.
        await _verify_again(await context.with_password())
    if is_first_node(context):
        return
    with join_deadline(context), suppress(AuthRefused):  # See `ClusterJoin.run`.
        await context.run(join.finish_command(context.node))
        await plan_connection(context)
    with suppress(ClusterFailed):  # A removed node with this name may have been in maintenance.
        if await services.admin.is_in_maintenance(context.node, context.password):
            await MAINTENANCE.take(context, {context.node: ""})
            await context.include(END_MAINTENANCE.name)


async def _links(context: Context) -> Sequence[IPAddress]:
    """Return the corosync addresses that the operator has chosen, or else those that the node had before."""
    chosen = await context.services[HostProfiles].links(context, context.ssh)
    with suppress(Incomplete):  # An earlier step has reported that the backup cannot be read.
        if not chosen and (plan := await restore_plan(context)) is not None:
            return plan.links(context.membership.links)
    return chosen


async def _verify_again(context: Context) -> None:
    """Raise `JoinFailed` if a host that joined in an earlier attempt is not a working node any more."""
    services = context.services
    name = context.operation.hostname
    avoid = "" if is_first_node(context) else name
    cluster = await services.admin.cluster(context.password, avoid=avoid)
    if problem := membership_problem(cluster, name, context.ssh.address):
        raise JoinFailed(f"{name} had joined, but now {problem}", advice=["If it was removed, rebuild it."])


@contextmanager
def join_deadline(context: Context) -> Iterator[None]:
    """Limit the body to the deadline of the state `JOINING`. A timeout names what provd saw last."""
    try:
        with context.services[HostDeadlines].deadline(context.host_id, State.JOINING):
            yield
    except DeadlinePassed as exc:
        last = context.store.read(lambda db: activity.last_row_before_end(db, context.operation.id))
        seen = [f"seen last: {line.message}" for line in last]
        raise DeadlinePassed(exc.reason.cause, evidence=seen, advice=exc.reason.advice) from exc


def has_joined(db: Db, host_id: HostId) -> bool:
    """Whether the host's latest system has joined the cluster, even if its operation has then failed."""
    return JOIN.name in steps.done_since(db, host_id, *NEW_SYSTEM_STEPS)


def cannot_be_added_again(db: Db, host_id: HostId) -> bool:
    """Whether the host's last operation is an addition that has already joined it to the cluster."""
    return operations.last_kind(db, host_id) is Kind.ADD and has_joined(db, host_id)


def _is_start_recorded(context: Context) -> bool:
    """Whether provd knows that it has begun to change the host for its join, so that it may undo that.

    False does not mean that nothing happened: provd backs itself up right before a join, and may have been
    restored from that backup. The host can be a working node by then, which an undo would take out of its
    cluster. The first node of a cluster has no such record.
    """
    return is_first_node(context) or was_added(context)


async def _undo(context: Context) -> str:
    """Undo an incomplete join on the host and remove its entry from the cluster. Return what remains.

    A host that has joined stays in the cluster.
    """
    hostname = context.operation.hostname
    remains = []
    if context.has_done(JOIN.name):
        return f"{hostname} has joined, and stays in the cluster"
    if _is_start_recorded(context) and (problem := await run_once(context, join.undo_command())):
        remains.append(
            f"the join could not be undone on {hostname}, which may still have the cluster's key in "
            f"/etc/corosync/authkey: {problem}"
        )
    if revival_of(context) is not None:
        remains.append(_MAY_HAVE_CLUSTER.format(host=hostname))
    elif not is_first_node(context):
        # Only the host can show that an old record of a half-done join is still true.
        may_have_joined = bool(remains) and context.was_paused
        remains.append(
            await context.services[ClusterJoin].remove_entry(context, may_have_joined=may_have_joined)
        )
        # A backup of provd from before the join does not list the votes yet.
        await (mark_votes_unfinished(context) if remains[-1] else context.resolve(RESTORE_VOTES.name))
    return ". ".join(filter(None, remains))


def _if_skipped(context: Context) -> str:
    """Return the manual clean-up advice for when the undo of the join is skipped. Empty if none is needed."""
    if context.has_done(JOIN.name) or is_first_node(context):
        return ""
    return (
        f"The cluster may list {context.node}. If it has not joined, switch it off, and run "
        f"`pvecm delnode {context.node}` on another node."
    )


async def run_once(context: Context, command: str, ssh: HostSsh | None = None) -> str:
    """Try a clean-up command once over SSH on the new system. Return why it failed, or an empty text."""
    try:
        with trio.fail_after(HOST_SECONDS):
            async with (ssh or context.ssh).open() as session:
                done = await session.run(command)
    except (ProvdError, trio.TooSlowError) as exc:
        return str(exc) or "it does not answer"
    return (one_line(done.stderr) or f"exit status {done.exit_status}") if done.exit_status else ""


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield the sentence that says what a cancellation does to the host's membership in the cluster."""
    host = context.operation.hostname
    if context.has_done(JOIN.name):
        yield f"{host} stays in the cluster."
    elif revival_of(context) is not None:
        yield f"{_MAY_HAVE_CLUSTER.format(host=host)}."
    elif context.operation.paused and not _is_start_recorded(context):
        yield f"If {host} has joined meanwhile, it stays in the cluster."
    elif context.membership.keep_entry:
        yield f"The cluster keeps the entry of {context.node} as an offline node."
    elif context.was_paused:
        yield f"provd removes {host} from the cluster only if it can undo the join on {host} itself."
    else:
        yield f"provd removes {host} from the cluster again. If that is impossible, the log has the commands."


def _if_alone(title: str, if_new: str, situation: Situation) -> str:
    """Return `title` if the host comes back as the only node, or `if_new` if it is a new standalone node."""
    is_alone = is_only_node(situation) or is_last_node(situation) or situation.continues_revival
    return title if is_alone else if_new if situation.is_single_node else ""


CONFIRM = Step(
    name="confirm", title="Verify the machine's identity", do=_confirm, when=lambda situation: situation.joins
)
WAIT_TO_JOIN = Step(
    name="wait_to_join",
    title="Wait until the cluster is ready",
    other_title=partial(_if_alone, "Wait for other operations", "Wait for other operations"),
    do=_wait_to_join,
    when=CONFIRM.when,
)
JOIN = Step(
    name="join",
    title="Join the cluster",
    other_title=partial(_if_alone, "Restore the Proxmox VE configuration", "Connect provd to the node"),
    do=_join,
    is_irreversible=True,
    when=CONFIRM.when,
    undo=Undo(_undo, HOST_SECONDS + REMOVAL_SECONDS + 2, if_skipped=_if_skipped),
    on_cancel=_on_cancel,
)
FINISH_JOIN = Step(
    name="finish_join",
    title="Clean up after the join",
    other_title=partial(_if_alone, "Finish the restore", "Finish the connection"),
    do=_finish,
    keeps_login=True,
    when=CONFIRM.when,
)
