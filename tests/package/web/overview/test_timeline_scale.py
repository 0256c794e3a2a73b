"""The timeline of a new installation is not empty."""

from datetime import timedelta

import pytest

from package.web.page_lab import register
from package.web.stored_cluster import open_cluster, see
from provd.store.database import now
from provd.store.monitoring import node_history
from provd.store.monitoring.node_history import Presence, Span
from provd.web.overview.timeline import timeline_of


@pytest.mark.parametrize(
    ("unit", "watched"), [("minutes", "under 1 h"), ("hours", "3 h"), ("days", "3 days")]
)
async def test_the_scale_grows_with_what_provd_has_seen(tmp_path, unit, watched):
    async with open_cluster(tmp_path, 0) as parts:
        await register(parts, "pve1")
        at = now()
        await see(parts)
        span = Span("pve1", at - timedelta(**{unit: 3}), at, Presence.ONLINE)
        await parts.store.write(lambda db: node_history.put(db, [span]))
        timeline = timeline_of(parts, list(parts.monitoring.node_watch.reports().values()), at)
    [lane] = timeline.lanes
    assert timeline.unit == unit
    assert lane.summary == f"no outage seen, watched for {watched}"
    assert [bar.width for bar in lane.bars] == pytest.approx([10], abs=0.2)
