"""Archives the files of a node that its rebuild does not restore."""

import trio

from provd.domain.activity import Event
from provd.domain.cluster.config_backup import Archive
from provd.domain.errors import ProfileFailed, SshFailed, StoreError, StoreUnavailable
from provd.domain.steps import Idle
from provd.domain.text import wording
from provd.host_os.config_backup.archives import does_not_fit_error
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.config_backup.read.unpackaged_files import separately_listed_paths
from provd.host_os.restore.coverage import to_archive
from provd.operations.context import Context
from provd.operations.step import Step
from provd.store.host_os import config_backup

ADVICE = (
    "Repair that, and rebuild it again. Its checks list what fits into the archive.",
    "To rebuild it without these files, set `proxmox.archive_limit` to 0, and override the check `settings`.",
)


async def _archive(context: Context) -> str:
    """Archive the old system's files that a rebuild does not restore, and return a summary.

    An archive that this operation has made already is kept. Raises `ProfileFailed` on failure, so that
    nothing is erased.
    """
    archives = context.services[SystemReader].archives
    try:
        archive = archives.taken_by(context.host, context.operation) or await _take(context)
    except StoreUnavailable:
        raise
    except (ProfileFailed, SshFailed, StoreError) as exc:
        cause = f"the files of the old system were not archived, so nothing was erased: {exc}"
        advice = tuple(filter(None, (archives.advice_on_room(), *ADVICE)))
        raise ProfileFailed(cause, advice=advice) from exc
    if archive is None:
        return Idle("it has none that need it")
    result = f"{wording.counted(archive.files, 'file')} with {wording.size(archive.size)}"
    until = f"{archive.expires_at:%Y-%m-%d}" if archive.expires_at else "you delete the archive"
    message = f"archived {result} of the old system, until {until}"
    await context.report(Event.ARCHIVE_SAVED, message)
    return result


async def _take(context: Context) -> Archive | None:
    """Copy the node's unrestored files into a new archive, or return None if there are none.

    The size limit is what the checks have promised, even if provd's disk has filled up since. Raises
    `ProfileFailed` if more is left out than they have announced.
    """
    old_system = context.services[SystemReader]
    room = context.safeguards.archive_room
    own = context.store.read(lambda db: config_backup.taken_by(db, context.operation.id))
    if own is None or not own.has_archive:
        raise ProfileFailed("provd could not list them")
    plan = old_system.plan(context.host, await old_system.open(own), own.facts.restore, room)
    wanted = await trio.to_thread.run_sync(to_archive, plan)
    if (announced := context.safeguards.unarchived) is not None and wanted.unarchived - announced:
        raise does_not_fit_error(wanted.unarchived - announced, room)
    if not (wanted.promised or wanted.usual):
        return None
    apart = await trio.to_thread.run_sync(separately_listed_paths, plan.old)
    async with context.services.admin.open_node(context.node) as session:
        return await old_system.archives.take(
            session, context.host, context.operation, wanted, room, context.report, apart
        )


ARCHIVE = Step(
    name="archive",
    title="Archive its other files",
    do=_archive,
    when=lambda situation: situation.options.safeguards.archive_room > 0,
)
