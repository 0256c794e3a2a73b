"""Reads and writes tar archives as streams. An archive from a node is untrusted input."""

import gzip
import io
import re
import tarfile
import zlib
from collections.abc import Callable, Iterable, Iterator, Mapping
from hashlib import sha256
from typing import IO, cast

from attrs import evolve, field, frozen

from provd.domain.errors import ProfileFailed
from provd.domain.text import wording
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup.storage.spool import CHUNK, Spool, SpooledContent

LARGEST_CONTENT = 64 << 20
"""The limit for all saved files together."""
LARGEST_FILE = 32 << 20
MOST_FILES = 10_000

LARGEST_ARCHIVE = LARGEST_CONTENT + (32 << 20)
"""The limit after decompression, with room for headers, directories and lists."""
MOST_ENTRIES = 4 * MOST_FILES
LARGEST_HEADER = 1 << 16
LONGEST_PATH = 4096

_ACL = "SCHILY.acl.access"
_DEFAULT_ACL = "SCHILY.acl.default"
_CAPABILITIES = "SCHILY.xattr.security.capability"
_OWNING_GROUP = re.compile(r"(?m)^group::([r-])([w-])([x-])$")
_END = bytes(tarfile.BLOCKSIZE)


def _digest(content: bytes | SpooledContent) -> str:
    return content.digest if isinstance(content, SpooledContent) else sha256(content).hexdigest()


@frozen
class Entry:
    """A file, symbolic link or directory."""

    _content: bytes | SpooledContent = field(default=b"", eq=_digest)
    mode: int = 0o644
    """The permission bits. With an ACL, the bits of the group are its mask."""
    link: str = ""
    is_directory: bool = False
    user: str = ""
    """The name of the owner. Empty if the owner has no name, or provd has made the entry."""
    group: str = ""
    uid: int = 0
    gid: int = 0
    acl: str = ""
    """The access ACL, as sorted lines like `user:backup:r--`."""
    default_acl: str = ""
    capabilities: str = ""
    """The attribute security.capability, in hexadecimal."""
    modified: int = field(default=0, eq=False)
    """The modification time, in seconds since 1970."""

    @classmethod
    def of(cls, text: str) -> Entry:
        """Return a regular file with this text and the default attributes."""
        return cls(encode(text))

    @property
    def size(self) -> int:
        return self._content.size if isinstance(self._content, SpooledContent) else len(self._content)

    @property
    def digest(self) -> str:
        """The SHA-256 of the content."""
        return _digest(self._content)

    def pieces(self) -> Iterator[bytes]:
        """Yield the content in pieces of at most `CHUNK` bytes. Blocks if it is not in memory."""
        content = self._content
        if isinstance(content, SpooledContent):
            return content.pieces()
        return (content[start : start + CHUNK] for start in range(0, len(content), CHUNK))

    @property
    def content(self) -> bytes:
        """The whole content, loaded into memory. Use it only for small files."""
        return (
            b"".join(self._content.pieces()) if isinstance(self._content, SpooledContent) else self._content
        )

    @property
    def text(self) -> str:
        return self.content.decode(errors="surrogateescape")

    def matches(self, other: Entry | None) -> bool:
        """Whether `other` has this entry's content, link target, mode, ACL, capabilities and owner.

        Only the target counts for a link. Owners are compared by name if both have one, and otherwise by ID,
        where an ID of 0 in this entry matches any.
        """
        if other is None or (self.digest, self.link) != (other.digest, other.link):
            return False
        return bool(self.link) or (
            (self.mode, self.acl, self.capabilities) == (other.mode, other.acl, other.capabilities)
            and (self.user == other.user if self.user and other.user else self.uid in (0, other.uid))
            and (self.group == other.group if self.group and other.group else self.gid in (0, other.gid))
        )


Files = Mapping[str, Entry]
"""Entries by their path, which has no leading slash."""


def encode(text: str) -> bytes:
    """Encode a text as UTF-8. Bytes that were not valid UTF-8 when it was decoded stay as they were."""
    return text.encode(errors="surrogateescape")


def parents(path: str) -> list[str]:
    """Return the directories above a path, the nearest first."""
    return [path.rsplit("/", levels)[0] for levels in range(1, path.count("/") + 1)]


def is_below(path: str, directory: str) -> bool:
    """Whether `path` is `directory` itself or lies inside it."""
    return f"{path}/".startswith(f"{directory}/")


