"""Collects the concerns, so that an error in one rule silences no other."""

from collections.abc import Callable, Iterable, Sequence
from datetime import timedelta

from provd.monitoring.health.alerts import CHECK_PROVD, Alert, Finding, Unseen
from provd.store.background import report_failure
from provd.store.database import now
from provd.store.host_changes import Fleet
from provd.system.installation import log_command

TASK = "the search for problems"
LOG_EVERY = timedelta(minutes=5)
"""An open page searches every few seconds."""

INCOMPLETE = Alert(
    name="search",
    message=f"provd may miss problems, because one of its checks fails. `{log_command()}` has the error.",
    action=CHECK_PROVD,
)

Rule = Callable[[Sequence[Finding]], Iterable[Finding]]
"""It gets the findings of the rules before it."""


def search(fleet: Fleet, *rules: Rule) -> list[Finding]:
    """While a rule fails, nothing counts as solved."""
    found: list[Finding] = []
    has_failed = False
    for rule in rules:
        try:
            found.extend(rule(tuple(found)))
        except* Exception as group:
            has_failed, last = True, fleet.failed_tasks.get(TASK)
            if last is None or abs(now() - last[0]) >= LOG_EVERY:
                report_failure(fleet, TASK, group)
    return [*found, INCOMPLETE, Unseen(name=None)] if has_failed else found
