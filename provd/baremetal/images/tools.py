"""Memory tests, rescue systems and other programs that hosts can boot once, as files below `tools/`.

There is no other list, so files that an operator copied there are included. Kind and size come from the file.
The functions of `Tools` block, but except for `add` they read only a few bytes of each file.
"""

import os
import secrets
import struct
import time
from contextlib import suppress
from datetime import UTC, datetime
from enum import StrEnum
from hashlib import sha256
from pathlib import Path

from attrs import frozen

from provd.baremetal.images.disk import open_source, require_free_space, sync
from provd.baremetal.images.files import KEPT_SECONDS, NAME, PIECE, TOOLS, Tick
from provd.baremetal.images.installer_files import LARGEST_ISO
from provd.domain.errors import BadImage, Conflict, Invalid, NotFound
from provd.system.files import sync_path
from provd.system.small_files import exists

HEAD_BYTES = 4096
"""The number of bytes that is enough to recognize a file."""

INITRD_SIGNATURES = (
    b"070701",  # cpio
    b"070702",
    b"\x1f\x8b",  # gzip
    b"\x28\xb5\x2f\xfd",  # zstd
    b"\xfd7zXZ\0",
    b"\x02\x21\x4c\x18",  # lz4
    b"BZh",
    b"\x5d\0\0",  # lzma
    b"\x89LZO",
)
"""The formats that Linux can unpack (lib/decompress.c)."""


class ToolKind(StrEnum):
    PROGRAM = "program"
    """A Linux kernel or an EFI program."""
    INITRD = "initrd"


@frozen(kw_only=True)
class Tool:
    name: str
    kind: ToolKind
    size: int
    added_at: datetime


class Tools:
    def __init__(self, images_dir: Path) -> None:
        self.directory = images_dir / TOOLS

    def everything(self) -> list[Tool]:
        """Return all tools in the directory, sorted by name."""
        if not exists(self.directory):
            return []
        tools = map(_read, sorted(self.directory.iterdir()))
        return [tool for tool in tools if tool is not None]

    def get(self, name: str, kind: ToolKind) -> Tool:
        """Return the tool with this name. Raises `NotFound`, or `Invalid` if it is of another kind."""
        tool = _read(self.path(name))
        if tool is None:
            raise NotFound(
                f"there is no tool {name}. Upload it on the page Images, or: provd image import FILE"
            )
        if tool.kind is not kind:
            raise Invalid(f"{name} is a file of the kind {tool.kind}, not {kind}", kind)
        return tool

    def path(self, name: str) -> Path:
        """Return the path of the tool `name`, which need not exist. Raises `NotFound` for an invalid name."""
        if NAME.fullmatch(name) is None:
            raise NotFound(f"there is no tool {name[:64]!r}")
        return self.directory / name

    def add(self, source: Path, name: str, expected: str | None, tick: Tick) -> Tool:
        """Copy a file into the directory. Call it in a worker thread.

        Raises `BadImage` if it has another SHA-256 than `expected`, and `Conflict` if the name is in use.
        """
        target = self.path(name)
        partial = self.directory / f".{secrets.token_hex(8)}"
        if exists(target):
            raise Conflict(f"the tool {name} already exists. Remove it first or use another name")
        self.directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        try:
            with open_source(source) as file, partial.open("wb") as copy:
                total = os.fstat(file.fileno()).st_size
                digest = sha256()
                if total > LARGEST_ISO:
                    raise BadImage(f"{source} is too large: {total} bytes, the limit is 4 GiB")
                require_free_space(self.directory, total)
                while piece := file.read(PIECE):
                    digest.update(piece)
                    copy.write(piece)
                    tick(copy.tell(), total)
                sync(copy)
            if expected not in (None, digest.hexdigest()):
                raise BadImage(f"the SHA-256 of {name} is {digest.hexdigest()}, but {expected} was expected")
            os.rename(partial, target)
        finally:
            partial.unlink(missing_ok=True)
        sync_path(self.directory)
        if (tool := _read(target)) is None:
            raise BadImage(f"{source} changed during the import. Start the import again")
        return tool

    def remove(self, name: str) -> None:
        """Delete the file of a tool. Raises `NotFound`."""
        try:
            self.path(name).unlink()
        except FileNotFoundError as exc:
            raise NotFound(f"there is no tool {name}") from exc

    def clean_up(self) -> None:
        """Delete copies that were interrupted by a power failure."""
        for path in self.directory.glob(".*"):
            with suppress(FileNotFoundError):
                if time.time() - path.stat().st_mtime > KEPT_SECONDS:
                    path.unlink()


def identify(head: bytes) -> ToolKind | None:
    """Return the kind of a file from its first `HEAD_BYTES`, or None if it is neither program nor initrd."""
    if head[0x202:0x206] == b"HdrS" or _is_efi_program(head):  # Linux x86 boot protocol
        return ToolKind.PROGRAM
    return ToolKind.INITRD if head.startswith(INITRD_SIGNATURES) else None


def identify_file(path: Path) -> ToolKind | None:
    """Return whether a file is a bootable program or an initrd, as its kind, or None if it is neither.

    Raises `NotFound` and `Refused` if it cannot be read.
    """
    with open_source(path) as file:
        return identify(file.read(HEAD_BYTES))


def _is_efi_program(head: bytes) -> bool:
    """Whether a file that begins with `head` has the MZ and PE signatures of an EFI program."""
    if not head.startswith(b"MZ") or len(head) < 0x40:
        return False
    (offset,) = struct.unpack_from("<I", head, 0x3C)
    return head[offset : offset + 4] == b"PE\0\0"


def _read(path: Path) -> Tool | None:
    """Return the description of the tool at `path`, or None if it is not a tool, or not readable."""
    try:
        with path.open("rb") as file:
            status = os.fstat(file.fileno())
            kind = identify(file.read(HEAD_BYTES))
    except OSError:
        return None
    if kind is None or NAME.fullmatch(path.name) is None:
        return None
    added_at = datetime.fromtimestamp(status.st_mtime, UTC)
    return Tool(name=path.name, kind=kind, size=status.st_size, added_at=added_at)
