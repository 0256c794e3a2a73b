"""The step that connects a node to the QDevice again."""

from contextlib import suppress
from functools import partial

from provd.cluster.qdevice import connect
from provd.domain.errors import ClusterFailed, ProfileFailed
from provd.host_os.profile import steps as profile_steps
from provd.host_os.profile.apply import run_profile_steps
from provd.operations.context import Context
from provd.operations.step import Step


async def plan_connection(context: Context) -> None:
    """Add the unfinished step `CONNECT_QDEVICE` for a new node, unless its cluster has no QDevice."""
    with suppress(ProfileFailed):  # The step reports that it cannot check this.
        if not await connect.is_configured(context.run):
            return
    await context.include(CONNECT_QDEVICE.name)
    await context.mark_unfinished(
        CONNECT_QDEVICE.name, "It does not get the vote of the QDevice, so no other node may fail."
    )


async def _export(context: Context) -> str:
    """Return the QDevice certificates of another node. Raises `ProfileFailed`."""
    try:
        return (await context.services.admin.run(connect.export_command(), avoid=context.node)).stdout
    except ClusterFailed as exc:
        raise ProfileFailed(f"its certificate could not be copied from another node: {exc}") from exc


async def _connect(context: Context) -> str:
    """Connect the node to the cluster's QDevice, with the certificates of another node."""
    step = profile_steps.SetupStep(
        title="QDevice",
        take=partial(connect.connect, export=partial(_export, context)),
        advice="Check `pvecm status` and `journalctl -u corosync-qdevice` on the host",
        seconds=900,
    )
    return await run_profile_steps(context, context.run, [step])


CONNECT_QDEVICE = Step(
    name="connect_qdevice",
    title="Connect to the QDevice",
    do=_connect,
    when=lambda situation: (
        situation.joins and (situation.options.qdevice or "connect_qdevice" in situation.unfinished)
    ),
)
