"""Notifications to systemd, with a real socket, and checks of the unit file with systemd's own tools."""

import os
import re
import shutil
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
import trio

from provd.system.systemd import feed_watchdog, notify, watchdog_interval
from support.timeouts import TIMEOUT

UNIT = Path(__file__).parents[3] / "systemd" / "provd.service"

needs_systemd = pytest.mark.skipif(
    shutil.which("systemd-analyze") is None, reason="systemd-analyze is not installed"
)


@pytest.fixture(params=["path", "abstract"])
def manager(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[tuple[socket.socket, str]]:
    """A socket like systemd's, and the value of $NOTIFY_SOCKET."""
    name = f"{tmp_path}/notify" if request.param == "path" else f"@provd-test-{os.getpid()}"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sock:
        sock.bind(name.replace("@", "\0"))
        sock.settimeout(5)
        yield sock, name


def test_sends_notifications(manager: tuple[socket.socket, str]) -> None:
    """Assignments are the lines of one datagram, for both kinds of sockets."""
    sock, address = manager
    assert notify("READY=1", environ={"NOTIFY_SOCKET": address}, STATUS="3 operations", MAINPID=7)
    assert sock.recv(4096) == b"READY=1\nSTATUS=3 operations\nMAINPID=7"


def test_a_value_cannot_add_an_assignment(manager: tuple[socket.socket, str]) -> None:
    """Line breaks in a status are removed."""
    sock, address = manager
    notify(environ={"NOTIFY_SOCKET": address}, STATUS="evil\nMAINPID=1")
    assert sock.recv(4096) == b"STATUS=evil MAINPID=1"


@pytest.mark.parametrize("address", [None, "", "vsock:2:1234", "/nowhere/at/all", "@provd-nobody-listens"])
def test_without_a_manager_nothing_happens(address: str | None) -> None:
    """Without a socket, or with an unsupported or closed one, there is no error."""
    environ = {} if address is None else {"NOTIFY_SOCKET": address}
    assert notify("READY=1", environ=environ) is False


@pytest.mark.parametrize(
    ("environ", "interval"),
    [
        ({}, None),
        ({"WATCHDOG_USEC": "30000000"}, 10.0),
        ({"WATCHDOG_USEC": "30000000", "WATCHDOG_PID": str(os.getpid())}, 10.0),
        ({"WATCHDOG_USEC": "30000000", "WATCHDOG_PID": str(os.getpid() + 1)}, None),
        ({"WATCHDOG_USEC": "0"}, None),
        ({"WATCHDOG_USEC": "soon"}, None),
    ],
)
def test_notifies_the_watchdog_three_times_per_interval(
    environ: dict[str, str], interval: float | None
) -> None:
    """Only if the watchdog is enabled for this process."""
    assert watchdog_interval(environ) == interval


async def test_notifies_the_watchdog_until_cancelled(
    manager: tuple[socket.socket, str], autojump_clock: trio.testing.MockClock
) -> None:
    """Once at the start, then once per interval."""
    sock, address = manager
    with trio.move_on_after(35):
        await feed_watchdog(10, environ={"NOTIFY_SOCKET": address})
    sock.setblocking(False)
    assert [sock.recv(64) for _ in range(4)] == [b"WATCHDOG=1"] * 4
    with pytest.raises(BlockingIOError):
        sock.recv(64)


async def test_returns_at_once_without_watchdog() -> None:
    """If the interval is None."""
    with trio.fail_after(TIMEOUT):
        await feed_watchdog(None)


@needs_systemd
def test_the_unit_file_is_valid(tmp_path: Path) -> None:
    """`systemd-analyze verify` reports nothing."""
    copy = tmp_path / "provd.service"
    copy.write_text(UNIT.read_text().replace("/usr/local/bin/provd", "/bin/true"))
    result = subprocess.run(
        ["systemd-analyze", "verify", "--man=no", str(copy)], capture_output=True, text=True, check=False
    )
    assert result.returncode == 0
    assert result.stdout == ""
    assert result.stderr == ""


@needs_systemd
def test_the_unit_is_hardened(tmp_path: Path) -> None:
    """`systemd-analyze security` reports an exposure of 2.0 or less."""
    result = subprocess.run(
        ["systemd-analyze", "security", "--offline=true", "--threshold=20", "--no-pager", str(UNIT)],
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.returncode == 0, result.stdout[-300:] + result.stderr


@needs_systemd
def test_the_commented_options_of_the_unit_are_valid(tmp_path: Path) -> None:
    """Uncommented, they are known directives."""
    text = re.sub(r"^#(?=[A-Z][A-Za-z]+=)", "", UNIT.read_text(), flags=re.MULTILINE)
    assert "\nLoadCredential=" in text
    copy = tmp_path / "provd.service"
    copy.write_text(text.replace("/usr/local/bin/provd", "/bin/true"))
    result = subprocess.run(
        ["systemd-analyze", "verify", "--man=no", str(copy)], capture_output=True, text=True, check=False
    )
    assert result.returncode == 0
    assert result.stderr == ""
