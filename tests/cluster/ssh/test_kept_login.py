from contextlib import aclosing, asynccontextmanager
from types import SimpleNamespace

import pytest
import trio

from provd.cluster.ssh.kept_login import KeptLogin
from provd.domain.errors import SshFailed


async def test_logs_in_again_only_after_an_error_or_a_cancellation(autojump_clock):
    seen = []

    async def run(command, stdin):
        seen.append(command)
        if command == "lost":
            raise SshFailed("connection lost")
        await trio.sleep(2)

    @asynccontextmanager
    async def log_in():
        seen.append("in")
        yield SimpleNamespace(run=run)
        seen.append("out")

    async with aclosing(KeptLogin()) as login:
        await login.run(log_in, "first", b"")
        with pytest.raises(SshFailed):
            await login.run(log_in, "lost", b"")
        with trio.move_on_after(1):
            await login.run(log_in, "slow", b"")
        await login.run(log_in, "last", b"")
    assert seen == ["in", "first", "lost", "out", "in", "slow", "out", "in", "last", "out"]
