"""Lets a scenario reach a long time limit of provd without paying for each poll on the way."""

from contextlib import asynccontextmanager

import trio

from deploy.lab.runtime import SIMULATOR

QUIET_SECONDS = 20
"""provd counts as waiting when its activity has had no new line for this long."""
STRIDE_SECONDS = 60


@asynccontextmanager
async def skipping_waits(world):
    """In this block, time passes in strides while provd only waits. The test needs the mark `simulated`.

    provd keeps its time limits, and polls in each stride. The block ends within `world.patience`.
    """
    with trio.fail_after(world.time_limit):  # Each skip renews the simulator's own limit.
        async with trio.open_nursery() as nursery:
            nursery.start_soon(_skip_waits, world)
            yield
            nursery.cancel_scope.cancel()


async def _skip_waits(world):
    last_line = None
    since = trio.current_time()
    while True:
        if (line := world.rows("SELECT max(id) FROM activity")) != last_line:
            last_line = line
            since = trio.current_time()
        elif trio.current_time() - since >= QUIET_SECONDS:
            await SIMULATOR.get().skip(STRIDE_SECONDS)
        await trio.sleep(1)
