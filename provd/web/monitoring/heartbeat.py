"""provd calls the heartbeat service only while it can work and can raise an alarm itself."""

from functools import partial

from quart import Blueprint

from provd.domain.checks import Result
from provd.domain.errors import Conflict, NotificationFailed
from provd.monitoring.notifications.heartbeat import HEARTBEAT, call
from provd.parts import Parts
from provd.store.background_jobs.registry import ScheduledJob
from provd.web.admin.readiness import HEALTH
from provd.web.admin.status import problems
from provd.web.http.endpoints import endpoint


def blueprint(parts: Parts) -> Blueprint:
    """Return the API route that tests the heartbeat service."""
    routes = Blueprint("heartbeat", __name__)

    @routes.post("/api/heartbeat/test")
    @endpoint
    async def test_heartbeat() -> None:
        """Call the heartbeat service now, unless provd cannot work."""
        failure = None
        try:
            await beat(parts)
        except NotificationFailed as exc:
            failure = exc
        await parts.app_state.background_jobs.report(HEARTBEAT, error=str(failure or ""))
        if failure is not None:
            raise failure

    return routes


def scheduled_job(parts: Parts) -> ScheduledJob:
    """Return the background job that calls the heartbeat service while a URL is configured."""
    return ScheduledJob(
        HEARTBEAT, partial(beat, parts), subjects=lambda: ("",) if parts.config.heartbeat.url else ()
    )


async def beat(parts: Parts, _subject: str = "") -> None:
    """Call the heartbeat URL once.

    Raises `Conflict` if there is no URL or provd withholds the heartbeat, and `NotificationFailed` if the
    call fails.
    """
    if (url := parts.config.heartbeat.url) is None:
        raise Conflict("there is no heartbeat URL. Name one: `provd settings set heartbeat.url --file -`")
    if reason := _why_silent(parts):
        raise Conflict(f"provd withholds the heartbeat, because {reason}. See `provd status`")
    await call(url)


def _why_silent(parts: Parts) -> str:
    """Return why provd withholds the heartbeat: it cannot work, is locked out, or cannot notify.

    Else empty.
    """
    if blocked := [check.name for check in problems(parts, HEALTH) if check.result is Result.BLOCKED]:
        return f"it cannot work ({', '.join(blocked)})"
    if parts.admin.self_backup.copies.lockout.is_locked_out:
        return "the cluster refuses it"
    return "no target gets its alarms" if parts.monitoring.notifier.reaches_nobody else ""
