"""Reads and writes compressed tar archives in memory. An archive from a node is untrusted input."""

import gzip
import io
import tarfile
import zlib
from collections.abc import Mapping

from attrs import frozen

from provd.domain.errors import ProfileFailed
from provd.domain.text import wording
from provd.domain.text.untrusted_json import one_line

LARGEST_CONTENT = 64 << 20
"""The limit for all saved files together."""
LARGEST_FILE = 32 << 20
MOST_FILES = 10_000

LARGEST_ARCHIVE = LARGEST_CONTENT + (32 << 20)
"""The limit after decompression, with room for headers, directories and lists."""
MOST_ENTRIES = 4 * MOST_FILES


@frozen
class Entry:
    """A file, symbolic link or directory."""

    content: bytes = b""
    mode: int = 0o644
    link: str = ""
    is_directory: bool = False
    user: str = "root"
    group: str = "root"
    uid: int = 0
    gid: int = 0

    @classmethod
    def of(cls, text: str) -> "Entry":
        return cls(encode(text))

    @property
    def text(self) -> str:
        return self.content.decode(errors="surrogateescape")

    def matches(self, other: "Entry | None") -> bool:
        if other is None or (self.content, self.link) != (other.content, other.link):
            return False
        return bool(self.link) or self.mode == other.mode


Files = Mapping[str, Entry]
"""Entries by their path, which has no leading slash."""


def encode(text: str) -> bytes:
    """Bytes that were no UTF-8 stay as they were."""
    return text.encode(errors="surrogateescape")


def parents(path: str) -> list[str]:
    """The nearest comes first."""
    return [path.rsplit("/", levels)[0] for levels in range(1, path.count("/") + 1)]


def is_below(path: str, directory: str) -> bool:
    return f"{path}/".startswith(f"{directory}/")


def unpack(archive: bytes) -> dict[str, Entry]:
    """Blocks: call in a worker thread. Skips devices and pipes. Raises `ProfileFailed`."""
    files, room = {}, LARGEST_ARCHIVE
    try:
        with gzip.open(io.BytesIO(archive)) as stream:
            plain = stream.read(LARGEST_ARCHIVE + 1)
        if len(plain) > LARGEST_ARCHIVE:
            raise ValueError(f"they are larger than {wording.size(LARGEST_ARCHIVE)}")
        with tarfile.open(fileobj=io.BytesIO(plain), mode="r:") as tar:
            for count, member in enumerate(tar):
                room -= member.size  # A sparse file is larger than its part of the archive.
                if count >= MOST_ENTRIES or room < 0 or not 0 <= member.size <= LARGEST_FILE:
                    raise ValueError(f"{member.name} exceeds their limits")
                if {"", ".", ".."} & set(member.name.split("/")) or len(member.name) > 4096:
                    raise ValueError(f"{member.name} is no plain path")
                if member.isfile() or member.issym() or member.isdir():
                    files[member.name] = _entry(tar, member)
    except (tarfile.TarError, EOFError, OSError, ValueError, RecursionError, zlib.error) as exc:
        raise ProfileFailed(f"the saved settings cannot be read: {one_line(str(exc))}") from exc
    for path in files:
        if any(parent in files and not files[parent].is_directory for parent in parents(path)):
            raise ProfileFailed(f"{one_line(path)} in the saved settings is not in a directory")
    return files


def _entry(tar: tarfile.TarFile, member: tarfile.TarInfo) -> Entry:
    content = tar.extractfile(member) if member.isfile() else None
    return Entry(
        content=content.read() if content is not None else b"",
        mode=member.mode & 0o7777,
        link=member.linkname if member.issym() else "",
        is_directory=member.isdir(),
        user=member.uname,
        group=member.gname,
        uid=member.uid,
        gid=member.gid,
    )


def pack(files: Files) -> bytes:
    """Blocks: call in a worker thread."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w:gz", compresslevel=3) as tar:
        # tar sets the owner of a directory when it leaves it, so its files must follow it directly.
        for path in sorted(files, key=lambda path: path.split("/")):
            entry, member = files[path], tarfile.TarInfo(path)
            if entry.link or entry.is_directory:
                member.type = tarfile.SYMTYPE if entry.link else tarfile.DIRTYPE
            member.size, member.mode, member.linkname = len(entry.content), entry.mode, entry.link
            member.uname, member.gname, member.uid, member.gid = entry.user, entry.group, entry.uid, entry.gid
            tar.addfile(member, io.BytesIO(entry.content))
    return archive.getvalue()
