"""Runs `provd` commands as separate processes."""

import io
import os
import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

import pytest
import trio
from attrs import frozen

from support.daemon.forked import start_provd
from support.timeouts import TIMEOUT

WRONG_QUESTION = "The test has expected another question"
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


class Answer(NamedTuple):
    """What the owner types when a command asks a question. An empty text takes the default."""

    question: str
    """Words that the command has printed since the last answer."""
    text: str = ""


class Keyboard(io.StringIO):
    """A terminal that has the answers in order, and echoes each. A further question gets the end of input."""

    def __init__(self, answers: Sequence[Answer], screen: Path) -> None:
        super().__init__()
        self._answers = iter(answers)
        self._screen = screen
        self._seen = 0

    def isatty(self) -> bool:
        return True

    def readline(self, size: int = -1) -> str:
        line = self._next_line()
        os.write(2, line.encode())
        return line

    def read_password(self, prompt: str) -> str:
        os.write(2, f"{prompt}\n".encode())
        return self._next_line().strip()

    def _next_line(self) -> str:
        if (answer := next(self._answers, None)) is None:
            return ""
        shown = self._screen.read_text()
        if answer.question not in " ".join(shown[self._seen :].split()):
            os.write(2, f"\n{WRONG_QUESTION}: {answer.question}\n".encode())
            return ""
        self._seen = len(shown)
        return f"{answer.text}\n"


def _type(answers: Sequence[Answer], screen: Path, patch: pytest.MonkeyPatch) -> None:
    patch.setattr(sys, "stdin", Keyboard(answers, screen))
    patch.setattr("click.termui.hidden_prompt_func", sys.stdin.read_password)


async def at_terminal(*arguments: str, answers: Sequence[Answer], config: Path) -> Ended:
    """Run a command that gets these answers. `out` has the whole dialogue."""
    environ = os.environ | {"PROVD_CONFIG": str(config), "RUNTIME_DIRECTORY": str(config.parent / "run")}
    with TemporaryDirectory() as directory, trio.fail_after(10 * TIMEOUT):
        screen = Path(directory, "screen")
        environ["COLUMNS"] = "100"
        process = start_provd(
            arguments, out=screen, err=screen, environ=environ, before=partial(_type, answers, screen)
        )
        ended = Ended(await process.wait(), screen.read_text(), "")
    assert WRONG_QUESTION not in ended.out, ended.out
    return ended


async def provd_as(user: int, *arguments: str, **variables: str) -> Ended:
    """Run it as the user with this ID."""
    environ = {**os.environ, "PYTHONPATH": str(AS_USER.parents[3]), **variables}
    command = [sys.executable, str(AS_USER), str(user), *arguments]
    with trio.fail_after(TIMEOUT):
        ended = await trio.run_process(
            command, env=environ, capture_stdout=True, capture_stderr=True, check=False
        )
    return Ended(ended.returncode, ended.stdout.decode(), ended.stderr.decode())
