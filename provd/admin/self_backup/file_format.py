"""The file format of a backup of provd, which deploy/contributing/backup-format.md describes.

All functions block, in bounded memory.
"""

import gzip
import io
import json
import re
import secrets
import tarfile
from collections.abc import Iterable, Iterator, Mapping
from datetime import UTC, datetime
from pathlib import Path
from shutil import copyfileobj
from typing import IO, Any

from attrs import field, frozen
from nacl import bindings as sodium
from nacl.exceptions import CryptoError

from provd.admin.self_backup.key import ID_BYTES, CopyKey
from provd.domain.errors import Refused

MAGIC = b"provd copy 1\n"
PIECE = 1 << 20
HEAD_BYTES = 512
"""The size of a backup's header. The summary ends within it."""
KEEP = 3
"""The number of backups that are kept in each place."""

HEAD = ".head"
"""The suffix after the name of a backup, for a file that has only its first `HEAD_BYTES`."""

_NAME = re.compile(r"provd-[1-8][0-9]{7}T[0-9]{6}Z(-[0-9a-f]{8}){1,2}\.copy")
"""The name of a backup: the time, a random part that release 0.6 lacks, and the ID of the provd that wrote
it.
"""
_STAMP = "%Y%m%dT%H%M%SZ"
_FINAL = sodium.crypto_secretstream_xchacha20poly1305_TAG_FINAL


class BadCopy(Refused):
    """The file is damaged, incomplete, or not a backup of provd."""


class OtherKey(BadCopy):
    """The backup was made with another recovery key."""


@frozen(kw_only=True)
class Summary:
    """The first message of a backup, which can be decrypted from its header alone."""

    taken_at: datetime
    cluster: str
    """The name of the cluster, or an empty text if there was none."""
    ssh_key: bytes = field(repr=False)
    """The seed of provd's SSH key, or empty. It fetches the backup from a cluster that cannot add a key."""


def stamp(at: datetime) -> str:
    """Format the time for a file name, in UTC, like 20250131T120000Z."""
    return at.astimezone(UTC).strftime(_STAMP)


def file_name(at: datetime, owner: str) -> str:
    """Return a new name for a backup file, from the time, a random part and the ID of this provd."""
    return f"provd-{stamp(at)}-{secrets.token_hex(4)}-{owner}.copy"


def is_backup_name(name: str) -> bool:
    """Whether this is the file name of a backup of provd, or of the header of one."""
    try:
        return bool(_NAME.fullmatch(copy_of(name)) and time_of(name))
    except ValueError:
        return False


def obsolete_files(names: Iterable[str], newest: str, keyed_at: datetime) -> list[str]:
    """Return the files among `names` that `newest` makes obsolete. Those of another provd stay.

    `KEEP` backups remain, with `newest`. Older headers go, and so do backups from before `keyed_at`, which
    have a former key. If `newest` is a header, all older files go.
    """
    own = sorted(name for name in names if is_backup_name(name) and owner_of(name) == owner_of(newest))
    older = [name for name in own if name != newest and copy_of(name) <= copy_of(newest)]
    usable = [name for name in older if not name.endswith(HEAD) and time_of(name) >= keyed_at]
    return [name for name in older if newest.endswith(HEAD) or name not in usable[1 - KEEP :]]


def copy_of(name: str) -> str:
    """Return the name of the backup that a file belongs to, by removing the suffix of a header."""
    return name.removesuffix(HEAD)


def owner_of(name: str) -> str:
    """Return the ID of the provd that wrote the backup, from its file name."""
    return copy_of(name).removesuffix(".copy").rpartition("-")[2]


def time_of(name: str) -> datetime:
    """Return the time in the file name of a backup."""
    return datetime.fromisoformat(name.split("-")[1])


def write_copy(target: IO[bytes], key: CopyKey, summary: Summary, files: Mapping[str, Path | bytes]) -> None:
    """Write an encrypted backup to `target`: the summary, then a gzipped tar archive of `files`."""
    writer = _Writer(target, key)
    about = {
        "taken_at": summary.taken_at.isoformat(),
        "cluster": summary.cluster,
        "ssh_key": summary.ssh_key.hex(),
    }
    writer.push(json.dumps(about).encode())
    with (
        io.BufferedWriter(writer, PIECE) as pieces,
        gzip.GzipFile(fileobj=pieces, mode="wb", compresslevel=1) as packed,
        tarfile.open(fileobj=packed, mode="w|") as archive,
    ):
        for name, content in files.items():
            with content.open("rb") if isinstance(content, Path) else io.BytesIO(content) as source:
                entry = tarfile.TarInfo(name)
                entry.size = source.seek(0, io.SEEK_END)
                entry.mode = 0o600
                source.seek(0)
                archive.addfile(entry, source)
    writer.push(b"", _FINAL)


