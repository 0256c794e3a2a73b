"""The options of an update, a reboot and a maintenance."""

from attrs import frozen

from provd.domain.operations import OperationOptions


@frozen(kw_only=True)
class UpdateOptions(OperationOptions):
    is_scheduled: bool = False
    """Whether the schedule has started this update, so that nobody attends it."""
    may_restart: bool = False
    """Whether an update reboots the node if that is due."""
    shut_down_guests: bool = False
    """Whether guests that cannot migrate are shut down for that reboot."""
    unpin_kernel: bool = False
    """Whether that reboot tries the newest kernel, and ends the pin if it works."""
