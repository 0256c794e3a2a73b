"""Takes the configuration backup of a node before it leaves."""

from attrs import evolve

from provd.cluster.ceph.steps import START_CEPH, STOP_CEPH
from provd.cluster.drain.steps import MOVE_GUESTS, START_MAINTENANCE
from provd.cluster.final_backup.back_up import BACK_UP_GUESTS
from provd.cluster.join.weighted_votes import RESTORE_VOTES, own_votes
from provd.cluster.leave.leave import ClusterLeave
from provd.domain.activity import Event, Level
from provd.domain.cluster.config_backup import ClusterEntry, ConfigBackup, NodeFacts
from provd.domain.errors import ClusterFailed, Incomplete, ProfileFailed, SshFailed
from provd.domain.hosts import Host
from provd.domain.lifecycle import ANSWERED
from provd.domain.operations import Operation, OperationOptions
from provd.domain.provisioning.restore import Restore
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.proxmox.read_limit import reading
from provd.store.host_changes import Change
from provd.store.host_os import config_backup

CEPH_NEEDS_SETTINGS = "Without them, provd cannot bring its Ceph services back."
CLEAN_WITHOUT_SETTINGS = "To rebuild it without its settings and mounts, choose a clean system."

_OF_GUESTS = ("guests", "guest-volumes", "storages")
"""The facts that shrink when guests leave or shut down. Their lines say what these need at their return."""


def begin_config_backup(change: Change, host: Host, operation: Operation, options: OperationOptions) -> None:
    """Create a configuration backup with the node's ID, votes and links. The step adds its files later.

    It becomes the pinned backup. If there is one already, that gets the new entry instead.
    """
    node = options.cluster_node
    db = change.db
    assert node is not None
    entry = ClusterEntry(
        nodeid=node.nodeid,
        votes=own_votes(db, host.id, node.votes),
        links=dict(node.links),
        keep_entry=options.keep_entry,
    )
    new = config_backup.add(
        db, host.id, operation.id, NodeFacts(restore=options.restore, membership=entry), change.at
    )
    if (pinned := config_backup.pinned(db, host.id)) is None:
        config_backup.pin(db, host.id, new)
    else:
        config_backup.set_facts(db, pinned.id, evolve(pinned.facts, membership=entry))


def choose_restore(
    change: Change, host: Host, restore: Restore, *, keep_root_password: bool, is_password_chosen: bool
) -> None:
    """Store in the pinned configuration backup what to restore, so that a retry or a repair knows it."""
    if (pinned := config_backup.pinned(change.db, host.id)) is not None:
        facts = evolve(
            pinned.facts,
            restore=restore,
            keep_root_password=keep_root_password,
            is_password_chosen=is_password_chosen,
            revival=None,
        )
        config_backup.set_facts(change.db, pinned.id, facts)


async def _take(context: Context) -> str:
    """Save the node's configuration while it has its guests, in case it dies while they leave."""
    own = _own_backup(context)
    settings = await context.services[SystemReader].settings(context, own) or await _read(context, own)
    if settings is None:
        return "without its files"
    return await _save(context, own, settings)


async def _take_again(context: Context) -> str:
    """Replace the operation's configuration backup, because the guests can take hours to leave."""
    own = _own_backup(context)
    earlier = await context.services[SystemReader].settings(context, own)
    settings = await _read(context, own)
    if settings is None:
        return "without its files" if earlier is None else "it keeps the earlier backup"
    return await _save(context, own, settings.with_lines_of(earlier, _OF_GUESTS) if earlier else settings)


def _own_backup(context: Context) -> ConfigBackup:
    own = context.store.read(lambda db: config_backup.taken_by(db, context.operation.id))
    assert own is not None, "it is begun when the operation starts"
    return own


