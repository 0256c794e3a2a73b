"""What the label of a device says about its ZFS pool, and whether some devices are enough to import it."""

import re
from collections import Counter
from collections.abc import Iterable

from attrs import frozen

ROOT_POOL = "rpool"
"""The pool that the installer creates."""

_NUMBER = "([0-9a-f]{16})"
_LABEL = re.compile(f"{_NUMBER},{_NUMBER},{_NUMBER},([0-9a-f]{{8}})?,{_NUMBER}?,[0-9a-f]{{16}},")
_DETACHED = re.compile(r"([0-9a-f]*,){5}0{16},")


@frozen
class PoolMember:
    """The ZFS label of one device. The defaults stand for a label that could not be read."""

    pool: str = ""
    vdev: str = ""
    """The GUID of its mirror or RAIDZ, or its own."""
    vdevs: int = 0
    """How many of those the pool has."""
    needed: int = 1
    """How many devices of its vdev have all data."""
    detached: bool = False
    """It has left the pool. ZFS ignores it, although it still has the pool's name."""

    @classmethod
    def parse(cls, text: str) -> PoolMember:
        """Parse a line of `pool_member` in provd/baremetal/live_system/guest/zfs-label.sh.

        A malformed line gives the defaults.
        """
        if _DETACHED.fullmatch(text):
            return cls(detached=True)
        if (found := _LABEL.fullmatch(text)) is None:
            return cls()
        vdevs, devices, parity = (int(number or "0", 16) for number in found.groups()[2:])
        return cls(found[1], found[2], vdevs, devices - parity if parity else 1)

    def is_importable(self, among: Iterable[PoolMember]) -> bool:
        """Whether the devices in `among` are enough to import this device's pool."""
        members = Counter(member for member in among if member.pool == self.pool)
        complete = {member.vdev for member, count in members.items() if count >= member.needed}
        return bool(self.pool) and len(complete) == self.vdevs
