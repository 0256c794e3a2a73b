"""Probes TCP ports to see whether machines are running, without sending them any data."""

from collections.abc import Iterable
from contextlib import suppress
from itertools import product

import trio


async def listening(addresses: Iterable[str], ports: Iterable[int], seconds: float) -> set[str]:
    """Return the addresses that accept a TCP connection on one of the ports within `seconds`."""
    reachable: set[str] = set()

    async def knock(address: str, port: int) -> None:
        """Try a TCP connection, and record the address if it is accepted."""
        with suppress(OSError):
            async with await trio.open_tcp_stream(address, port):
                reachable.add(address)

    with trio.move_on_after(seconds):
        async with trio.open_nursery() as nursery:
            for address, port in product(set(addresses), ports):
                nursery.start_soon(knock, address, port)
    return reachable
