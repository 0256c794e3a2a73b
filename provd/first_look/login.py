"""One login with the owner's `ssh`, which carries all commands and API requests for all nodes.

`agent.pl` runs them on the node, and reaches the other nodes with the keys that Proxmox VE has for that.
"""

import re
import shlex
import subprocess
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager, suppress
from importlib.resources import files
from itertools import count
from math import inf

import trio
from attrs import define, field

from provd.domain.errors import SshFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import duration
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

LOGIN_SECONDS = 120.0
"""The time limit for the login, in which the owner may have to type a password."""
PEER_SECONDS = 40.0
END_SECONDS = 5.0
LONGEST_LINE = 80 << 20

SSH = (
    "ssh",
    "-T",
    "-a",
    "-x",
    "-e",
    "none",
    "-o",
    "ConnectTimeout=15",
    "-o",
    "ServerAliveInterval=5",
    "-o",
    "NumberOfPasswordPrompts=1",
    "-o",
    "ControlMaster=no",
    "-o",
    "UpdateHostKeys=no",
    "-o",
    "ClearAllForwardings=yes",
    "-o",
    "RemoteCommand=none",
)
"""The owner's configuration applies, except for what would hang, stay behind, or replace the command."""

_AGENT, _START, _PEER = (
    files(__package__).joinpath(name).read_text() for name in ("agent.pl", "start_agent.sh", "peer.sh")
)
_REPLY = re.compile(rb"@provd ([0-9]+) ([0-9]+) ((?:[0-9a-f]{2})*+) ((?:[0-9a-f]{2})*+)$")
# The ID of the first agent's greeting, and how a request names that agent.
_FIRST = 0
_OWN = "-"


@define(eq=False)
class _Request:
    """A request to the agent on one node, until it has a result."""

    peer: str
    is_done: trio.Event = field(factory=trio.Event)
    result: Completed | SshFailed | None = None

    def end(self, result: Completed | SshFailed) -> None:
        self.result = self.result or result
        self.is_done.set()

    async def wait(self) -> Completed:
        """Return the result. Raises `SshFailed` if the node was lost."""
        await self.is_done.wait()
        assert self.result is not None
        if isinstance(self.result, SshFailed):
            raise SshFailed(str(self.result))
        return self.result


@define(eq=False)
class AgentSession:
    """Sends requests to the agents, and gives each reply to its caller. All methods raise `SshFailed`."""

    destination: str
    _show: Callable[[str], None]
    """Is called with each command before it runs."""
    _lines: trio.MemorySendChannel[bytes]
    node: str = field(init=False, default="")
    """The name of the node to which the owner has logged in."""
    _ids: Iterator[int] = field(init=False, factory=lambda: count(_FIRST + 1))
    _waiting: dict[int, _Request] = field(init=False, factory=lambda: {_FIRST: _Request(_OWN)})
    _peers: dict[str, str] = field(init=False, factory=dict)
    """For each other node that was asked, the ID of the request that runs `ssh` to it."""
    _lost: dict[str, SshFailed] = field(init=False, factory=dict)
    """Why a peer, or the login itself, has ended."""
    _greetings: dict[str, _Request] = field(init=False, factory=dict)

    async def wait_until_ready(self) -> None:
        """Wait for the greeting of the first agent, which has the name of its node."""
        with trio.move_on_after(LOGIN_SECONDS):
            self.node = one_line((await self._waiting[_FIRST].wait()).stdout)
            return
        raise SshFailed(f"{self.destination} did not answer within {duration(LOGIN_SECONDS)}")

    async def run(self, node: str, address: str, command: str) -> Completed:
        """Run a shell command on a node. A cancellation kills it."""
        return await self._ask(node, address, "run", command, shown=command)

    async def get(self, node: str, address: str, path: str) -> Completed:
        """Read an API path on a node, which has to be the one that the path names. The output is JSON."""
        return await self._ask(node, address, "get", path, shown=f"GET {path}")

    async def _ask(self, node: str, address: str, verb: str, text: str, *, shown: str) -> Completed:
        """Send a request to the agent on a node, and wait for its reply."""
        peer = _OWN if node.lower() == self.node.lower() else await self._connect(node, address)
        self._show(f"{node}: {shown}")
        number, request = self._send(peer, verb, text)
        try:
            return await request.wait()
        finally:
            del self._waiting[number]
            if request.result is None:
                self._write(peer, number, "stop", "")

    async def _connect(self, node: str, address: str) -> str:
        """Start the agent on another node, unless that was tried before, and return its name in requests."""
        if node not in self._peers:
            greeting = next(self._ids)
            command = shell(_PEER, node, address, _start_agent(greeting))
            self._show(f"{self.node}: {command}")
            self._peers[node] = peer = str(self._send(_OWN, "peer", command)[0])
            self._greetings[node] = self._waiting[greeting] = _Request(peer)
        with trio.move_on_after(PEER_SECONDS):
            await self._greetings[node].wait()
            return self._peers[node]
        self.lose(self._peers[node], error := SshFailed(f"SSH from {self.node} to {node}: no response"))
        raise error

    def _send(self, peer: str, verb: str, text: str) -> tuple[int, _Request]:
        """Send a request, and return its ID with the object that gets the reply."""
        if error := self._lost.get(_OWN) or self._lost.get(peer):
            raise SshFailed(str(error))
        number = next(self._ids)
        self._waiting[number] = request = _Request(peer)
        self._write(peer, number, verb, text)
        return number, request

    def _write(self, peer: str, number: int, verb: str, text: str) -> None:
        with suppress(trio.BrokenResourceError, trio.ClosedResourceError):  # Its end is reported.
            self._lines.send_nowait(f"{peer} {number} {verb} {text.encode().hex()}\n".encode())

    def receive(self, line: bytes) -> None:
        """Give a reply to its request. Other lines are from the login shell, and are ignored."""
        if (reply := _REPLY.search(line)) is None or (request := self._waiting.get(int(reply[1]))) is None:
            return
        output, errors = (
            bytes.fromhex(text.decode()).decode(errors="replace") for text in reply.groups()[2:]
        )
        request.end(done := Completed(int(reply[2]), output, errors))
        for node, peer in self._peers.items():
            if peer == reply[1].decode():
                self.lose(peer, SshFailed(f"SSH from {self.node} to {node}: {_cause(done)}"))

    def lose(self, peer: str, error: SshFailed) -> None:
        """Fail all present and future requests to a peer, or to all nodes if it is the first one."""
        self._lost.setdefault(peer, error)
        for request in self._waiting.values():
            if peer in (_OWN, request.peer):
                request.end(error)


