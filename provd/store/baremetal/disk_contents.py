"""Reads the stored contents of disks.

Releases up to 0.6.0 stored words. They are also in encrypted configuration backups, which no migration can
change.
"""

from collections.abc import Mapping

from provd.domain.disks.contents import CEPH, LUKS, LVM, RUNNING_SYSTEM, ZFS, Content, content

_OLD_WORDS = {
    "ZFS pool": ZFS,
    "volume group": LVM,
    "encrypted data": LUKS,
    "RAID": "linux_raid_member",
    "unknown data": "unknown",
    "a Ceph OSD": CEPH.kind,
    "the running system": RUNNING_SYSTEM.kind,
}
"""The kind of content for each stored phrase. The phrases stay as they are when a message is reworded."""


def parse_content(stored: str | Mapping[str, str], _: object = Content) -> Content:
    """Parse what a disk holds, from its fields or from an old phrase such as "ZFS pool rpool"."""
    if not isinstance(stored, str):
        return Content(**stored)
    for words, kind in _OLD_WORDS.items():
        if f"{stored} ".startswith(f"{words} "):
            return content(kind, stored.removeprefix(words).strip())
    kind, _, name = stored.partition(" ")
    if name.startswith("on /"):
        return Content(kind, mount_point=name.removeprefix("on "))
    return Content(kind, name)
