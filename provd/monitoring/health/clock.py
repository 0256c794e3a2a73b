"""The alert for a clock that differs from the cluster's, which holds back installations and scheduled
updates.
"""

from collections.abc import Iterator

from provd.domain.checks import Check, Result
from provd.monitoring.health.alerts import CHECK_PROVD, Alert, Finding, Unseen


def of_clock(check: Check, *, is_compared: bool) -> Iterator[Finding]:
    """Yield an alert if the clock check is blocked, or `Unseen` if the clock was not compared with the
    cluster.
    """
    if not is_compared:
        yield Unseen(name="clock")
    elif check.result is Result.BLOCKED:
        yield Alert(name="clock", message=check.message, action=CHECK_PROVD, check=check)
