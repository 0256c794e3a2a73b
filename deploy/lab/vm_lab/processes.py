"""Processes of a lab: each has its own log. They are stopped by id, in reverse order."""

import os
import subprocess
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import asynccontextmanager
from pathlib import Path
from subprocess import DEVNULL, STDOUT

import trio

GRACE_SECONDS = 5.0


@asynccontextmanager
async def started(
    command: Sequence[str],
    log: Path,
    *,
    environ: Mapping[str, str] | None = None,
    pass_fds: Sequence[int] = (),
) -> AsyncIterator[trio.Process]:
    """Run `command` until the block ends. Its output is appended to `log`."""
    process = await start(command, log, environ=environ, pass_fds=pass_fds)
    try:
        yield process
    finally:
        with trio.CancelScope(shield=True):  # bounded by `end`
            await end(process)


async def start(
    command: Sequence[str],
    log: Path,
    *,
    environ: Mapping[str, str] | None = None,
    pass_fds: Sequence[int] = (),
) -> trio.Process:
    with log.open("ab") as file:
        return await trio.lowlevel.open_process(
            command,
            stdin=DEVNULL,
            stdout=file,
            stderr=STDOUT,
            env={**os.environ, **(environ or {})},
            pass_fds=pass_fds,
            # Ctrl-C must only reach the main process, which ends the others in order.
            start_new_session=True,
        )


async def end(process: trio.Process) -> None:
    """Terminate the process, and kill it after a timeout."""
    if process.poll() is not None:
        return
    process.terminate()
    with trio.move_on_after(GRACE_SECONDS):
        await process.wait()
        return
    await kill(process)


async def kill(process: trio.Process | None) -> None:
    """Kill the process, if there is one, and wait for its end, also in a cancelled task."""
    if process is not None:
        process.kill()
        with trio.CancelScope(shield=True):  # killed, so this is fast
            await process.wait()


async def run(
    command: Sequence[str], *, environ: Mapping[str, str] | None = None
) -> subprocess.CompletedProcess[str]:
    """Run `command` to its end, and return its exit status and output."""
    done = await trio.run_process(
        command,
        capture_stdout=True,
        capture_stderr=True,
        check=False,
        env={**os.environ, **(environ or {})},
        start_new_session=True,
    )
    stdout, stderr = (output.decode(errors="replace") for output in (done.stdout, done.stderr))
    return subprocess.CompletedProcess(command, done.returncode, stdout, stderr)
