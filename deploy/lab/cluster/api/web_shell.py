"""The shell of a node's web interface, following pve-manager 9.1 and termproxy 1.1 (pve-xtermjs)."""

import os
import pty
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any

import trio
from attrs import define, field
from wsproto.connection import Connection, ConnectionType
from wsproto.events import BytesMessage

from deploy.lab.cluster.api.request import Request
from deploy.lab.cluster.node.machine import environment_of
from deploy.lab.cluster.node.tickets import ApiError
from deploy.lab.runtime import SIMULATOR

PORT = 5900
TYPED_AHEAD = 4095
"""How much a terminal holds. login(1) discards it, so a long first input loses its beginning."""
HANGS_UP_ONCE = "run/terminal-hangs-up"
"""With this file in a member's root, its next terminal ends at the login, as it can on a busy node."""
LOGIN_SHELL = ("sh", "-i")


def termproxy(request: Request) -> Any:
    user = request.caller.user
    return {
        "user": user,
        "ticket": request.view.authority.ticket(_terminal_of(user)),
        "port": PORT,
        "upid": f"UPID:{request.view.node}:0002F1A4:00C1D2E3:00000000:vncshell::{user}:",
    }


def vncwebsocket(request: Request) -> Any:
    """The ticket from `termproxy` is required, in addition to the login."""
    ticket = request.parameters.get("vncticket", "")
    if request.view.authority.user_of(ticket) != _terminal_of(request.caller.user):
        raise ApiError(401, "permission denied - invalid PVEVNC ticket")
    return {"port": request.parameters.get("port", "")}


def _terminal_of(user: str) -> str:
    return f"!vnc!{user}"


@define(eq=False)
class Terminal:
    """A terminal with root's shell, behind a WebSocket."""

    stream: trio.abc.Stream
    protocol: Connection
    _typed: bytes = field(default=b"", init=False)

    async def serve(self, root: Path) -> None:
        """Run a login shell for the client until it disconnects."""
        while b"\n" not in self._typed:  # the user and the ticket, which were verified before
            self._typed += await self._receive()
        self._typed = self._typed.partition(b"\n")[2]
        await self._send(b"OK")
        if (hangs_up := root / HANGS_UP_ONCE).exists():
            hangs_up.unlink()
            return
        ours, theirs = pty.openpty()
        environment = environment_of(root) | {"TERM": "xterm-256color", "PS1": "root# "}
        run = partial(
            trio.run_process,
            LOGIN_SHELL,
            stdin=theirs,
            stdout=theirs,
            stderr=theirs,
            env=environment,
            start_new_session=True,
            check=False,
            deliver_cancel=_kill,
        )
        async with trio.lowlevel.FdStream(ours) as screen, trio.open_nursery() as nursery:
            if simulator := SIMULATOR.get():
                simulator.terminals.append(screen)
            await nursery.start(run)
            os.close(theirs)
            nursery.start_soon(self._show, screen)
            is_first = True
            while data := await self._receive():
                self._typed += data
                if keys := self._take():
                    is_cut = is_first and len(keys) > TYPED_AHEAD
                    is_first = False
                    await screen.send_all(keys[TYPED_AHEAD:] if is_cut else keys)
            nursery.cancel_scope.cancel(reason="the client left")

    def _take(self) -> bytes:
        """What was typed, from complete messages: `0:LENGTH:DATA`."""
        keys = b""
        while self._typed.count(b":") >= 2:
            kind, length, rest = self._typed.split(b":", 2)
            assert kind == b"0", "the size of the terminal never changes here"
            if len(rest) < int(length):
                break
            keys = keys + rest[: int(length)]
            self._typed = rest[int(length) :]
        return keys

    async def _show(self, screen: trio.lowlevel.FdStream) -> None:
        while data := await screen.receive_some():
            await self._send(data)

    async def _send(self, data: bytes) -> None:
        await self.stream.send_all(self.protocol.send(BytesMessage(data)))

    async def _receive(self) -> bytes:
        """Empty at the end."""
        while True:
            for event in self.protocol.events():
                return bytes(event.data) if isinstance(event, BytesMessage) else b""
            data = await self.stream.receive_some()
            if not data:
                return b""
            self.protocol.receive_data(bytes(data))


async def _kill(shell: trio.Process) -> None:
    """An interactive shell ignores SIGTERM."""
    await trio.lowlevel.checkpoint()
    shell.kill()


async def serve_terminal(stream: trio.abc.Stream, received: bytes, root: Path) -> None:
    with suppress(trio.BrokenResourceError):  # The client has left before it read the last prompt.
        await Terminal(stream, Connection(ConnectionType.SERVER, trailing_data=received)).serve(root)
