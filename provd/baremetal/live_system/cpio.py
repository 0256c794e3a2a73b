"""Creates archives that Linux unpacks as its initial file system.

The format is "new ASCII" (cpio(5)), also described in the kernel's buffer-format.rst.
"""

import stat
from collections.abc import Iterable

from attrs import frozen


@frozen(kw_only=True)
class Entry:
    name: str
    mode: int
    content: bytes = b""
    inode: int = 0
    links: int = 1


def directory(name: str) -> Entry:
    return Entry(name=name, mode=stat.S_IFDIR | 0o755)


def file(name: str, content: bytes, permissions: int = 0o644) -> Entry:
    return Entry(name=name, mode=stat.S_IFREG | permissions, content=content)


def link(name: str, target: str) -> Entry:
    return Entry(name=name, mode=stat.S_IFLNK | 0o777, content=target.encode())


def archive(entries: Iterable[Entry]) -> bytes:
    """Its length is a multiple of four, so that another archive can follow."""
    return b"".join(map(record, [*entries, Entry(name="TRAILER!!!", mode=0)]))


def record(entry: Entry) -> bytes:
    content = entry.content
    return header(entry, len(content)) + content + padding(len(content))


def header(entry: Entry, size: int) -> bytes:
    """What precedes `size` bytes of content."""
    name = entry.name.encode() + b"\0"
    # inode, mode, owner, group, links, time, size, device, device of a node, length of the name, checksum
    numbers = (entry.inode, entry.mode, 0, 0, entry.links, 0, size, 0, 0, 0, 0, len(name), 0)
    start = b"070701" + b"".join(b"%08X" % number for number in numbers) + name
    return start + padding(len(start))


def padding(length: int) -> bytes:
    return bytes(-length % 4)
