"""Runs `provd` commands as separate processes."""

import io
import os
import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
import trio
from attrs import frozen

from support.daemon.forked import start_provd
from support.timeouts import TIMEOUT

AS_USER = Path(__file__).with_name("as_user.py")


@frozen
class Ended:
    status: int
    out: str
    err: str


async def provd(*arguments: str, config: Path | None = None, **variables: str) -> Ended:
    """`config` is the configuration of a lab, whose daemon the command uses."""
    environ = {**os.environ, **variables}
    if config is not None:
        environ |= {"PROVD_CONFIG": str(config), "RUNTIME_DIRECTORY": str(config.parent / "run")}
    with TemporaryDirectory() as directory, trio.fail_after(TIMEOUT):
        out = Path(directory, "out")
        err = Path(directory, "err")
        status = await start_provd(arguments, out=out, err=err, environ=environ).wait()
        return Ended(status, out.read_text(), err.read_text())


class Keyboard(io.StringIO):
    """A terminal that has the answers in order, and echoes each. A further question gets the end of input."""

    def isatty(self) -> bool:
        return True

    def readline(self, size: int = -1) -> str:
        line = super().readline(size)
        os.write(2, line.encode())
        return line

    def read_password(self, prompt: str) -> str:
        os.write(2, f"{prompt}\n".encode())
        return super().readline().strip()


def _type(answers: Sequence[str], patch: pytest.MonkeyPatch) -> None:
    patch.setattr(sys, "stdin", Keyboard("".join(f"{answer}\n" for answer in answers)))
    patch.setattr("click.termui.hidden_prompt_func", sys.stdin.read_password)


async def at_terminal(*arguments: str, answers: Sequence[str], config: Path) -> Ended:
    """Run a command that gets these answers. `out` has the whole dialogue."""
    environ = os.environ | {"PROVD_CONFIG": str(config), "RUNTIME_DIRECTORY": str(config.parent / "run")}
    with TemporaryDirectory() as directory, trio.fail_after(10 * TIMEOUT):
        screen = Path(directory, "screen")
        environ["COLUMNS"] = "100"
        process = start_provd(
            arguments, out=screen, err=screen, environ=environ, before=partial(_type, answers)
        )
        return Ended(await process.wait(), screen.read_text(), "")


async def provd_as(user: int, *arguments: str, **variables: str) -> Ended:
    """Run it as the user with this ID."""
    environ = {**os.environ, "PYTHONPATH": str(AS_USER.parents[3]), **variables}
    command = [sys.executable, str(AS_USER), str(user), *arguments]
    with trio.fail_after(TIMEOUT):
        ended = await trio.run_process(
            command, env=environ, capture_stdout=True, capture_stderr=True, check=False
        )
    return Ended(ended.returncode, ended.stdout.decode(), ended.stderr.decode())
