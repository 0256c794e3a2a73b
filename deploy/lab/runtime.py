"""The lab's time, and its connection to the simulator of the tests.

Without a simulator, the lab runs in real time, with real SSH servers and with programs in other processes.
"""

import time as system_time
from collections.abc import Collection, Mapping
from contextvars import ContextVar
from pathlib import Path
from typing import Any, Protocol

Place = tuple[str, int]
"""An address and a port."""


class SshServer(Protocol):
    def pause(self, is_paused: bool) -> None:
        """A paused server lets new connections wait."""

    def drop_sessions(self) -> int:
        """Cut all connections, and return their number. Their commands go on."""

    async def listen(self, places: Collection[Place]) -> None:
        """Move to these places."""


class Programs(Protocol):
    """Runs `pct`, `pvecm` and the others for `call_program.pl`."""

    @property
    def address(self) -> str: ...

    def stop_programs(self, root: Path) -> None: ...


class Simulator(Protocol):
    programs: Programs
    ssh_servers: Mapping[Path, SshServer]
    """By the root directory of their machine."""
    api_servers: dict[Place, Any]
    """Each `https_server.Server` enters itself while it listens."""
    terminals: list[Any]
    """The master sides of pseudo-terminals, whose data the kernel passes on with a delay."""
    environment: Mapping[str, str]
    """Variables that let scripts follow the simulated clock. Its PATH comes before that of this computer."""

    def time(self) -> float: ...

    def sleep(self, seconds: float) -> None: ...

    def note_change(self) -> None:
        """End `wait_for_change`. Any thread may call it."""

    async def wait_for_change(self) -> None: ...

    async def serve_ssh(
        self, root: Path, *, ip: str, port: int, environment: Mapping[str, str], task_status: Any
    ) -> None: ...


SIMULATOR = ContextVar[Simulator | None]("simulator", default=None)


def true_time() -> float:
    """Return the seconds since 1970. provd's own clock may be wrong."""
    return (SIMULATOR.get() or system_time).time()


def sleep(seconds: float) -> None:
    """Block a program of a machine."""
    (SIMULATOR.get() or system_time).sleep(seconds)


async def wait_for_change(poll_seconds: float) -> None:
    """Return when files of the lab may have changed.

    Several changes can come between two returns, so the caller must not depend on seeing a short state.
    """
    import trio  # The programs of machines start faster without it.

    if simulator := SIMULATOR.get():
        await simulator.wait_for_change()
    else:
        await trio.sleep(poll_seconds)
