"""The API of scheduled updates. The page Updates uses it."""

from collections.abc import Sequence
from typing import TypedDict

from quart import Blueprint, g

from provd.domain.errors import Conflict
from provd.domain.hosts import OperationId
from provd.domain.text.wording import capitalized
from provd.domain.updates.schedule import RunResult, Schedule, Week, Weekday, suspension_reason
from provd.domain.versions import version_of
from provd.parts import Parts
from provd.store.database import Db, now
from provd.store.updates import schedule as stored
from provd.system.time_zone import zone_named
from provd.web.http.endpoints import IfMatch, endpoint, send_etag
from provd.web.json_views import Time, rfc3339


class SavedScheduleView(TypedDict):
    weekday: Weekday
    week: Week
    window: str
    timezone: str | None
    """null: that of provd's machine, which has no name."""
    restart_guests: bool
    shut_down_guests: bool
    restart_hosts: bool


class NextRunView(TypedDict):
    opens_at: Time
    closes_at: Time


class LastRunView(TypedDict):
    at: Time
    """When it got this result."""
    result: RunResult
    message: str


class SuspensionView(TypedDict):
    reason: str
    operation_ids: Sequence[OperationId]
    """The updates and reboots that did not succeed."""


class ScheduleStatus(TypedDict):
    schedule: SavedScheduleView | None
    """null: it is off."""
    summary: str
    """For people, like `Every Sunday, 02:00-05:00: no node restarts.`"""
    timezone: str
    """What the time of the schedule is called now, like `CET`."""
    zone: str | None
    """Its time zone, or the default for a new schedule, like `Europe/Vienna`."""
    next_run: NextRunView | None
    """null: it is off or suspended."""
    last_run: LastRunView | None
    suspended: SuspensionView | None
    """No run starts until an operator resumes the schedule."""
    warning: str | None
    """Why its options will keep it from installing updates, and what to change."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that show, set, remove and resume the schedule of updates."""
    routes = Blueprint("schedule", __name__, url_prefix="/api/cluster/update/schedule")
    scheduler = parts.updates.scheduler

    @routes.get("")
    @endpoint
    async def show_update_schedule() -> ScheduleStatus:
        """Show the schedule of updates, its next run and the result of the last one."""
        send_etag(schedule_version(parts))
        return schedule_status(parts)

    @routes.put("")
    @endpoint
    async def set_update_schedule(body: Schedule, *, if_match: IfMatch = None) -> ScheduleStatus:
        """Update the cluster in a weekly or monthly window, beginning with the next one that opens."""
        if not parts.proxmox.access.exists:
            raise Conflict("there is no cluster to update: connect or create one first")
        await scheduler.save(body, g.actor, if_match)
        send_etag(schedule_version(parts))
        return schedule_status(parts)

    @routes.delete("")
    @endpoint
    async def remove_update_schedule() -> None:
        """Turn scheduled updates off. A run that has started continues."""
        await scheduler.turn_off(g.actor)

    @routes.post("/resume")
    @endpoint
    async def resume_update_schedule() -> ScheduleStatus:
        """Allow scheduled updates again, after an update or a reboot did not succeed."""
        await scheduler.resume(g.actor)
        return schedule_status(parts)

    return routes


def schedule_version(parts: Parts) -> str:
    return version_of(parts.store.read(stored.get))


def schedule_status(parts: Parts) -> ScheduleStatus:
    """Return the schedule of updates, its next and last run, and why it is suspended, if it is."""

    def read(db: Db) -> ScheduleStatus:
        zone = parts.updates.scheduler.zone_name(db)
        status: ScheduleStatus = {
            "schedule": None,
            "summary": "Off.",
            "timezone": now().astimezone(zone_named(zone)).tzname() or "",
            "zone": zone,
            "next_run": None,
            "last_run": None,
            "suspended": None,
            "warning": None,
        }
        if (last := stored.last_run(db)) is not None:
            message = f"{capitalized(last.message).rstrip('.')}."
            status["last_run"] = {"at": rfc3339(last.at), "result": last.result, "message": message}
        if (upcoming := parts.updates.scheduler.upcoming(db)) is None:
            return status
        schedule, opening = upcoming
        status["summary"] = f"{capitalized(str(schedule))}: {schedule.options}."
        status["warning"] = parts.updates.scheduler.warning(schedule)
        status["schedule"] = {
            "weekday": schedule.weekday,
            "week": schedule.week,
            "window": str(schedule.window),
            "timezone": schedule.timezone,
            "restart_guests": schedule.restart_guests,
            "shut_down_guests": schedule.shut_down_guests,
            "restart_hosts": schedule.restart_hosts,
        }
        if failures := stored.failures(db):
            reason = f"{capitalized(suspension_reason(failures))}."
            status["suspended"] = {
                "reason": reason,
                "operation_ids": [operation.id for operation in failures],
            }
        else:
            opens_at = rfc3339(opening.opens_at)
            closes_at = rfc3339(opening.closes_at)
            status["next_run"] = {"opens_at": opens_at, "closes_at": closes_at}
        return status

    return parts.store.read(read)
