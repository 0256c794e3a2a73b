"""SSH without sshd and encryption. Each command runs in a real shell."""

import fcntl
import os
import re
import subprocess
from contextlib import ExitStack, asynccontextmanager, suppress
from datetime import UTC, datetime
from tempfile import TemporaryFile

import trio

from deploy.lab.cluster.node.clock import seconds_ahead
from deploy.lab.machine.processes import kill_tree
from deploy.lab.machine.ssh import sshd
from provd.domain.errors import SshFailed
from provd.system.ssh.ssh_session import OUTPUT_LIMIT, Completed, HostKey, Session
from support.pidfd import pidfd_open

LOGIN_SECONDS = 0.05
ROUND_TRIP_SECONDS = 0.02
PIPE_SIZE = 1 << 20
FOR_ANY_SHELL = re.compile(r"(?:[\w@%+=:,./~ -]|&&|\\['\\]|'[^'\\]*')*+")
"""A command line that means the same to bash, zsh and fish."""


class SshServer:
    """The sshd of one boot of a machine."""

    def __init__(self, simulation, root, environment, nursery):
        self.root = root
        self.places = ()
        self.sessions = set()
        self.is_paused = False
        kinds = (root / f"etc/ssh/ssh_host_{kind}_key.pub" for kind in ("ed25519", "ecdsa", "rsa"))
        self.host_keys = [HostKey.parse(file.read_text()) for file in kinds if file.exists()]
        self._simulation = simulation
        self._environment = environment
        self._nursery = nursery
        self._listeners = []

    def pause(self, is_paused):
        self.is_paused = is_paused
        self._simulation.note_change()

    def drop_sessions(self):
        sessions = list(self.sessions)
        for session in sessions:
            session.drop()
        return len(sessions)

    async def listen(self, places):
        """The sockets are for those who only ask whether the port is open."""
        self.close_ports()
        self.places = places
        sshd.write_places(self.root / "etc/ssh/sshd_config", places)
        for address, port in sorted(places):
            self._listeners += await trio.open_tcp_listeners(port, host=address)
            self._nursery.start_soon(_hang_up_on_all, self._listeners[-1])

    def close_ports(self):
        self.places = ()
        while self._listeners:
            self._listeners.pop().socket.close()

    def accepts(self, key):
        now = f"{datetime.fromtimestamp(self._simulation.time() + seconds_ahead(self.root), UTC):%Y%m%d%H%M}"
        for name in ("authorized_keys", "authorized_keys2"):
            file = self.root / "root/.ssh" / name
            for line in file.read_text(errors="replace").splitlines() if file.exists() else ():
                expiry = re.search(r'expiry-time="(\d+)', line)
                if key.body in line.split() and not line.startswith("#") and (not expiry or now < expiry[1]):
                    return True
        return False

    async def execute(self, command, stdin):
        """Return a `CompletedProcess`. After a cancellation the command goes on, but cannot print."""
        lockstep = self._simulation.lockstep
        outputs = (bytearray(), bytearray())
        with ExitStack() as stack:
            for judge in self._simulation.observers.values():
                stack.enter_context(judge.during(command))
            process, streams = self._start(command, stdin, stack)
            pidfd = pidfd_open(process.pid)
            ended = trio.Event()
            lockstep.commands.add(process.pid)
            self._nursery.start_soon(self._supervise, process, pidfd, ended)
            self._simulation.settle(pidfd)
            async with trio.open_nursery() as nursery:
                for stream, output in zip(streams, outputs, strict=True):
                    nursery.start_soon(_read_all, stream, output)
                await ended.wait()
        return subprocess.CompletedProcess(command, process.returncode, *map(bytes, outputs))

    def _start(self, command, stdin, stack):
        streams = []
        ends = []
        with TemporaryFile() as source, ExitStack() as inherited:
            source.write(stdin)
            source.seek(0)
            for reader, writer in (os.pipe(), os.pipe()):
                streams.append(trio.lowlevel.FdStream(reader))
                stack.callback(streams[-1].close)
                ends.append(writer)
                inherited.callback(os.close, writer)
                with suppress(PermissionError):
                    fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, PIPE_SIZE)
            process = subprocess.Popen(
                ["/bin/sh", "-c", command],
                stdin=source,
                stdout=ends[0],
                stderr=ends[1],
                env=self._environment,
                cwd=self.root,
                start_new_session=True,
            )
        return process, streams

    async def _supervise(self, process, pidfd, ended):
        """A cancellation is a power failure."""
        try:
            await trio.lowlevel.wait_readable(pidfd)
        finally:
            if process.poll() is None:
                kill_tree(process.pid)
            process.wait()
            os.close(pidfd)
            self._simulation.lockstep.commands.remove(process.pid)
            ended.set()


