"""Limits wrong passwords and second factors. Sign-in links, sessions and tokens do not depend on it."""

import math

from provd.system.rate_limit import RateLimit

# The number of failed attempts that each address has, and the time to regain one.
OWN_ATTEMPTS = 5
OWN_SECONDS = 60

# The same for all addresses together. One address cannot use them up.
ALL_ATTEMPTS = 30
ALL_SECONDS = 10


class Attempts:
    """The rate limit for failed sign-ins, for each address and for all together."""

    def __init__(self) -> None:
        self._own = RateLimit(OWN_ATTEMPTS, OWN_SECONDS)
        self._all = RateLimit(ALL_ATTEMPTS, ALL_SECONDS)

    def begin(self, address: str) -> int:
        """Count a sign-in attempt and return 0, or return the seconds that `address` has to wait first.

        The attempt counts as failed until `take_back`, so concurrent and abandoned ones count too.
        """
        if self._own.exhausted(address) or self._all.exhausted():
            return math.ceil(max(self._own.wait(address), self._all.wait()))
        self._own.allows(address)
        self._all.allows()
        return 0

    def take_back(self, address: str) -> None:
        """Refund the attempt that `begin` has counted, because it was not a wrong guess.

        Earlier ones still count, or one account could reset the guesses at another.
        """
        self._own.give_back(address)
        self._all.give_back()
