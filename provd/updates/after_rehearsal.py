"""What provd finishes by itself after a rehearsal that has ended while its node was away."""

from provd.cluster.ceph import steps as ceph
from provd.cluster.drain import shutdown
from provd.cluster.drain import steps as guests
from provd.cluster.replication import steps as replication
from provd.domain.operations import Operation
from provd.store import steps, unfinished_steps
from provd.store.cluster import maintenance
from provd.store.database import Db
from provd.store.updates import pending
from provd.updates.steps import fencing, reboot

_AFTER_REBOOT = frozenset(step.name for step in (shutdown.START_AGAIN, fencing.ARM_HA, shutdown.RETURN_TO_HA))
AFTER_DRAIN = _AFTER_REBOOT | {
    step.name
    for step in (ceph.END_NOOUT, replication.RESUME_REPLICATION, guests.END_MAINTENANCE, guests.RETURN_GUESTS)
}


def finished_after_reboot(db: Db, rehearsal: Operation) -> frozenset[str]:
    """Return the unfinished steps that provd repairs when the node is back. Empty unless it is away."""
    host_id = rehearsal.host_id
    is_away = reboot.WAIT_FOR_BOOT.name in {row.name for row in steps.not_done(db, rehearsal.id)}
    if host_id is None or not is_away or pending.progress(db, rehearsal.id).before_restart is None:
        return frozenset()
    own = _AFTER_REBOOT if maintenance.is_on(db, host_id) else AFTER_DRAIN
    return own & unfinished_steps.steps(db, host_id)
