"""Holds the content of files while provd works with them: a few MiB in memory, and the rest on disk."""

import os
import weakref
from collections.abc import Callable, Iterable, Iterator
from contextvars import ContextVar
from functools import partial
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryFile
from typing import IO

from attrs import field, frozen

from provd.domain.errors import ProfileFailed
from provd.system.keys import MASTER_BYTES, Seal

CHUNK = 1 << 20
"""The most bytes of a file that are handled at once."""
IN_MEMORY = 4 << 20
"""The most bytes kept in memory for all files of one transfer or configuration backup."""

DIRECTORY: ContextVar[Path | None] = ContextVar("spool directory", default=None)
"""The directory for temporary files. The daemon sets it, because /tmp can be in memory."""


@frozen
class SpooledContent:
    """Content that is not in memory."""

    size: int
    digest: str
    """The SHA-256 of the content, in hexadecimal."""
    pieces: Callable[[], Iterator[bytes]] = field(eq=False, repr=False)
    """Yields the content in pieces of at most `CHUNK` bytes. Blocks."""


class Spool:
    """Temporary storage for file contents: in memory up to a limit, and then in an encrypted file.

    The file has no name and a key of its own. It lasts as long as a `SpooledContent` refers to it.
    """

    def __init__(self) -> None:
        self._room = IN_MEMORY
        self._seal = Seal(os.urandom(MASTER_BYTES))
        self._file: IO[bytes] | None = None

    def keep(self, size: int, pieces: Iterable[bytes]) -> bytes | SpooledContent:
        """Store a file's content. Returns the bytes if they fit in memory, or else a `SpooledContent` that
        reads them.

        Blocks: call in a worker thread. Raises `ProfileFailed` if the disk cannot be written.
        """
        if size <= min(CHUNK, self._room):
            self._room -= size
            return b"".join(pieces)
        digest = sha256()
        places = []
        for piece in pieces:
            digest.update(piece)
            places.append(self._append(self._seal.seal(piece, "spool")))
        return SpooledContent(size, digest.hexdigest(), partial(self._read, places))

    def _append(self, sealed: bytes) -> tuple[int, int]:
        """Append an encrypted piece to the temporary file, and return its offset and length there."""
        try:
            if self._file is None:
                self._file = TemporaryFile(dir=DIRECTORY.get(), buffering=0)  # noqa: SIM115
                weakref.finalize(self, self._file.close)
            offset = self._file.tell()
            written = 0
            while written < len(sealed):
                written += self._file.write(sealed[written:])
        except OSError as exc:
            raise ProfileFailed(f"provd cannot write to its own disk: {exc.strerror}") from exc
        return offset, len(sealed)

    def _read(self, places: Iterable[tuple[int, int]]) -> Iterator[bytes]:
        """Yield the decrypted pieces at these offsets and lengths of the temporary file."""
        for offset, length in places:
            assert self._file is not None
            yield self._seal.open(os.pread(self._file.fileno(), length, offset), "spool")
