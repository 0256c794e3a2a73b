"""The page Recovery. It shows stored results, and queries no node."""

from collections.abc import Mapping, Sequence
from datetime import timedelta
from hashlib import blake2b

from quart import Blueprint, Response

from provd.domain.health import Status
from provd.domain.recovery.forecast.gaps import NOT_YET, Gap
from provd.domain.recovery.forecast.result import NodeForecast
from provd.domain.recovery.forecast.words import at_risk
from provd.parts import Parts
from provd.store import hosts
from provd.store.database import now
from provd.web.admin.self_backup import recovery_view
from provd.web.recovery.forecast_rows import node_rows
from provd.web.recovery.forecast_summary import loss_sentences
from provd.web.rendering import Pages


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the route of the page Recovery."""
    routes = Blueprint("recovery_page", __name__)

    @routes.get("/recovery")
    async def recovery_page() -> Response:
        page = pages.open("recovery/recovery.html")
        forecasts = parts.recovery.forecasts.current()
        recovered = parts.admin.self_backup.copies.state.recovered_at
        reports = parts.monitoring.node_watch.reports()
        offline = {name for name, report in reports.items() if report.health.status is Status.OFFLINE}
        return page.draw(
            **forecast_context(forecasts, parts.recovery.forecasts.gaps(forecasts)),
            offline=sorted(offline),
            is_pending=all(forecast.problem == NOT_YET for forecast in forecasts),
            host_ids={host.hostname: host.id for host in parts.store.read(hosts.everyone)},
            recovery=recovery_view(parts),
            just_recovered=recovered is not None and now() - recovered < timedelta(days=1),
            is_file=False,
            connected=parts.proxmox.access.credentials.key is not None,
        )

    return routes


def forecast_context(forecasts: Sequence[NodeForecast], gaps: Sequence[Gap]) -> Mapping[str, object]:
    """Return the variables for the templates `recovery/stakes.html`, `node.html` and `gaps.html`."""
    nodes = node_rows(forecasts, gaps)
    checked = [forecast for forecast in forecasts if forecast.scenarios]
    current = [forecast for forecast in checked if not forecast.problem]  # The others show their own age.
    return {
        "nodes": nodes,
        "with_gaps": len(at_risk(forecasts)),
        "stakes": loss_sentences(nodes),
        # An anchor stays the same when other gaps close, so that open folds stay with their gap.
        "gaps": {gap: _anchor(gap.name, gap.subject, gap.message, gap.advice, *gap.nodes) for gap in gaps},
        "checked_at": min((forecast.at for forecast in current or checked), default=None),
    }


def _anchor(*texts: str) -> str:
    """Return a stable HTML ID for a recovery gap, from a hash of its texts."""
    return f"gap-{blake2b(ascii(texts).encode(), digest_size=6).hexdigest()}"
