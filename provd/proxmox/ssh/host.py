"""SSH to a host that provd installed."""

import logging
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from datetime import datetime

import trio
from attrs import frozen

from provd.domain.activity import Event
from provd.domain.errors import DeadlinePassed, HostKeyMismatch, SshFailed
from provd.domain.hosts import IPAddress
from provd.proxmox.context import OperationContext
from provd.proxmox.read_limit import note_response, note_silence
from provd.store.database import now
from provd.system.keys import KeyPair
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import AuthRefused, Completed, Session, connect

log = logging.getLogger("provd.host_ssh")

RECONNECT_SECONDS = 2.0


@frozen(kw_only=True)
class HostSsh:
    """A host's address, its host keys, and the temporary key for the login."""

    address: IPAddress
    port: int
    user: str
    key: KeyPair
    host_keys: tuple[str, ...]
    key_expires: datetime | None = None
    """When the host stops accepting the key. None if provd has removed it from the host."""

    @asynccontextmanager
    async def open(self) -> AsyncIterator[Session]:
        """Connect, and retry until the host answers. The caller sets the deadline.

        Raises `HostKeyMismatch` at once, `AuthRefused` if the key was removed from the host, and
        `DeadlinePassed` if it has expired.
        """
        async with AsyncExitStack() as stack:
            pauses = Pauses(RECONNECT_SECONDS)
            while True:
                note_silence(trio.current_time())
                connection = connect(str(self.address), self.port, self.user, self.key, self.host_keys)
                try:
                    session = await stack.enter_async_context(connection)
                    break
                except AuthRefused as exc:
                    if self.key_expires is None or now() < self.key_expires:
                        raise
                    raise DeadlinePassed(
                        f"The host no longer accepts provd's SSH key, which expired at "
                        f"{self.key_expires:%Y-%m-%d %H:%M} UTC.",
                        advice=["Rebuild the host."],
                    ) from exc
                except HostKeyMismatch:
                    raise
                except SshFailed as exc:
                    log.debug("no SSH yet: %s", exc)
                    await pauses.wait()
            note_response()
            yield session

    async def run[T](self, context: OperationContext, step: Callable[[Session], Awaitable[T]]) -> T:
        """Run `step` in a session, and again from its beginning whenever the connection is lost."""
        pauses = Pauses(RECONNECT_SECONDS)
        while True:
            try:
                async with self.open() as session:
                    return await step(session)
            except AuthRefused, HostKeyMismatch:
                raise
            except SshFailed as exc:
                await report_lost(context, exc)
                await pauses.wait()

    async def run_command(self, context: OperationContext, command: str, stdin: bytes = b"") -> Completed:
        """Run one command, and again whenever the connection is lost."""
        return await self.run(context, lambda session: session.run(command, stdin))


async def report_lost(context: OperationContext, error: SshFailed) -> None:
    """Write to the operation's activity log that the SSH connection was lost and provd reconnects."""
    await context.report(Event.JOIN_CONNECTION_LOST, f"connection lost, reconnecting: {error}")
