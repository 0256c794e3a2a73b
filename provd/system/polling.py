"""Pauses between the checks of something that provd cannot be told about."""

import trio

SHORTEST_SECONDS = 0.1
SHARE = 0.2
"""A pause as a share of the time waited so far. So a pause makes the wait at most a fifth longer."""


class Pauses:
    """The pauses of a polling loop.

    They begin short and grow to `longest` seconds, to spare a slow machine.
    """

    def __init__(self, longest: float) -> None:
        self._longest = longest
        self._began = trio.current_time()

    async def wait(self) -> None:
        """Sleep for a fifth of the time waited so far, but at least 0.1 and at most `longest` seconds."""
        waited = trio.current_time() - self._began
        await trio.sleep(min(self._longest, max(SHORTEST_SECONDS, SHARE * waited)))
