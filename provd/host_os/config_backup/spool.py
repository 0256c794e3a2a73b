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
"""For all files of one transfer or snapshot."""

DIRECTORY: ContextVar[Path | None] = ContextVar("spool directory", default=None)
"""The daemon sets it, because /tmp can be in memory."""


@frozen
class Body:
    """Content that is not in memory."""

    size: int
    digest: str
    """SHA-256."""
    pieces: Callable[[], Iterator[bytes]] = field(eq=False, repr=False)
    """Blocks. Each piece has at most `CHUNK` bytes."""


class Spool:
    """Its file has no name and a key of its own. It lasts as long as a `Body` refers to it."""

    def __init__(self) -> None:
        self._room = IN_MEMORY
        self._seal = Seal(os.urandom(MASTER_BYTES))
        self._file: IO[bytes] | None = None

    def keep(self, size: int, pieces: Iterable[bytes]) -> bytes | Body:
        """Blocks: call in a worker thread. Raises `ProfileFailed`."""
        if size <= min(CHUNK, self._room):
            self._room -= size
            return b"".join(pieces)
        digest, places = sha256(), []
        for piece in pieces:
            digest.update(piece)
            places.append(self._append(self._seal.seal(piece, "spool")))
        return Body(size, digest.hexdigest(), partial(self._read, places))

    def _append(self, sealed: bytes) -> tuple[int, int]:
        try:
            if self._file is None:
                self._file = TemporaryFile(dir=DIRECTORY.get(), buffering=0)  # noqa: SIM115
                weakref.finalize(self, self._file.close)
            offset, written = self._file.tell(), 0
            while written < len(sealed):
                written += self._file.write(sealed[written:])
        except OSError as exc:
            raise ProfileFailed(f"provd cannot write to its own disk: {exc.strerror}") from exc
        return offset, len(sealed)

    def _read(self, places: Iterable[tuple[int, int]]) -> Iterator[bytes]:
        for offset, length in places:
            assert self._file is not None
            yield self._seal.open(os.pread(self._file.fileno(), length, offset), "spool")
