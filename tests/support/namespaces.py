"""Network namespaces for tests. They need root.

They have unique names and cannot be reached from outside, so tests can use ports 67 and 69 in them.
"""

import os
import re
import shutil
import socket
import subprocess
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import ExitStack, asynccontextmanager, contextmanager, suppress
from functools import lru_cache
from itertools import count
from pathlib import Path

import pytest
import trio
from attrs import frozen

from support.timeouts import TIMEOUT

NUMBERS = count(1)


@frozen
class Namespace:
    name: str

    def ip(self, *arguments: str) -> str:
        """`ip` in this namespace."""
        return run("ip", "-n", self.name, *arguments)

    def command(self, *command: str) -> list[str]:
        return ["ip", "netns", "exec", self.name, *command]

    def run(self, *command: str) -> str:
        """The output of a command in this namespace. Raises CalledProcessError, TimeoutExpired."""
        return run(*self.command(*command))

    @contextmanager
    def entered(self) -> Iterator[None]:
        """Move this thread into the namespace. Its sockets stay there. Do not use `await` inside."""
        with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{self.name}") as there:
            os.setns(there, os.CLONE_NEWNET)
            try:
                yield
            finally:
                os.setns(home, os.CLONE_NEWNET)

    def udp(self, *, interface: str | None = None, address: str = "0.0.0.0", port: int = 0) -> socket.socket:
        """A bound non-blocking socket that may broadcast. The caller closes it.

        With `interface`, it uses no other one.
        """
        with self.entered():
            sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        try:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
            if interface is not None:
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, interface.encode() + b"\0")
            sock.bind((address, port))
        except BaseException:
            sock.close()
            raise
        sock.setblocking(False)
        return sock

    @asynccontextmanager
    async def process(
        self, *command: str, log: Path, env: dict[str, str] | None = None
    ) -> AsyncIterator[trio.Process]:
        """Run a program in the namespace until the end of the block. Its output goes to `log`."""
        with log.open("ab") as out:
            process = await trio.lowlevel.open_process(
                self.command(*command), stdin=subprocess.DEVNULL, stdout=out, stderr=out, env=env
            )
        try:
            yield process
        finally:
            process.terminate()
            with trio.move_on_after(TIMEOUT, shield=True):
                await process.wait()
            process.kill()


async def appears(process: trio.Process, log: Path, pattern: str) -> str:
    """Wait for a line that matches in the output of a process. Fails if the process has ended."""
    with trio.fail_after(TIMEOUT):
        while True:
            ended = process.poll() is not None
            text = log.read_text()
            if (found := re.search(pattern, text, re.MULTILINE)) is not None:
                return found[0]
            assert not ended, text
            await trio.sleep(0.02)


@contextmanager
def namespaces(*labels: str) -> Iterator[tuple[Namespace, ...]]:
    """New namespaces with a working loopback interface."""
    with ExitStack() as stack:
        found = []
        for label in labels:
            namespace = Namespace(f"provd-{os.getpid()}-{next(NUMBERS)}-{label}")
            run("ip", "netns", "add", namespace.name)
            stack.callback(remove, namespace)
            namespace.ip("link", "set", "lo", "up")
            found.append(namespace)
        yield tuple(found)


def remove(namespace: Namespace) -> None:
    """Kill the namespace's processes, and delete it with its interfaces."""
    for pid in run("ip", "netns", "pids", namespace.name).split():
        with suppress(ProcessLookupError):
            os.kill(int(pid), 9)
    run("ip", "netns", "delete", namespace.name)


def bridge(namespace: Namespace, name: str, *addresses: str) -> None:
    """Add a switch that forwards at once."""
    namespace.ip("link", "add", name, "type", "bridge", "forward_delay", "0", "stp_state", "0")
    configure(namespace, name, addresses)


def plug(namespace: Namespace, name: str, lan: Namespace, switch: str, *addresses: str) -> None:
    """Connect a namespace to the switch of another one."""
    port = f"p{next(NUMBERS)}"
    lan.ip("link", "add", port, "type", "veth", "peer", "name", name, "netns", namespace.name)
    lan.ip("link", "set", port, "master", switch, "up")
    configure(namespace, name, addresses)


def configure(namespace: Namespace, name: str, addresses: Sequence[str]) -> None:
    for address in addresses:
        namespace.ip("address", "add", address, "dev", name)
    namespace.ip("link", "set", name, "up")


def run(*command: str) -> str:
    return subprocess.run(command, check=True, capture_output=True, text=True, timeout=TIMEOUT).stdout


@lru_cache
def obstacle() -> str:
    """Why this machine cannot have namespaces. Empty if it can."""
    if os.geteuid() != 0:
        return "network namespaces need root"
    if shutil.which("ip") is None:
        return "network namespaces need iproute2"
    try:
        with namespaces("probe"):
            return ""
    except (OSError, subprocess.SubprocessError) as exc:
        return f"no network namespace can be made here: {exc}"


needs_namespaces = pytest.mark.skipif(bool(obstacle()), reason=obstacle() or "there are namespaces")
