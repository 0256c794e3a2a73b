"""Forwards a port of the host into the lab's LAN.

    python -m deploy.lab.vm_lab.port_forward FD ADDRESS PORT

Runs in the LAN's namespace with a socket that was opened outside. So the operator's browser can open the
dashboard, and nothing else on the LAN is reachable.
"""

import socket
import sys
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress
from pathlib import Path

import trio

from deploy.lab.vm_lab import processes


@asynccontextmanager
async def forwarded(
    launcher: Sequence[str], port: int, target: tuple[str, int], log: Path
) -> AsyncIterator[int]:
    """Forward `port` of 127.0.0.1 to `target`, like an SSH tunnel. Yields the port, a free one for 0.

    `launcher` starts a command in the namespace from which `target` is reached.
    """
    with socket.create_server(("127.0.0.1", port)) as outside:
        command = [sys.executable, "-m", __name__, str(outside.fileno()), target[0], str(target[1])]
        async with processes.started([*launcher, *command], log, pass_fds=(outside.fileno(),)):
            yield outside.getsockname()[1]


async def serve(listener: trio.SocketListener, address: str, port: int) -> None:
    async def forward(outside: trio.SocketStream) -> None:
        with suppress(OSError, trio.BrokenResourceError, trio.ClosedResourceError):
            async with await trio.open_tcp_stream(address, port) as inside, trio.open_nursery() as nursery:
                nursery.start_soon(pump, outside, inside)
                await pump(inside, outside)
                nursery.cancel_scope.cancel()

    await trio.serve_listeners(forward, [listener])


async def pump(source: trio.SocketStream, sink: trio.SocketStream) -> None:
    with suppress(trio.BrokenResourceError, trio.ClosedResourceError):
        async for chunk in source:
            await sink.send_all(chunk)
        await sink.send_eof()


def main() -> None:
    fd = int(sys.argv[1])
    address = sys.argv[2]
    port = int(sys.argv[3])
    listening = trio.socket.from_stdlib_socket(socket.socket(fileno=fd))
    with suppress(KeyboardInterrupt):
        trio.run(serve, trio.SocketListener(listening), address, port)


if __name__ == "__main__":
    main()
