"""The numbers in the navigation. Each page carries them, so they come from stored results."""

from collections.abc import Mapping

from provd.domain.forecast.words import at_risk
from provd.store import hosts
from provd.web.daemon_parts import Parts


def counts(parts: Parts) -> Mapping[str, int]:
    """By the path of the page. They count findings: what provd has not checked yet is not among them."""
    return {
        "/add": sum(not one.ignored for one in parts.store.read_cached(hosts.sightings)),
        "/updates": sum(bool(one.pending_updates) for one in parts.node_watch.reports().values()),
        "/recovery": len(at_risk(parts.forecasts.current())),
    }
