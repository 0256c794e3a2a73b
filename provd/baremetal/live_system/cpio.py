"""Creates archives that Linux unpacks as its initial file system.

The format is "new ASCII" (cpio(5)), also described in the kernel's buffer-format.rst.
"""

import stat
from collections.abc import Iterable

from attrs import frozen


@frozen(kw_only=True)
class CpioEntry:
    """A file, directory or symbolic link in an archive."""

    name: str
    mode: int
    content: bytes = b""
    inode: int = 0
    links: int = 1


def directory(name: str) -> CpioEntry:
    """Return the archive entry for a directory."""
    return CpioEntry(name=name, mode=stat.S_IFDIR | 0o755)


def file(name: str, content: bytes, permissions: int = 0o644) -> CpioEntry:
    """Return the archive entry for a regular file."""
    return CpioEntry(name=name, mode=stat.S_IFREG | permissions, content=content)


def link(name: str, target: str) -> CpioEntry:
    """Return the archive entry for a symbolic link to `target`."""
    return CpioEntry(name=name, mode=stat.S_IFLNK | 0o777, content=target.encode())


def archive(entries: Iterable[CpioEntry]) -> bytes:
    """Build a cpio archive with its trailer. Its length is a multiple of four, so that another can follow."""
    return b"".join(map(record, [*entries, CpioEntry(name="TRAILER!!!", mode=0)]))


def record(entry: CpioEntry) -> bytes:
    """Encode one entry of a cpio archive: header, content and padding."""
    content = entry.content
    return header(entry, len(content)) + content + padding(len(content))


def header(entry: CpioEntry, size: int) -> bytes:
    """Encode the cpio header and name of an entry that is followed by `size` bytes of content."""
    name = entry.name.encode() + b"\0"
    # inode, mode, owner, group, links, time, size, device, device of a node, length of the name, checksum
    numbers = (entry.inode, entry.mode, 0, 0, entry.links, 0, size, 0, 0, 0, 0, len(name), 0)
    start = b"070701" + b"".join(b"%08X" % number for number in numbers) + name
    return start + padding(len(start))


def padding(length: int) -> bytes:
    """Return the zero bytes that extend `length` to a multiple of four."""
    return bytes(-length % 4)
