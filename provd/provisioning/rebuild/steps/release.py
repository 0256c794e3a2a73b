"""Waits until the cluster can do without a node, and then offers the installer to its machine."""

from attrs import evolve

from provd.baremetal.boot_steps import offer_installer
from provd.cluster.final_backup.back_up import verify_final_backups
from provd.cluster.leave.steps import RELEASE, release
from provd.operations.context import Context
from provd.provisioning.preflight.last_check import LastCheck


async def _release_for_rebuild(context: Context) -> None:
    """Wait until the node is ok to stop and passes the last checks, and then offer it the installer."""
    services, host = context.services, context.host

    async def also(context: Context) -> None:
        """Check again that the node can be installed, and that its guests' final backups are still valid."""
        await services[LastCheck].run(context)
        await verify_final_backups(context)

    await release(
        context,
        lambda change: offer_installer(services, change, host, context.operation),
        also,
    )


RELEASE_FOR_REBUILD = evolve(RELEASE, do=_release_for_rebuild)
