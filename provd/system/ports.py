"""Asks whether machines run, without sending them anything."""

from collections.abc import Iterable
from contextlib import suppress
from itertools import product

import trio


async def listening(addresses: Iterable[str], ports: Iterable[int], seconds: float) -> set[str]:
    """The addresses that accept a TCP connection on one of the ports."""
    found: set[str] = set()

    async def knock(address: str, port: int) -> None:
        with suppress(OSError):
            async with await trio.open_tcp_stream(address, port):
                found.add(address)

    with trio.move_on_after(seconds):
        async with trio.open_nursery() as nursery:
            for address, port in product(set(addresses), ports):
                nursery.start_soon(knock, address, port)
    return found
