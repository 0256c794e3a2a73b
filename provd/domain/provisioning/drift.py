"""A difference between a running node and its profile."""

from attrs import frozen


@frozen
class Drift:
    setting: str
    old: str
    """What the node has. Empty: nothing."""
    new: str
    """What the profile asks for."""
    obstacle: str = ""
    """Why provd does not make this change, and what the owner can do."""
    pool_disks: tuple[str, ...] = ()
    """The blank disks of a new pool, if the owner has to confirm them."""

    def __str__(self) -> str:
        """Describe a difference that a step has not removed."""
        return f"{self.setting} is still {self.old or 'none'}, not {self.new or 'none'}" + (
            f": {self.obstacle}" if self.obstacle else ""
        )
