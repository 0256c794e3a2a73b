"""What the daemon takes from its machine: time, SSH, HTTP and signals. A simulator passes its own."""

from collections.abc import AsyncIterator, Callable
from contextlib import AbstractContextManager

import trio
from attrs import frozen

from provd.system import clock
from provd.system.http import http_client
from provd.system.ssh import paramiko_session, ssh_client


@frozen(kw_only=True)
class Runtime:
    """The replaceable sources of the wall clock, SSH sessions, HTTP transports and signals."""

    wall_clock: clock.WallClock = clock.SYSTEM_CLOCK
    open_ssh_session: ssh_client.SessionOpener = paramiko_session.open_session
    open_http_transport: http_client.TransportOpener = http_client.open_transport
    open_signal_receiver: Callable[..., AbstractContextManager[AsyncIterator[int]]] = (
        trio.open_signal_receiver
    )

    def install(self) -> None:
        """Make the current task use this runtime, with the tasks and threads that it starts."""
        clock.CLOCK.set(self.wall_clock)
        ssh_client.OPEN_SESSION.set(self.open_ssh_session)
        http_client.OPEN_TRANSPORT.set(self.open_http_transport)


REAL = Runtime()