def unreadable(why: object) -> ProfileFailed:
    """Return the error which says that the files cannot be read, and why."""
    return ProfileFailed(f"the files cannot be read: {one_line(str(why))}")


class _Input:
    """Presents a stream as a file to `tarfile`, and limits headers, which that would load in any size."""

    def __init__(self, read: Callable[[int], bytes]) -> None:
        self._read = read
        self._position = 0
        self.header_room = LARGEST_HEADER
        self.has_ended = False

    def tell(self) -> int:
        return self._position

    def seek(self, position: int) -> None:
        """Skip forward to a position by reading. Raises `ProfileFailed` for an earlier position."""
        if position < self._position:
            raise unreadable("a header is invalid")
        for _ in self.pieces(position - self._position):
            pass

    def read(self, size: int) -> bytes:
        """Read header bytes for `tarfile`, and note the end marker.

        Raises `ProfileFailed` over the size limit.
        """
        self.header_room -= size
        if size < 0 or self.header_room < 0:
            raise unreadable("a header is too large")
        block = b"".join(self.pieces(size))
        self.has_ended = block == _END
        return block

    def pieces(self, size: int) -> Iterator[bytes]:
        """Yield exactly the next `size` bytes, in pieces.

        Raises `ProfileFailed` if the stream ends too early.
        """
        for left in range(size, 0, -CHUNK):
            piece = self._read_up_to(min(left, CHUNK))
            if len(piece) < min(left, CHUNK):
                raise unreadable("they end too early")
            yield piece

    def finish(self) -> None:
        """Raise `ProfileFailed` unless the end marker was read and only padding follows it.

        `tarfile` takes an invalid header for the end, too.
        """
        rest = self._read_up_to(LARGEST_HEADER)
        if not self.has_ended or any(rest) or len(rest) == LARGEST_HEADER:
            raise unreadable("a header is invalid")

    def _read_up_to(self, size: int) -> bytes:
        """Read up to `size` bytes, and advance the position.

        Raises `ProfileFailed` if decompression fails.
        """
        try:
            piece = self._read(size)
        except (EOFError, gzip.BadGzipFile, zlib.error) as exc:
            raise unreadable(exc) from exc
        self._position += len(piece)
        return piece


def members(read: Callable[[int], bytes]) -> Iterator[tuple[str, Entry, int, Iterator[bytes]]]:
    """Yield the path, attributes, size and content of each member of an untrusted tar stream.

    The content can be read only until the next member. Devices and pipes are skipped. `read` returns less
    than it is asked for only at the end. Blocks. Raises `ProfileFailed` for an unsafe path or an invalid
    header.
    """
    stream = _Input(read)
    try:
        tar = tarfile.TarFile(fileobj=cast("IO[bytes]", stream), encoding="utf-8")
        # It has read the first header. If that is invalid, newer versions would go on with the second.
        if vars(tar)["firstmember"] is None and not stream.has_ended:
            raise ValueError("a header is invalid")
        while not stream.has_ended and (member := tar.next()) is not None:
            name = member.name
            if {"", ".", ".."} & set(name.split("/")) or "\0" in name or len(name) > LONGEST_PATH:
                raise ValueError(f"{name} is no plain path")
            if not (member.isfile() or member.issym() or member.isdir()) or member.issparse():
                if member.size or member.islnk():  # provd asks for neither hard links nor holes.
                    raise ValueError(f"{name} has an unknown type")
            elif member.size < 0 or member.issym() != bool(member.linkname):
                raise ValueError(f"{name} has an invalid header")
            else:
                size = member.size if member.isfile() else 0
                yield name, _entry(member), size, stream.pieces(size)
            stream.header_room = LARGEST_HEADER
            vars(tar).update(members=[], pax_headers={})  # They would grow with each member.
    except (tarfile.TarError, ValueError, OverflowError, IndexError, RecursionError) as exc:
        raise unreadable(exc) from exc
    stream.finish()


def _entry(member: tarfile.TarInfo) -> Entry:
    """Return an `Entry` with the attributes in a tar header, but without content."""

    def acl(key: str) -> str:
        """Return the sorted lines of an ACL in the header. An access ACL without a mask counts as none."""
        lines = sorted(filter(None, re.split("[,\n]", member.pax_headers.get(key, ""))))
        return "\n".join(lines) if key == _DEFAULT_ACL or "mask::" in "".join(lines) else ""

    return Entry(
        mode=member.mode & 0o7777,
        link=member.linkname,
        is_directory=member.isdir(),
        user=member.uname,
        group=member.gname,
        uid=member.uid,
        gid=member.gid,
        acl=acl(_ACL),
        default_acl=acl(_DEFAULT_ACL),
        capabilities=encode(member.pax_headers.get(_CAPABILITIES, "")).hex(),
        modified=min(max(int(member.mtime), 0), 1 << 33),
    )


