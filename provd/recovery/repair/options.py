"""The options of a repair, and of applying a profile again."""

from attrs import frozen

from provd.domain.operations import OperationOptions


@frozen(kw_only=True)
class RepairOptions(OperationOptions):
    only: frozenset[str] | None = None
    """The unfinished steps to repair. None means all."""
    pool_disks: tuple[str, ...] = ()
    """The blank disks that the owner has confirmed for new pools."""

    def steps_to_finish(self, unfinished: frozenset[str]) -> frozenset[str]:
        """Return those of the unfinished steps that this repair covers."""
        return unfinished if self.only is None else unfinished & self.only


@frozen(kw_only=True)
class ProfileOptions(OperationOptions):
    only_repository: bool = False
    """Whether only the free repository of the profile is applied."""
    pool_disks: tuple[str, ...] = ()
    """The blank disks that the owner has confirmed for new pools."""
