"""Logging: with fields for journald, with colours for a terminal, otherwise plain lines.

Each record is one line. Control characters are escaped, because messages may contain text from machines on
the network. Only a traceback, which means a bug, has more lines. They are indented, so that none can look
like a record.

`log_context` sets the host and operation in a context variable, which child tasks and worker threads inherit.
"""

import fcntl
import logging
import os
import socket
import time
from array import array
from collections.abc import Buffer, Iterator, Mapping
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from errno import EMSGSIZE, ENOBUFS
from logging.handlers import DatagramHandler
from pathlib import Path
from tempfile import TemporaryFile
from typing import TextIO

from attrs import frozen

from provd.domain.text.untrusted_json import one_line

JOURNAL_SOCKET = Path("/run/systemd/journal/socket")
JOURNAL_TIMEOUT = 0.5
"""Seconds to wait for a busy journald. Then the record is dropped, so that the event loop is not blocked."""
LONGEST_MESSAGE = 8192
"""Maximum characters of a message. Limits quoted text."""

FOREIGN_LEVELS: Mapping[str, int] = {
    # Access logs contain query strings, which may have tokens. Never log them.
    "hypercorn.access": logging.CRITICAL + 1,
    "hypercorn": logging.WARNING,
    "quart": logging.WARNING,
    # httpx logs the full URL of every request at INFO.
    "httpx": logging.WARNING,
    "httpcore": logging.WARNING,
    # paramiko logs a traceback for every rejected login; provd raises SshFailed instead.
    "paramiko": logging.CRITICAL,
    "scapy": logging.ERROR,
    "tftpy": logging.WARNING,
    "asyncio": logging.WARNING,
}

PRIORITIES = {logging.DEBUG: 7, logging.INFO: 6, logging.WARNING: 4, logging.ERROR: 3, logging.CRITICAL: 2}
"""syslog(3) priorities of the levels."""

COLOURS = {logging.DEBUG: "2", logging.WARNING: "33", logging.ERROR: "31", logging.CRITICAL: "1;31"}
"""SGR parameters (ECMA-48 §8.3.117). INFO has no colour."""


@frozen(kw_only=True)
class LogContext:
    """The host and operation that log records are about."""

    host: str = ""
    operation: int | None = None


NOBODY = LogContext()
CONTEXT: ContextVar[LogContext] = ContextVar("provd.system.journal", default=NOBODY)


@contextmanager
def log_context(*, host: str | None = None, operation: int | None = None) -> Iterator[None]:
    """Add the host and operation to all log records in this block, including child tasks and threads.

    Omitted values are inherited.
    """
    outer = CONTEXT.get()
    inner = LogContext(
        host=outer.host if host is None else host,
        operation=outer.operation if operation is None else operation,
    )
    token = CONTEXT.set(inner)
    try:
        yield
    finally:
        CONTEXT.reset(token)


class ContextFilter(logging.Filter):
    """Adds `host`, `operation` and `event` to every record, unless given as `extra`."""

    def filter(self, record: logging.LogRecord) -> bool:
        """Add the missing fields `host`, `operation` and `event` to a record. No record is dropped."""
        context = CONTEXT.get()
        defaults = {"host": context.host, "operation": context.operation, "event": ""}
        record.__dict__.update({name: value for name, value in defaults.items() if not hasattr(record, name)})
        return True


def set_up(stream: TextIO, environ: Mapping[str, str]) -> None:
    """Log to `stream`, or directly to the journal if `stream` is connected to it.

    Removes the handlers that libraries installed.
    """
    handler = choose_handler(stream, environ)
    handler.addFilter(ContextFilter())
    logging.basicConfig(level=logging.INFO, handlers=[handler], force=True)
    for name, level in FOREIGN_LEVELS.items():
        logger = logging.getLogger(name)
        logger.handlers.clear()
        logger.propagate = True
        logger.setLevel(level)


def choose_handler(
    stream: TextIO, environ: Mapping[str, str], journal: Path = JOURNAL_SOCKET
) -> logging.Handler:
    """Return a `JournalHandler` if `stream` goes to the journal ($JOURNAL_STREAM), else one for lines."""
    lines = logging.StreamHandler(stream)
    lines.setFormatter(TerminalFormatter("NO_COLOR" not in environ) if stream.isatty() else LineFormatter())
    with suppress(OSError):  # no file descriptor, or the journal is unavailable
        status = os.fstat(stream.fileno())
        if environ.get("JOURNAL_STREAM") == f"{status.st_dev}:{status.st_ino}":
            return JournalHandler(journal)
    return lines


def subject(record: logging.LogRecord) -> str:
    """Return the host and operation of a record: `node1 op 17`, `node1`, `op 17` or nothing."""
    host = getattr(record, "host", "")
    operation = getattr(record, "operation", None)
    return one_line(" ".join([*([str(host)] if host else []), *([f"op {operation}"] if operation else [])]))


