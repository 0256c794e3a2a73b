"""Waiting for slow devices, on a simulated clock."""

import trio

from provd.baremetal.power.steps import ON_PAUSES, PAUSE_SECONDS, power_cycle
from provd.domain.baremetal.power import Fence, PowerFailed, PowerState


async def test_the_pause_of_a_reset_begins_when_the_power_is_off(autojump_clock):
    """Until then, the device may lose its link or report its old state."""
    replies = [PowerState.ON, None, PowerState.UNKNOWN, PowerState.OFF]
    times = {}

    class Outlet:
        async def state(self):
            times["last read"] = trio.current_time()
            if reply := replies.pop(0):
                return reply
            raise PowerFailed("no link")

        async def off(self):
            times["off"] = trio.current_time()

        async def on(self):
            times["on"] = trio.current_time()

    await power_cycle(Outlet(), Fence(agent="fence_apc"))
    assert replies == []
    assert times["off"] < times["last read"] == times["on"] - PAUSE_SECONDS - ON_PAUSES[0]
