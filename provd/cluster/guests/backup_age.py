"""Prevents a restore from an older backup than the plan of the replacement has shown."""

from provd.domain.errors import ClusterFailed
from provd.domain.guests.newest_copy import may_have_newer_data
from provd.domain.guests.recovery_options import Backup, GuestCondition
from provd.domain.operations import Kind
from provd.operations.context import Context
from provd.store.database import now
from provd.store.recovery import replace


def require_planned_age(context: Context, guest: GuestCondition, backup: Backup) -> None:
    """Raise `ClusterFailed` if the backup is older than the one that the plan of the replacement has shown.

    If the plan could show none, it raises if the guest may have newer data. A newer backup than the confirmed
    one is always accepted. The owner can still order an older one from the list of guests.
    """
    past = context.store.read(lambda db: replace.current(db, context.host_id))
    if past is None or context.operation.kind is Kind.GUESTS:
        return
    for shown in (restore.shown for restore in past.restores if restore.vmid == guest.vmid):
        if shown is None and not guest.is_backup_chosen and may_have_newer_data(guest, now(), is_shown=False):
            raise ClusterFailed(
                f"it may have newer data than {backup.volume}, which the plan has not shown. Check the "
                f"storages with `pvesm status`. Then `provd host guests {context.host.hostname}` shows "
                "its newest backup and its replica"
            )
        # A node in another time zone gives the same backup another time.
        if shown is not None and backup.volume != shown.volume and backup.at.timestamp() < shown.timestamp:
            raise ClusterFailed(
                f"the plan had the backup {shown.volume}, but {context.node} can only use the "
                f"older {backup.volume}. Check the storages with `pvesm status`. Then "
                f"`provd host guests {context.host.hostname}` offers the newest backup within reach"
            )
