"""What the page of an operation says first when that is done."""

from collections.abc import Sequence

from attrs import frozen

from provd.domain.operations import TRAITS, Operation, Outcome
from provd.domain.steps import StepRow
from provd.domain.text.wording import capitalized


@frozen
class Result:
    title: str
    problems: Sequence[str]
    achieved: str = ""
    is_final: bool = False
    """Another attempt would achieve no more."""


def result_of(operation: Operation, rows: Sequence[StepRow]) -> Result | None:
    """An operation can be done although one of its steps has failed."""
    if operation.outcome is not Outcome.DONE:
        return None
    problems = [capitalized(operation.detail)] if operation.detail else []
    problems += [
        f"“{one.title}” failed: {one.detail}"
        for one in rows
        if one.outcome is Outcome.FAILED and one.title not in operation.detail
    ]
    title = TRAITS[operation.kind].done.format(host=operation.hostname)
    return Result(f"{title}, with problems" if problems else title, problems)
