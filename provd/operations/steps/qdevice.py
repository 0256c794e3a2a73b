"""Lets the QDevice stand in for a member that is away, and connects the member to it again."""

from contextlib import suppress
from functools import partial

from provd.cluster.status.qdevice import parse_ids, without_vote
from provd.domain.errors import ClusterFailed, ProfileFailed
from provd.operations.steps.context import Context
from provd.operations.steps.step import Step
from provd.profile import qdevice
from provd.profile import steps as profile_steps
from provd.profile.apply import take_steps


async def qdevice_obstacle(context: Context) -> str | None:
    if not context.plans(CONNECT_QDEVICE.name) or context.services.admin.key is None:
        return None
    return None if "qdevice" in context.safeguards.overridden else await missing_votes(context)


async def missing_votes(context: Context) -> str | None:
    """Names the members that would lack the vote of the QDevice. Raises `ClusterFailed`."""
    admin, node = context.services.admin, context.node
    said = (await admin.run(qdevice.voters_command(), avoid=node)).stdout
    if qdevice.NO_QDEVICE in said:
        return None
    others = (await admin.cluster(context.password, avoid=node)).without_node(node)
    if names := ", ".join(without_vote(others, parse_ids(said))):
        return f"the QDevice does not vote for {names}: check corosync-qdevice there, and its server"
    return None


async def plan_connection(context: Context) -> None:
    """For a new member: add `CONNECT_QDEVICE` to the operation, unless its cluster has no QDevice."""
    with suppress(ProfileFailed):  # The step reports that it cannot look.
        if not await qdevice.is_configured(context.run):
            return
    await context.include(CONNECT_QDEVICE.name)
    await context.owe(
        CONNECT_QDEVICE.name, "It does not get the vote of the QDevice, so no other member may fail."
    )


async def _export(context: Context) -> str:
    try:
        return (await context.services.admin.run(qdevice.export_command(), avoid=context.node)).stdout
    except ClusterFailed as exc:
        raise ProfileFailed(f"its certificate could not be copied from another member: {exc}") from exc


async def _connect(context: Context) -> str:
    step = profile_steps.Step(
        title="QDevice",
        take=partial(qdevice.connect, export=partial(_export, context)),
        advice="Check `pvecm status` and `journalctl -u corosync-qdevice` on the host",
        seconds=900,
    )
    return await take_steps(context, context.run, [step])


CONNECT_QDEVICE = Step(
    name="connect_qdevice",
    title="Connect to the QDevice",
    do=_connect,
    when=lambda it: it.joins and (it.options.qdevice or "connect_qdevice" in it.owed),
)
