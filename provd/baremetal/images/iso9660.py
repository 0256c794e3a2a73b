"""Reads ISO 9660 images with Rock Ridge names, and adds one file to them.

The new file is appended like a new session on a disc: its content and a new root directory follow the end of
the image, and the volume descriptor points there. All other bytes stay in place. So the image need not be
rewritten, and boot loaders still find files by block number. A full rewrite (pycdlib 1.22) would move all
files and drop the GPT, HFS+ and GRUB parts of a hybrid image. The Joliet tree does not get the new file:
Linux prefers Rock Ridge (fs/isofs/inode.c).

Images are untrusted, so every read is bounded.

Facts are from ECMA-119 (ISO 9660), IEEE P1281 (SUSP 1.12) and IEEE P1282 (RRIP 1.12).
"""

import struct
from collections.abc import Iterator, Sequence
from typing import BinaryIO

from attrs import frozen

from provd.domain.errors import BadImage

SECTOR = 2048
FIRST_DESCRIPTOR = 16
MOST_DESCRIPTORS = 64
LARGEST_DIRECTORY = 1 << 20
"""The largest directory in bytes: 8000 entries. /boot and / of an installer have about 40."""
MOST_CONTINUATIONS = 4096
"""Limit for continuation areas of names. Also ends loops."""
PIECE = 1 << 20

DIRECTORY = 0x02
MULTI_EXTENT = 0x80
ITSELF = b"\x00"
PARENT = b"\x01"

FILE_MODE = 0o100444
"""Mode of the added file."""


@frozen(kw_only=True)
class IsoEntry:
    """A file or directory; `offset` and `size` are in bytes."""

    name: str
    offset: int
    size: int
    is_directory: bool
    in_pieces: bool
    """Whether it is part of a file larger than 4 GiB."""
    record: bytes
    """The raw directory record."""


@frozen
class Patch:
    """Bytes to write at an offset of the image, possibly after its end."""

    offset: int
    data: bytes


