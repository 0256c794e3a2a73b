"""Gives a node that has joined with one vote its other votes. `votes_to_join` has the reason."""

from contextlib import AsyncExitStack
from functools import partial

from provd.cluster.membership_lock import MembershipLock
from provd.domain.errors import ClusterFailed, ProfileFailed
from provd.domain.hosts import HostId
from provd.domain.operations import Kind
from provd.domain.text.wording import listed
from provd.host_os.profile import steps as profile_steps
from provd.host_os.profile.apply import run_profile_steps
from provd.host_os.scripts import Run
from provd.operations.context import Context
from provd.operations.step import Step
from provd.proxmox.commands.join import change_votes_command
from provd.store import unfinished_steps
from provd.store.database import Db
from provd.store.host_os import config_backup

NAME = "restore_votes"


async def mark_votes_unfinished(context: Context) -> None:
    """List the votes as an unfinished step, if the host is about to join with fewer than it had."""
    membership = context.membership
    if membership.votes_to_join < membership.votes:
        await context.include(NAME)
        await context.mark_unfinished(
            NAME, f"It has not got its {membership.votes} votes in the cluster back yet."
        )


def own_votes(db: Db, host_id: HostId, present: int) -> int:
    """Return the votes that a node should have, if the cluster lists it with `present`.

    That is the number in its configuration backup while restoring them is an unfinished step.
    """
    pinned = config_backup.pinned(db, host_id)
    is_pending = present == 1 and NAME in unfinished_steps.steps(db, host_id)
    return pinned.facts.membership.votes if pinned is not None and is_pending else present


async def _raise_votes(context: Context, run: Run) -> str:
    """Raise the node's votes in corosync.conf from one to its former number. Raises `ProfileFailed`.

    It refuses while the expected votes are lowered: each change of corosync.conf ends that, which would take
    the quorum.
    """
    try:
        cluster = await context.services.admin.cluster(context.password)
    except ClusterFailed as exc:
        raise ProfileFailed(f"provd cannot read the cluster: {exc}") from exc
    if cluster.has_lowered_votes:
        raise ProfileFailed(f"the expected votes are lowered while {listed(cluster.offline)} cannot vote")
    done = await run(change_votes_command(context.node, old=1, new=context.membership.votes))
    if done.exit_status != 0:
        raise ProfileFailed(f"corosync.conf was not changed: {done.last_lines}")
    return f"{context.node} has {done.stdout.strip()} votes"


async def _restore(context: Context) -> str:
    """Give the node its former votes back, under the membership lock.

    A repair takes the lock only for this step. A join has it already, and keeps it.
    """
    lock = context.services[MembershipLock]
    context = await context.with_password()
    step = profile_steps.SetupStep(
        title="votes",
        take=partial(_raise_votes, context),
        advice="When all nodes are online, repair the host",
    )
    await lock.acquire(context.operation)
    async with AsyncExitStack() as stack:
        if context.operation.kind is Kind.REPAIR:
            stack.push_async_callback(lock.release, context.operation)
        return await run_profile_steps(context, context.run, [step])


RESTORE_VOTES = Step(
    name=NAME,
    title="Restore its votes",
    do=_restore,
    when=lambda situation: situation.joins and NAME in situation.unfinished,
    keeps_login=True,
    restores=True,
)
