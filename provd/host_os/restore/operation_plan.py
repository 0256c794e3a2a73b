"""Finds out what an operation restores on its host."""

from attrs import evolve

from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.restore.plan import RestorePlan
from provd.operations.context import Context
from provd.store.host_os import config_backup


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
    # The owner may have changed root's password on a system that was only half restored.
    newer = context.store.read(lambda db: config_backup.of_last_operation(db, context.host_id))
    if newer is not None and newer.id > backup.id and (system := await reader.settings(context, newer)):
        old = reader.with_newer_password(old, system)
    plan = reader.plan(context.host, old, backup.facts.restore, context.safeguards.archive_room)
    return evolve(plan, keep_root_password=backup.facts.keep_root_password)
