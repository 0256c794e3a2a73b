"""The states of a node's old system during and after its rebuild, and what changes them."""

from enum import Enum, StrEnum, auto


class OldSystem(StrEnum):
    """What provd knows about the old system. "Disabled" means that it cannot start a guest."""

    UNTOUCHED = "untouched"
    """It works as before."""
    DISABLING = "disabling"
    """A part of it may be disabled."""
    DISABLED = "disabled"
    """The rebuild has verified that it is disabled, and provd has not seen it otherwise since."""
    ENABLING = "enabling"
    """provd or the owner has begun to enable it. A part may still be disabled, such as its HA services."""
    IN_USE = "in_use"
    """Nothing of it is disabled any more, but provd has not accepted its return."""
    BACK = "back"
    """It is online in its cluster again."""

    @property
    def allows_rebuild(self) -> bool:
        """Whether the rebuild may go on. In the other states, guests may have run since its checks."""
        return self in (OldSystem.UNTOUCHED, OldSystem.DISABLING, OldSystem.DISABLED)

    @property
    def is_halfway(self) -> bool:
        return self in (OldSystem.DISABLING, OldSystem.ENABLING)


class Observation(Enum):
    """What provd has done to the old system, or has seen of it."""

    NEW_REBUILD = auto()
    """Another rebuild has passed its checks, and takes over the way back."""
    DISABLE_BEGINS = auto()
    DISABLE_VERIFIED = auto()
    """It is disabled, and no guest has run since its final backup."""
    ENABLE_BEGINS = auto()
    RETURNED = auto()
    SEEN_DISABLED = auto()
    SEEN_PARTLY_DISABLED = auto()
    SEEN_NORMAL = auto()
    SEEN_ENABLED_AGAIN = auto()
    """It has the mark of this rebuild, and could start guests."""
    SEEN_ONLINE = auto()
    """The other nodes list it as online."""


def next_state(state: OldSystem, observation: Observation) -> OldSystem:
    """Return the state that follows. Only a new rebuild leads back to a state that allows a rebuild."""
    match state, observation:
        case OldSystem.IN_USE | OldSystem.BACK, Observation.NEW_REBUILD:
            return OldSystem.UNTOUCHED
        case OldSystem.ENABLING, Observation.NEW_REBUILD:
            return OldSystem.DISABLING
        case (OldSystem.BACK, _) | (_, Observation.RETURNED):
            return OldSystem.BACK
        case _, Observation.ENABLE_BEGINS | Observation.SEEN_ENABLED_AGAIN:
            return OldSystem.ENABLING
        case OldSystem.UNTOUCHED | OldSystem.DISABLING, Observation.DISABLE_VERIFIED:
            return OldSystem.DISABLED
        case (
            OldSystem.UNTOUCHED,
            Observation.DISABLE_BEGINS | Observation.SEEN_DISABLED | Observation.SEEN_PARTLY_DISABLED,
        ):
            return OldSystem.DISABLING
        case OldSystem.DISABLING, Observation.SEEN_NORMAL:
            return OldSystem.UNTOUCHED
        case OldSystem.DISABLED, Observation.SEEN_PARTLY_DISABLED | Observation.SEEN_ONLINE:
            return OldSystem.ENABLING
        case OldSystem.DISABLED | OldSystem.ENABLING, Observation.SEEN_NORMAL:
            return OldSystem.IN_USE
        case OldSystem.IN_USE, Observation.SEEN_DISABLED | Observation.SEEN_PARTLY_DISABLED:
            return OldSystem.ENABLING
    return state
