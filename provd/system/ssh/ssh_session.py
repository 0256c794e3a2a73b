"""What an SSH session offers, whichever library or simulator provides it."""

import base64
import hashlib
from abc import ABC, abstractmethod
from collections.abc import Collection
from contextlib import AbstractAsyncContextManager
from typing import Protocol

from attrs import frozen

from provd.domain.errors import SshFailed
from provd.domain.text.untrusted_json import one_line
from provd.system.keys import KeyPair

OUTPUT_LIMIT = 16 << 20
"""Maximum bytes of stdout and stderr together. A guest with 30 snapshots needs up to 10 kB in a reply."""

CLOSE_SECONDS = 2.0
"""How long a clean shutdown may take before the connection is dropped."""


class AuthRefused(SshFailed):
    """The verified host rejected the key: it is not in the user's authorized_keys."""


@frozen
class Completed:
    """The result of a command. Invalid UTF-8 in the output is replaced."""

    exit_status: int
    stdout: str
    stderr: str

    @property
    def last_lines(self) -> str:
        """Return the last three lines of stderr, joined into one.

        Programs print their progress first, and why they failed last.
        """
        lines = [line.strip() for line in self.stderr.splitlines() if line.strip()]
        return " / ".join(map(one_line, lines[-3:]))


@frozen
class HostKey:
    """A public host key: its type and the blob of RFC 4253 §6.6."""

    type: str
    blob: bytes

    @classmethod
    def parse(cls, line: str) -> HostKey:
        """Parse a line of a `.pub` file. Raises `SshFailed`."""
        words = line.split()
        try:
            return cls(words[0], base64.b64decode(words[1], validate=True))
        except (IndexError, ValueError) as exc:
            raise SshFailed(f"{line[:60]!r} is not a public host key") from exc

    @property
    def line(self) -> str:
        """Return the key as a line of a `.pub` file, without a comment."""
        return f"{self.type} {base64.b64encode(self.blob).decode()}"

    @property
    def fingerprint(self) -> str:
        """Return the SHA-256 fingerprint as `ssh-keygen -l` prints it."""
        return "SHA256:" + base64.b64encode(hashlib.sha256(self.blob).digest()).decode().rstrip("=")


class OutputStream(Protocol):
    """The output of a running command. All methods raise `SshFailed`. Cancelling one closes the session."""

    async def receive(self) -> bytes:
        """Return the next piece of stdout, or nothing at its end."""

    async def result(self) -> Completed:
        """Return the exit status and stderr. Call it when stdout has ended."""


class Session(ABC):
    """A connection to an SSH server, for one task at a time. `connect` verifies the host and logs in."""

    peer: str
    """`user@address:port`, for messages."""
    is_worth_keeping = True
    """Whether a new login would cost more than the test of this one."""

    @abstractmethod
    async def run(self, command: str, stdin: bytes = b"") -> Completed:
        """Run a command in the user's shell with `stdin` as input, and wait for its end.

        Raises `SshFailed` if the connection is lost, a signal killed the command, or it printed more than
        `OUTPUT_LIMIT`. Errors contain only the first word of the command, and nothing of `stdin`.

        A cancellation does not stop the command on the host. The session stays usable if the host responds
        within `CLOSE_SECONDS` and the command had started. Otherwise it is closed and later runs fail.
        """

    @abstractmethod
    def open_stream(self, command: str, stdin: bytes = b"") -> AbstractAsyncContextManager[OutputStream]:
        """Start a command whose output can have any size. Raises `SshFailed`.

        The host can only send as fast as the caller reads. If the block ends early, it cannot write any more.
        """

    @abstractmethod
    async def host_key(self, pinned: Collection[HostKey] | None) -> HostKey:
        """Make the handshake, and return the key of the host. It has the type of a `pinned` key, if given."""

    @abstractmethod
    async def log_in(self, user: str, key: KeyPair) -> bool:
        """Offer the key, and return whether the host has accepted it. Raises `SshFailed`."""

    @abstractmethod
    async def close(self) -> None:
        """Close the connection. The caller limits the time."""

    def failed(self, what: str) -> SshFailed:
        """Return an `SshFailed` error whose message names the peer and `what` went wrong."""
        return SshFailed(f"SSH to {self.peer}: {what}")


def describe_host_keys(keys: Collection[HostKey]) -> str:
    """Return the fingerprints and types of host keys for a message, or `none`."""
    return ", ".join(f"{key.fingerprint} ({key.type})" for key in keys) or "none"
