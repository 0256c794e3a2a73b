"""The result that the page of a finished operation shows first."""

from collections.abc import Iterator, Sequence

from attrs import frozen

from provd.cluster.guests.restore_steps import KEEPS_CONFIGURATION
from provd.domain.activity import Activity, Event, Level
from provd.domain.operations import TRAITS, Kind, Operation, Outcome
from provd.domain.steps import StepRow
from provd.domain.updates.results import RECORDED_KINDS
from provd.operations.sequence import NOT_ALL_STEPS
from provd.web.operations.aftermath import Aftermath

_FINDINGS = (
    Event.HOST_HARDWARE_CHANGED,
    Event.DISKS_RENAMED,
    Event.DISKS_UNVERIFIED,
    Event.SETTINGS_SAVED,
    Event.SETTINGS_NOT_SAVED,
    Event.ARCHIVE_INCOMPLETE,
    Event.GUEST_MOVES,
    Event.GUEST_WITHOUT_DISKS,
)
"""The warnings about what an operation has found or lost. They stay true."""
_STATES = (
    Event.HOST_DIFFERS,
    Event.HOST_LEASE_DOUBTFUL,
    Event.KEY_REMAINS,
    Event.PROFILE_APPLIED,
    Event.PROFILE_FAILED,
    Event.UPDATE_NOTE,
    Event.CLUSTER_CREATED,
    Event.CLUSTER_HA_RULES,
    Event.CLUSTER_FILES_REMAIN,
    Event.GUEST_STAYS,
    Event.GUEST_RESTORED,
    Event.GUEST_NOT_STARTED,
    Event.HOST_CONFIGURED,
)
"""The warnings about how an operation has left its host. A later operation can change that."""
_INVENTORY = (Event.INVENTORY_SKIPPED, Event.INVENTORY_PENDING)
_ACHIEVED = {Event.PROFILE_GPU_CHECKED: "{}.", Event.HOST_ROOT_PASSWORD: "On the new system, {}."}
"""The sentence for each event that the result shows although it is no warning."""
RESULT_EVENTS = (*_FINDINGS, *_STATES, *_INVENTORY, Event.CLUSTER_REPLICATION, *_ACHIEVED)
"""The events whose lines outlast an operation. The others, such as a slow boot, end with its success."""


@frozen
class OperationResult:
    """The headline of a finished operation, its problems and warnings, and what it has achieved."""

    title: str
    problems: Sequence[str]
    achieved: str = ""
    is_final: bool = False
    """Whether another attempt would achieve no more."""
    earlier: Sequence[str] = ()
    """The problems and warnings that are resolved, or that a later operation may have resolved."""


def result_of(
    operation: Operation, rows: Sequence[StepRow], lines: Sequence[Activity], since: Aftermath
) -> OperationResult | None:
    """Return the headline, problems and warnings of a successful operation, or None if it has not succeeded.

    An operation can be done although one of its steps has failed. `lines` are its rows with `RESULT_EVENTS`.
    """
    if operation.outcome is not Outcome.DONE:
        return None
    logged = dict(_logged_warnings(operation, rows, lines, since))
    problems = dict(_problems(operation, rows, list(logged), since))
    title = TRAITS[operation.kind].done.format(host=operation.hostname)
    if since.is_superseded:
        title = f"The {operation.noun} was completed"
    if any(problems.values()):
        title += ", with problems"
    elif any(logged.values()):
        title += ", with warnings"
    holds = problems | logged
    messages = {line.event: line.message for line in lines}
    achieved = " ".join(
        text.format(messages[event]) for event, text in _ACHIEVED.items() if event in messages
    )
    return OperationResult(
        title,
        [text for text in holds if holds[text]],
        "" if since.is_superseded else achieved,
        earlier=[text for text in holds if not holds[text]],
    )


def _problems(
    operation: Operation, rows: Sequence[StepRow], logged: Sequence[str], since: Aftermath
) -> Iterator[tuple[str, bool]]:
    """Yield each failed step and the rest of the operation's reason, with whether that still holds.

    The reason repeats the failed steps, and joins the warnings of other steps, of which `logged` has most.
    """
    failed = [row for row in rows if row.outcome is Outcome.FAILED]
    for row in failed:
        yield f"“{row.title}” failed: {row.detail}", row.name not in since.resolved
    reason = operation.reason
    not_done = {row.name for row in rows if row.outcome is not Outcome.DONE}
    if not_done and not reason.cause.startswith(NOT_ALL_STEPS):  # It was broken off after it counted as done.
        if reason.cause:
            yield operation.detail, not not_done <= since.resolved
        return
    for text in reason.evidence if not_done else [operation.detail]:
        rest = text
        for known in sorted([*logged, *(row.detail for row in failed)], key=len, reverse=True):
            rest = rest.replace(known, "")
        if rest.strip(". "):
            yield rest.lstrip(". ").strip(), not since.is_superseded


def _logged_warnings(
    operation: Operation, rows: Sequence[StepRow], lines: Sequence[Activity], since: Aftermath
) -> Iterator[tuple[str, bool]]:
    """Yield the warnings of the log that belong in the result, each with whether it still holds."""
    warnings = [line for line in lines if line.level is Level.WARNING]
    for line in warnings:
        # An update has its own report.
        is_reported = line.event == Event.UPDATE_NOTE and operation.kind in RECORDED_KINDS
        if line.event in _FINDINGS:
            label, is_waiting, _ = line.message.partition(f" {KEEPS_CONFIGURATION}")
            yield line.message, not is_waiting or label in since.waiting_guests
        elif line.event in _STATES and not is_reported and not _is_of_failed_step(line, rows):
            yield line.message, not since.is_superseded
        elif line.event == Event.CLUSTER_REPLICATION and operation.kind is Kind.DECOMMISSION:
            yield line.message, True  # Otherwise it is an unfinished step of the host.
    if attempts := [line for line in warnings if line.event in _INVENTORY]:
        yield attempts[-1].message, not since.is_in_inventory


def _is_of_failed_step(line: Activity, rows: Sequence[StepRow]) -> bool:
    """Whether a step that has failed wrote this line."""
    begun = [row for row in rows if row.started and (row.line or 0) < line.id]
    return bool(begun) and begun[-1].outcome is Outcome.FAILED