def read_summary(head: bytes, key: CopyKey) -> Summary:
    """Decrypt the summary from the first `HEAD_BYTES` of a backup. Raises `BadCopy`."""
    return _summary(next(_messages(io.BytesIO(head), key)))


def verify(path: Path, key: CopyKey) -> Summary:
    """Decrypt the whole backup to prove that it is intact, and return its summary. Raises `BadCopy`."""
    with path.open("rb") as source:
        messages = _messages(source, key)
        summary = _summary(next(messages))
        for _ in messages:
            pass
    return summary


def unpack(path: Path, key: CopyKey, directory: Path) -> Summary:
    """Extract a backup into `directory` and return its summary.

    Nothing is written before the whole backup is verified. Raises `BadCopy` and `OSError`.
    """
    summary = verify(path, key)
    with path.open("rb") as source:
        messages = _messages(source, key)
        next(messages)
        with tarfile.open(fileobj=io.BufferedReader(_Reader(messages)), mode="r|gz") as archive:
            for entry in archive:
                target = (directory / entry.name).resolve()
                content = archive.extractfile(entry) if entry.isfile() else None
                if content is None or not target.is_relative_to(directory.resolve()):
                    raise BadCopy("it has an entry that provd does not write")
                target.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
                target.touch(mode=0o600)
                with target.open("wb") as file:
                    copyfileobj(content, file)
    return summary


def _summary(message: bytes) -> Summary:
    about = json.loads(message)
    return Summary(
        taken_at=datetime.fromisoformat(about["taken_at"]),
        cluster=about["cluster"],
        ssh_key=bytes.fromhex(about["ssh_key"]),
    )


def _messages(source: IO[bytes], key: CopyKey) -> Iterator[bytes]:
    """Yield the decrypted messages of a backup file.

    Raises `BadCopy` if it is damaged, incomplete or has another key.
    """

    def read(count: int) -> bytes:
        """Read exactly `count` bytes. Raises `BadCopy` if the file ends before."""
        if len(data := source.read(count)) < count:
            raise BadCopy("it is incomplete")
        return data

    if source.read(len(MAGIC)) != MAGIC:
        raise BadCopy("it is damaged, or not a backup that this release of provd reads")
    if read(ID_BYTES) != key.id:
        raise OtherKey("it was made with another recovery key")
    state = sodium.crypto_secretstream_xchacha20poly1305_state()
    header = read(sodium.crypto_secretstream_xchacha20poly1305_HEADERBYTES)
    sodium.crypto_secretstream_xchacha20poly1305_init_pull(state, header, key.secret)
    tag = None
    while tag != _FINAL:
        length = int.from_bytes(read(4))
        if length > PIECE + sodium.crypto_secretstream_xchacha20poly1305_ABYTES:
            raise BadCopy("it is damaged")
        try:
            message, tag = sodium.crypto_secretstream_xchacha20poly1305_pull(state, read(length))
        except CryptoError as exc:
            raise BadCopy("it is damaged") from exc
        yield message


class _Writer(io.RawIOBase):
    """A stream that writes the start of a backup file, and then encrypts all data into it."""

    def __init__(self, target: IO[bytes], key: CopyKey) -> None:
        self._target = target
        self._state = sodium.crypto_secretstream_xchacha20poly1305_state()
        header = sodium.crypto_secretstream_xchacha20poly1305_init_push(self._state, key.secret)
        target.write(MAGIC + key.id + header)

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        """Encrypt and write up to `PIECE` bytes of the data, and return how many that were."""
        piece = bytes(data[:PIECE])
        self.push(piece)
        return len(piece)

    def push(self, message: bytes, tag: int = 0) -> None:
        """Encrypt one message and write it with its length in front."""
        sealed = sodium.crypto_secretstream_xchacha20poly1305_push(self._state, message, tag=tag)
        self._target.write(len(sealed).to_bytes(4) + sealed)


class _Reader(io.RawIOBase):
    """A readable stream over a sequence of decrypted messages."""

    def __init__(self, messages: Iterator[bytes]) -> None:
        self._messages = messages
        self._piece = io.BytesIO()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        if not (count := self._piece.readinto(buffer)):
            self._piece = io.BytesIO(next(self._messages, b""))
            count = self._piece.readinto(buffer)
        return count