class IsoVolume:
    """An open image. Raises `BadImage` if it is not an ISO image, or truncated."""

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self.file_size = file.seek(0, 2)
        self._descriptor_at, self._descriptor = self._primary_descriptor()
        (sectors,) = struct.unpack_from("<I", self._descriptor, 80)
        (sector_size,) = struct.unpack_from("<H", self._descriptor, 128)
        if sector_size != SECTOR:
            raise BadImage(f"the image has a sector size of {sector_size} bytes. Only 2048 is supported")
        self.size = sectors * SECTOR
        if self.size > self.file_size:
            raise BadImage(
                f"the image is truncated: {self.file_size} of {self.size} bytes. Download it again"
            )
        self._continuations = 0
        self._listings: dict[int, Sequence[IsoEntry]] = {}
        self._skip = 0
        self._root = self._entry(self._descriptor[156:190])
        self._skip = self._rock_ridge_skip()

    # --- reading ---

    def find(self, path: str) -> IsoEntry | None:
        """Return the file or directory at an absolute path, or None. Symbolic links are not followed."""
        here = self._root
        for name in path.strip("/").split("/"):
            if not here.is_directory:
                return None
            matches = [entry for entry in self._entries(here) if entry.name == name]
            if not matches:
                return None
            here = matches[0]
        return here

    def listing(self, path: str) -> Sequence[IsoEntry]:
        """Return the entries of the directory at `path`. Empty if there is no such directory."""
        directory = self.find(path)
        return self._entries(directory) if directory is not None and directory.is_directory else ()

    def read(self, entry: IsoEntry, limit: int) -> bytes:
        """Read a small file. Raises `BadImage` above `limit` bytes."""
        if entry.size > limit:
            raise BadImage(f"{entry.name} in the image is too large: {entry.size} bytes, limit {limit}")
        return b"".join(self.pieces(entry))

    def pieces(self, entry: IsoEntry) -> Iterator[bytes]:
        """Yield the content of a file in pieces of up to 1 MiB."""
        if entry.in_pieces:
            raise BadImage(f"{entry.name} in the image is larger than 4 GiB")
        for start in range(0, entry.size, PIECE):
            yield self._read(entry.offset + start, min(PIECE, entry.size - start))

    # --- adding ---

    def plan_file(self, name: str, identifier: bytes, content: bytes) -> tuple[Sequence[Patch], int]:
        """Return the patches that add a file to the root directory, and the offset of its content.

        The content starts at a sector boundary. An existing file with this name is replaced. `identifier` is
        the name for readers without Rock Ridge. Applying the patches twice has no further effect.
        """
        content_at = _aligned(max(self.file_size, self.size))
        directory_at = content_at + _aligned(len(content))
        entries = self._entries(self._root)
        if any(_identifier(entry.record) == identifier and entry.name != name for entry in entries):
            raise BadImage(f"the image already has another file {identifier.decode()}")
        added = _file_record(name, identifier, content_at // SECTOR, len(content), self._root.record[18:25])
        kept = [entry.record for entry in entries if entry.name != name]
        records = sorted([*kept, added], key=_sort_key)
        size = len(_pack(records))
        place = struct.pack("<I", directory_at // SECTOR) + struct.pack(">I", directory_at // SECTOR)
        length = struct.pack("<I", size) + struct.pack(">I", size)

        def moved(record: bytes) -> bytes:
            """Return the directory record with the new position and size of the root directory."""
            return record[:2] + place + length + record[18:]

        directory = _pack(
            [moved(record) if _identifier(record) in (ITSELF, PARENT) else record for record in records]
        )
        # xorriso 1.5 cannot read a directory at the end of an image whose size is a multiple of 32 sectors.
        end = directory_at + size + SECTOR
        descriptor = bytearray(self._descriptor)
        descriptor[80:88] = struct.pack("<I", end // SECTOR) + struct.pack(">I", end // SECTOR)
        descriptor[156:190] = moved(self._root.record)
        patches = [
            Patch(content_at, content.ljust(_aligned(len(content)), b"\0")),
            Patch(directory_at, directory.ljust(end - directory_at, b"\0")),
            *self._path_table_patches(place),
            *self._parent_patches(entries, place + length),
            # Last, because it activates the other changes.
            Patch(self._descriptor_at, bytes(descriptor)),
        ]
        return patches, content_at

    def _path_table_patches(self, place: bytes) -> Iterator[Patch]:
        """Yield the patches that point each path table to the new root directory at `place`.

        The first record of each path table is the root's (ECMA-119 §9.4).
        """
        for at, order, where in (
            (140, "<I", place[:4]),
            (144, "<I", place[:4]),
            (148, ">I", place[4:]),
            (152, ">I", place[4:]),
        ):
            (sector,) = struct.unpack_from(order, self._descriptor, at)
            # The second table of each kind is optional, and often 0.
            if sector and self._read(sector * SECTOR, 1) == b"\x01":
                yield Patch(sector * SECTOR + 2, where)

    def _parent_patches(self, entries: Sequence[IsoEntry], where: bytes) -> Iterator[Patch]:
        """Yield the patches that point ".." in each subdirectory of the root to the new root directory."""
        for entry in entries:
            if not entry.is_directory or _identifier(entry.record) in (ITSELF, PARENT):
                continue
            first = self._read(entry.offset, SECTOR)
            at = first[0]
            if at < 34 or first[at + 32 : at + 34] != b"\x01\x01":
                raise BadImage(f"the directory {entry.name} in the image is damaged")
            yield Patch(entry.offset + at + 2, where)

    # --- the format ---

    def _primary_descriptor(self) -> tuple[int, bytes]:
        """Return offset and content of the primary volume descriptor. Raises `BadImage` if there is none."""
        for number in range(FIRST_DESCRIPTOR, FIRST_DESCRIPTOR + MOST_DESCRIPTORS):
            at = number * SECTOR
            if at + SECTOR > self.file_size:
                break
            sector = self._read(at, SECTOR)
            if sector[1:6] != b"CD001" or sector[0] == 255:
                break
            if sector[0] == 1:
                return at, sector
        raise BadImage("this is not an ISO image")

    def _rock_ridge_skip(self) -> int:
        """Return the number of bytes to skip before each system use area (SUSP §5.3).

        Raises `BadImage` if the image has no Rock Ridge names.
        """
        first = next(self._records(self._root), b"")
        at = first.find(b"SP\x07\x01\xbe\xef", 34)
        if at < 0 or len(first) < at + 7:
            raise BadImage("the image has no Rock Ridge names. It is not a Proxmox installer")
        return first[at + 6]

    def _entries(self, directory: IsoEntry) -> Sequence[IsoEntry]:
        """Return the parsed entries of a directory, which are cached."""
        if directory.offset not in self._listings:
            self._listings[directory.offset] = [self._entry(record) for record in self._records(directory)]
        return self._listings[directory.offset]

    def _records(self, directory: IsoEntry) -> Iterator[bytes]:
        """Yield the raw records of a directory. Raises `BadImage` if it is damaged or too large."""
        if directory.size > LARGEST_DIRECTORY:
            raise BadImage(f"the directory {directory.name or '/'} in the image has {directory.size} bytes")
        for start in range(0, directory.size, SECTOR):
            sector = self._read(directory.offset + start, min(SECTOR, directory.size - start))
            at = 0
            # Records do not cross sector boundaries; the rest of a sector is zero.
            while at < len(sector) and (length := sector[at]):
                if length < 34 or at + length > len(sector) or 33 + sector[at + 32] > length:
                    raise BadImage(f"the directory {directory.name or '/'} in the image is damaged")
                yield sector[at : at + length]
                at += length

    def _entry(self, record: bytes) -> IsoEntry:
        """Parse a raw directory record."""
        (sector,) = struct.unpack_from("<I", record, 2)
        (size,) = struct.unpack_from("<I", record, 10)
        # An extended attribute record may precede the content.
        offset = (sector + record[1]) * SECTOR
        return IsoEntry(
            name=self._name(record),
            offset=offset,
            size=size,
            is_directory=bool(record[25] & DIRECTORY),
            in_pieces=bool(record[25] & MULTI_EXTENT),
            record=record,
        )

    def _name(self, record: bytes) -> str:
        """Return the Rock Ridge name of a directory record, or else its ISO name. Empty for "." and ".."."""
        identifier = _identifier(record)
        if identifier in (ITSELF, PARENT):
            return ""
        area = record[33 + len(identifier) + (1 - len(identifier) % 2) + self._skip :]
        alternate = b"".join(
            data[1:] for kind, data in self._system_use(area) if kind == b"NM" and not data[:1] > b"\x01"
        )
        # Without a Rock Ridge name, use the ISO name as Linux shows it.
        name = alternate or identifier.partition(b";")[0].rstrip(b".").lower()
        return name.decode(errors="replace")

    def _system_use(self, area: bytes) -> Iterator[tuple[bytes, bytes]]:
        """Yield (signature, data) for each entry of a system use area and of its continuations."""
        while True:
            more: tuple[int, int, int] | None = None
            while len(area) >= 4 and 4 <= area[2] <= len(area):
                kind = area[:2]
                data = area[4 : area[2]]
                area = area[area[2] :]
                if kind == b"ST":
                    break
                if kind == b"CE" and len(data) >= 24:
                    more = struct.unpack("<I4xI4xI4x", data[:24])
                yield kind, data
            if more is None or more[2] > SECTOR:
                return
            self._continuations += 1
            if self._continuations > MOST_CONTINUATIONS:
                raise BadImage("the image is damaged: endless file names")
            area = self._read(more[0] * SECTOR + more[1], more[2])

    def _read(self, offset: int, size: int) -> bytes:
        """Read exactly `size` bytes at `offset` of the image. Raises `BadImage` if it ends before that."""
        self._file.seek(offset)
        data = self._file.read(size)
        if len(data) != size:
            raise BadImage("the image is damaged: it refers to data after its end")
        return data


def _identifier(record: bytes) -> bytes:
    return record[33 : 33 + record[32]]


def _sort_key(record: bytes) -> tuple[bool, bytes]:
    """Return the key that sorts directory records by padded name, with "." and ".." first (ECMA-119 §9.3)."""
    identifier = _identifier(record)
    return identifier not in (ITSELF, PARENT), identifier.ljust(64)


def _file_record(name: str, identifier: bytes, sector: int, size: int, recorded: bytes) -> bytes:
    """Build the directory record of a read-only file, with `name` as its Rock Ridge name.

    `identifier` is its ISO name, `sector` the start of its content, and `recorded` the raw timestamp.
    """
    both = (
        struct.pack("<I", sector)
        + struct.pack(">I", sector)
        + struct.pack("<I", size)
        + struct.pack(">I", size)
    )
    padding = b"" if len(identifier) % 2 else b"\0"
    head = both + recorded + b"\0\0\0\x01\0\0\x01" + bytes([len(identifier)]) + identifier + padding
    numbers = (FILE_MODE, 1, 0, 0)  # mode, links, user, group
    px = b"".join(struct.pack("<I", number) + struct.pack(">I", number) for number in numbers)
    use = b"PX\x24\x01" + px + b"NM" + bytes([5 + len(name)]) + b"\x01\0" + name.encode("ascii")
    length = 2 + len(head) + len(use)
    return bytes([length + length % 2, 0]) + head + use + b"\0" * (length % 2)


def _pack(records: Sequence[bytes]) -> bytes:
    """Pack records into whole sectors; no record crosses a sector boundary."""
    packed = bytearray()
    for record in records:
        free = -len(packed) % SECTOR
        if len(record) > free:
            packed += bytes(free)
        packed += record
    return bytes(packed.ljust(_aligned(len(packed)), b"\0"))


def _aligned(size: int) -> int:
    """Round `size` up to a multiple of the sector size."""
    return size + -size % SECTOR
