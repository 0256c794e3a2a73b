"""The result of one check, for preflight, doctor, cluster health and readiness alike."""

from collections.abc import Iterable, Mapping
from enum import StrEnum
from typing import TypedDict

from attrs import frozen

from provd.domain.cluster.cluster import Guest


class Result(StrEnum):
    """The outcome of a check. The most urgent comes first."""

    BLOCKED = "blocked"
    UNKNOWN = "unknown"
    """It could not be checked, which never counts as OK."""
    WARNING = "warning"
    OK = "ok"


@frozen
class Check:
    name: str
    """Stable and short: `quorum`, `guests`."""
    result: Result
    message: str
    evidence: str = ""
    """The facts behind the result, e.g. `3 of 3 votes present, 2 needed`."""
    advice: str = ""
    """What to do. Empty when there is nothing to do."""
    final: bool = False
    """Whether the block cannot be overridden by forcing the rebuild."""
    needs_consent: bool = False
    """It blocks until the operator accepts what is untested, and is a warning then."""
    waits: bool = False
    """Whether the problem ends by itself, so that an operation starts and waits for that."""
    guests: tuple[Guest, ...] = ()
    """The guests that an operator discards by overriding the check."""
    href: str = ""
    """The page of the dashboard on which to follow the advice."""
    routine: bool = False
    """Whether the check only repeats what the operator has asked for. A confirmation collapses it."""
    is_used: bool = True
    """False if the check is about a feature that is off."""
    is_setup_step: bool = False
    """Whether it only fails because a step of the setup guide is still to do."""

    @property
    def blocks(self) -> bool:
        """Whether the check is blocked or unknown, so that a rebuild only starts if it is forced."""
        return self.result in (Result.BLOCKED, Result.UNKNOWN)

    @property
    def is_note(self) -> bool:
        """Whether it is a warning about which the operator can do nothing."""
        return self.result is Result.WARNING and not self.advice


def ok(name: str, message: str, evidence: str = "") -> Check:
    return Check(name, Result.OK, message, evidence)


def not_used(name: str, reason: str) -> Check:
    """Return a passing check for a feature that is off."""
    return Check(name, Result.OK, f"Not used: {reason}", is_used=False)


def warning(name: str, message: str, evidence: str = "", advice: str = "") -> Check:
    return Check(name, Result.WARNING, message, evidence, advice)


def waiting(name: str, message: str, evidence: str = "", advice: str = "") -> Check:
    """Return a warning about a problem that ends by itself, and for which an operation waits."""
    return Check(name, Result.WARNING, message, evidence, advice, waits=True)


def unknown(name: str, message: str, evidence: str = "", advice: str = "") -> Check:
    return Check(name, Result.UNKNOWN, message, evidence, advice)


def blocked(name: str, message: str, evidence: str = "", advice: str = "") -> Check:
    return Check(name, Result.BLOCKED, message, evidence, advice)


def impossible(name: str, message: str, evidence: str = "", advice: str = "") -> Check:
    """Return a blocked check that cannot be overridden."""
    return Check(name, Result.BLOCKED, message, evidence, advice, final=True)


def healthy(checks: Iterable[Check]) -> bool:
    """Whether no check is blocked. Warnings and unknown results do not count."""
    return all(check.result is not Result.BLOCKED for check in checks)


def most_urgent_first(checks: Iterable[Check]) -> list[Check]:
    return sorted(checks, key=lambda check: list(Result).index(check.result))


def summary(checks: Iterable[Check]) -> str:
    """Count the checks by result, like `1 blocked, 2 warnings, 17 checks passed`."""
    results = [check.result for check in checks]
    labels: Mapping[Result, tuple[str, str]] = {
        Result.BLOCKED: ("blocked", "blocked"),
        Result.UNKNOWN: ("unknown", "unknown"),
        Result.WARNING: ("warning", "warnings"),
        Result.OK: ("check passed", "checks passed"),
    }
    counts = {result: results.count(result) for result in Result}
    return ", ".join(f"{count} {labels[result][count > 1]}" for result, count in counts.items() if count)


class CheckView(TypedDict):
    name: str
    result: Result
    message: str
    evidence: str
    """The facts behind the result."""
    advice: str
    """What to do."""


def check_view(check: Check) -> CheckView:
    """Return the check as the API, the commands and the pages show it."""
    return {
        "name": check.name,
        "result": check.result,
        "message": check.message,
        "evidence": check.evidence,
        "advice": check.advice,
    }


def checks_view(checks: Iterable[Check]) -> list[CheckView]:
    """Return the checks as the API shows them, the most urgent first."""
    return [check_view(check) for check in most_urgent_first(checks)]
