"""Limits what anonymous clients can cause: requests, activity rows and log lines."""

from collections.abc import Hashable

import trio
from attrs import define, field

KEYS = 4096
ROUNDING = 1e-6


@define
class RateLimit:
    """A token bucket for each key, e.g. a client's address.

    A key can be used `burst` times at once, and regains one use every `seconds`. Only the latest keys are
    remembered. More would not help against a client with thousands of addresses, as each has its own limit.
    """

    burst: int
    seconds: float
    _full_at: dict[Hashable, float] = field(factory=dict, init=False)
    """When a key regains its whole burst."""

    def allows(self, key: Hashable = None) -> bool:
        """Whether `key` can be used now. If so, this counts as one use."""
        allowed = not self.exhausted(key)
        full_at = max(self._full_at.pop(key, 0.0), trio.current_time())
        self._full_at[key] = full_at + self.seconds if allowed else full_at
        if len(self._full_at) > KEYS:
            del self._full_at[next(iter(self._full_at))]
        return allowed

    def exhausted(self, key: Hashable = None) -> bool:
        """Whether `key` cannot be used now."""
        return self.wait(key) > ROUNDING

    def wait(self, key: Hashable = None) -> float:
        """Return the seconds until `key` can be used, or 0 if it can be used now. It does not sleep."""
        missing = self._full_at.get(key, 0.0) - trio.current_time()
        return max(0.0, missing - (self.burst - 1) * self.seconds)

    def give_back(self, key: Hashable = None) -> None:
        """Undo one use."""
        if key in self._full_at:
            self._full_at[key] -= self.seconds

    def reset(self, key: Hashable = None) -> None:
        """Forget all uses of `key`, so that it has its whole burst again."""
        self._full_at.pop(key, None)
