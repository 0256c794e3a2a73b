"""Runs the doctor's checks concurrently, each with its own time limit."""

import logging
from collections.abc import Awaitable, Callable, Iterable, Sequence

import trio
from attrs import frozen

from provd.domain.checks import Check, unknown
from provd.system.installation import log_command

log = logging.getLogger("provd.doctor.runner")


@frozen(kw_only=True)
class DoctorProbe:
    """A named function that produces checks, with its time limit."""

    name: str
    seconds: float
    """The time limit."""
    run: Callable[[], Awaitable[Iterable[Check]]]


async def run(probes: Sequence[DoctorProbe]) -> list[Check]:
    """Run the probes concurrently and return their checks in the order of `probes`.

    A probe that fails or times out gives an unknown result. Safe to cancel.
    """
    results: list[list[Check]] = [[] for _ in probes]

    async def run_one(number: int, probe: DoctorProbe) -> None:
        """Run one probe within its time limit and store its checks, or an unknown result if it fails."""
        with trio.move_on_after(probe.seconds) as scope:
            try:
                results[number] += await probe.run()
            # A fence: one check that fails must not hide the others.
            except Exception as exc:
                log.exception("the check of %s failed", probe.name)
                sentence = f"The check failed: {str(exc) or type(exc).__name__}."
                results[number].append(
                    unknown(probe.name, sentence, advice=f"`{log_command()}` has the error.")
                )
        if scope.cancelled_caught:
            results[number].append(unknown(probe.name, f"The check timed out after {probe.seconds:.0f} s."))

    async with trio.open_nursery() as nursery:
        for number, probe in enumerate(probes):
            nursery.start_soon(run_one, number, probe)
    return [check for checks in results for check in checks]
