"""The API for the configuration backups of a host, which it calls snapshots."""

from collections.abc import Sequence
from typing import TypedDict

from quart import Blueprint

from provd.domain.cluster.config_backup import CONFIG_BACKUP_JOB
from provd.domain.errors import Conflict
from provd.domain.hosts import Host, HostId, OperationId
from provd.parts import Parts
from provd.proxmox.admin import NO_KEY
from provd.store.host_os import config_backup
from provd.web.host_os.saved_file_views import FileSourceView, sources_view
from provd.web.http.endpoints import endpoint
from provd.web.json_views import Time, rfc3339


class SavedSnapshotView(TypedDict):
    id: int
    taken_at: Time
    operation_id: OperationId | None
    """The rebuild that took it. null: it is a regular one."""
    pinned: bool
    """The host is being restored from it."""
    changes: Sequence[str]
    """Since the regular configuration backup before this one."""
    lost: Sequence[str]
    """The essential files that it lacks, and that the regular one before it had."""
    held: bool
    """It is kept longer, because the one after it has lost essential files."""
    damaged: bool
    half_restored: bool
    """The host had unfinished steps that restore something. A replacement prefers another backup."""


class SavedSnapshotList(TypedDict):
    snapshots: Sequence[SavedSnapshotView]
    """Newest first."""
    archives: Sequence[FileSourceView]
    """Of its rebuilds, newest first."""
    checked_at: Time | None
    """When the host was last found to be as in its newest regular configuration backup."""
    error: str | None
    """Why the last attempt failed."""
    paused: str | None
    """Why provd cannot take one now."""
    regular: bool
    """`proxmox.snapshots` is on."""


def config_backups_view(parts: Parts, host: Host) -> SavedSnapshotList:
    """Return a host's configuration backups and archives, with the state of the backup job."""
    read = parts.store.read
    attempt = parts.app_state.background_jobs.record(CONFIG_BACKUP_JOB, host.hostname)
    paused = read(lambda db: parts.host_os.config_backups.obstacle(db, host))
    return {
        "snapshots": [
            {
                "id": backup.id,
                "taken_at": rfc3339(backup.taken_at),
                "operation_id": backup.operation_id,
                "pinned": backup.pinned,
                "changes": backup.changes or (),
                "lost": backup.lost,
                "held": backup.held,
                "damaged": backup.damaged,
                "half_restored": backup.facts.half_restored,
            }
            for backup in read(lambda db: config_backup.history(db, host.id))
        ],
        "archives": [
            source
            for source in sources_view(parts.host_os.saved_files, host)["sources"]
            if source["kind"] == "archive"
        ],
        "checked_at": rfc3339(attempt.succeeded_at) if attempt and attempt.succeeded_at else None,
        "error": (attempt.error or None) if attempt else None,
        "paused": paused or (NO_KEY if parts.proxmox.access.credentials.key is None else None),
        "regular": parts.config.proxmox.snapshots,
    }


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that list a host's configuration backups and take a new one."""
    api = Blueprint("snapshots", __name__, url_prefix="/api")

    @api.get("/hosts/<id:host_id>/snapshots")
    @endpoint
    async def list_snapshots(host_id: HostId) -> SavedSnapshotList:
        """List the configuration backups from which a dead node can be replaced."""
        return config_backups_view(parts, parts.app_state.host(host_id))

    @api.post("/hosts/<id:host_id>/snapshots")
    @endpoint
    async def take_snapshot(host_id: HostId) -> SavedSnapshotList:
        """Save the settings of a running node now. They are stored if they differ from the last ones."""
        await parts.host_os.config_backups.take(host_id)
        view = config_backups_view(parts, parts.app_state.host(host_id))
        if view["error"]:
            raise Conflict(f"the settings were not saved: {view['error']}")
        return view

    return api
