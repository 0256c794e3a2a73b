"""The token bucket for anonymous clients."""

import trio
from trio.testing import MockClock

from provd.system import rate_limit
from provd.system.rate_limit import RateLimit


async def test_allows_a_burst_and_then_a_steady_rate(autojump_clock: MockClock) -> None:
    """Refused uses do not count."""
    limit = RateLimit(burst=3, seconds=0.1)
    assert [limit.allows("a") for _ in range(5)] == [True, True, True, False, False]
    assert limit.allows("b")
    for _ in range(50):
        await trio.sleep(0.1)
        assert [limit.allows("a") for _ in range(2)] == [True, False]
    await trio.sleep(100)
    assert [limit.allows("a") for _ in range(4)] == [True, True, True, False]


async def test_remembers_a_limited_number_of_keys() -> None:
    """The least recently used one is dropped."""
    limit = RateLimit(burst=1, seconds=1000)
    assert all(limit.allows(number) for number in range(rate_limit.KEYS))
    assert not limit.allows(0)
    assert limit.allows("new")
    assert limit.allows(0) is False
    assert limit.allows(1) is True
