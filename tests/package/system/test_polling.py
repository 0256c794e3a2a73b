import pytest
import trio

from provd.system.polling import Pauses


@pytest.mark.parametrize(
    ("ready_after", "latest", "most_checks"), [(0.05, 0.1, 1), (2, 2.4, 15), (600, 605, 150)]
)
async def test_a_short_wait_ends_soon_and_a_long_one_asks_seldom(
    autojump_clock, ready_after, latest, most_checks
):
    pauses = Pauses(5)
    checks = 0
    while trio.current_time() < ready_after:
        checks += 1
        await pauses.wait()
    assert trio.current_time() <= latest
    assert checks <= most_checks
