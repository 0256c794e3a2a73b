"""What the plan for a new node has found out about the guests of the cluster."""

from attrs import frozen

from provd.domain.guests.infrastructure_guests import KnownGuest


@frozen(kw_only=True)
class FoundGuests:
    """It is stored as JSON, so a new field needs a default."""

    everyone: tuple[KnownGuest, ...] = ()
    """With their addresses."""
    unread: tuple[str, ...] = ()
    """The labels of those whose configuration did not arrive, so that their addresses may be missing."""
    inherited: tuple[str, ...] = ()
    """The labels of those that an earlier node with the same name has left behind."""