async def _save(context: Context, own: ConfigBackup, settings: SystemFiles) -> str:
    """Store the node's configuration in `own`, and pin the backup that its new system gets. Return a summary.

    A half-restored system keeps its earlier pinned backup, or what it lacks of that. If the node has Ceph,
    the steps for that are added.
    """
    old_system = context.services[SystemReader]
    pinned = context.config_backup or own
    old = await _usable(context, pinned) if pinned.id != own.id else None
    source = own if old is None else pinned
    # Ceph services that were added since the pinned backup must come back, too.
    ceph = pinned.facts.ceph | settings.ceph
    saved = f"saved a configuration backup with {len(settings.files)} files"

    def write(change: Change) -> None:
        """Store the files and Ceph services of the backup, pin the one to restore, and log it once."""
        config_backup.set_tree(change.db, own.id, tree)
        for backup in (own, source):
            facts = evolve(
                backup.facts,
                ceph=ceph,
                keep_root_password=pinned.facts.keep_root_password,
                is_password_chosen=pinned.facts.is_password_chosen,
            )
            config_backup.set_facts(change.db, backup.id, facts)
        config_backup.pin(change.db, context.host_id, source.id)
        if not own.has_archive:
            change.note(context.activity(Event.SETTINGS_SAVED, saved))

    async with old_system.backup_files.saving(settings) as tree:
        await context.app_state.change(write)
    if settings.ceph.release:
        await context.include(STOP_CEPH.name, START_CEPH.name)
    if source.id == own.id:
        return f"{len(settings.files)} files"
    if old is not None and (in_use := old_system.in_use(context.host, pinned, old, settings)) is not None:
        await _pin_instead(context, own, in_use)
        return f"{len(settings.files)} files, and what this system still lacks of the one before"
    older = f"this system is only half restored, so it gets the settings saved on {source.taken_at:%Y-%m-%d}"
    if not own.has_archive:
        await context.report(Event.SETTINGS_SAVED, older, Level.WARNING)
    return older


async def _pin_instead(context: Context, own: ConfigBackup, system: SystemFiles) -> None:
    """Pin a backup of `system` in place of the pinned one, and as one of the same operation.

    The unfinished steps of that operation still need it if this one ends before it erases anything.
    """

    def write(change: Change) -> None:
        db = change.db
        pinned = config_backup.pinned(db, context.host_id)
        assert pinned is not None
        new = pinned.id
        if pinned.id < own.id:  # Otherwise this operation has made it.
            facts = evolve(pinned.facts, cards=None)  # The running system has the new NICs.
            new = config_backup.add(db, context.host_id, pinned.operation_id, facts, change.at)
        config_backup.set_tree(db, new, tree)
        config_backup.set_missing(db, new, pinned.missing or "{}")
        config_backup.pin(db, context.host_id, new)

    async with context.services[SystemReader].backup_files.saving(system) as tree:
        await context.app_state.change(write)


async def _usable(context: Context, backup: ConfigBackup) -> SystemFiles | None:
    """Return the files of a backup, or None if it has none, or they are damaged."""
    try:
        return await context.services[SystemReader].settings(context, backup)
    except Incomplete:
        return None


async def _read(context: Context, backup: ConfigBackup) -> SystemFiles | None:
    """Read the configuration files of the node's old system, for `backup`.

    A failure raises `ProfileFailed`. If the operator knew that they may be lost, it logs a warning and
    returns None instead.
    """
    password = (await context.with_password()).password
    try:
        with reading(context.node, "its configuration"):
            return await context.services[SystemReader].read(
                context.node,
                password,
                needs_root_hash=(context.config_backup or backup).facts.keep_root_password,
            )
    except (ClusterFailed, SshFailed, ProfileFailed) as exc:
        cause = f"the settings of the old system were not saved: {exc}"
        if context.safeguards.saved_settings:
            advice = CEPH_NEEDS_SETTINGS if context.safeguards.ceph else CLEAN_WITHOUT_SETTINGS
            raise ProfileFailed(cause, advice=["Repair that, and rebuild it again.", advice]) from exc
        await context.report(Event.SETTINGS_NOT_SAVED, cause, Level.WARNING)
        return None


async def _unpin(context: Context) -> None:
    """Unpin this operation's configuration backup if the host is still an intact node of the cluster.

    Such a host needs a new backup next time.
    """
    pinned = context.config_backup
    if pinned is None or pinned.operation_id != context.operation.id:
        return
    if (
        context.host.state in ANSWERED
        or context.has_unfinished(START_CEPH.name)
        or context.has_unfinished(RESTORE_VOTES.name)
    ):
        return
    if await context.services[ClusterLeave].is_listed(context):
        await context.app_state.change(lambda change: config_backup.unpin(change.db, context.host_id))


SAVE_CONFIG = Step(
    name="snapshot",
    title="Back up its configuration",
    do=_take,
    when=lambda situation: situation.is_node,
    undo=Undo(_unpin, 5, is_harmless=True),
)
SAVE_CONFIG_AGAIN = Step(
    name="snapshot_again",
    title="Back up its configuration again",
    do=_take_again,
    when=lambda situation: (
        situation.is_node
        and any(step.when(situation) for step in (START_MAINTENANCE, MOVE_GUESTS, BACK_UP_GUESTS))
    ),
)
