"""A homelab for one test: the real daemon, and simulated machines.

In the simulator, the daemon is a task of the test. Otherwise it is a process of its own.

A proxy between them holds requests while the daemon is stopped, like systemd's socket activation. Without it,
the next request of a machine would race with the start of the new process.
"""

import os
import secrets
import signal
import sqlite3
import sys
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping
from contextlib import ExitStack, asynccontextmanager, closing, contextmanager, suppress
from functools import cache, partial
from math import inf
from pathlib import Path
from subprocess import DEVNULL
from tempfile import TemporaryDirectory
from typing import Any

import httpx
import pytest
import trio
import yaml
from attrs import define, field

from deploy.lab.cluster.api.api_node import default_mac
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.state import Storage
from deploy.lab.database_writes import LONGEST_TIME_LIMIT, when
from deploy.lab.homelab import CLUSTER_PASSWORD, Lab, free_port, node_ip, prepare, serve_files
from deploy.lab.hypervisor import Hypervisor
from deploy.lab.installer_image import installer_iso
from deploy.lab.machine.cluster_node import ClusterNode
from deploy.lab.machine.existing_node import make_existing_node
from deploy.lab.machine.machine import Machine, Phase
from deploy.lab.runtime import SIMULATOR, true_time
from provd.domain.activity import Event
from provd.domain.lifecycle import State
from provd.store.database import open_store
from provd.system.http.certificate import FILE_NAME, own_certificate
from support.daemon.forked import ForkedProcess, start_provd
from support.daemon.live_image import import_live_image
from support.invariants.judge import Judge
from support.known_warnings import STRICT
from support.simulator.boot_server import SimulatedBootServer
from support.simulator.daemon import SimulatedDaemon
from support.simulator.network import REQUEST_SECONDS
from support.timeouts import TIMEOUT

TOKEN = f"provd_{secrets.token_urlsafe(32)}"

Json = dict[str, Any]

_before: Callable[..., None] | None = None


def patch_daemons(monkeypatch: pytest.MonkeyPatch, before: Callable[..., None], *arguments: object) -> None:
    """Call `before(*arguments, patch=MonkeyPatch())` for each daemon of this test, in its process."""
    monkeypatch.setattr(f"{__name__}._before", partial(before, *arguments))


async def network_delay(_request: object = None) -> None:
    """Let a request to the daemon take simulated time."""
    if simulation := SIMULATOR.get():
        await simulation.delay(REQUEST_SECONDS, "provd")


@define(eq=False)
class DaemonProxy:
    """Forwards connections to the daemon, or holds them while it is closed."""

    daemon_port: int
    open: trio.Event = field(factory=trio.Event)
    guard: Callable[[], Awaitable[None]] = trio.lowlevel.checkpoint
    """Awaited by each connection first."""
    inside: int = 0
    """The number of forwarded connections."""

    async def close(self) -> None:
        """Returns when the forwarded connections have ended."""
        if self.open.is_set():
            self.open = trio.Event()
        with trio.fail_after(TIMEOUT):
            while self.inside:
                await trio.sleep(0.01)

    async def serve(self, port: int, *, task_status: trio.TaskStatus[int]) -> None:
        async with trio.open_nursery() as nursery:
            listeners = await nursery.start(
                partial(trio.serve_tcp, host="127.0.0.1"), partial(self._receive, port), 0
            )
            task_status.started(listeners[0].socket.getsockname()[1])

    async def _receive(self, port: int, machine: trio.SocketStream) -> None:
        async with machine:
            await network_delay()
            await self.guard()
            while not self.open.is_set():
                await self.open.wait()
            self.inside += 1
            try:
                await self._forward(port, machine)
            except* OSError, trio.BrokenResourceError, trio.ClosedResourceError:
                pass
            finally:
                self.inside -= 1

    async def _forward(self, port: int, machine: trio.SocketStream) -> None:
        async with (
            await trio.open_tcp_stream("127.0.0.1", port) as daemon,
            trio.open_nursery() as nursery,
        ):
            nursery.start_soon(_pump, machine, daemon)
            await _pump(daemon, machine)
            nursery.cancel_scope.cancel()


