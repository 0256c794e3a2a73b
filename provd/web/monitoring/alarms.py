"""Tells the notifier and the heartbeat what only all parts of the daemon together know."""

from functools import partial

from provd.domain.activity import NewActivity
from provd.operations.supervisor import reporting_errors
from provd.parts import Parts
from provd.status.alerts import alerts_of
from provd.web.monitoring import heartbeat


def connect_alarms(parts: Parts) -> None:
    """Let the notifier list the current alerts, and add the background job of the heartbeat."""
    parts.monitoring.notifier.standing = partial(_standing, parts)
    parts.app_state.background_jobs.add(heartbeat.scheduled_job(parts))


def _standing(parts: Parts) -> list[NewActivity]:
    """Return an activity row for each ongoing problem, so that a notification about it can be delivered."""
    alerts = []
    with reporting_errors(parts.app_state, "the search for problems"):  # The known ones are delivered anyway.
        alerts = alerts_of(parts)
    return [*parts.monitoring.node_watch.standing(), *parts.monitoring.alerting.standing(alerts)]
