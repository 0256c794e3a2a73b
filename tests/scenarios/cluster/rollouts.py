"""Waits for the state of a rollout."""

import trio

from support.daemon.world import Json, World

ROLLOUT = "/api/cluster/renewal"


async def until(world: World, *keys: str) -> Json:
    """The rollout, as soon as one of these fields has a value."""
    with trio.fail_after(4 * world.time_limit):
        found = await world.watch(
            lambda: world.call("GET", ROLLOUT),
            lambda now: any(now["renewal"][key] for key in keys),
            pause=0.4,
        )
    return found["renewal"]
