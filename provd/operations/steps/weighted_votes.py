"""Gives a node that has joined with one vote its other votes. `votes_to_join` has the reason."""

from functools import partial

from provd.cluster.join.commands import change_votes_command
from provd.domain.errors import ProfileFailed
from provd.domain.hosts import HostId
from provd.operations.steps.context import Context
from provd.operations.steps.step import Step
from provd.profile import steps as profile_steps
from provd.profile.apply import take_steps
from provd.profile.scripts import Run
from provd.store import leftovers
from provd.store.cluster import snapshots
from provd.store.database import Db

NAME = "restore_votes"


async def owe_votes(context: Context) -> None:
    """List the votes as an unfinished step, if the host is about to join with fewer than it had."""
    membership = context.membership
    if membership.votes_to_join < membership.votes:
        await context.include(NAME)
        await context.owe(NAME, f"It has 1 vote in the cluster instead of {membership.votes}.")


def own_votes(db: Db, host_id: HostId, listed: int) -> int:
    """Return the votes that a node has to get back, if the cluster now lists it with `listed`."""
    pinned = snapshots.pinned(db, host_id)
    is_owed = listed == 1 and NAME in leftovers.steps(db, host_id)
    return pinned.facts.membership.votes if pinned is not None and is_owed else listed


async def _raise(node: str, votes: int, run: Run) -> str:
    done = await run(change_votes_command(node, old=1, new=votes))
    if done.exit_status != 0:
        raise ProfileFailed(f"corosync.conf was not changed: {done.last_lines}")
    return f"{node} has {done.stdout.strip()} votes"


async def _restore(context: Context) -> str:
    step = profile_steps.Step(
        title="votes",
        take=partial(_raise, context.node, context.membership.votes),
        advice="Check that `pvecm status` on the host shows a quorum, and repair the host",
    )
    return await take_steps(context, context.run, [step])


RESTORE_VOTES = Step(
    name=NAME,
    title="Restore its votes",
    do=_restore,
    when=lambda situation: situation.joins and NAME in situation.owed,
    keeps_login=True,
    restores=True,
)
