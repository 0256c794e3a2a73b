"""The options of a rescue, and of other orders for the guests of a dead node."""

from attrs import frozen

from provd.domain.guests.guest_orders import GuestOrders
from provd.domain.guests.guest_progress import GuestProgress
from provd.domain.operations import OperationOptions


@frozen(kw_only=True)
class RescueOptions(OperationOptions):
    orders: GuestOrders
    stay_behind: tuple[GuestProgress, ...] = ()
    """The guests that a rescue cannot bring up, although the owner has not left them out."""
    already_running: tuple[GuestProgress, ...] = ()
    """The guests that the owner wants started, and that run already."""
    discarded: tuple[int, ...] = ()
    """The guests whose old data on the dead node replication may overwrite."""
