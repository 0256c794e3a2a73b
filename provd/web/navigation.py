"""The numbers in the navigation. Each page carries them, so they come from stored results."""

import logging
from collections.abc import Mapping

from provd.domain.recovery.forecast.words import at_risk
from provd.store import hosts
from provd.store.database import now
from provd.web.daemon_parts import Parts
from provd.web.updates.pending import pending_of

log = logging.getLogger("provd.web.navigation")


def counts(parts: Parts, known: Mapping[str, int] | None = None) -> Mapping[str, int]:
    """By the path of the page. They count findings: what provd has not checked yet is not among them."""
    try:
        return _counts(parts, known or {})
    except Exception:
        # The manual and the doctor must open when something else is broken.
        log.exception("the numbers of the navigation are unavailable")
        return {}


def _counts(parts: Parts, known: Mapping[str, int]) -> Mapping[str, int]:
    if (updatable := known.get("/updates")) is None:
        updatable = pending_of(list(parts.monitoring.node_watch.reports().values()), {}, now()).updatable
    return {
        "/add": sum(not one.ignored for one in parts.store.read_cached(hosts.sightings)),
        "/updates": updatable,
        "/recovery": len(at_risk(parts.recovery.forecasts.current())),
    }
