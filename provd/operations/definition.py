"""The definition of a kind of operation: its phases, steps, options and hooks."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from attrs import frozen

from provd.domain.errors import Reason
from provd.domain.hosts import Host
from provd.domain.operations import Operation, OperationOptions
from provd.domain.steps import StepRow
from provd.operations.context import Context, Services
from provd.operations.step import Situation, Step
from provd.store.database import Db
from provd.store.host_changes import Change

Hook = Callable[[Services, Change, Host, Operation], None]
"""A function that runs inside a transaction of the operation, so it reads only from `change.db`."""


@frozen
class Phase:
    """Steps that pages show under one title. A phase without steps marks the end."""

    key: str
    """The identifier of the phase, which the API has as `step`."""
    title: str
    steps: Sequence[Step] = ()


@frozen(kw_only=True)
class Definition:
    """A kind of operation: its steps in phases, and the hooks that run at its start and end."""

    phases: Sequence[Phase]
    options: type[OperationOptions] = OperationOptions
    before_plan: Callable[[Services, Change, Host, Any], None] = lambda *_: None
    """Runs like `on_start`, but earlier, and saves what decides which steps are planned."""
    on_start: Callable[[Services, Change, Host, Operation, Any], None]
    """Runs in the transaction that locks the host, and gets an instance of `options`.

    Raises `Refused`: then the operation does not start.
    """
    on_run: Callable[[Context], None] = lambda _: None
    """Checks that the operation can go on: at its start, and after each restart of provd or pause."""
    on_resume: Hook = lambda *_: None
    """Runs when the operation is resumed after a pause, which ends every offer to boot."""
    on_success: Hook = lambda *_: None
    on_failure: Hook = lambda *_: None
    """Runs when the operation ends after a failure or a cancellation."""
    finished_later: Callable[[Db, Operation], frozenset[str]] = lambda *_: frozenset()
    """Returns the unfinished steps that provd repairs by itself after a stop, once the node has rebooted."""
    explain: Callable[[Context, Reason], Reason] = lambda _, reason: reason
    """Completes the reason of a failure or cancellation, after the clean-up."""
    names_unfinished_steps: bool = True
    """Whether a failure lists the unfinished steps of the host. False for a kind that leaves none."""
    warns: bool = False
    """Whether the texts that its steps return become a warning in its result, although it has succeeded."""
    is_urgent: bool = False
    """Whether guests are down until it ends, so that its steps wait only briefly for a backup of provd."""
    strict: bool = False
    """Whether the operation fails at its end if a step was incomplete."""

    @property
    def steps(self) -> Mapping[str, Step]:
        """The steps of all phases by name, in the order in which they run."""
        return {step.name: step for phase in self.phases for step in phase.steps}

    def plan(self, situation: Situation) -> list[StepRow]:
        """Return a row for every step in order, marked as planned if the step applies in this situation."""
        return [
            StepRow(
                name=step.name,
                title=step.other_title(situation) or step.title,
                phase=phase.key,
                planned=step.when(situation),
            )
            for phase in self.phases
            for step in phase.steps
        ]
