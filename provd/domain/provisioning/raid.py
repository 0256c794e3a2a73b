"""The RAID levels of the Proxmox installer's file systems."""

import re
from collections.abc import Mapping

from provd.domain.errors import Invalid

RAIDS: Mapping[str, Mapping[str, int]] = {
    "ext4": {},
    "xfs": {},
    "zfs": {"raid0": 1, "raid1": 2, "raid10": 4, "raidz-1": 3, "raidz-2": 4, "raidz-3": 5},
    "btrfs": {"raid0": 1, "raid1": 2, "raid10": 4},
}
"""The minimum number of disks for each RAID level. File systems without levels use exactly one disk."""


def parse_raid(text: str) -> str:
    """Return a RAID level in the installer's spelling (`raid1`, `raidz-2`), or raise `Invalid`.

    It also accepts RAID1 and raidz2, and the words `mirror` and `raidz` of ZFS.
    """
    level = re.sub(r"^raidz([123])$", r"raidz-\1", text.strip().lower())
    level = {"mirror": "raid1", "raidz": "raidz-1"}.get(level, level)
    known = {level: None for levels in RAIDS.values() for level in levels}
    if level not in known:
        raise Invalid(f"{text[:40]!r} is not a RAID level: one of {', '.join(known)}", "raid")
    return level
