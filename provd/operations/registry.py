"""What the engine is told about the kinds of operations. `provd/operation_registry.py` fills it in."""

from collections.abc import Awaitable, Callable, Mapping, Sequence

from attrs import frozen

from provd.domain.operations import Kind
from provd.operations.context import Context
from provd.operations.definition import Definition


@frozen(kw_only=True, eq=False)
class Registry:
    """The definition of each kind, and the rules that all kinds share."""

    kinds: Mapping[Kind, Definition]
    installing_steps: Sequence[str]
    """The names of the steps that give a host a new system. What was done before them no longer counts."""
    retry_advice: Callable[[Context], Sequence[str]]
    """Returns how an operation that has failed can be continued, if it can."""
    before_resume: Callable[[Context], Awaitable[None]]
    """Compares a paused operation with the cluster. Raises `Conflict` if it must not go on."""
    before_cancel: Callable[[Context], Awaitable[None]]
    """Records the changes that a paused operation has made without knowing it, before it is cancelled."""
    has_node: Callable[[Context], Awaitable[bool]]
    """Whether the cluster still has the host's node with its old system. Raises `ClusterFailed`."""

    @property
    def restoring_steps(self) -> frozenset[str]:
        """The names of the steps without which a host is only half restored."""
        return frozenset(
            name for kind in self.kinds.values() for name, step in kind.steps.items() if step.restores
        )
