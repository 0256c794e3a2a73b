"""The page Recovery. It shows stored results, and asks no node."""

from datetime import timedelta
from hashlib import blake2b

from quart import Blueprint, Response

from provd.domain.health import Status
from provd.domain.recovery.forecast.gaps import NOT_YET
from provd.domain.recovery.forecast.words import at_risk
from provd.store import hosts
from provd.store.database import now
from provd.web.admin.self_backup import recovery_view
from provd.web.daemon_parts import Parts
from provd.web.recovery.forecast_rows import node_rows
from provd.web.recovery.forecast_summary import stakes
from provd.web.rendering import Pages


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    routes = Blueprint("recovery_page", __name__)

    @routes.get("/recovery")
    async def recovery_page() -> Response:
        page = pages.open("recovery/recovery.html")
        forecasts, recovered = (
            parts.recovery.forecasts.current(),
            parts.admin.self_backup.copies.state.recovered_at,
        )
        reports = parts.monitoring.node_watch.reports()
        offline = {name for name, one in reports.items() if one.health.status is Status.OFFLINE}
        gaps = parts.recovery.forecasts.gaps(forecasts)
        nodes = node_rows(forecasts, gaps)
        return page.draw(
            nodes=nodes,
            offline=sorted(offline),
            with_gaps=len(at_risk(forecasts)),
            stakes=stakes(nodes),
            # An anchor stays the same when other gaps close, so that open folds stay with their gap.
            gaps={one: _anchor(one.name, one.subject, one.message, one.advice, *one.nodes) for one in gaps},
            checked_at=max((one.at for one in forecasts if one.scenarios), default=None),
            is_pending=all(one.problem == NOT_YET for one in forecasts),
            host_ids={one.hostname: one.id for one in parts.store.read(hosts.everyone)},
            recovery=recovery_view(parts),
            just_recovered=recovered is not None and now() - recovered < timedelta(days=1),
            connected=parts.proxmox.access.credentials.key is not None,
        )

    return routes


def _anchor(*texts: str) -> str:
    return f"gap-{blake2b(ascii(texts).encode(), digest_size=6).hexdigest()}"
