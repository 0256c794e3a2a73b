"""Alerting with a clock that the test sets."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from trio.testing import MockClock

from package.web.page_lab import config_in
from provd.admin.settings.layers import load_file
from provd.domain.health import Reading
from provd.domain.notifications import TOPICS
from provd.monitoring.health.alerting import Alerting
from provd.monitoring.health.alerts import Finding, of_nodes
from provd.parts import Parts
from provd.store import activity
from provd.store.monitoring import node_readings
from provd.wiring import open_parts


class Lab:
    def __init__(self, parts: Parts, clock: MockClock) -> None:
        self.parts = parts
        self.clock = clock
        self.judge = parts.monitoring.alerting

    def restart(self) -> None:
        self.judge = Alerting(self.parts.app_state, self.parts.monitoring.node_watch.reports)

    async def lasts(self, *found: Finding, minutes: int = 10) -> list[str]:
        """The events that are notified meanwhile."""
        _, before = self.parts.store.read(activity.bounds)
        for _ in range(minutes):
            await self.judge.evaluate(lambda: found)
            self.clock.jump(60)
        rows = self.parts.store.read(lambda db: activity.with_events(db, before, TOPICS, 10))
        return [row.event for row in rows]

    async def sees(self, **readings: Reading) -> list[Finding]:
        await self.parts.store.write(lambda db: node_readings.replace_all(db, readings))
        return list(of_nodes(self.parts.monitoring.node_watch.reports().values()))


@pytest.fixture
async def lab(tmp_path: Path, mock_clock: MockClock) -> AsyncIterator[Lab]:
    config = load_file(config_in(tmp_path), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        yield Lab(parts, mock_clock)
