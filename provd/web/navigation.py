"""The counts in the navigation bar. Every page shows them, so they come from stored results."""

import logging
from collections.abc import Mapping

from provd.domain.recovery.forecast.words import at_risk
from provd.parts import Parts
from provd.store import hosts
from provd.store.database import now
from provd.web.updates.pending import pending_of

log = logging.getLogger("provd.web.navigation")


def counts(parts: Parts, known: Mapping[str, int] | None = None) -> Mapping[str, int]:
    """Return the counts for the navigation bar by page path, or none at all after an error.

    They count findings: what provd has not checked yet is not among them. `known` has the counts that the
    caller has computed already.
    """
    try:
        return _counts(parts, known or {})
    except Exception:
        # The manual and the doctor must open when something else is broken.
        log.exception("the numbers of the navigation are unavailable")
        return {}


def _counts(parts: Parts, known: Mapping[str, int]) -> Mapping[str, int]:
    """Count the discovered machines, the nodes with updates and the nodes at risk, by page path.

    The count for `/updates` is taken from `known` if it is there.
    """
    if (updatable := known.get("/updates")) is None:
        updatable = pending_of(list(parts.monitoring.node_watch.reports().values()), {}, now()).updatable
    return {
        "/add": sum(not sighting.ignored for sighting in parts.store.read_cached(hosts.sightings)),
        "/updates": updatable,
        "/recovery": len(at_risk(parts.recovery.forecasts.current())),
    }
