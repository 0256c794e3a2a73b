"""Limits the connections of a TCP server. Both HTTP servers of provd use it."""

import socket
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager

import trio
from attrs import Factory, define

SILENCE_MILLISECONDS = 30_000
"""A connection ends if sent data is not acknowledged for this time."""


SIGN_IN = "provd.sign_in"
"""The ASGI extension that the app calls after it has authenticated a user."""


@define(eq=False)
class Slot:
    """The entry of one open connection in a `ConnectionLimit`."""

    address: str
    waits_since: float = Factory(trio.current_time)
    """When provd began to wait for the client. Infinite while the client waits for provd."""
    signed_in: bool = False
    scope: trio.CancelScope = Factory(trio.CancelScope)
    """Cancelled to close the connection."""


class ConnectionLimit:
    """A limit on open connections. Every client can connect; above `most`, the least useful one is closed.

    That one belongs to the address with the most connections, and provd has waited for its client the
    longest. So clients that open many connections lose their own, and a fleet behind one router can use all
    that is free. Connections of signed-in users have their own limit.
    """

    def __init__(self, most: int) -> None:
        self._most = most
        self._slots: set[Slot] = set()

    @contextmanager
    def admit(self, address: str) -> Iterator[Slot]:
        """Count a new anonymous connection for the duration of the block, and yield its slot.

        If that exceeds the limit, the least useful anonymous connection is closed.
        """
        slot = Slot(address)
        self._slots.add(slot)
        self._enforce(signed_in=False)
        try:
            yield slot
        finally:
            self._slots.discard(slot)

    def sign_in(self, slot: Slot) -> None:
        """Move a connection to the separate limit of signed-in users, because one has authenticated on it."""
        if not slot.signed_in:
            slot.signed_in = True
            self._enforce(signed_in=True)

    def _enforce(self, *, signed_in: bool) -> None:
        """Close the least useful signed-in or anonymous connection if that group is above the limit.

        It is the one that provd has waited for the longest, of the address with the most connections.
        """
        slots = [slot for slot in self._slots if slot.signed_in is signed_in]
        if len(slots) <= self._most:
            return
        counts = Counter(slot.address for slot in slots)
        least_useful = min(slots, key=lambda slot: (-counts[slot.address], slot.waits_since))
        self._slots.discard(least_useful)
        least_useful.scope.cancel()


def plain_address(address: str) -> str:
    """Return the address without the `::ffff:` that an IPv6 socket puts before that of an IPv4 client."""
    return address.removeprefix("::ffff:") if "." in address else address


@contextmanager
def open_listeners(sockets: Sequence[socket.socket]) -> Iterator[list[trio.SocketListener]]:
    """Yield a Trio listener for each listening socket, and close the sockets at the end.

    TCP sockets get no-delay, keepalive and a timeout for unacknowledged data.
    """
    with ExitStack() as stack:
        for sock in sockets:
            stack.enter_context(closing(sock))
            sock.setblocking(False)
            if sock.family == socket.AF_UNIX:
                continue
            # Accepted sockets inherit these options on Linux. The last one detects machines that were
            # switched off; the kernel would try for a quarter of an hour.
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, SILENCE_MILLISECONDS)
        yield [trio.SocketListener(trio.socket.from_stdlib_socket(sock)) for sock in sockets]