class LineFormatter(logging.Formatter):
    """Formats a record like `warning node1 op 17: the message`. The program that stores it adds the time."""

    def format(self, record: logging.LogRecord) -> str:
        return f"{record.levelname.lower()} {self.body(record)}"

    def body(self, record: logging.LogRecord) -> str:
        """Return a record without its level: host and operation, the message on one line, any traceback."""
        about = subject(record)
        message = one_line(record.getMessage(), LONGEST_MESSAGE)
        return "\n".join([f"{about}: {message}" if about else message, *self.traceback(record)])

    def traceback(self, record: logging.LogRecord) -> list[str]:
        """Return the indented lines of a record's traceback, or none if it has no exception."""
        if not record.exc_info:
            return []
        return [
            "    | " + one_line(line, LONGEST_MESSAGE)
            for line in self.formatException(record.exc_info).splitlines()
        ]


class TerminalFormatter(LineFormatter):
    """Columns with time, level, host and message, coloured by level."""

    def __init__(self, coloured: bool) -> None:
        super().__init__()
        self.coloured = coloured

    def format(self, record: logging.LogRecord) -> str:
        clock = time.strftime("%H:%M:%S", time.localtime(record.created))
        level = self.paint(f"{record.levelname.lower():8}", COLOURS.get(record.levelno, ""))
        about = self.paint(f"{subject(record):16}", "36")
        line = f"{self.paint(clock, '2')} {level} {about} {one_line(record.getMessage(), LONGEST_MESSAGE)}"
        return "\n".join([line, *self.traceback(record)])

    def paint(self, text: str, colour: str) -> str:
        """Wrap text in the ANSI codes for `colour`, if colours are on."""
        return f"\x1b[{colour}m{text}\x1b[0m" if self.coloured and colour else text


class JournalHandler(DatagramHandler):
    """A log handler that uses journald's native protocol (systemd's docs/JOURNAL_NATIVE_PROTOCOL.md).

    It allows filters such as `journalctl PROVD_HOST=node1`. Host and operation are also part of MESSAGE, the
    only field that plain `journalctl -f` shows. Raises `OSError` if there is no journal. Dropped records are
    counted, and the next record has their number.
    """

    def __init__(self, address: Path = JOURNAL_SOCKET) -> None:
        os.stat(address)
        super().__init__(str(address), None)
        self.lost = 0

    def makePickle(self, record: logging.LogRecord) -> bytes:  # noqa: N802
        """Encode a record as a journal datagram, with the number of dropped records.

        The base class defines the name.
        """
        return encode({**journal_fields(record), **({"PROVD_LOST": self.lost} if self.lost else {})})

    def send(self, datagram: Buffer) -> None:
        """Send a datagram to journald, as a file if it is too large. If that fails, count the record as
        dropped.

        It uses `sendto` each time, because a restarted journald has a new socket.
        """
        if self.sock is None:
            self.sock = self.makeSocket()
        # Do not wait again while records are being dropped.
        self.sock.settimeout(0 if self.lost else JOURNAL_TIMEOUT)
        try:
            try:
                self.sock.sendto(datagram, self.host)
            except OSError as exc:
                if exc.errno not in (EMSGSIZE, ENOBUFS):
                    raise
                send_as_file(self.sock, datagram, self.host)
            self.lost = 0
        except OSError:
            self.lost += 1


def send_as_file(sock: socket.socket, datagram: Buffer, address: str) -> None:
    """Send a record that is too large for a datagram as a sealed memfd.

    Some builds of Python cannot create one. journald also accepts a deleted temporary file.
    """
    can_seal = hasattr(os, "memfd_create") and hasattr(fcntl, "F_ADD_SEALS")
    with (
        open(os.memfd_create("provd-journal", os.MFD_CLOEXEC | os.MFD_ALLOW_SEALING), "wb")
        if can_seal
        else TemporaryFile()
    ) as file:
        file.write(datagram)
        file.flush()
        if can_seal:
            seals = fcntl.F_SEAL_SHRINK | fcntl.F_SEAL_GROW | fcntl.F_SEAL_WRITE | fcntl.F_SEAL_SEAL
            fcntl.fcntl(file, fcntl.F_ADD_SEALS, seals)
        # No payload: journald accepts either data or a descriptor.
        sock.sendmsg([], [(socket.SOL_SOCKET, socket.SCM_RIGHTS, array("i", [file.fileno()]))], 0, address)


def journal_fields(record: logging.LogRecord) -> dict[str, object]:
    """Return the journal fields of a record, without empty ones."""
    fields = {
        "MESSAGE": LineFormatter().body(record),
        "PRIORITY": PRIORITIES.get(record.levelno, 5),
        "SYSLOG_IDENTIFIER": "provd",
        "LOGGER": record.name,
        "PROVD_HOST": getattr(record, "host", None),
        "PROVD_OPERATION": getattr(record, "operation", None),
        "PROVD_EVENT": getattr(record, "event", None),
    }
    return {name: value for name, value in fields.items() if value not in (None, "")}


def encode(fields: Mapping[str, object]) -> bytes:
    """Encode fields as `NAME=value` lines. Multi-line values have a length prefix."""
    parts = []
    for name, value in fields.items():
        data = str(value).encode(errors="replace")
        if b"\n" in data:
            parts.append(name.encode() + b"\n" + len(data).to_bytes(8, "little") + data + b"\n")
        else:
            parts.append(name.encode() + b"=" + data + b"\n")
    return b"".join(parts)