async def _pump(source: trio.SocketStream, sink: trio.SocketStream) -> None:
    async for chunk in source:
        await sink.send_all(chunk)
    await sink.send_eof()


@define(eq=False)
class World:
    lab: Lab
    cluster: Cluster
    proxy: DaemonProxy
    client: httpx.AsyncClient
    nursery: trio.Nursery
    log: Path
    daemon: trio.Process | ForkedProcess | SimulatedDaemon | None = None
    machines: list[Machine] = field(factory=list)
    begun: int = 0
    """The index in the cluster's history at which the test begins."""
    activity_before: int = 0
    """The ID of the last line of the activity before the test begins."""
    nodes: dict[str, ClusterNode] = field(factory=dict)
    """Those without a machine: `pve1` and the ones from `more_nodes`."""
    before: Callable[..., None] | None = None
    """Like the function of `patch_daemons`, for the daemons of this world."""
    time_limit: float = TIMEOUT
    """The time limit of `when`. A test raises it to wait for one of provd's own."""
    judge: Judge = field(init=False)
    """Of the invariants. It sees nothing on real sockets."""
    expected_violations: list[str] = field(factory=list)
    """The invariants that this test breaks on purpose, such as `I4`."""
    _hold: tuple[int, State] | None = None
    """The ID of a host, and the state in which it stays."""
    _booted_early: Machine | None = None
    """Its new system has started while its host was held in `installed`."""
    _reader: sqlite3.Connection | None = None

    def __attrs_post_init__(self) -> None:
        self.proxy.guard = self._hold_requests
        self.judge = Judge(self.cluster, self.rows, self._is_serving)

    def _is_serving(self) -> bool:
        daemon = self.daemon
        return isinstance(daemon, SimulatedDaemon) and daemon.parts is not None and not daemon.is_killed

    async def verdict(self) -> list[str]:
        """Return the violations of the invariants. A quorum that provd has taken first gets its time."""
        if self.judge.quorum.deadline < inf:
            await trio.sleep(max(0, self.judge.quorum.deadline - true_time()) + 1)
        self.judge.check()
        return self.judge.verdict()

    # --- the daemon ---

    async def start(self, **environ: str) -> None:
        """Start the daemon and wait until it answers. With `environ` it is a new program, not a fork."""
        arguments = ("serve", "--config", str(self.lab.configuration))
        settings = {
            **os.environ,
            "PROVD_LIVE_PROGRAMS": str(self.lab.programs),
            "PROVD_API_TOKEN": TOKEN,
            "RUNTIME_DIRECTORY": str(self.lab.directory / "run"),
            **environ,
        }
        before = self.before or _before
        if simulation := SIMULATOR.get():
            assert not environ, "a new program needs the mark `real`"
            self.daemon = SimulatedDaemon(
                simulation,
                self.lab.configuration,
                log=self.log,
                environ=settings,
                before=before,
                beside_store=self.reading,  # The judge reads after each command.
            )
            await self.daemon.wait_started()
            if self._is_serving():
                self.judge.consent.accept_stored_work()
        elif environ:
            with self.log.open("ab") as log:
                self.daemon = await trio.lowlevel.open_process(
                    [sys.executable, *STRICT, "-m", "provd", *arguments],
                    stdin=DEVNULL,
                    stdout=log,
                    stderr=log,
                    env=settings,
                )
        else:
            self.daemon = start_provd(arguments, out=self.log, err=self.log, environ=settings, before=before)
        with trio.fail_after(TIMEOUT):
            while True:
                with suppress(httpx.HTTPError):
                    await self.client.get("/healthz")
                    break
                assert self.daemon.poll() is None, self.log.read_text()
                await trio.sleep(0.05)
        self.proxy.open.set()

    async def kill(self) -> None:
        """kill -9"""
        await self.proxy.close()
        assert self.daemon is not None
        self.daemon.kill()
        await self.daemon.wait()

    async def stop(self) -> None:
        """SIGTERM. Returns when the daemon has exited, and fails if it had an error."""
        await self.proxy.close()
        assert self.daemon is not None
        self.daemon.send_signal(signal.SIGTERM)
        with trio.fail_after(TIMEOUT):
            await self.daemon.wait()
        assert self.daemon.returncode == 0, self.log.read_text()

    async def restart_killed(self) -> None:
        await self.kill()
        await self.start()

    def configure(self, change: Callable[[Json], None]) -> None:
        """Edit provisioning.yaml before the daemon starts."""
        document = yaml.safe_load(self.lab.configuration.read_text())
        change(document)
        self.lab.configuration.write_text(yaml.safe_dump(document))

    def use_installer_url(self) -> None:
        """Machines get the installer from another web server, without live system and relay."""
        url = f"http://127.0.0.1:{self.lab.ports.files}"
        self.configure(lambda document: document["proxmox"].update(installer_url=url))

    async def set_deadline(self, state: str, seconds: float | None) -> None:
        """Change the deadline of a state, also for hosts that are in it now. None restores the default."""
        reloads = "SELECT count(*) FROM activity WHERE event = 'server_types.reloaded'"
        before = self.rows(reloads)
        types = self.lab.directory / "server-types.yaml"
        document = yaml.safe_load(types.read_text())
        for server_type in document["server_types"].values():
            server_type["deadlines"] = {} if seconds is None else {state: f"{seconds}s"}
        new = types.with_suffix(".new")
        new.write_text(yaml.safe_dump(document))
        new.replace(types)
        with trio.fail_after(TIMEOUT), self.reading():
            while self.rows(reloads) == before:
                await trio.sleep(0.02)

    # --- the operator ---

    async def call(self, method: str, path: str, body: object = None, *, expect: int = 200) -> Json:
        response = await self.client.request(method, path, json=body)
        assert response.status_code == expect, f"{method} {path}: {response.status_code} {response.text}"
        answer: Json = response.json() if response.content else {}
        return answer

    async def register(self, machine: Machine, **more: object) -> Json:
        """Register the machine as a host with its serial number, as an operator should."""
        body = {"mac": machine.mac, "server_type": "nuc", "serial": machine.serial, **more}
        return await self.call("POST", "/api/hosts", body, expect=201)

    async def register_with_disk(self, machine: Machine, **options: object) -> Json:
        """Register the machine with the serial number of its first disk, which provd then erases unread."""
        return await self.register(machine, options={"disks": [machine.hardware.disks[0].serial], **options})

    async def request_script(self, mac: str) -> httpx.Response:
        """Request the boot script like iPXE, without signing in."""
        # Without `verify`, for the same reason as in `open_world`.
        async with httpx.AsyncClient(trust_env=False, verify=False, timeout=TIMEOUT) as firmware:
            return await firmware.get(f"{self.lab.public_url}/ipxe/{mac}")

    async def rebuild(self, host: Json, **body: object) -> Json:
        return await self.call("POST", f"/api/hosts/{host['id']}/rebuild", body or None, expect=202)

    async def host(self, host: Json) -> Json:
        return await self.call("GET", f"/api/hosts/{host['id']}")

    async def operation(self, operation: Json) -> Json:
        return await self.call("GET", f"/api/operations/{operation['id']}")

    async def until(self, host: Json, *states: str) -> Json:
        """Wait for one of `states`, and return the host."""
        return await self.when(partial(self.host, host), lambda now: now["state"] in states)

    async def until_over(self, operation: Json) -> Json:
        """Wait until the operation has ended, and return it.

        The end cannot be missed, so few requests are enough.
        """
        return await self.when(partial(self.operation, operation), lambda now: not now["active"], pause=0.4)

    async def when[T](self, look: Callable[[], Awaitable[T]], right: Callable[[T], bool], **more: float) -> T:
        """The first result of `look` that is `right`. It is called again when the daemon has written."""
        with trio.fail_after(self.time_limit):
            return await self.watch(look, right, **more)

    async def watch[T](
        self, look: Callable[[], Awaitable[T]], right: Callable[[T], bool], pause: float = 0
    ) -> T:
        """`when` without a time limit. Two looks are at least `pause` seconds apart."""
        if not isinstance(self.daemon, SimulatedDaemon):
            return await when(self.database.parent, look, right, pause=pause or 0.03)
        while True:
            changed = self.daemon.parts.app_state.change_signal.next() if self.daemon.parts else trio.Event()
            if right(found := await look()):
                return found
            await trio.sleep(pause)
            with trio.move_on_after(LONGEST_TIME_LIMIT):
                await changed.wait()

    async def time_out_join(self, operation: Json) -> Json:
        """The operation after its join waited for quorum until the deadline."""
        await self.reported(operation, Event.JOIN_WAITS_FOR_QUORUM)
        await self.set_deadline("joining", 1)
        over = await self.until_over(operation)
        await self.set_deadline("joining", None)
        return over

    async def messages(self, operation: Json) -> list[str]:
        """The messages of the operation's activity, oldest first."""
        return [line["message"] for line in await self.activity(operation)]

    async def own_messages(self, operation: Json) -> list[str]:
        """Like `messages`, without those on the node's health, which can come at any time."""
        lines = await self.activity(operation)
        return [line["message"] for line in lines if not line["event"].startswith("node.")]

    async def events(self, operation: Json) -> list[str]:
        """The events of the operation's activity, oldest first."""
        return [line["event"] for line in await self.activity(operation)]

    async def activity(self, operation: Json) -> list[Json]:
        """Return the operation's activity, oldest first."""
        found = await self.call("GET", f"/api/activity?operation_id={operation['id']}&limit=1000")
        return list(reversed(found["activity"]))

    async def reported(self, operation: Json, event: Event, about: str = "") -> None:
        """Wait until the operation's activity has `event`, with the value `about` in its message."""

        def said(lines: list[Json]) -> bool:
            return any(line["event"] == event and about in line["message"] for line in lines)

        await self.when(partial(self.activity, operation), said)

    @property
    def database(self) -> Path:
        return self.lab.directory / "state" / "provd.db"

    def rows(self, query: str, *values: object) -> list[tuple[Any, ...]]:
        """Read the database of the running daemon."""
        with self.reading() as db:
            return db.execute(query, values).fetchall()

    @contextmanager
    def reading(self) -> Iterator[sqlite3.Connection]:
        """In this block, `rows` keeps its connection. Each new one would parse the whole schema."""
        with ExitStack() as stack:
            if self._reader is None:
                # The judge also reads in the threads of the lab's programs, while the event loop waits.
                connection = sqlite3.connect(self.database, check_same_thread=False)
                self._reader = stack.enter_context(closing(connection))
                stack.callback(setattr, self, "_reader", None)
            yield self._reader

    @property
    def password(self) -> str:
        """The root password of the cluster's first node."""
        return CLUSTER_PASSWORD

    # --- the machines ---

    def machine(self, number: int = 1, **more: Any) -> Machine:
        machine = Machine(
            mac=f"02:00:00:00:01:{number:02x}",
            ip=f"127.77.1.{number}",
            ssh_port=self.lab.ports.ssh,
            directory=self.lab.directory / "machines" / str(number),
            public_url=self.public_url,
            cluster_dir=self.lab.cluster_dir,
            boot_server=SimulatedBootServer(self),
            on_event=print,  # pytest shows it when the test fails
            **more,
        )
        machine.before_pveproxy = partial(self._hold_ssh, machine)
        self.machines.append(machine)
        return machine

    async def hold_at(self, machine: Machine, host: Json, state: State) -> None:
        """Let the rebuild of `host` continue to `state`, and keep it there until `release`.

        As in reality, a slow request, an unresponsive SSH server or a cluster without quorum stops it.
        """
        self._hold = (host["id"], state)
        self.set_faults(udp_blocked=state is State.JOINING)
        is_due = state is State.FIRST_BOOT and self._booted_early is machine
        self._booted_early = None
        if machine.ssh_server:
            machine.ssh_server.pause(is_due)
        await self.until(host, state)

    def release(self) -> None:
        """Let the rebuild continue to its end."""
        self._hold = None

    async def _hold_requests(self) -> None:
        if self._hold is not None:
            await self.watch(self._is_held, lambda is_held: not is_held, pause=0.1)

    async def _is_held(self) -> bool:
        if self._hold is None:
            return False
        host, state = self._hold
        try:
            return (await self.host({"id": host}))["state"] == state
        except httpx.TransportError:  # The daemon is stopped.
            return True

    async def _hold_ssh(self, machine: Machine) -> None:
        """Before the call home, after which provd logs in."""
        await trio.lowlevel.checkpoint()
        if self._hold is not None and self._hold[1] is State.INSTALLED:
            self._booted_early = machine
        if self._hold is not None and self._hold[1] is State.FIRST_BOOT:
            assert machine.ssh_server, "without OpenSSH's sshd a machine cannot be held in its first boot"
            machine.ssh_server.pause(True)

    @property
    def public_url(self) -> str:
        document: Mapping[str, Any] = yaml.safe_load(self.lab.configuration.read_text())
        return str(document["server"]["public_url"])

    def node_machine(self, number: int, hostname: str | None = None, **more: Any) -> Machine:
        """A machine that is off, and a cluster node from the start. Its default name is `pve<number>`.

        It is not registered: see `register_node`.
        """
        machine = self.machine(number, **more)
        make_existing_node(machine, hostname or f"pve{number}", root_password=CLUSTER_PASSWORD)
        return machine

    def hypervisor(self) -> Hypervisor:
        """Gives the nodes a storage for disk images, and runs their guests that boot from the network."""
        with self.cluster.edit() as state:
            state.storages.append(Storage(storage="local-lvm", type="lvmthin"))
        hypervisor = self.lab.hypervisor(pace=0, say=print)
        hypervisor.public_url = self.public_url
        self.nursery.start_soon(hypervisor.serve)
        return hypervisor

    def hostname(self, machine: Machine) -> str:
        """Return the host name of the system on the machine's disk."""
        return (machine.root / "etc/hostname").read_text().strip()

    async def register_node(self, machine: Machine, **more: object) -> Json:
        return await self.register(machine, hostname=self.hostname(machine), **more)

    async def register_bare_node(self, name: str) -> Json:
        """Register one of `nodes`, which have no machine, by the card that it reports."""
        mac = default_mac(self.cluster.read().nodes[name].nodeid)
        return await self.call(
            "POST", "/api/hosts", {"mac": mac, "server_type": "nuc", "hostname": name}, expect=201
        )

    def power_on(self, machine: Machine) -> None:
        """Power on the machine by hand, and choose PXE boot in the boot menu."""
        machine.boot_order.choose_network_once()
        self.nursery.start_soon(machine.run_until_off)

    async def power_on_node(self, machine: Machine) -> None:
        """Returns when its old system runs. It boots from the network, so the daemon must run."""
        self.power_on(machine)
        with trio.fail_after(TIMEOUT):
            await machine.wait_phase(Phase.IDLE)

    async def install_by_hand(self, machine: Machine, hostname: str = "pve", **more: Any) -> Json:
        """Returns `manual_install` for a request, when the new system runs."""
        login = {"address": more.get("ip", machine.ip), "password": "typed-in-the-installer"}
        await machine.install_by_hand(hostname, login["password"], **more)
        self.nursery.start_soon(machine.run_until_off)
        with trio.fail_after(TIMEOUT):
            await machine.wait_phase(Phase.IDLE)
        return await self.with_fingerprint(login)

    async def with_fingerprint(self, manual_install: Json) -> Json:
        found = await self.call(
            "POST", "/api/fresh-system/fingerprint", {"address": manual_install["address"]}
        )
        return {**manual_install, "fingerprint": found["fingerprint"]}

    async def power_off(self, machine: Machine) -> None:
        """Returns when all its processes have ended."""
        machine.power_off()
        with trio.fail_after(TIMEOUT):
            await machine.wait_phase(Phase.OFF)

    # --- the cluster ---

    def set_faults(self, **faults: object) -> None:
        with self.cluster.edit() as state:
            for name, value in faults.items():
                assert hasattr(state.faults, name), name
                setattr(state.faults, name, value)

    async def more_nodes(self, count: int) -> None:
        """Add `pve2` and so on until there are `count`. Returns when their APIs and SSH servers respond."""
        for number in range(1, count + 1):
            name = f"pve{number}"
            if name not in self.nodes:
                if name not in self.cluster.read().nodes:
                    self.cluster.add_cluster_node(name, node_ip(number), root_password=CLUSTER_PASSWORD)
                await self.node_up(name)

    async def node_up(self, name: str) -> None:
        """Returns when its API and SSH server respond. After it missed a change, it stays offline."""
        node = self.nodes.setdefault(
            name, ClusterNode(cluster=self.cluster, name=name, ssh_port=self.lab.ports.ssh, say=print)
        )
        with trio.fail_after(TIMEOUT):
            await self.nursery.start(node.run_until_off)

    async def node_down(self, name: str) -> None:
        await self.nodes[name].power_off()

    def node_states(self) -> dict[str, bool]:
        """The nodes of the cluster, and whether each is online."""
        return {name: node.online for name, node in self.cluster.read().nodes.items()}

    async def whole_rebuild(self, machine: Machine) -> tuple[Json, Json]:
        """Register and rebuild `machine`. Returns the host and the finished operation."""
        host = await self.register(machine)
        operation = await self.rebuild(host)
        self.power_on(machine)
        over = await self.until_over(operation)
        return await self.host(host), over


