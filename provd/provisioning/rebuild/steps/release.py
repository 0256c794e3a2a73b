"""Waits until the cluster can do without a node, and then offers the installer to its machine."""

from collections.abc import Iterable

from attrs import evolve

from provd.baremetal.boot_steps import offer_installer
from provd.cluster.final_backup.back_up import verify_final_backups
from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.leave.steps import RELEASE, REMOVAL_SECONDS, UNDO_RELEASE, release, remove_after_failure
from provd.cluster.way_back.record import Observed, observe, own_record
from provd.operations.context import Context
from provd.provisioning.preflight.last_check import LastCheck
from provd.store.host_changes import Change


async def _release_for_rebuild(context: Context) -> None:
    """Wait until the node is ok to stop and passes the last checks, and then offer it the installer."""
    services = context.services
    host = context.host
    observed = Observed()

    async def also(context: Context) -> None:
        """Check again that the node can be installed, and that its guests' final backups are still valid."""
        nonlocal observed
        await services[LastCheck].run(context)
        await verify_final_backups(context)
        observed = await observe(context)

    def begin(change: Change) -> None:
        offer_installer(services, change, host, context.operation)
        observed.save(context, change)

    await release(context, begin, also)


async def _undo(context: Context) -> None:
    if context.is_answered:
        await remove_after_failure(context)
    elif own_record(context) is None:  # Otherwise it has a hold.
        await context.services[ClusterLeave].undo(context)


def _on_cancel(context: Context) -> Iterable[str]:
    return () if own_record(context) else RELEASE.on_cancel(context)


RELEASE_FOR_REBUILD = evolve(
    RELEASE,
    do=_release_for_rebuild,
    undo=evolve(UNDO_RELEASE, do=_undo, seconds=REMOVAL_SECONDS + 15),
    on_cancel=_on_cancel,
)
