"""One SSH login for many commands. On a real node, each login takes longer than most commands."""

from collections.abc import Callable
from contextlib import AbstractAsyncContextManager, AsyncExitStack

from attrs import define, field

from provd.system.ssh import Completed, Session

LogIn = Callable[[], AbstractAsyncContextManager[Session]]


@define(eq=False)
class KeptLogin:
    """For one task, which has to call `aclose`."""

    _stack: AsyncExitStack = field(init=False, factory=AsyncExitStack)
    _session: Session | None = field(init=False, default=None)

    async def run(self, log_in: LogIn, command: str, stdin: bytes) -> Completed:
        """After an error or a cancellation, the next command logs in again."""
        session, self._session = self._session, None
        if session is None:
            await self.aclose()
            session = await self._stack.enter_async_context(log_in())
        done = await session.run(command, stdin)
        self._session = session
        return done

    async def aclose(self) -> None:
        self._session = None
        await self._stack.aclose()