@cache
def https_certificate() -> bytes:
    with TemporaryDirectory() as state:
        return own_certificate(Path(state), "127.0.0.1").read_bytes()


def share_certificate(state: Path) -> None:
    """All daemons use the same one, because creating it takes much of their start time."""
    with open(state / FILE_NAME, "xb", opener=partial(os.open, mode=0o600)) as file:
        file.write(https_certificate())


@asynccontextmanager
async def open_world(
    directory: Path, *, nodes: int = 1, trusted: bool = False, release: str = ""
) -> AsyncIterator[World]:
    """The cluster and the proxy run. The test configures and starts the daemon.

    If `trusted`, the daemon has an API token and an SSH key for the cluster in addition to the password.
    `release` is that of its installer image.
    """
    proxy = DaemonProxy(daemon_port=free_port())
    lab = prepare(directory, port=proxy.daemon_port, nodes=nodes, specs=(), trusted=trusted, own_images=True)
    if release:
        lab.iso.write_bytes(installer_iso(release))
    cluster = Cluster.open(lab.cluster_dir)
    client = httpx.AsyncClient(
        base_url=lab.public_url,
        headers={"Authorization": f"Bearer {TOKEN}"},
        trust_env=False,
        verify=False,  # loading the authorities takes longer than a request
        timeout=TIMEOUT,
        event_hooks={"request": [network_delay]},
    )
    share_certificate(lab.directory / "state")
    async with client, trio.open_nursery() as nursery:
        await nursery.start(serve_files, lab.directory / "files", lab.ports.files)
        port = await nursery.start(proxy.serve, proxy.daemon_port)
        image_port = await nursery.start(proxy.serve, lab.ports.images)
        world = World(lab, cluster, proxy, client, nursery, directory / "provd.log")
        with open_store(world.database) as store:
            await import_live_image(lab, store)

        def through_the_proxy(document: Json) -> None:
            document["server"]["public_url"] = f"http://127.0.0.1:{port}"
            document["server"]["image_url"] = f"http://127.0.0.1:{image_port}"

        world.configure(through_the_proxy)
        # Otherwise a test would get snapshots or not, depending on how long it takes.
        world.configure(lambda document: document["proxmox"].update(snapshots=False))
        await world.more_nodes(nodes)
        if simulation := SIMULATOR.get():
            simulation.observers[cluster.directory] = world.judge
        try:
            yield world
            violations = await world.verdict() if simulation else world.expected_violations
            if [violation.partition(":")[0] for violation in violations] != world.expected_violations:
                raise AssertionError("\n".join(violations) or f"expected {world.expected_violations}")
        finally:
            if simulation:
                simulation.note_waits()
                del simulation.observers[cluster.directory]
                print(*world.judge.verdict(), sep="\n")
            for machine in world.machines:
                machine.power_off()
            if world.daemon is not None and world.daemon.poll() is None:
                world.daemon.kill()
                with trio.move_on_after(TIMEOUT, shield=True):
                    await world.daemon.wait()
            print(world.log.read_text() if world.log.exists() else "the daemon was not started")
            nursery.cancel_scope.cancel()
