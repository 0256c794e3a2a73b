"""The SSH client, with pinned host keys.

There is no known_hosts file: the host must present a key that was pinned at its installation. Otherwise
nothing is sent to it.
"""

from collections.abc import AsyncIterator, Awaitable, Callable, Collection
from contextlib import asynccontextmanager
from contextvars import ContextVar

import trio

from provd.domain.errors import HostKeyMismatch
from provd.system.keys import KeyPair
from provd.system.ssh.paramiko_session import open_session
from provd.system.ssh.ssh_session import (
    CLOSE_SECONDS,
    OUTPUT_LIMIT,
    AuthRefused,
    Completed,
    HostKey,
    OutputStream,
    Session,
    describe_host_keys,
)

__all__ = ["OUTPUT_LIMIT", "AuthRefused", "Completed", "OutputStream", "Session", "connect", "learn_host_key"]

SessionOpener = Callable[[str, int, str], Awaitable[Session]]
"""A function that opens a session. It takes an address, a port and the name of the peer."""
OPEN_SESSION = ContextVar[SessionOpener]("open_session", default=open_session)


@asynccontextmanager
async def connect(
    address: str, port: int, user: str, key: KeyPair, host_keys: Collection[str]
) -> AsyncIterator[Session]:
    """Open a session to a host with one of `host_keys`, given as lines of `.pub` files.

    Raises `HostKeyMismatch` before the user or key is sent to another machine, `AuthRefused` if the host
    rejects the key, and `SshFailed` for all other errors. The caller sets a deadline for unresponsive hosts;
    TCP detects a dead connection after 30 seconds.
    """
    peer = f"{user}@[{address}]:{port}" if ":" in address else f"{user}@{address}:{port}"
    pinned = [HostKey.parse(line) for line in host_keys if line.strip()]
    session = await OPEN_SESSION.get()(address, port, peer)
    try:
        if (presented := await session.host_key(pinned)) not in pinned:
            raise HostKeyMismatch(
                f"{peer} is not the installed host: it has the host key"
                f" {presented.fingerprint}, but expected was {describe_host_keys(pinned)}"
            )
        if not await session.log_in(user, key):
            raise AuthRefused(f"SSH to {peer}: the host does not accept the key {key.comment!r}")
        yield session
    finally:
        with trio.move_on_after(CLOSE_SECONDS, shield=True):
            await session.close()


async def learn_host_key(address: str, port: int) -> HostKey:
    """Get the host key at an address without verifying it, for a first contact.

    Does not log in. Raises `SshFailed`.
    """
    peer = f"[{address}]:{port}" if ":" in address else f"{address}:{port}"
    session = await OPEN_SESSION.get()(address, port, peer)
    try:
        return await session.host_key(None)
    finally:
        with trio.move_on_after(CLOSE_SECONDS, shield=True):
            await session.close()
