"""Repeats a read that fails for a passing reason, such as a reload of pveproxy or a new certificate.

A member that is off is no such reason: it refuses connections, or the others have no route to it.
"""

from collections.abc import Awaitable, Callable
from math import inf

import trio
from attrs import define

from provd.domain.errors import ClusterFailed
from provd.system.http_client import Response
from provd.system.polling import Pauses

REPEAT_SECONDS = 6.0
"""After a reload, old and new workers of pveproxy answer in turn for 5 s."""

REST_SECONDS = 20.0
"""After repeating did not help, nothing is repeated for so long. A check reads many paths, and waits once."""

PASSING = (503, 595, 596, 597, 599)
NO_ROUTE = "No route to host"


class Interrupted(ClusterFailed):
    """The member accepted the connection, but dropped it or presented another certificate."""


def is_passing(response: Response) -> bool:
    return response.status_code in PASSING and NO_ROUTE not in response.reason_phrase + response.text


@define(eq=False)
class Repeats:
    """Those of one member."""

    _rests_until: float = -inf

    async def read(self, ask: Callable[[], Awaitable[Response]]) -> Response:
        """The first response that is no passing failure, or the last one. Raises like `ask`."""
        deadline, pauses = trio.current_time() + REPEAT_SECONDS, Pauses(longest=1.0)
        while True:
            try:
                response = await ask()
            except Interrupted:
                if self._gives_up(deadline):
                    raise
            else:
                if not is_passing(response) or self._gives_up(deadline):
                    return response
            await pauses.wait()

    def _gives_up(self, deadline: float) -> bool:
        now = trio.current_time()
        if self._rests_until <= now and deadline <= now:
            self._rests_until = now + REST_SECONDS
        return now < self._rests_until
