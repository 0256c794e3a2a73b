"""Waits until the cluster can do without a node, and then offers the installer to its machine."""

from collections.abc import Iterable

from attrs import evolve

from provd.baremetal.boot_steps import offer_installer
from provd.cluster.final_backup.back_up import verify_final_backups
from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.leave.steps import RELEASE, UNDO_RELEASE, release, remove_after_failure
from provd.cluster.way_back import enable
from provd.cluster.way_back.record import observe, own_record, save
from provd.operations.context import Context
from provd.provisioning.preflight.last_check import LastCheck
from provd.store.host_changes import Change


async def _release_for_rebuild(context: Context) -> None:
    """Wait until the node is ok to stop and passes the last checks, and then offer it the installer."""
    services = context.services
    host = context.host
    record = None

    async def also(context: Context) -> None:
        """Check again that the node can be installed, and that its guests' final backups are still valid."""
        nonlocal record
        await services[LastCheck].run(context)
        await verify_final_backups(context)
        record = await observe(context)

    def begin(change: Change) -> None:
        offer_installer(services, change, host, context.operation)
        save(context, record, change)

    await release(context, begin, also)


async def _undo(context: Context) -> None:
    if context.is_answered:
        await remove_after_failure(context)
    elif (record := own_record(context)) is not None:
        await enable.undo(context, record)
    else:
        await context.services[ClusterLeave].undo(context)


def _on_cancel(context: Context) -> Iterable[str]:
    return list(enable.on_cancel(context)) or RELEASE.on_cancel(context)


RELEASE_FOR_REBUILD = evolve(
    RELEASE,
    do=_release_for_rebuild,
    undo=evolve(UNDO_RELEASE, do=_undo, seconds=enable.UNDO_SECONDS + 5),
    on_cancel=_on_cancel,
)
