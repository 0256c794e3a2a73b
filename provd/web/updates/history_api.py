"""The API for what updates and reboots have changed."""

from collections.abc import Sequence
from typing import Annotated, TypedDict
from urllib.parse import urlencode

from quart import Blueprint

from provd.domain.errors import Invalid, NotFound
from provd.domain.hosts import OperationId
from provd.domain.operations import Kind
from provd.domain.updates.packages import Package
from provd.domain.updates.results import (
    RECORDED_KINDS,
    GuestResult,
    Interruption,
    RunState,
    UpdateAttempt,
    UpdateRun,
    change_words,
)
from provd.parts import Parts
from provd.store import operations
from provd.store.updates import history, results
from provd.web.http.endpoints import Limit, endpoint
from provd.web.json_views import OperationView, Time, operation_view, rfc3339
from provd.web.updates.api import PackageView


class ChangedPackageView(PackageView):
    summary: str
    """For people, like `1.0 → 1.1`."""


class InterruptedGuestView(TypedDict):
    vmid: int
    name: str
    interruption: Interruption
    off_seconds: int | None
    """With `off`: from the beginning of its shutdown until it had started. null: not recorded."""
    left_on: str | None
    """The other node on which it was at the end."""
    summary: str


class UpdateResultView(TypedDict):
    operation: OperationView
    summary: str
    """For people."""
    packages: Sequence[ChangedPackageView] | None
    """null, here and below: not recorded."""
    unfinished_packages: Sequence[str]
    """dpkg has left them half installed."""
    old_kernel: str | None
    new_kernel: str | None
    """The one that ran afterwards."""
    restarted: bool | None
    guests: Sequence[InterruptedGuestView] | None
    """Without those that ran on undisturbed."""
    kept_files: Sequence[str] | None
    """Your configuration files. The version of the package ends in `.dpkg-dist` or `.ucf-dist`."""
    partial: bool
    """provd has not seen the end, so more may have changed."""


class UpdateRunView(TypedDict):
    key: str
    kind: Kind
    state: RunState
    summary: str
    """For people."""
    reason: str | None
    started_by: str
    scheduled: bool
    started_at: Time
    ended_at: Time | None
    attempts: Sequence[UpdateResultView]
    """The oldest first. A node that was tried again has several."""
    not_reached: Sequence[str]
    """The nodes of a rollout that have had no attempt."""


class UpdateHistoryView(TypedDict):
    runs: Sequence[UpdateRunView]
    caveat: str | None
    """Why the filter can miss changes."""
    next: str | None
    """The path of the next page."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes for the history of updates and reboots, and for the result of one."""
    api = Blueprint("update_history", __name__, url_prefix="/api")
    read = parts.store.read

    @api.get("/cluster/updates/history")
    @endpoint
    async def list_update_runs(
        *,
        package: Annotated[str, "Only the changes of packages with this text in their name."] = "",
        limit: Limit = 20,
        offset: Annotated[int, "Leave out so many runs."] = 0,
    ) -> UpdateHistoryView:
        """List updates and reboots with their results, newest first, also failed and skipped ones."""
        if offset < 0:
            raise Invalid("the offset must not be negative", "offset")
        found = read(lambda db: history.history(db, package=package, limit=limit, offset=offset))
        query = urlencode({"package": package, "limit": limit, "offset": offset + limit})
        return {
            "runs": [_run_view(parts, run, package) for run in found.runs],
            "caveat": found.caveat or None,
            "next": f"/api/cluster/updates/history?{query}" if found.has_more else None,
        }

    @api.get("/operations/<id:operation_id>/result")
    @endpoint
    async def show_update_result(operation_id: OperationId) -> UpdateResultView:
        """Show what an update or a reboot has changed."""
        operation = read(lambda db: operations.get(db, operation_id))
        if operation.kind not in RECORDED_KINDS:
            raise NotFound(f"operation {operation_id} is no update and no reboot")
        return _result_view(parts, UpdateAttempt(operation, read(lambda db: results.of(db, operation_id))))

    return api


def _run_view(parts: Parts, run: UpdateRun, package: str) -> UpdateRunView:
    """Return the API view of an update or reboot run, with only packages whose names contain `package`."""
    return {
        "key": run.key,
        "kind": run.kind,
        "state": run.state,
        "summary": run.summary,
        "reason": run.reason or None,
        "started_by": run.started_by,
        "scheduled": run.is_scheduled,
        "started_at": rfc3339(run.started_at),
        "ended_at": rfc3339(run.ended_at) if run.ended_at else None,
        "attempts": [_result_view(parts, attempt, package) for attempt in run.attempts],
        "not_reached": run.not_reached,
    }


def _result_view(parts: Parts, attempt: UpdateAttempt, package: str = "") -> UpdateResultView:
    """Return what one update or reboot of a node has changed: packages, kernel and interrupted guests.

    `package` filters the packages by name.
    """
    result = attempt.result
    return {
        "operation": operation_view(parts, attempt.operation),
        "summary": attempt.summary,
        "packages": None if result.packages is None else [*map(_package_view, result.packages_like(package))],
        "unfinished_packages": result.unfinished,
        "old_kernel": result.old_kernel,
        "new_kernel": result.new_kernel,
        "restarted": result.restarted,
        "guests": None if result.guests is None else [*map(_guest_view, result.guests)],
        "kept_files": result.kept_files,
        "partial": result.is_partial,
    }


def _package_view(package: Package) -> ChangedPackageView:
    return {
        "name": package.name,
        "old": package.old or None,
        "new": package.new or None,
        "summary": change_words(package),
    }


def _guest_view(guest: GuestResult) -> InterruptedGuestView:
    """Return the API view of how an update or reboot has interrupted a guest."""
    return {
        "vmid": guest.vmid,
        "name": guest.name,
        "interruption": guest.interruption,
        "off_seconds": guest.off_seconds,
        "left_on": guest.left_on or None,
        "summary": str(guest),
    }
