"""Pauses between the checks of something that provd cannot be told about."""

import trio

SHORTEST_SECONDS = 0.1
SHARE = 0.2
"""Of the time waited so far. So a pause makes the wait at most a fifth longer."""


class Pauses:
    """They begin short and grow to `longest` seconds, so a slow machine is not flooded with requests."""

    def __init__(self, longest: float) -> None:
        self._longest = longest
        self._began = trio.current_time()

    async def wait(self) -> None:
        waited = trio.current_time() - self._began
        await trio.sleep(min(self._longest, max(SHORTEST_SECONDS, SHARE * waited)))
