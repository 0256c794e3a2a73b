"""Notifies systemd about the state of the service, and feeds its watchdog.

Notifications go to the socket in $NOTIFY_SOCKET (sd_notify(3)). Without it, all calls are no-ops.
"""

import os
import socket
from collections.abc import Mapping

import trio

FEEDS_PER_INTERVAL = 3
"""sd_watchdog_enabled(3) recommends two. Three tolerate one late notification."""


def notify(*assignments: str, environ: Mapping[str, str] | None = None, **fields: str | int) -> bool:
    """Send `notify("READY=1")` or `notify(READY=1, STATUS="3 operations")` to systemd.

    Returns whether it was sent. Never raises if systemd is not available. Line breaks in values are replaced,
    so that a value cannot add assignments.
    """
    address = (os.environ if environ is None else environ).get("NOTIFY_SOCKET", "")
    if not address.startswith(("/", "@")):
        return False
    if address.startswith("@"):  # the abstract namespace, unix(7)
        address = "\0" + address[1:]
    lines = [*assignments, *(f"{name}={value}" for name, value in fields.items())]
    message = "\n".join(" ".join(line.splitlines()) for line in lines)
    try:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.setblocking(False)
            manager.sendto(message.encode(errors="replace"), address)
    except OSError:
        return False
    return True


def watchdog_interval(environ: Mapping[str, str]) -> float | None:
    """Seconds between two watchdog notifications, or None if the watchdog is disabled for this process.

    systemd sets the timeout in $WATCHDOG_USEC and the process in $WATCHDOG_PID.
    """
    timeout_usec = environ.get("WATCHDOG_USEC", "")
    watched_pid = environ.get("WATCHDOG_PID", str(os.getpid()))
    if not (timeout_usec.isdecimal() and int(timeout_usec)) or watched_pid != str(os.getpid()):
        return None
    return int(timeout_usec) / 1_000_000 / FEEDS_PER_INTERVAL


async def feed_watchdog(interval: float | None, *, environ: Mapping[str, str] | None = None) -> None:
    """Notify the watchdog every `interval` seconds until cancelled. Returns at once for None.

    Runs as a task, not as a thread, so that the watchdog detects a blocked event loop.
    """
    if interval is None:
        return
    while True:
        notify("WATCHDOG=1", environ=environ)
        await trio.sleep(interval)
