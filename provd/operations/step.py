"""What a step is."""

from collections.abc import Awaitable, Callable, Iterable

from attrs import frozen

from provd.domain.errors import Reason
from provd.domain.hosts import Host
from provd.domain.operations import OperationOptions
from provd.operations.context import Context


@frozen(kw_only=True)
class Situation:
    """What decides which steps an operation needs."""

    options: OperationOptions
    joins: bool
    """The host is to be a member of the cluster."""
    pinned: bool = False
    """An earlier operation has pinned a snapshot that is not restored yet."""
    owed: frozenset[str] = frozenset()
    """The steps that resolve the host's leftovers."""
    done: frozenset[str] = frozenset()
    """The steps that have succeeded since the host's last installation was planned."""

    @property
    def is_member(self) -> bool:
        return self.options.member is not None


SituationOf = Callable[[Host, OperationOptions], Situation]


@frozen
class Undo:
    do: Callable[[Context], Awaitable[str | None]]
    """Checks what is still possible, and returns what it had to leave. It must be safe to repeat."""
    seconds: float
    always: bool = False
    """It also runs if its step has not started, after all others."""
    is_harmless: bool = False
    """It changes none of the owner's machines, so a provd that is outdated or locked out also runs it."""
    if_skipped: Callable[[Context], str] = lambda _: ""
    """What stays if provd may not run it, unless a leftover says that."""


@frozen(kw_only=True)
class Step:
    name: str
    """It is stored, so it never changes."""
    title: str
    do: Callable[[Context], Awaitable[str | None]]
    """Returns what it did. It must be safe to repeat, because provd can stop at any point.

    After `Incomplete` the operation continues, and the step becomes a leftover. Other errors end it.
    """
    when: Callable[[Situation], bool] = lambda _: True
    undo: Undo | None = None
    on_cancel: Callable[[Context], Iterable[str]] = lambda _: ()
    """The sentences for the cancel dialog: what is undone, and what stays."""
    keeps_login: bool = False
    """`context.run` uses a kept login, also that of the step before. Not for a step that restarts the host,
    or changes its network or its SSH server: only a new login proves that those work."""
    erases: bool = False
    """Until it has ended, the operation can still erase disks."""
    is_irreversible: bool = False
    """It begins, or lets a machine begin, what cannot be undone. A recovery copy precedes it, and it
    uses no earlier SSH login."""
    prevents_retry: bool = False
    """An operation that fails in it cannot be retried from the join, because a retry does not repeat it."""
    restores: bool = False
    """While it is a leftover, the host is only half restored, and its snapshot stays pinned."""
    commits: Reason | None = None
    """After it, the operation counts as done, releases the membership lock and undoes nothing.

    This is its result if a later step is broken off.
    """
