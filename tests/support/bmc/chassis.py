"""The machine behind a BMC emulator, which controls it via a Unix socket, from any network namespace."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Protocol

import trio
from attrs import define, field


class Machine(Protocol):
    @property
    def on(self) -> bool: ...

    async def power_on(self) -> None: ...

    async def power_off(self) -> None: ...


@define
class Switch:
    """A power switch that stands in for a machine."""

    on: bool = False

    async def power_on(self) -> None:
        self.on = True

    async def power_off(self) -> None:
        self.on = False


@define(eq=False, kw_only=True)
class Chassis:
    """Understands the commands that `ipmi_sim` gives to its `chassis_control` program."""

    socket: Path
    machine: Machine
    orders: list[str] = field(factory=list)
    """`power 1`, `reset 1`, `boot pxe`."""
    refused: set[str] = field(factory=set)
    """These orders fail."""

    async def serve(self, stream: trio.abc.Stream) -> None:
        async with stream:
            words = (await stream.receive_some(200) or b"").decode().split()
            if words == ["get", "power"]:
                await stream.send_all(b"power:%d\n" % self.machine.on)
            elif words == ["get", "boot"]:
                await stream.send_all(b"boot:default\n")
            elif " ".join(words[1:]) in self.refused:
                await stream.send_all(b"refused")
            else:
                self.orders.append(" ".join(words[1:]))
                await self._obey(words[1:])

    async def _obey(self, order: list[str]) -> None:
        match order:
            case ["power", "1"] if not self.machine.on:
                await self.machine.power_on()
            case ["power", "0"]:
                await self.machine.power_off()
            case ["reset", "1"] if self.machine.on:
                await self.machine.power_off()
                await self.machine.power_on()


@asynccontextmanager
async def open_chassis(machine: Machine | None = None) -> AsyncIterator[Chassis]:
    # pytest's directories are too long for a socket.
    with TemporaryDirectory() as directory:
        path = Path(directory) / "chassis"
        chassis = Chassis(socket=path, machine=machine or Switch())
        with trio.socket.socket(trio.socket.AF_UNIX) as socket:
            await socket.bind(str(path))
            socket.listen()
            async with trio.open_nursery() as nursery:
                listeners = [trio.SocketListener(socket)]
                nursery.start_soon(trio.serve_listeners, chassis.serve, listeners)
                yield chassis
                nursery.cancel_scope.cancel()
