"""Reads files that fit in memory, each up to its limit, and decodes text as editors save it."""

import os
import pwd
import shlex
import stat
from pathlib import Path
from typing import IO

lazy from charset_normalizer import from_bytes

LARGEST_CREDENTIAL = 4096
LARGEST_CERTIFICATES = 1024 * 1024


def exists(path: Path) -> bool:
    """Whether the path leads to a file or directory. Raises `OSError` if that cannot be found out.

    `Path.exists` takes a failing disk or a missing permission for an absent file, which is then overwritten.
    """
    try:
        path.stat()
    except FileNotFoundError, NotADirectoryError:
        return False
    return True


def is_missing(path: Path) -> bool:
    """Whether nothing exists at the path.

    It is false for a broken link or a directory without access: reading the file then says what is wrong.
    """
    try:
        path.lstat()
    except OSError as exc:
        return isinstance(exc, FileNotFoundError)
    return False


def read_file(path: Path, limit: int, *, private: bool = False) -> bytes:
    """Read a regular file of at most `limit` bytes. Raises `OSError` or `ValueError`.

    `private` refuses a file that others than its owner can access.
    """
    if private:
        _check_private(path)
    # O_NONBLOCK: opening a FIFO would wait for a writer.
    with open(path, "rb", opener=lambda name, flags: os.open(name, flags | os.O_NONBLOCK)) as file:
        status = os.fstat(file.fileno())
        if not stat.S_ISREG(status.st_mode):
            raise ValueError("not a regular file")
        return read_at_most(file, limit)


def _check_private(path: Path) -> None:
    """Raise `ValueError` unless this user can use the file, and nobody but its owner has access to it.

    The message has all commands that are needed, so that one correction is enough.
    """
    user = _own_user()
    file = shlex.quote(str(path))
    try:
        status = path.stat()
    except PermissionError as exc:
        raise ValueError(f"the user {user} cannot enter its directory; move it to /etc/provd") from exc
    problems = {}
    is_shared = status.st_mode & (stat.S_IRWXG | stat.S_IRWXO)
    if os.geteuid() not in (0, status.st_uid) and (
        is_shared or not os.access(path, os.R_OK, effective_ids=True)
    ):
        problems[f"it does not belong to the user {user}"] = f"chown {user} {file}"
    if is_shared:
        problems["users other than its owner can access it"] = f"chmod 600 {file}"
    if problems and stat.S_ISREG(status.st_mode):
        raise ValueError(f"{', and '.join(problems)}; run {' && '.join(problems.values())}")


def _own_user() -> str:
    """Return the name of this process's effective user, or its ID if it has no name."""
    try:
        return pwd.getpwuid(os.geteuid()).pw_name
    except KeyError:
        return str(os.geteuid())


def read_at_most(file: IO[bytes], limit: int) -> bytes:
    """Read all of an open file or pipe. Raises `ValueError` as soon as it has more than `limit` bytes."""
    data = file.read(limit + 1)
    if len(data) > limit:
        raise ValueError(f"larger than {limit} bytes")
    return data


def decode_text(data: bytes) -> str:
    """Decode UTF-8, or UTF-16 as Windows PowerShell writes it, and drop the byte order mark.

    Raises `UnicodeError`.
    """
    # With further encodings to guess from, it would change one in six passwords that are not ASCII.
    if (text := from_bytes(data, cp_isolation=["utf_8", "utf_16"]).best()) is None:
        raise UnicodeError("it is not UTF-8 text")
    return str(text)


def error_reason(exc: OSError | ValueError) -> str:
    """Return the reason of an error as text, without the number and file name of an `OSError`."""
    return (exc.strerror if isinstance(exc, OSError) else None) or str(exc)
