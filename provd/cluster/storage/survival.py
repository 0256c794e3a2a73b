"""Decides whether data outlasts the loss of a node's disks."""

from collections.abc import Collection
from enum import Enum, auto

from attrs import frozen

from provd.cluster.storage.location import Location


@frozen(kw_only=True)
class NodeLoss:
    """What a node loses, by a failure or because provd erases it. That always includes its system disk."""

    node: str
    data_disks: frozenset[str] = frozenset()
    is_whole_machine: bool = False
    guests: Collection[int] = ()
    """The guests that stop with it."""


class Survival(Enum):
    """Whether data still exists after a `NodeLoss`."""

    YES = auto()
    NO = auto()
    UNKNOWN = auto()
    """provd cannot tell where it is, or only some of its disks are lost."""
    WITH_GUEST = auto()
    """It survives if the volumes of the guest that serves it do."""


def survives(location: Location, loss: NodeLoss) -> Survival:
    """Return whether the data still exists after the loss. It can be out of reach all the same."""
    if location.guests and all(vmid in loss.guests for vmid in location.guests):
        return Survival.WITH_GUEST
    if any(survives(target, loss) is not Survival.YES for target in location.targets):
        return Survival.UNKNOWN
    if location.node != loss.node.lower():
        return Survival.YES
    if loss.is_whole_machine:
        return Survival.NO
    disks = location.data_disks
    lost = location.data_disks & loss.data_disks
    if (location.on_system_disk or disks) and lost == disks:
        return Survival.NO
    may_be_on_lost_disk = lost if disks else loss.data_disks
    return Survival.YES if location.on_system_disk is False and not may_be_on_lost_disk else Survival.UNKNOWN
