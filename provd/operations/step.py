"""The definition of a step of an operation, of its undo, and of the facts that decide whether it runs."""

from collections.abc import Awaitable, Callable, Iterable

from attrs import evolve, frozen

from provd.domain.errors import Reason
from provd.domain.operations import OperationOptions
from provd.operations.context import Context


@frozen(kw_only=True)
class Situation:
    """The facts that decide which steps an operation needs."""

    options: OperationOptions
    joins: bool
    """Whether the host is to be a node of the cluster."""
    is_single_node: bool = False
    """Whether provd has no cluster, and this host is the first node that it installs."""
    pinned: bool = False
    """Whether an earlier operation has pinned a configuration backup that is not restored yet."""
    unfinished: frozenset[str] = frozenset()
    """The names of the host's unfinished steps that this operation may take up."""
    has_other_holds: bool = False
    """Whether one of them lists holds of a kind that has no step of its own."""
    done: frozenset[str] = frozenset()
    """The steps that have succeeded since the host's last installation was planned."""
    has_failed_early: bool = False
    """Whether the host is `failed`, but still has its old system."""
    planned: frozenset[str] = frozenset()
    """The steps in the plan of the host's last installation."""
    continues_revival: bool = False
    """Whether an earlier operation has begun to bring the host back as the only node."""

    @property
    def is_node(self) -> bool:
        """Whether the host is a node of the cluster when the operation starts."""
        return self.options.cluster_node is not None


@frozen
class Undo:
    """How a step is undone after its operation has failed or was cancelled, apart from its holds."""

    do: Callable[[Context], Awaitable[str | None]]
    """Checks what is still possible, and returns what it had to leave. It must be safe to repeat."""
    seconds: float
    """Its time limit."""
    always: bool = False
    """Whether it also runs if its step has not started. It then runs after all others."""
    is_harmless: bool = False
    """Whether it changes none of the owner's machines, so that an outdated or locked-out provd also runs it.
    """
    if_skipped: Callable[[Context], str] = lambda _: ""
    """Returns what stays if provd may not run it, unless an unfinished step says that."""


@frozen(kw_only=True)
class Step:
    """One unit of work of an operation, whose start and outcome are saved."""

    name: str
    """The identifier of the step. It is stored, so it never changes."""
    title: str
    other_title: Callable[[Situation], str] = lambda _: ""
    """Returns the title for a plan in which `title` does not fit, or an empty text."""
    do: Callable[[Context], Awaitable[str | None]]
    """Does the work, and returns what it did. It must be safe to repeat, because provd can stop at any point.

    It returns an `Idle` if it had nothing to do.
    After `Incomplete` the operation continues, and the step stays unfinished. Other errors end the operation.
    """
    when: Callable[[Situation], bool] = lambda _: True
    """Whether the step is planned when the operation starts."""
    undo: Undo | None = None
    on_cancel: Callable[[Context], Iterable[str]] = lambda _: ()
    """Returns the sentences for the cancel dialog: what is undone, and what stays."""
    keeps_holds: Callable[[Context], str] = lambda _: ""
    """Returns a sentence for the cancel dialog if it is not safe to release the holds that it has taken."""
    stays_unfinished: bool = True
    """Whether the host lists it after `Incomplete`. False if other unfinished steps say what is left."""
    keeps_login: bool = False
    """Whether `context.run` uses a kept SSH login, also that of the step before.

    It is not for a step that reboots the host, or changes its network or its SSH server: only a new login
    proves that those work.
    """
    erases: bool = False
    """Whether the operation can still erase disks until this step has ended."""
    is_irreversible: bool = False
    """Whether it begins, or lets a machine begin, what cannot be undone.

    A backup of provd precedes it, and it uses no earlier SSH login.
    """
    prevents_retry: bool = False
    """Whether an operation that fails in this step cannot be retried, because a retry does not repeat it."""
    restores: bool = False
    """Whether the host is only half restored while this step is unfinished.

    Its configuration backup stays pinned for that time.
    """
    warns: bool = False
    """Whether what it returns is a warning, which the result of the operation repeats."""
    commits: Reason | None = None
    """If set, the operation counts as done after this step, releases the membership lock and undoes nothing.

    The value is its result if a later step is broken off.
    """

    def only_if(self, condition: Callable[[Situation], bool]) -> Step:
        """Return a copy of the step that also needs `condition` to be planned."""
        return evolve(self, when=lambda situation: self.when(situation) and condition(situation))

    def unless(self, condition: Callable[[Situation], bool]) -> Step:
        """Return a copy of the step that is not planned if `condition` holds."""
        return self.only_if(lambda situation: not condition(situation))
