"""A process of the program server. It runs one program after the other, because forks are slow.

Programs have no standard input, and must leave their process as they found it.
"""

import io
import os
import socket
from collections.abc import Callable, Sequence
from contextlib import redirect_stderr, redirect_stdout, suppress
from multiprocessing import get_context
from multiprocessing.context import ForkProcess
from pathlib import Path
from traceback import print_exc
from typing import Any, Self

from attrs import frozen

Main = Callable[..., int]
"""Takes the root directory of a machine, the program and its arguments. Returns the exit status."""


@frozen(eq=False)
class Worker:
    process: ForkProcess
    connection: socket.socket
    """It receives one byte when a program has ended: the exit status."""

    @classmethod
    def fork(cls, main: Main, *, close: Sequence[socket.socket]) -> Self:
        """`close` are the server's sockets, which must not stay open in the worker."""
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with theirs:
            process = get_context("fork").Process(
                target=_work, args=(main, theirs, [ours, *close]), daemon=True
            )
            process.start()
        return cls(process, ours)

    def start(self, request: bytes, caller: socket.socket) -> None:
        socket.send_fds(self.connection, [request], [caller.fileno()])

    def kill(self) -> bytes:
        """Returns the exit status."""
        self.process.kill()
        self.process.join()
        self.connection.close()
        return bytes([(self.process.exitcode or 0) & 0xFF])


class _Output(io.RawIOBase):
    """Sends the packets that `call_program.pl` prints."""

    def __init__(self, caller: socket.socket, stream: int) -> None:
        self._caller = caller
        self._head = bytes([stream])

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        piece = bytes(data[: 1 << 15])
        with suppress(ConnectionError):  # The server ends a program whose caller has left.
            self._caller.send(self._head + piece)
        return len(piece)


def _work(main: Main, server: socket.socket, close: Sequence[socket.socket]) -> None:
    for inherited in close:
        inherited.close()
    while True:
        request, descriptors, _, _ = socket.recv_fds(server, 1 << 16, 1)
        if not request:
            return
        with socket.socket(fileno=descriptors[0]) as caller:
            status = run_program(main, request, caller)
        server.send(bytes([status & 0xFF]))


def run_program(main: Main, request: bytes, caller: socket.socket) -> int:
    root, *words = os.fsdecode(request).split("\0")
    with (
        io.TextIOWrapper(io.BufferedWriter(_Output(caller, 2)), "utf-8", line_buffering=True) as errors,
        io.TextIOWrapper(io.BufferedWriter(_Output(caller, 1)), "utf-8") as output,
        redirect_stdout(output),
        redirect_stderr(errors),
    ):
        try:
            return main(Path(root), *words)
        except Exception:  # Python would print it and exit in the same way.
            print_exc()
            return 1
