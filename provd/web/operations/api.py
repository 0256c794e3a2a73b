"""The REST API for operations and activity."""

from collections.abc import Sequence
from typing import Annotated, TypedDict

from quart import Blueprint, Response, g

from provd.domain.errors import Conflict, Invalid, NotFound
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Outcome
from provd.parts import Parts
from provd.store import activity, operations
from provd.store.host_os import config_backup
from provd.web.downloads import streamed
from provd.web.http.endpoints import ROWS, Limit, Media, endpoint
from provd.web.http.request_bodies import PasswordRequest
from provd.web.json_views import (
    ActivityView,
    OperationView,
    activity_view,
    operation_view,
)
from provd.web.operations.log_download import download
from provd.web.operations.operation_status import ProgressView, progress_view
from provd.web.provisioning.installer_log import InstallerLogView, installer_log_view
from provd.web.rendering import fragment, wants_fragment


class OperationList(TypedDict):
    operations: Sequence[OperationView]


class ActivityList(TypedDict):
    activity: Sequence[ActivityView]


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that show, cancel and resume operations, and list the activity log."""
    api = Blueprint("operations_api", __name__, url_prefix="/api")
    read = parts.store.read

    @api.get("/operations")
    @endpoint
    async def list_operations(*, host_id: HostId | None = None, limit: Limit = ROWS) -> OperationList:
        """List operations, newest first."""
        latest = read(lambda db: operations.latest(db, limit, host_id=host_id))
        return {"operations": [operation_view(parts, operation) for operation in latest]}

    @api.get("/operations/<id:operation_id>")
    @endpoint
    async def show_operation(operation_id: OperationId) -> OperationView:
        """Show an operation."""
        return operation_view(parts, read(lambda db: operations.get(db, operation_id)))

    @api.get("/operations/<id:operation_id>/progress")
    @endpoint
    async def show_progress(operation_id: OperationId) -> ProgressView:
        """Show the steps of an operation, and what a cancellation undoes."""
        return progress_view(parts, read(lambda db: operations.get(db, operation_id)))

    @api.get("/operations/<id:operation_id>/old-settings")
    @endpoint
    async def download_old_settings(
        operation_id: OperationId,
    ) -> Annotated[Response, Media("application/gzip")]:
        """Download the settings of the system that a rebuild erased, as a tar.gz file.

        It contains secrets, such as SSH host keys and password hashes.
        """
        saved = read(lambda db: config_backup.taken_by(db, operation_id))
        if saved is None or not saved.has_archive:
            raise NotFound(f"operation {operation_id} saved no settings, or they were deleted since")
        await parts.host_os.saved_files.verify(saved)
        name = f"{read(lambda db: operations.get(db, operation_id)).hostname}-{operation_id}.tar.gz"
        return streamed(await parts.host_os.saved_files.tar(saved, gzip=True), "application/gzip", name)

    @api.get("/operations/<id:operation_id>/log.<any(txt,ndjson):form>")
    @endpoint
    async def download_log(
        operation_id: OperationId, form: str
    ) -> Annotated[Response, Media("text/plain"), Media("application/x-ndjson")]:
        """Download the log of an operation."""
        return download(parts.store, read(lambda db: operations.get(db, operation_id)), form)

    @api.get("/operations/<id:operation_id>/installer-log")
    @endpoint
    async def get_installer_log(operation_id: OperationId) -> InstallerLogView:
        """Get the progress and log of the Proxmox installer in a rebuild."""
        return installer_log_view(parts.store, read(lambda db: operations.get(db, operation_id)))

    @api.post("/operations/<id:operation_id>/cancel")
    @endpoint
    async def cancel_operation(operation_id: OperationId) -> OperationView:
        """Cancel an operation.

        The response comes when it has ended, or with status 503 while its end cannot be saved.
        """
        operation = read(lambda db: operations.get(db, operation_id))
        if operation.active and operation.ending is Outcome.DONE:
            # This rebuild counts as done, but a rollout must not start the next one.
            await parts.updates.rollouts.pause(f"{g.actor} cancelled operation {operation_id}")
        return operation_view(parts, await parts.operations.cancel(operation_id, g.actor))

    @api.post("/operations/<id:operation_id>/resume")
    @endpoint
    async def resume_operation(operation_id: OperationId) -> OperationView:
        """Resume a paused operation."""
        return operation_view(parts, await parts.operations.resume_paused(operation_id, g.actor))

    @api.post("/operations/<id:operation_id>/cluster-password")
    @endpoint
    async def enter_cluster_password(operation_id: OperationId, body: PasswordRequest) -> None:
        """Enter the cluster's root password again after a restart of provd."""
        if body.cluster_password is None:
            raise Invalid("cluster_password is missing", "cluster_password")
        operation = read(lambda db: operations.get(db, operation_id))
        if not operation.active:
            raise Conflict(f"operation {operation_id} has already ended")
        await parts.proxmox.connection.check_password(body.cluster_password, operation.hostname)
        parts.proxmox.passwords.give(operation_id, body.cluster_password)

    @api.get("/activity")
    @endpoint
    async def list_activity(
        *,
        host_id: HostId | None = None,
        operation_id: OperationId | None = None,
        before: Annotated[int | None, "Only rows before this id."] = None,
        after: Annotated[int | None, "Only rows after this id, oldest first."] = None,
        limit: Limit = ROWS,
    ) -> ActivityList | Response:
        """List activity, newest first."""
        if before is not None and after is not None:
            raise Invalid("before and after cannot be combined", "after")
        if after is not None:
            lines = read(
                lambda db: activity.after(db, after, limit, host_id=host_id, operation_id=operation_id)
            )
        else:
            lines = read(
                lambda db: activity.latest(
                    db, limit, host_id=host_id, operation_id=operation_id, before=before
                )
            )
        views = [activity_view(line) for line in lines]
        return fragment("operations/activity.html", lines=views) if wants_fragment() else {"activity": views}

    return api
