"""What a plan says after a read has reached `deadlines.read`."""

from collections.abc import Iterable, Mapping

from attrs import evolve

from provd.domain.checks import Check, Result, impossible
from provd.domain.text.wording import capitalized

ADVICE = (
    "Check again when it is less busy, or raise `deadlines.read` in provisioning.yaml and restart provd. "
    "If it never finishes, look for a storage or a disk that hangs."
)


def with_timeouts(checks: Iterable[Check], name: str, timeouts: Mapping[str, str]) -> tuple[Check, ...]:
    """Return the checks of the host `name`, of which none can be overridden if a node was too slow.

    A slow node may still run guests, and has data that provd has not seen. The timeout of another node that
    no check has needed blocks nothing.
    """
    checks = tuple(check for check in checks if check.name != "slow node")
    is_slow = name.lower() in map(str.lower, timeouts)
    if not timeouts or not (is_slow or any(check.blocks for check in checks)):
        return checks
    message = " ".join(f"{capitalized(timeout, [name])}." for timeout in timeouts.values())
    slow = impossible("slow node", message, advice=ADVICE)
    return (slow, *map(_without_override, checks))


def _without_override(check: Check) -> Check:
    """Make a blocker final. One that could not look loses its advice, which assumes another cause."""
    if not check.blocks or check.needs_consent:
        return check
    advice = "" if check.result is Result.UNKNOWN else check.advice
    return evolve(check, final=True, guests=(), advice=advice)
