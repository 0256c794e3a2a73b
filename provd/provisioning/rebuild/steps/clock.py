"""Gives a new system the cluster's time, and lets its temporary SSH key expire by that time."""

from contextlib import suppress
from datetime import timedelta
from functools import partial

import trio

from provd.cluster.last_node.revival import is_first_node
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed, ProfileFailed, SshFailed
from provd.domain.text.wording import duration
from provd.host_os import clock
from provd.host_os.scripts import cause
from provd.operations.context import Context
from provd.operations.step import Step
from provd.proxmox.ssh.temporary_key import add_key_command
from provd.store.database import now

STEP_SECONDS = 180.0
PER_NODE_SECONDS = 30.0


async def _node_time(context: Context) -> int:
    """Return the time of another node of the cluster, in seconds since 1970."""
    with trio.fail_after(PER_NODE_SECONDS):
        return clock.parse_time((await context.services.admin.run(clock.TIME, avoid=context.node)).stdout)


async def _own_time(difference: timedelta) -> int:
    """Return the time of provd's own machine plus `difference`, in seconds since 1970."""
    await trio.lowlevel.checkpoint()
    return int((now() + difference).timestamp())


async def _correct(context: Context) -> str:
    """Set the clock from the cluster, or else from provd, and return how wrong it was.

    provd's own clock only moves it forward, because that can be behind: a Raspberry Pi without the internet
    resumes where it has stopped. Raises `ProfileFailed`.
    """
    services = context.services
    difference = None
    if services.access.joins(context.host) and not is_first_node(context):
        with suppress(ClusterFailed, SshFailed, trio.TooSlowError):
            return await clock.set_clock(context.run, partial(_node_time, context), may_go_back=True)
        difference = await services.admin.clock_difference()  # That needs no SSH key.
    reference = partial(_own_time, difference or timedelta())
    return await clock.set_clock(context.run, reference, may_go_back=difference is not None)


async def difference_from_cluster(context: Context) -> list[str]:
    """Return a sentence if the host's clock differs from another node's. That needs the SSH key.

    A host of a new cluster gets its time before the cluster exists, and a time server can disagree with it.
    """
    if context.services.admin.key is None:
        return []
    try:
        ahead = await clock.seconds_ahead(context.run, partial(_node_time, context))
    except (ClusterFailed, ProfileFailed, trio.TooSlowError) as exc:
        return [f"provd could not compare the clock of {context.node}: {str(exc) or 'no response in time'}."]
    if not ahead:
        return []
    return [
        f"The clock of {context.node} differs from the cluster's by {duration(abs(ahead))}. "
        "Check each node with `timedatectl`."
    ]


async def _limit_key(context: Context) -> None:
    """Let the host accept the temporary key for just as long as provd expects. Raises `ProfileFailed`."""
    ssh = context.ssh
    if ssh.key_expires is not None:
        at = now()
        if (done := await context.run(add_key_command(ssh.key, at, ssh.key_expires - at))).exit_status != 0:
            raise ProfileFailed(f"provd could not limit the life of its temporary SSH key: {cause(done)}")


async def _set_clock(context: Context) -> str:
    """Set the new system's clock, and return a warning if it may still be wrong."""
    try:
        with trio.fail_after(STEP_SECONDS):
            if error := await _correct(context):
                await context.report(Event.PROFILE_APPLIED, f"set the time on {context.node}: {error}")
            await _limit_key(context)
    except (ProfileFailed, trio.TooSlowError) as exc:
        why = str(exc) or f"it did not answer within {duration(STEP_SECONDS)}"
        message = f"Check the clock of {context.node} with `timedatectl`: {why}."
        await context.report(Event.PROFILE_FAILED, message, Level.WARNING)
        return message
    return ""


SET_CLOCK = Step(name="clock", title="Check its clock", do=_set_clock, keeps_login=True, warns=True)
