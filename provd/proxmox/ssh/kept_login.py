"""Keeps SSH logins open for the next command. On a real node, a login takes longer than most commands.

An open connection outlives a broken sshd and a new firewall rule. So whoever has to know that provd
can still log in calls `KeptLogins.forget` first, or uses `ssh.connect`.
"""

import logging
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager, suppress
from math import inf

import trio
from attrs import Factory, define, field

from provd.domain.errors import SshFailed
from provd.system.keys import KeyPair
from provd.system.ssh.ssh_client import Session

log = logging.getLogger("provd.cluster")

LogIn = Callable[[], AbstractAsyncContextManager[Session]]

IDLE_SECONDS = 15.0
REUSE_SECONDS = 60.0
"""An older login is not lent again. This limits how long provd can miss that it is locked out."""
RESPONSE_SECONDS = 1.0
"""Time limit for the test of a kept login. A slow node only costs a new login."""


@define(eq=False)
class _Login:
    """One open SSH connection to a node."""

    node: str
    parameters: object
    reusable_until: float
    idle_session: Session | None = None
    """The session while nobody uses it, and None while it is lent."""
    connection: AsyncExitStack = Factory(AsyncExitStack)
    lifetime: trio.CancelScope = Factory(trio.CancelScope)


@define(eq=False)
class KeptLogins:
    """A pool of SSH logins.

    It lends each to one user at a time, because a cancellation can drop its connection.
    """

    _logins: list[_Login] = field(init=False, factory=list)
    _nursery: trio.Nursery | None = field(init=False, default=None)

    @asynccontextmanager
    async def keep(self) -> AsyncIterator[None]:
        """Keep logins during this block, and close all at its end. Outside of it, each user logs in."""
        async with trio.open_nursery() as self._nursery:
            try:
                yield
            finally:
                self._nursery.cancel_scope.cancel(reason="provd stops")
                self._nursery = None

    @asynccontextmanager
    async def lend(
        self, node: str, key: KeyPair, parameters: object, log_in: LogIn
    ) -> AsyncIterator[Session]:
        """Lend an idle session whose node still has `key`, or else a new one. No command is ever repeated.

        `parameters` has everything on which `log_in` depends: address, port, user, key and host keys.
        An error or a cancellation in the block closes the session.
        """
        if (nursery := self._nursery) is None:
            async with log_in() as session:
                yield session
            return
        node = node.lower()
        kept = await self._take_idle(node, key, parameters)
        login, session = kept or await self._open(nursery, node, parameters, log_in)
        try:
            yield session
        except BaseException:
            login.lifetime.cancel()
            raise
        if not session.is_worth_keeping:
            login.lifetime.cancel()
        login.idle_session = session
        login.lifetime.deadline = min(trio.current_time() + IDLE_SECONDS, login.reusable_until)

    def forget(self, node: str | None = None) -> None:
        """Make the next user of this node, or of any, log in again. Running commands continue."""
        for login in self._logins:
            if node is None or login.node == node.lower():
                login.reusable_until = -inf
                if login.idle_session is not None:
                    login.lifetime.cancel()

    async def _take_idle(self, node: str, key: KeyPair, parameters: object) -> tuple[_Login, Session] | None:
        """Take an idle login with these parameters from the pool, and test that it still works.

        Returns None if there is none or the test fails. A failed test also discards the node's other logins.
        """
        for login in self._logins:
            session = login.idle_session
            is_same = (login.node, login.parameters) == (node, parameters)
            if session is not None and is_same and not login.lifetime.cancel_called:
                break
        else:
            return None
        login.idle_session = None
        login.lifetime.deadline = inf
        is_usable = False
        try:
            with trio.move_on_after(RESPONSE_SECONDS), suppress(SshFailed):
                is_usable = await _has_key(session, key) and trio.current_time() < login.reusable_until
        finally:
            if not is_usable:
                login.lifetime.cancel()
                self.forget(node)  # After a reboot, its other logins are dead too.
        return (login, session) if is_usable else None

    async def _open(
        self, nursery: trio.Nursery, node: str, parameters: object, log_in: LogIn
    ) -> tuple[_Login, Session]:
        """Log in, add the login to the pool, and start the task that closes it later."""
        login = _Login(node, parameters, trio.current_time() + REUSE_SECONDS)
        self._logins.append(login)  # `forget` also applies to a login that is under way.
        try:
            session = await login.connection.enter_async_context(log_in())
        except BaseException:
            self._logins.remove(login)
            raise
        nursery.start_soon(self._close_at_end, login)
        return login, session

    async def _close_at_end(self, login: _Login) -> None:
        """Wait until the login expires or is cancelled, then close it and remove it from the pool."""
        try:
            async with login.connection:
                with login.lifetime:
                    await trio.sleep_forever()
        except Exception:  # It would end the daemon, whose parts all run inside of `keep`.
            log.exception("cannot close an SSH connection to %s", login.node)
        finally:
            self._logins.remove(login)


async def _has_key(session: Session, key: KeyPair) -> bool:
    """Whether the node still lists the key, as a new login would prove.

    A takeover removes it. The cluster's keys are in /etc/pve, so scripts also rely on this to know that
    pmxcfs runs.
    """
    done = await session.run(f"exec grep -qsF {key.body} ~/.ssh/authorized_keys ~/.ssh/authorized_keys2")
    return done.exit_status == 0