def unpack(archive: bytes | io.BufferedIOBase) -> dict[str, Entry]:
    """Read a tar.gz file into entries by path, within the size limits. Skips devices and pipes.

    Blocks: call in a worker thread. Raises `ProfileFailed`.
    """
    files = {}
    room = LARGEST_ARCHIVE
    spool = Spool()
    with gzip.open(io.BytesIO(archive) if isinstance(archive, bytes) else archive) as plain:

        def read(size: int) -> bytes:
            if plain.tell() > LARGEST_ARCHIVE + MOST_ENTRIES * 4 * tarfile.BLOCKSIZE:
                raise unreadable(f"they are larger than {wording.size(LARGEST_ARCHIVE)}")
            return plain.read(size)

        for count, (path, entry, size, pieces) in enumerate(members(read)):
            room -= size
            if count >= MOST_ENTRIES or room < 0 or size > LARGEST_FILE:
                raise unreadable(f"{path} exceeds their limits")
            files[path] = evolve(entry, content=spool.keep(size, pieces))
    for path in files:
        if any(parent in files and not files[parent].is_directory for parent in parents(path)):
            raise unreadable(f"{path} is not in a directory")
    return files


def in_order(files: Files) -> list[tuple[str, Entry]]:
    """Return the paths and entries, sorted so that each directory is directly followed by its contents.

    tar needs that order, because it sets the owner of a directory when it leaves it.
    """
    return sorted(files.items(), key=lambda item: item[0].split("/"))


def as_tar(entries: Iterable[tuple[str, Entry]]) -> Iterator[bytes]:
    """Yield the bytes of an uncompressed tar file with these entries. Blocks."""
    for path, entry in entries:
        yield _header(path, entry).tobuf(tarfile.PAX_FORMAT, "utf-8", "surrogateescape")
        yield from entry.pieces()
        yield bytes(-entry.size % tarfile.BLOCKSIZE)
    yield 2 * _END


def _header(path: str, entry: Entry) -> tarfile.TarInfo:
    """Build the tar header for an entry, with its ACLs and capabilities as PAX headers."""
    member = tarfile.TarInfo(path)
    if entry.link or entry.is_directory:
        member.type = tarfile.SYMTYPE if entry.link else tarfile.DIRTYPE
    member.size = entry.size
    member.mode = entry.mode
    member.linkname = entry.link
    member.uname = entry.user
    member.gname = entry.group
    member.uid = entry.uid
    member.gid = entry.gid
    member.mtime = entry.modified
    if entry.acl:
        # Setting the ACL brings the mask back. Where that fails, the group must keep only its own rights.
        own = _OWNING_GROUP.search(entry.acl)
        for bit, right in zip((0o40, 0o20, 0o10), own.groups() if own else "---", strict=True):
            member.mode &= ~bit if right == "-" else ~0
    capabilities = bytes.fromhex(entry.capabilities).decode(errors="surrogateescape")
    extended = {_ACL: entry.acl, _DEFAULT_ACL: entry.default_acl, _CAPABILITIES: capabilities}
    member.pax_headers = {key: value for key, value in extended.items() if value}
    return member


def gzipped(pieces: Iterable[bytes]) -> Iterator[bytes]:
    """Yield the bytes compressed with gzip, at the fastest level. Blocks."""
    compressor = zlib.compressobj(1, wbits=zlib.MAX_WBITS | 16)
    yield from map(compressor.compress, pieces)
    yield compressor.flush()


def buffered(pieces: Iterable[bytes], size: int = CHUNK) -> Iterator[bytes]:
    """Yield the same bytes in pieces of at least `size`, except for the last."""
    pending = bytearray()
    for piece in pieces:
        pending += piece
        if len(pending) >= size:
            yield bytes(pending)
            pending.clear()
    if pending:
        yield bytes(pending)


def pack(files: Files) -> bytes:
    """Return a tar.gz file with these files, built in memory. Use it only for a few small files."""
    return b"".join(gzipped(as_tar(in_order(files))))
