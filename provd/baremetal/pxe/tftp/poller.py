"""One task that polls the sockets of all transfers, so that blocks need no task switches.

A Trio task per socket costs about 16 µs per datagram, which at 200 transfers is five times the cost of
dnsmasq. Here one epoll descriptor holds all sockets, and Trio waits only when none of them is ready.
"""

import select
from collections.abc import Callable
from time import perf_counter
from typing import Self

import trio

Handler = Callable[[float], None]

BATCH = 64
"""Sockets handled between two clock reads."""
CHECKPOINT_SECONDS = 1e-3
"""Maximum seconds between two checkpoints."""
BUSY_POLLING = 20e-6
"""Seconds before sleeping: about the cost of a sleep, which fast clients then avoid."""
SHORT_SLEEP = 200e-6
"""Seconds. After a longer sleep there are no fast clients: skip busy polling the next time."""
TICK = 0.05
"""Seconds between calls of `on_tick`, for all sockets together. One timer per socket would be too slow."""


class Poller:
    """Calls the handlers of many sockets from one task.

    It is a context manager that holds a file descriptor. Handlers get Trio's clock and must not block.
    """

    def __init__(self) -> None:
        self._epoll = select.epoll()
        self._readers: dict[int, Handler] = {}
        self._tickers: dict[int, Handler] = {}
        self._busy = trio.Event()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self._epoll.close()

    def watch(self, fd: int, on_readable: Handler, on_tick: Handler) -> None:
        """Call `on_readable` for each datagram or error, and `on_tick` regularly. Raises OSError."""
        self._epoll.register(fd, select.EPOLLIN)
        self._readers[fd] = on_readable
        self._tickers[fd] = on_tick
        self._busy.set()

    def forget(self, fd: int) -> None:
        """Stop watching a descriptor. Call it before closing the descriptor, but not from a handler."""
        del self._readers[fd], self._tickers[fd]
        self._epoll.unregister(fd)

    async def run(self) -> None:
        """Call the handlers of the watched sockets, until cancelled. Exceptions from handlers propagate."""
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self._watch_clock)
            await self._watch_sockets()

    async def _watch_sockets(self) -> None:
        """Call `on_readable` of each socket that is ready, until cancelled.

        It yields to Trio regularly, and polls briefly before it sleeps if clients answer quickly.
        """
        poll = self._epoll.poll
        readers = self._readers
        checkpoint_at = idle_since = spin_seconds = 0.0
        while True:
            ready = poll(0, BATCH)
            clock = perf_counter()
            if ready:
                now = trio.current_time()
                for fd, _ in ready:
                    readers[fd](now)
                idle_since = perf_counter()
                if idle_since > checkpoint_at:
                    await trio.lowlevel.checkpoint()
                    checkpoint_at = perf_counter() + CHECKPOINT_SECONDS
            elif clock - idle_since > spin_seconds:
                await trio.lowlevel.wait_readable(self._epoll.fileno())
                woken = perf_counter()
                spin_seconds = BUSY_POLLING if woken - idle_since < SHORT_SLEEP else 0.0
                checkpoint_at = woken + CHECKPOINT_SECONDS

    async def _watch_clock(self) -> None:
        """Call `on_tick` of every watched socket each `TICK` seconds, until cancelled.

        Sleeps while there are none.
        """
        while True:
            if not self._tickers:
                self._busy = trio.Event()
                await self._busy.wait()
            await trio.sleep(TICK)
            now = trio.current_time()
            for on_tick in self._tickers.values():
                on_tick(now)
