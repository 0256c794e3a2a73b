"""Alert for a clock that differs from the cluster's, which holds back installations and scheduled updates."""

from collections.abc import Iterator

from provd.domain.checks import Check, Result
from provd.monitoring.health.alerts import CHECK_PROVD, Alert, Finding, Unseen


def of_clock(check: Check, *, is_compared: bool) -> Iterator[Finding]:
    """Yield an alert if the clock check blocks, or `Unseen` if no comparison with the cluster was made."""
    if not is_compared:
        yield Unseen(name="clock")
    elif check.result is Result.BLOCKED:
        yield Alert(name="clock", message=check.message, action=CHECK_PROVD, check=check)