async def _hang_up_on_all(listener):
    with suppress(trio.ClosedResourceError):
        while True:
            await (await listener.accept()).aclose()


async def _read_all(stream, output):
    async for piece in stream:
        output += piece


async def serve(simulation, root, *, ip, port, environment, task_status):
    """Serve until cancelled, like the lab's `sshd.serve`."""
    sshd.write_configuration(root, ip, port, environment)  # Scripts read it.
    async with trio.open_nursery() as nursery:
        server = simulation.ssh_servers[root] = SshServer(simulation, root, environment, nursery)
        try:
            await server.listen([(ip, port)])
            task_status.started(server)
            await trio.sleep_forever()
        finally:
            del simulation.ssh_servers[root]
            server.close_ports()
            server.drop_sessions()
            server.pause(False)


async def open_session(simulation, is_cut_off, address, port, peer):
    await simulation.delay(ROUND_TRIP_SECONDS, address)
    for server in simulation.ssh_servers.values():
        if (address, port) in server.places and not is_cut_off():
            return SimulatedSession(simulation, server, is_cut_off, address, peer)
    raise SshFailed(f"SSH to {peer}: Connection refused")


class SimulatedSession(Session):
    def __init__(self, simulation, server, is_cut_off, address, peer):
        self.peer = peer
        self._address = address
        self._simulation = simulation
        self._server = server
        self._is_cut_off = is_cut_off
        self._commands = set()
        server.sessions.add(self)

    def drop(self):
        self._server.sessions.discard(self)
        for scope in self._commands:
            scope.cancel()

    async def close(self):
        self.drop()
        await trio.lowlevel.checkpoint()

    async def host_key(self, pinned):
        while self._server.is_paused:
            await self._simulation.wait_for_change()
        if not await self._exchange(LOGIN_SECONDS):
            raise self.failed("the connection was closed")
        types = {key.type for key in pinned or ()}
        keys = self._server.host_keys
        return next((key for key in keys if key.type in types), keys[0])

    async def log_in(self, user, key):
        if not await self._exchange(ROUND_TRIP_SECONDS):
            raise self.failed("the connection was closed")
        self._simulation.record("login", self._address, "")
        return self._server.accepts(key)

    async def run(self, command, stdin=b""):
        done = await self._execute(command, stdin)
        if len(done.stdout) + len(done.stderr) > OUTPUT_LIMIT:
            raise self.failed(f"{command.split(maxsplit=1)[0]} printed more than {OUTPUT_LIMIT >> 20} MiB")
        return Completed(
            done.returncode, *(text.decode(errors="replace") for text in (done.stdout, done.stderr))
        )

    @asynccontextmanager
    async def open_stream(self, command, stdin=b""):
        yield FinishedOutput(await self._execute(command, stdin))

    async def _exchange(self, seconds):
        """Whether the connection is open after a message. A cancellation drops it, as with paramiko."""
        try:
            await self._simulation.delay(seconds, self._address)
        except trio.Cancelled:
            self.drop()
            raise
        return self in self._server.sessions and not self._is_cut_off()

    async def _execute(self, command, stdin):
        assert FOR_ANY_SHELL.fullmatch(command), f"build it with `shell`: {command}"
        word = command.split(maxsplit=1)[0]
        if await self._exchange(ROUND_TRIP_SECONDS):
            self._simulation.record("command", self._address, command)
            with trio.CancelScope() as scope:
                self._commands.add(scope)
                try:
                    done = await self._simulation.execute(self._server, command, stdin)
                finally:
                    self._commands.remove(scope)
                if done.returncode >= 0:
                    return done
                if await self._exchange(ROUND_TRIP_SECONDS):
                    raise self.failed(
                        f"{word} ended without an exit status: it was probably killed by a signal"
                    )
        raise self.failed(f"connection lost while running {word}")


class FinishedOutput:
    """The `OutputStream` of a command that has ended."""

    def __init__(self, done):
        self._done = done
        self._rest = memoryview(done.stdout)

    async def receive(self):
        await trio.lowlevel.checkpoint()
        piece = self._rest[:PIPE_SIZE]
        self._rest = self._rest[PIPE_SIZE:]
        return bytes(piece)

    async def result(self):
        await trio.lowlevel.checkpoint()
        return Completed(self._done.returncode, "", self._done.stderr.decode(errors="replace"))
