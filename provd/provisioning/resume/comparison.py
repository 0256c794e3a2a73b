"""Compares an operation with the cluster before it goes on: another provd may have continued it."""

from contextlib import suppress
from datetime import timedelta

import trio

from provd.cluster.dead_node.power_check import OldMachines
from provd.cluster.ok_to_stop.late_guests import require_no_new_guests
from provd.domain.cluster.baseline import Drift, drift
from provd.domain.cluster.cluster import Cluster
from provd.domain.errors import CannotInstall, ClusterFailed, Conflict, DeadlinePassed, SshFailed
from provd.domain.lifecycle import ANSWERED
from provd.domain.operations import BUILDS, Kind
from provd.operations.context import Context
from provd.provisioning.rebuild.steps.join import HOST_SECONDS, JOIN
from provd.provisioning.rebuild.steps.temporary_key import REMOVE_KEY
from provd.store import steps
from provd.store.baremetal import wipes
from provd.store.cluster import baselines, node_machines
from provd.store.database import now
from provd.store.host_os import config_backup
from provd.system.ssh.ssh_client import AuthRefused

SECONDS = 40.0
"""The time limit for reading the cluster: enough to give up on one node that hangs, and to query the next."""
SAVED_FOR = timedelta(days=1)
"""How long the configuration backup of a rebuild counts as current for a system that still runs."""

_TAKE_THE_MACHINE = BUILDS | {Kind.DECOMMISSION, Kind.WIPE, Kind.INSPECTION, Kind.MOVE}
"""The kinds of operations that act on the machine itself.

The others work through the cluster, and each of their steps checks it first.
"""


async def read_cluster(context: Context) -> Cluster:
    """Read the cluster's current state, with the certificates of its nodes.

    Raises `ClusterFailed`, also if the node that answers has no quorum and can have missed a change.
    """
    with trio.move_on_after(SECONDS):
        cluster = await context.services.admin.cluster(
            context.password, avoid=context.avoided_node, certificates=True
        )
        if not cluster.quorate and (cluster.is_frozen or cluster.without_node(context.node).offline):
            raise ClusterFailed("no node with quorum responds")
        return cluster
    raise ClusterFailed(f"no response within {SECONDS:.0f} s")


async def require_current(context: Context) -> None:
    """Check that a paused operation still fits the cluster, before it resumes.

    Raises `Conflict` if it would harm what its host is today, or if that is unknown.
    """
    operation = context.operation
    read = context.store.read
    if operation.kind not in _TAKE_THE_MACHINE or not context.services.access.exists:
        return
    if context.host.state in ANSWERED and not context.must_leave:
        await _require_not_joined(context)
        return
    if (wipe := read(lambda db: wipes.find(db, operation.id))) is not None and wipe.ordered_at is not None:
        return
    try:
        await _compare(context, await read_cluster(context))
    except ClusterFailed as exc:
        remedy = "Resume it when `provd cluster check` succeeds."
        if context.password is None and context.services.passwords.is_asked_for:
            remedy = f"Enter the root password with `provd operation password {operation.id}`, and resume it."
        raise Conflict(
            f"provd cannot check whether {context.node} has joined the cluster since: {exc}.",
            advice=[remedy, f"Or run {_cancel_command(context)}, and start it again with new checks."],
        ) from exc


async def _compare(context: Context, cluster: Cluster) -> None:
    """Raise `Conflict` if the node has changed in a way that the operation's record does not show.

    It may have joined or left the cluster, be online unexpectedly, have an outdated configuration backup or
    new guests, or its machine may have become another node.
    """
    operation = context.operation
    node = context.node
    read = context.store.read
    admin = context.services.admin
    entry = cluster.node(node)
    baseline = read(lambda db: baselines.of(db, operation.id))
    is_reinstalled = entry is not None and await admin.is_reinstalled(entry, baseline)
    change = drift(baseline, context.departure, entry, is_reinstalled=is_reinstalled)
    if change is Drift.JOINED:
        raise _has_joined(context)
    if change is Drift.LEFT and operation.kind is not Kind.REPLACE:  # That also replaces a removed node.
        raise _start_again(context, f"{node} has left the cluster, which this {operation.noun} does not know")
    if entry is not None and entry.online:
        if operation.kind is Kind.REPLACE or context.departure is None:
            raise Conflict(f"{node} is online in the cluster.", advice=[f"Run {_cancel_command(context)}."])
        saved = read(lambda db: config_backup.taken_by(db, operation.id))
        if saved is not None and saved.has_archive and abs(now() - saved.taken_at) > SAVED_FOR:
            raise _start_again(
                context, f"{node} has run on since {saved.taken_at:%Y-%m-%d}, when it was saved"
            )
    await context.services[OldMachines].node_machines.learn(cluster, context.password, quickly=True)
    host = context.host
    other = read(lambda db: node_machines.of_host(db, host))
    if (
        other is not None
        and other.certain
        and not other.cluster_node.former
        and not other.cluster_node.is_called(node)
    ):
        raise Conflict(
            f"The machine of {node} is now {other.cluster_node}.", advice=[f"Run {_cancel_command(context)}."]
        )
    try:
        await require_no_new_guests(admin, context)
    except CannotInstall as exc:
        raise _start_again(context, exc.reason.cause.rstrip(".")) from exc


async def _require_not_joined(context: Context) -> None:
    """Raise `Conflict` if the node is online in the cluster while steps that would change it are still ahead.

    The steps before the join overwrite files and reboot. They erase nothing, so an unreachable cluster does
    not stop them.
    """
    rows = context.store.read(lambda db: steps.of(db, context.operation.id))
    ahead = {row.name for row in rows if not row.started}
    needs_key = REMOVE_KEY.name in ahead and context.config_backup is not None
    if JOIN.name in ahead or (needs_key and await _refuses_temporary_key(context)):
        with suppress(ClusterFailed):
            if (entry := (await read_cluster(context)).node(context.node)) is not None and entry.online:
                raise _has_joined(context)


async def _refuses_temporary_key(context: Context) -> bool:
    """Whether the new system rejects the operation's temporary SSH key.

    Then the steps that restore its configuration have run since, or can no longer run. False if the system
    does not answer.
    """
    with trio.move_on_after(HOST_SECONDS), suppress(SshFailed):
        try:
            async with context.ssh.open():
                return False
        except AuthRefused, DeadlinePassed:
            return True
    return False


def _has_joined(context: Context) -> Conflict:
    """Build the error for a node that has joined the cluster since the operation began."""
    return Conflict(
        f"{context.node} has joined the cluster since this {context.operation.noun} began. "
        "provd leaves it alone.",
        advice=[
            f"Run {_cancel_command(context)}.",
            "If the host is failed then, press “Mark as ready” on its page.",
            f"To accept its new SSH host key, run `provd cluster forget {context.node}`.",
        ],
    )


def _start_again(context: Context, why: str) -> Conflict:
    return Conflict(f"{why}.", advice=[f"Run {_cancel_command(context)}, and start it again."])


def _cancel_command(context: Context) -> str:
    return f"`provd operation cancel {context.operation.id}`"
