"""Lists all kinds of operations, and the rules that they share, for the engine in `provd.operations`."""

from collections.abc import Mapping

from provd.baremetal.boot_steps import NEW_SYSTEM_STEPS
from provd.baremetal.progress.failures import RETRY
from provd.cluster.leave.leave import ClusterLeave
from provd.domain.operations import Kind
from provd.operations.context import Context
from provd.operations.definition import Definition
from provd.operations.registry import Registry
from provd.provisioning.inspection import operation as inspection
from provd.provisioning.manual_install import operation as manual_install
from provd.provisioning.rebuild import operation as rebuild
from provd.provisioning.rebuild import rejoin
from provd.provisioning.rebuild.steps.temporary_key import can_retry
from provd.provisioning.remove import operation as removal
from provd.provisioning.resume.catch_up import record_departure, record_moved_guests, record_stopped_ceph
from provd.provisioning.resume.comparison import require_current
from provd.provisioning.selftest import operation as selftest
from provd.provisioning.wipe import operation as wipe
from provd.recovery.failback import operation as failback
from provd.recovery.move import operation as move
from provd.recovery.repair import operation as repair
from provd.recovery.replace import operation as replace
from provd.recovery.rescue import operation as rescue
from provd.rehearsal import operation as rehearsal
from provd.updates import operation as update

KINDS: Mapping[Kind, Definition] = {
    Kind.REBUILD: rebuild.REBUILD,
    Kind.ADD: manual_install.ADD,
    Kind.MOVE: move.MOVE,
    Kind.REJOIN: rejoin.REJOIN,
    Kind.REPLACE: replace.REPLACE,
    Kind.DECOMMISSION: removal.DECOMMISSION,
    Kind.WIPE: wipe.WIPE,
    Kind.INSPECTION: inspection.INSPECTION,
    Kind.PROFILE: repair.PROFILE,
    Kind.REPAIR: repair.REPAIR,
    Kind.RESCUE: rescue.RESCUE,
    Kind.FAILBACK: failback.FAILBACK,
    Kind.SELFTEST: selftest.SELFTEST,
    Kind.REHEARSAL: rehearsal.REHEARSAL,
    Kind.UPDATE: update.UPDATE,
    Kind.REBOOT: update.REBOOT,
    Kind.MAINTENANCE: update.MAINTENANCE,
    Kind.END_MAINTENANCE: update.END_MAINTENANCE,
}


async def _before_resume(context: Context) -> None:
    """Verify that a paused operation may go on, and record which of its guests have moved.

    Raises `Conflict` if it would harm its host as that is today, or if provd cannot tell.
    """
    await require_current(context)
    await record_moved_guests(context)


async def _before_cancel(context: Context) -> None:
    """Before a paused operation is cancelled, record what it may have done to guests, Ceph and node."""
    await record_moved_guests(context)
    await record_stopped_ceph(context)
    await record_departure(context)


REGISTRY = Registry(
    kinds=KINDS,
    installing_steps=NEW_SYSTEM_STEPS,
    retry_advice=lambda context: [RETRY] if can_retry(context) else [],
    before_resume=_before_resume,
    before_cancel=_before_cancel,
    has_node=lambda context: context.services[ClusterLeave].is_listed(context),
)
