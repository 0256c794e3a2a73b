"""Checks that are repeated while provd runs."""

from datetime import timedelta
from pathlib import Path
from unittest.mock import AsyncMock

import trio
from attrs import evolve
from trio.testing import MockClock

from provd.admin.doctor.background import RETRY_SECONDS, BackgroundChecks
from provd.domain.checks import Result
from support.example_config import example_config
from support.timeouts import TIMEOUT


async def test_a_wrong_url_and_a_wrong_clock(tmp_path: Path) -> None:
    """Both are reported, and their advice names what to correct."""
    config = example_config(tmp_path)
    config = evolve(config, server=evolve(config.server, public_url="http://provd.invalid:8080"))

    async def clock_difference() -> timedelta:
        return timedelta(hours=1)

    checks = BackgroundChecks(config, clock_difference)
    async with trio.open_nursery() as nursery:
        nursery.start_soon(checks.watch)
        with trio.fail_after(TIMEOUT):
            while Result.OK in (checks.clock.result, checks.public_url.result):
                await trio.sleep(0.01)
        nursery.cancel_scope.cancel()
    assert checks.clock.result is Result.BLOCKED
    assert "60 min behind the cluster" in checks.clock.message
    assert checks.public_url.result is Result.WARNING
    assert "server.public_url" in checks.public_url.advice


async def test_a_failure_that_the_doctor_finds_is_soon_checked_again(
    tmp_path: Path, autojump_clock: MockClock
) -> None:
    """The long pause after the last success no longer applies."""
    config = example_config(tmp_path)
    config = evolve(config, server=evolve(config.server, public_url="http://127.0.0.1:1"))
    differences = AsyncMock(side_effect=[timedelta(), timedelta(hours=1), timedelta()])
    checks = BackgroundChecks(config, differences)
    async with trio.open_nursery() as nursery:
        nursery.start_soon(checks.watch)
        await trio.sleep(1)
        await checks.update_clock()
        results = [checks.clock.result]
        await trio.sleep(RETRY_SECONDS + 1)
        results.append(checks.clock.result)
        nursery.cancel_scope.cancel()
    assert results == [Result.BLOCKED, Result.OK]
