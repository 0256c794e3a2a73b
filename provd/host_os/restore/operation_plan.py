"""Finds out what an operation restores on its host."""

from attrs import evolve

from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.restore.plan import RestorePlan
from provd.operations.context import Context


async def restore_plan(context: Context) -> RestorePlan | None:
    """Return what the new system gets from the configuration backup.

    The result is None if no files were saved, or if the host joins no cluster, which leaves its identity
    unverified.
    """
    reader = context.services[SystemReader]
    backup = context.config_backup
    if backup is None or not context.services.access.joins(context.host):
        return None
    old = await reader.settings(context, backup)
    if old is None:
        return None
    old = await reader.with_later_passwords(context.host, backup, old)
    plan = reader.plan(context.host, old, backup.facts.restore, context.safeguards.archive_room)
    return evolve(plan, keep_root_password=backup.facts.keep_root_password)