@asynccontextmanager
async def open_login(destination: str, show: Callable[[str], None]) -> AsyncIterator[AgentSession]:
    """Log in with `ssh DESTINATION`. When the block ends, the agents end all that they have started.

    `show` is called with each command before it runs. Raises `SshFailed`.
    """
    command = [*SSH, "--", destination, _start_agent(_FIRST)]
    show(shlex.join(command))
    pipe = subprocess.PIPE
    try:
        process = await trio.lowlevel.open_process(command, stdin=pipe, stdout=pipe, stderr=pipe)
    except OSError as exc:
        raise SshFailed(f"cannot run ssh: {exc.strerror}. Install the client of OpenSSH") from exc
    send, receive = trio.open_memory_channel[bytes](inf)
    login = AgentSession(destination, show, send)
    try:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(_write_requests, process, receive)
            nursery.start_soon(_read_replies, process, login)
            await login.wait_until_ready()
            yield login
            nursery.cancel_scope.cancel()
    finally:
        with trio.move_on_after(2 * END_SECONDS, shield=True):
            await _end(process)


def _start_agent(greeting: int) -> str:
    """Return the command that starts an agent, which greets with this ID."""
    return shell(_START, _AGENT, str(greeting))


async def _write_requests(process: trio.Process, lines: trio.MemoryReceiveChannel[bytes]) -> None:
    """Write the lines to the input of `ssh`. No caller waits for that, so none is cancelled in a line."""
    assert process.stdin is not None
    with lines, suppress(trio.BrokenResourceError):
        async for line in lines:
            await process.stdin.send_all(line)


async def _read_replies(process: trio.Process, login: AgentSession) -> None:
    """Pass each line of output to `login`. When `ssh` ends, fail all requests with its last errors."""
    errors = bytearray()

    async def read_errors() -> None:
        assert process.stderr is not None
        async for piece in process.stderr:
            errors[:] = errors[-4096:] + piece

    assert process.stdout is not None
    async with trio.open_nursery() as nursery:
        nursery.start_soon(read_errors)
        pending = bytearray()
        async for piece in process.stdout:
            pending += piece
            if b"\n" in piece:
                *lines, pending = pending.split(b"\n")
                for line in lines:
                    login.receive(bytes(line))
            if len(pending) > LONGEST_LINE:
                break
        nursery.cancel_scope.relative_deadline = 1  # A proxy of ssh can keep the error output open.
    ended = Completed(255, "", errors.decode(errors="replace"))
    login.lose(_OWN, SshFailed(f"{login.destination}: {_cause(ended)}"))


def _cause(ended: Completed) -> str:
    """Return why `ssh` has ended, from the last lines of its errors."""
    return ended.last_lines or "the connection has ended"


async def _end(process: trio.Process) -> None:
    """Close the input of `ssh`, so that the agent ends, and kill `ssh` if that takes too long."""
    for stream in (process.stdin, process.stdout):
        assert stream is not None
        await stream.aclose()
    with trio.move_on_after(END_SECONDS):
        await process.wait()
    if process.returncode is None:
        process.kill()
        await process.wait()
    assert process.stderr is not None
    await process.stderr.aclose()
