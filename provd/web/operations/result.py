"""The result that the page of a finished operation shows first."""

from collections.abc import Sequence

from attrs import frozen

from provd.domain.operations import TRAITS, Operation, Outcome
from provd.domain.steps import StepRow
from provd.domain.text.wording import capitalized


@frozen
class OperationResult:
    """The headline of a finished operation, its problems, and what it has achieved despite them."""

    title: str
    problems: Sequence[str]
    achieved: str = ""
    is_final: bool = False
    """Whether another attempt would achieve no more."""


def result_of(operation: Operation, rows: Sequence[StepRow]) -> OperationResult | None:
    """Return the headline and the problems of a successful operation, or None if it has not succeeded.

    An operation can be done although one of its steps has failed.
    """
    if operation.outcome is not Outcome.DONE:
        return None
    problems = [capitalized(operation.detail)] if operation.detail else []
    problems += [
        f"“{row.title}” failed: {row.detail}"
        for row in rows
        if row.outcome is Outcome.FAILED and row.title not in operation.detail
    ]
    title = TRAITS[operation.kind].done.format(host=operation.hostname)
    return OperationResult(f"{title}, with problems" if problems else title, problems)
