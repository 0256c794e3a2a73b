"""Why an operation failed or was cancelled, what proves it, and what to do."""

from collections.abc import Iterator, Sequence

from attrs import frozen

from provd.baremetal.progress.timeline import MILESTONES, NO_DISK
from provd.domain.activity import Activity, Event
from provd.domain.baremetal.wipe import DiskState, Wipe
from provd.domain.lifecycle import State
from provd.domain.operations import TRAITS, Operation, Outcome
from provd.domain.text.wording import capitalized

RETRY = "“Finish the setup” on the host's page goes on without a reinstallation."


@frozen(kw_only=True)
class FailureReport:
    """The explanation of a failed or cancelled operation."""

    cause: str
    evidence: Sequence[str]
    """What provd saw last, and what is left on the host and in the cluster."""
    lines: Sequence[Activity]
    """The last warnings in the log; if there were none, the last line."""
    advice: Sequence[str]
    """What to do, the most promising first. At the end it says how the host was left."""


def explain(
    operation: Operation,
    ended_in: State | None,
    lines: Sequence[Activity],
    wipe: Wipe | None = None,
    *,
    installer_failed: bool = False,
    erased: Sequence[Activity] = (),
) -> FailureReport | None:
    """Return the cause, evidence and advice for a failed or cancelled operation, or None for any other.

    `ended_in` is the state in which the host failed, or None if it did not. `wipe` is that of this operation.
    """
    if operation.outcome not in (Outcome.FAILED, Outcome.CANCELLED):
        return None
    left = how_left(operation, ended_in)
    in_installer = ended_in in (State.PXE_BOOTED, State.INSTALLING)
    if installer_failed and in_installer and operation.outcome is Outcome.FAILED:
        left = []  # The reason says what the log shows about the disks.
    left = with_erased(left, erased)
    if wipe is not None and wipe.ordered_at is not None:
        left = list(erased_data(wipe)) or left
        # It says "Nothing is erased until then".
        lines = [line for line in lines if line.event != Event.WIPE_UNDECIDED]
    return FailureReport(
        cause=operation.reason.cause or operation.outcome,
        evidence=operation.reason.evidence,
        lines=lines,
        advice=[*operation.reason.advice, *left],
    )


def how_left(operation: Operation, failed_in: State | None) -> list[str]:
    """Return the sentences on how an operation that stops leaves its host, which fails in this state."""
    milestone = MILESTONES.get(failed_in) if failed_in is not None else None
    left = milestone.left if milestone is not None else (TRAITS[operation.kind].stopped,)
    return [sentence.format(host=operation.hostname) for sentence in left]


def with_erased(left: Sequence[str], erased: Sequence[Activity]) -> list[str]:
    """Return the sentences `left` on how the host was left, preceded by one for each erased disk.

    `erased` are the log rows about disks that the live system has erased before the installer started. If
    there are any, `NO_DISK` is dropped.
    """
    lost = [f"{capitalized(row.message)}." for row in erased]
    return [*lost, *(sentence for sentence in left if not lost or sentence != NO_DISK)]


def erased_data(wipe: Wipe) -> Iterator[str]:
    """Yield the sentences that say which disks of a wipe are erased, partly erased and not erased yet."""
    for states, sentence in (
        ((DiskState.ERASED,), "Erased already: {disks}."),
        ((DiskState.ERASING, DiskState.VERIFYING), "Partly erased, so its data is lost: {disks}."),
        ((DiskState.WAITING,), "Not erased yet: {disks}."),
    ):
        if disks := wipe.described(*states):
            yield sentence.format(disks=disks)
