"""The format of a copy, which deploy/docs/recovery.md describes. All functions block, in bounded memory."""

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
"""The summary ends within so many bytes."""
KEEP = 3
"""Copies in each place."""

HEAD = ".head"
"""Follows the name of a copy, for a file that has only its first `HEAD_BYTES`."""

_NAME = re.compile(r"provd-[1-8][0-9]{7}T[0-9]{6}Z(-[0-9a-f]{8}){1,2}\.copy")
"""With the time, a random part that release 0.6 lacks, and the ID of the provd that it is from."""
_STAMP = "%Y%m%dT%H%M%SZ"
_FINAL = sodium.crypto_secretstream_xchacha20poly1305_TAG_FINAL


class BadCopy(Refused):
    """The file is damaged, incomplete, or no copy."""


class OtherKey(BadCopy):
    """It was made with another recovery key."""


@frozen(kw_only=True)
class Summary:
    taken_at: datetime
    cluster: str
    """Empty: there was none."""
    ssh_key: bytes = field(repr=False)
    """The seed of provd's key, or empty. It fetches the copy from a cluster that cannot add a key."""


def stamp(at: datetime) -> str:
    return at.astimezone(UTC).strftime(_STAMP)


def file_name(at: datetime, owner: str) -> str:
    return f"provd-{stamp(at)}-{secrets.token_hex(4)}-{owner}.copy"


def is_copy(name: str) -> bool:
    """Or the head of one."""
    try:
        return bool(_NAME.fullmatch(copy_of(name)) and time_of(name))
    except ValueError:
        return False


def outdated(names: Iterable[str], newest: str, keyed_at: datetime) -> list[str]:
    """The files that `newest` replaces, with all that have a former key. Those of another provd stay."""
    own = sorted(one for one in names if is_copy(one) and owner_of(one) == owner_of(newest))
    older = [one for one in own if one != newest and copy_of(one) <= copy_of(newest)]
    usable = [one for one in older if not one.endswith(HEAD) and time_of(one) >= keyed_at]
    return [one for one in older if newest.endswith(HEAD) or one not in usable[1 - KEEP :]]


def copy_of(name: str) -> str:
    return name.removesuffix(HEAD)


def owner_of(name: str) -> str:
    return copy_of(name).removesuffix(".copy").rpartition("-")[2]


def time_of(name: str) -> datetime:
    return datetime.fromisoformat(name.split("-")[1])


def write_copy(target: IO[bytes], key: CopyKey, summary: Summary, files: Mapping[str, Path | bytes]) -> None:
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
                entry.size, entry.mode = source.seek(0, io.SEEK_END), 0o600
                source.seek(0)
                archive.addfile(entry, source)
    writer.push(b"", _FINAL)


def read_summary(head: bytes, key: CopyKey) -> Summary:
    """From the first `HEAD_BYTES` of a copy. Raises `BadCopy`."""
    return _summary(next(_messages(io.BytesIO(head), key)))


def verify(path: Path, key: CopyKey) -> Summary:
    """Decrypt all of it. Raises `BadCopy`."""
    with path.open("rb") as source:
        messages = _messages(source, key)
        summary = _summary(next(messages))
        for _ in messages:
            pass
    return summary


def unpack(path: Path, key: CopyKey, directory: Path) -> Summary:
    """Nothing is written before the whole copy is verified. Raises `BadCopy` and `OSError`."""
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
    def read(count: int) -> bytes:
        if len(data := source.read(count)) < count:
            raise BadCopy("it is incomplete")
        return data

    if source.read(len(MAGIC)) != MAGIC:
        raise BadCopy("it is damaged, or not a copy that this release of provd reads")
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
    def __init__(self, target: IO[bytes], key: CopyKey) -> None:
        self._target = target
        self._state = sodium.crypto_secretstream_xchacha20poly1305_state()
        header = sodium.crypto_secretstream_xchacha20poly1305_init_push(self._state, key.secret)
        target.write(MAGIC + key.id + header)

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        piece = bytes(data[:PIECE])
        self.push(piece)
        return len(piece)

    def push(self, message: bytes, tag: int = 0) -> None:
        sealed = sodium.crypto_secretstream_xchacha20poly1305_push(self._state, message, tag=tag)
        self._target.write(len(sealed).to_bytes(4) + sealed)


class _Reader(io.RawIOBase):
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
