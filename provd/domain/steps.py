"""The records of an operation's steps."""

from datetime import datetime

from attrs import frozen

from provd.domain.operations import Outcome


class Idle(str):
    """What a step returns if it had nothing to do: the reason, such as "its profile has none".

    A step that has changed something, or could not find out whether it must, returns a plain text.
    As the message of an activity row, it keeps that row out of the journal.
    """

    __slots__ = ()


@frozen(kw_only=True)
class StepRow:
    name: str
    title: str
    phase: str
    """The key of the phase that it appears under."""
    planned: bool = True
    """False: the operation does not need it, unless an earlier step finds otherwise."""
    started_at: datetime | None = None
    ended_at: datetime | None = None
    outcome: Outcome | None = None
    detail: str = ""
    """What it did, or why it failed."""
    line: int | None = None
    """The last line of the operation's log when the step started."""
    undone: bool = False
    idle: bool = False
    """Whether it had nothing to do. Never true for a step that has failed or warned."""

    @property
    def started(self) -> bool:
        """Whether the step has a start time or an outcome."""
        return self.started_at is not None or self.outcome is not None
