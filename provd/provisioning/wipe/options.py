"""The options of a wipe, and of a removal that includes one."""

from attrs import frozen

from provd.domain.baremetal.wipe import WipedDisk
from provd.domain.operations import OperationOptions


@frozen(kw_only=True)
class WipeOptions(OperationOptions):
    disks: tuple[WipedDisk, ...]
    """The known disks, each marked to be erased or kept."""
