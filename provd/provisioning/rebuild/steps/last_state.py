"""Saves a node with /etc/pve once its guests are off."""

from attrs import evolve

from provd.cluster.final_backup.back_up import verify_final_backups
from provd.cluster.last_node.facts import open_cluster_files
from provd.domain.activity import Event
from provd.domain.cluster.config_backup import CONFIG_BACKUP_JOB
from provd.domain.errors import ProfileFailed, SshFailed
from provd.host_os.config_backup.daily import read_running_node
from provd.host_os.config_backup.etc_pve.prepare import ClusterFiles
from provd.host_os.config_backup.etc_pve.save import cluster_changes, with_cluster_files
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.operations.context import Context
from provd.proxmox.read_limit import ReadTimedOut, reading
from provd.store.host_changes import Change
from provd.store.host_os import config_backup

OFF_SECONDS = 600.0
"""How long a system without running guests may take to shut down."""


async def save_last_state(context: Context) -> tuple[int, ClusterFiles]:
    """Take a last configuration backup of the node with /etc/pve, and verify it by reading it back.

    It first checks the final backups of the guests. The configuration backup is a regular one. Returns its ID
    and its /etc/pve. Raises `CannotInstall`, `ClusterFailed` and `ProfileFailed`.
    """
    await verify_final_backups(context)
    old_system = context.services[SystemReader]
    pinned = context.config_backup
    try:
        with reading(context.node, "its configuration"):
            system, cluster, facts = await read_running_node(old_system, context.host)
    except (SshFailed, ProfileFailed, ReadTimedOut) as exc:
        raise _not_saved(context, str(exc)) from exc
    is_whole = pinned is None or pinned.operation_id == context.operation.id

    def write(change: Change) -> int:
        """Store the new configuration backup and return its ID.

        The backup that this operation has pinned gets the same files.
        """
        db = change.db
        new = config_backup.add(
            db, context.host_id, None, evolve(facts, half_restored=not is_whole), change.at
        )
        config_backup.set_tree(db, new, tree)
        config_backup.set_changes(db, new, ["the last state of its old system"])
        if pinned is not None and is_whole:  # A replacement after a failure needs the list of the disks.
            config_backup.set_tree(db, pinned.id, tree)
        return new

    async with old_system.backup_files.saving(with_cluster_files(system, cluster)) as tree:
        saved_id = await context.app_state.change(write)
    stored = context.store.read(lambda db: config_backup.find(db, saved_id))
    saved = await open_cluster_files(old_system, stored) if stored is not None else None
    if saved is None or any(cluster_changes(saved.files, cluster)):
        raise _not_saved(context, "provd cannot read its copy of /etc/pve back")
    guests = await context.services.admin.guests(context.password, avoid=context.avoided_node)
    own = {guest.vmid for guest in guests if guest.node == context.node}
    if context.node not in saved.nodes or own - {guest.vmid for guest in saved.guests}:
        raise _not_saved(context, "provd's copy of /etc/pve lacks the node or one of its guests")
    await context.app_state.background_jobs.report(CONFIG_BACKUP_JOB, context.host.hostname)
    message = f"saved and verified its last settings, with {len(saved.files)} files of /etc/pve"
    await context.report(Event.SETTINGS_SAVED, message)
    return saved_id, saved


def _not_saved(context: Context, why: str) -> ProfileFailed:
    """Return the error that says that the node keeps running, because its last settings were not saved."""
    return ProfileFailed(
        f"{context.node} keeps running, because its last settings were not saved: {why}.",
        advice=["Run `provd cluster check` and `provd doctor`, and try again."],
    )
