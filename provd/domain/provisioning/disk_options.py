"""The installer's options for LVM, ZFS and btrfs, under its own names. None leaves the choice to it."""

import re
from collections.abc import Callable, Iterator
from typing import Annotated, Literal

from attrs import frozen

from provd.domain.errors import Invalid, Problem


def _gib(value: object) -> float:
    """Parse a size in GiB, like `64` or `0.5 GiB`. Raises `Invalid`."""
    found = re.fullmatch(r"([0-9]{1,7}(?:\.[0-9]+)?) ?(?:g|gib)?", str(value).strip().lower())
    if found is None:
        raise Invalid("must be a size in GiB, like 64 or 0.5")
    return float(found[1])


def _system_size(value: object) -> float:
    """Parse a size in GiB, and raise `Invalid` if it is less than 2."""
    if (size := _gib(value)) < 2:
        raise Invalid("must be at least 2 GiB")
    return size


def _between(least: int, most: int) -> Callable[[int], int]:
    """Return a validator that raises `Invalid` for a number outside these inclusive limits."""

    def check(number: int) -> int:
        if not least <= number <= most:
            raise Invalid(f"must be between {least} and {most}")
        return number

    return check


Size = Annotated[float, _gib]
SystemSize = Annotated[float, _system_size]


@frozen(kw_only=True)
class LvmOptions:
    hdsize: SystemSize | None = None
    """How many GiB of the disk to use, with ext4 or xfs. The rest stays unpartitioned."""
    swapsize: Size | None = None
    """The size of the swap volume in GiB, at most half of `hdsize`."""
    maxroot: SystemSize | None = None
    """The largest size of the root volume in GiB."""
    maxvz: Size | None = None
    """The largest size of the data volume for guests in GiB. 0: there is none."""
    minfree: Size | None = None
    """How many GiB stay free in the volume group."""

    def validation_errors(self) -> Iterator[Problem]:
        """Yield a problem if the swap is larger than half of `hdsize`."""
        if self.hdsize and self.swapsize and self.swapsize > self.hdsize / 2:
            yield ("swapsize",), "must be at most half of hdsize"


@frozen(kw_only=True)
class ZfsOptions:
    hdsize: SystemSize | None = None
    """How many GiB of each disk to use."""
    ashift: Annotated[int, _between(9, 16)] | None = None
    """The pool's sector size as a power of two, from 9 to 16. 12 means 4 KiB."""
    arc_max: Annotated[int, _between(64, 1 << 30)] | None = None
    """The most memory for the cache of ZFS in MiB, at least 64."""
    checksum: Literal["on", "fletcher4", "sha256"] | None = None
    """The checksum algorithm of the pool."""
    compress: Literal["on", "off", "lzjb", "lz4", "zle", "gzip", "zstd"] | None = None
    """The compression of the pool."""
    copies: Annotated[int, _between(1, 3)] | None = None
    """How many copies of each block ZFS stores, from 1 to 3."""


@frozen(kw_only=True)
class BtrfsOptions:
    hdsize: SystemSize | None = None
    """How many GiB of each disk to use."""
    compress: Literal["on", "off", "zlib", "lzo", "zstd"] | None = None
    """The compression of the file system."""


DiskOptions = LvmOptions | ZfsOptions | BtrfsOptions
DEFAULT_LVM = LvmOptions()
DEFAULT_ZFS = ZfsOptions()
DEFAULT_BTRFS = BtrfsOptions()


def options_key(filesystem: str) -> str:
    """Return the key for the options of a file system, in a server type and in the answer file."""
    return filesystem if filesystem in ("zfs", "btrfs") else "lvm"
