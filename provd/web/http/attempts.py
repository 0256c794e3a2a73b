"""Limits wrong passwords and second factors. Sign-in links, sessions and tokens do not depend on it."""

import math

from provd.system.rate_limit import RateLimit

OWN_ATTEMPTS, OWN_SECONDS = 5, 60
"""Of each address, and the time to regain one."""
ALL_ATTEMPTS, ALL_SECONDS = 30, 10
"""Of all addresses together. One address cannot use them up."""


class Attempts:
    def __init__(self) -> None:
        self._own = RateLimit(OWN_ATTEMPTS, OWN_SECONDS)
        self._all = RateLimit(ALL_ATTEMPTS, ALL_SECONDS)

    def begin(self, address: str) -> int:
        """Returns the seconds that `address` has to wait, or 0.

        The attempt counts as failed from now on, so concurrent and abandoned ones count too.
        """
        if self._own.exhausted(address) or self._all.exhausted():
            return math.ceil(max(self._own.wait(address), self._all.wait()))
        self._own.allows(address)
        self._all.allows()
        return 0

    def take_back(self, address: str) -> None:
        """It was no wrong guess. Earlier ones still count, or one account could reset guesses at another."""
        self._own.give_back(address)
        self._all.give_back()
