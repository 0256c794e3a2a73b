"""Forwards a port of the host into the lab's LAN.

    python -m deploy.lab.vm_lab.port_forward FD ADDRESS PORT

Runs in the LAN's namespace with a socket that was opened outside. So the operator's browser can open the
dashboard, and nothing else on the LAN is reachable.
"""

import socket
import sys
from contextlib import suppress

import trio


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
