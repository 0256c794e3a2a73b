"""Collects the alerts, so that an error in one rule silences no other."""

from collections.abc import Callable, Iterable, Sequence
from datetime import timedelta

from provd.monitoring.health.alerts import CHECK_PROVD, Alert, Finding, Unseen
from provd.operations.supervisor import report_failure
from provd.store.database import now
from provd.store.host_changes import AppState
from provd.system.installation import log_command

TASK = "the search for problems"
LOG_EVERY = timedelta(minutes=5)
"""How often a failing rule is logged. An open page searches every few seconds."""

INCOMPLETE = Alert(
    name="search",
    message=f"provd may miss problems, because one of its checks fails. `{log_command()}` has the error.",
    action=CHECK_PROVD,
)

Rule = Callable[[Sequence[Finding]], Iterable[Finding]]
"""A function that produces findings. It gets those of the rules before it."""


def search(app_state: AppState, *rules: Rule) -> list[Finding]:
    """Run the rules in order and return all their findings.

    If one fails, the others still run, an alert says so, and nothing counts as solved.
    """
    findings: list[Finding] = []
    has_failed = False
    for rule in rules:
        try:
            findings.extend(rule(tuple(findings)))
        except* Exception as group:
            has_failed = True
            last = app_state.failed_tasks.get(TASK)
            if last is None or abs(now() - last[0]) >= LOG_EVERY:
                report_failure(app_state, TASK, group)
    return [*findings, INCOMPLETE, Unseen(name=None)] if has_failed else findings
