"""Retries a read after a temporary failure, such as a reload of pveproxy or a new certificate.

A node that is off is no such failure: it refuses connections, or the others have no route to it.
"""

from collections.abc import Awaitable, Callable
from math import inf

import trio
from attrs import define

from provd.domain.errors import ClusterFailed
from provd.system.http.http_client import Response
from provd.system.polling import Pauses

REPEAT_SECONDS = 6.0
"""How long a read is retried. After a reload, old and new workers of pveproxy answer in turn for 5 s."""

REST_SECONDS = 20.0
"""How long nothing is retried after retrying did not help. A check reads many paths, and waits only once."""

TEMPORARY_STATUSES = (503, 595, 596, 597, 599)
NO_ROUTE = "No route to host"


class Interrupted(ClusterFailed):
    """The node accepted the connection, but dropped it or presented another certificate."""


def is_temporary_failure(response: Response) -> bool:
    """Whether the response is a temporary failure that is worth a retry."""
    return (
        response.status_code in TEMPORARY_STATUSES and NO_ROUTE not in response.reason_phrase + response.text
    )


@define(eq=False)
class Retries:
    """Retries the reads from one node."""

    _rests_until: float = -inf

    async def read(self, ask: Callable[[], Awaitable[Response]]) -> Response:
        """Call `ask` until its response is no temporary failure, or time is up, and return the last response.

        Raises like `ask`.
        """
        deadline = trio.current_time() + REPEAT_SECONDS
        pauses = Pauses(longest=1.0)
        while True:
            try:
                response = await ask()
            except Interrupted:
                if self._gives_up(deadline):
                    raise
            else:
                if not is_temporary_failure(response) or self._gives_up(deadline):
                    return response
            await pauses.wait()

    def _gives_up(self, deadline: float) -> bool:
        """Whether to stop retrying.

        Once `deadline` has passed, it suspends all retries for `REST_SECONDS`.
        """
        now = trio.current_time()
        if self._rests_until <= now and deadline <= now:
            self._rests_until = now + REST_SECONDS
        return now < self._rests_until
