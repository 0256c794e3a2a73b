"""Tells the notifier and the heartbeat what only all parts of the daemon together know."""

from functools import partial

from provd.domain.activity import NewActivity
from provd.store.background import reporting_errors
from provd.web.daemon_parts import Parts
from provd.web.monitoring import heartbeat
from provd.web.monitoring.health import alerts_of


def connect_alarms(parts: Parts) -> None:
    parts.monitoring.notifier.standing = partial(_standing, parts)
    parts.fleet.background_jobs.add(heartbeat.scheduled_job(parts))


def _standing(parts: Parts) -> list[NewActivity]:
    concerns = []
    with reporting_errors(parts.fleet, "the search for problems"):  # The known ones are delivered anyway.
        concerns = alerts_of(parts)
    return [*parts.monitoring.node_watch.standing(), *parts.monitoring.alerting.standing(concerns)]
