"""`provd` as a process of its own that does not import everything again.

Imports were half of the CPU time of these tests. Python's fork server imports the program once; each
process is forked from it.
"""

import gc
import os
import signal
import sys
import time
import warnings
from collections.abc import Callable, Mapping, Sequence
from multiprocessing import get_context
from multiprocessing.context import ForkServerProcess
from pathlib import Path

import pytest
import trio
from attrs import frozen

from deploy.lab.runtime import SIMULATOR
from provd.system.clock import CLOCK, SYSTEM_CLOCK, WallClock
from support.branches import recorded
from support.known_warnings import UNSENT_BODY
from support.simulator.command_clock import CommandClock

_context = get_context("forkserver")
# The first ones are loaded only when they are used, which would be in each process again.
_context.set_forkserver_preload(
    [
        "_strptime",
        "encodings.idna",
        "paramiko",
        "provd.cli.serve",
        "provd.cli.commands",
        "provd.cli.wait",
        "provd.cli.hosts.hosts",
        "provd.system.http.command_http",
        # A process with `before` imports the module of its test.
        "deploy.lab.homelab",
        "pytest",
        # The fork server has the working directory in its path, but not `tests`.
        "tests.support.daemon.warm_start",
    ]
)


@frozen
class ForkedProcess:
    """The part of `trio.Process` that the tests use."""

    _process: ForkServerProcess

    @property
    def pid(self) -> int:
        assert self._process.pid is not None
        return self._process.pid

    @property
    def returncode(self) -> int | None:
        return self._process.exitcode

    def poll(self) -> int | None:
        return self._process.exitcode

    def send_signal(self, number: signal.Signals) -> None:
        if self.poll() is None:
            os.kill(self.pid, number)

    def kill(self) -> None:
        self.send_signal(signal.SIGKILL)

    async def wait(self) -> int:
        await trio.lowlevel.wait_readable(self._process.sentinel)
        self._process.join()
        assert self._process.exitcode is not None
        return self._process.exitcode


def start_provd(
    arguments: Sequence[str],
    *,
    out: Path,
    err: Path,
    environ: Mapping[str, str] = os.environ,
    before: Callable[..., None] | None = None,
) -> ForkedProcess:
    """Start `provd ARGUMENTS`; what it prints is appended to the files. `before` runs in its process."""
    simulation = SIMULATOR.get()
    clock = CommandClock(simulation.environment) if simulation else SYSTEM_CLOCK
    process = _context.Process(
        target=_run, args=(list(arguments), out, err, dict(environ), clock, before), daemon=True
    )
    process.start()
    if simulation:
        simulation.settle()
    return ForkedProcess(process)


def _run(
    arguments: list[str],
    out: Path,
    err: Path,
    environ: dict[str, str],
    clock: WallClock,
    before: Callable[..., None] | None,
) -> None:
    from provd.cli.main import main

    gc.freeze()  # The imported modules stay.
    for name, file, descriptor in (("stdout", out, 1), ("stderr", err, 2)):
        opened = os.open(file, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
        os.dup2(opened, descriptor)
        os.close(opened)
        # The inherited stream would seek in the new file as in the old one, which fails on a terminal.
        setattr(sys, name, open(descriptor, "w", buffering=1, closefd=False))  # noqa: SIM115
    os.environ.clear()
    os.environ.update(environ)
    time.tzset()
    CLOCK.set(clock)
    sys.argv = ["provd", *arguments]
    warnings.simplefilter("error")
    warnings.filterwarnings("ignore", UNSENT_BODY, ResourceWarning)
    if before is not None:
        before(patch=pytest.MonkeyPatch())
    with recorded():
        sys.exit(main(arguments))
