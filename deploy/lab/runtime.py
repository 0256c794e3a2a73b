"""The lab's time, and its connection to the simulator of the tests.

Without a simulator, the lab runs in real time, with real SSH servers and with programs in other processes.
"""

import time as system_time
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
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


class Observer(Protocol):
    """Sees each change of a cluster's state, and each disk that provd lets a machine erase."""

    def before_edit(self, state: Any) -> None: ...

    def after_edit(self, state: Any, cause: str) -> None: ...

    def before_erasure(self, machine: Any, disk: Any) -> None: ...


class Simulator(Protocol):
    observers: Mapping[Path, Observer]
    """By the directory of their cluster."""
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
CAUSE = ContextVar("cause", default="")
"""The command or request that changes the lab now. Empty: a test does it, or a power failure."""


@contextmanager
def caused_by(cause: str) -> Iterator[None]:
    token = CAUSE.set(cause)
    try:
        yield
    finally:
        CAUSE.reset(token)


def observer_of(cluster_dir: Path) -> Observer | None:
    simulator = SIMULATOR.get()
    return simulator.observers.get(cluster_dir) if simulator else None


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
