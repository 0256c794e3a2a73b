"""Reads the files of a Debian package on an ISO, without holding the package in memory."""

import tarfile
import zlib
from collections.abc import Callable, Iterator
from io import RawIOBase
from lzma import LZMAError
from typing import Any, BinaryIO

from attrs import frozen

from provd.baremetal.images.iso9660 import IsoEntry
from provd.baremetal.images.signed_loaders import LimitedHeader, find_data_archive, read_member
from provd.domain.errors import BadImage


@frozen
class PackageFile:
    path: str
    """The path in the package, without a leading `./` or `usr/`."""
    content: bytes
    link: str
    """The target, if it is a symbolic link."""


def package_files(
    iso: BinaryIO, package: IsoEntry, is_wanted: Callable[[str], object], check: Callable[[], None]
) -> Iterator[PackageFile]:
    """Yield the files and symbolic links of a Debian package on the ISO whose path `is_wanted` accepts.

    `check` is called often, and can raise to stop. Raises `BadImage`.
    """
    try:
        archive = FileSlice(iso, *find_data_archive(iso, package.offset, package.size))
        with tarfile.open(fileobj=archive, mode="r|*", tarinfo=LimitedHeader) as files:
            for member in files:
                check()
                path = member.name.removeprefix("./").removeprefix("usr/")
                if (member.isfile() or member.issym()) and is_wanted(path):
                    yield PackageFile(path, read_member(files, member), member.linkname)
    except (tarfile.TarError, LZMAError, EOFError, zlib.error) as exc:
        raise BadImage(f"{package.name} on the ISO is damaged, or has an unknown format: {exc}") from exc


class FileSlice(RawIOBase):
    """A readable stream of the bytes from `at` to `end` of a file."""

    def __init__(self, file: BinaryIO, at: int, end: int) -> None:
        self._file = file
        self._at = at
        self._end = end

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        view = memoryview(buffer)
        self._file.seek(self._at)
        data = self._file.read(min(len(view), self._end - self._at))
        view[: len(data)] = data
        self._at += len(data)
        return len(data)
