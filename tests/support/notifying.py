"""Runs a service that notifies systemd when it is ready (sd_notify(3)), without systemd."""

import os
import socket
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from pathlib import Path

import trio

from support.timeouts import TIMEOUT


@asynccontextmanager
async def started(command: Sequence[str], directory: Path, environ: Mapping[str, str]) -> AsyncIterator[int]:
    """The process id of `command` when it is ready. Its output goes to `log` in `directory`.

    Python caches its bytecode, as after an installation. Stopped with SIGTERM at the end.
    """
    path = directory / "notify"
    log = directory / "log"
    path.unlink(missing_ok=True)
    environ = {**os.environ, **environ, "NOTIFY_SOCKET": str(path)}
    environ.pop("PYTHONDONTWRITEBYTECODE", None)
    with trio.socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager, log.open("wb") as output:
        await manager.bind(str(path))
        process = await trio.lowlevel.open_process(command, stdout=output, stderr=output, env=environ)
        try:
            with trio.fail_after(TIMEOUT):
                async with trio.open_nursery() as nursery:
                    nursery.start_soon(fail_at_end, process, log)
                    while b"READY=1" not in await manager.recv(4096):
                        pass
                    nursery.cancel_scope.cancel()
            yield process.pid
        finally:
            process.terminate()
            with trio.move_on_after(TIMEOUT, shield=True):
                await process.wait()


async def fail_at_end(process: trio.Process, log: Path) -> None:
    await process.wait()
    raise AssertionError(log.read_text())
