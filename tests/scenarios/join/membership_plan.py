"""Plans of what happens to a cluster (rebuilds, faults, power cuts), and the code that runs them.

A plan is a value, so that Hypothesis can shrink and print it. `Play` simulates an operator: it runs the steps
of the plan, switches machines on and off when provd asks for it, records what it did, and repairs everything
at the end.
"""

import sqlite3
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

import httpx
import trio
from attrs import define, field, frozen

from deploy.lab.cluster import services
from deploy.lab.cluster.node.machine import Machine as PveRoot
from deploy.lab.cluster.state import Guest
from deploy.lab.machine.data_disks import Kind, write_data
from deploy.lab.machine.hardware import Disk, gpu_node
from deploy.lab.machine.machine import Machine, Phase
from deploy.lab.runtime import true_time
from provd.domain.activity import Event
from provd.domain.operations import Kind as OperationKind
from provd.store import database
from support.daemon.world import Json, World
from support.timeouts import TIMEOUT

GLANCE = 0.1
QUIET = 12.0
"""Seconds without activity after which an operation is cancelled, because it waits for an operator."""

KINDS: tuple[dict[str, Any], ...] = (
    {"type": "lxc"},
    {"config": {"hostpci0": "mapping=gpu"}},
    {"type": "lxc", "shuts_down": False},
)
"""Guests that cannot migrate live."""

AT_REST = (Phase.OFF, Phase.IDLE, Phase.INSTALLER_SHELL)

JOIN_FAULTS: dict[str, dict[str, object]] = {
    "none": {},
    "corosync": {"corosync_fails": True},
    "udp": {"udp_blocked": True},
    "invalid": {"addnode_errors": {"link0": "is wrong"}},
}
HEALTHY: dict[str, object] = {"corosync_fails": False, "udp_blocked": False, "addnode_errors": {}}

# --- plans --------------------------------------------------------------------------------------------


@frozen
class Rebuild:
    """Of a machine, by its number modulo the number of machines."""

    machine: int
    keep_entry: bool = False
    force: bool = False
    restart: bool = True
    """Whether guests that cannot migrate live may restart."""


@frozen
class Renew:
    """All nodes that are machines, one after the other."""

    restart: bool = True


@frozen
class Cancel:
    machine: int


@frozen
class Rejoin:
    machine: int


@frozen
class Decommission:
    machine: int


@frozen
class CutPower:
    machine: int


@frozen
class PowerOn:
    machine: int


@frozen
class Down:
    """Stops a node without a machine."""

    cluster_node: int


@frozen
class Up:
    cluster_node: int


@frozen
class KillDaemon:
    pass


@frozen
class LockBusy:
    on: bool


@frozen
class JoinFault:
    name: str


@frozen
class Listen:
    """Wait for this number of activity rows, or 4 s."""

    rows: int


Step = (
    Rebuild
    | Renew
    | Cancel
    | Rejoin
    | Decommission
    | CutPower
    | PowerOn
    | Down
    | Up
    | KillDaemon
    | LockBusy
    | JoinFault
    | Listen
)


@frozen
class Plan:
    nodes: int
    """The number of nodes without a machine."""
    node_machines: int
    """The number of machines that are nodes at the start."""
    newcomers: int
    """The number of machines that are not nodes yet."""
    trusted: bool
    """Whether provd has an SSH key to the cluster. Then each node has guests, which provd migrates."""
    steps: tuple[Step, ...]
    ceph: bool = False
    """Whether the node machines have OSDs. Then each rebuild needs `force`."""


# --- playing them -------------------------------------------------------------------------------------


@frozen
class PowerEvent:
    """The plan switched a node off at some time between `begun` and `over`."""

    node: str
    begun: float  # Unix time
    over: float


@define(eq=False)
class Play:
    world: World
    plan: Plan
    machines: list[Machine] = field(factory=list)
    hosts: list[Json] = field(factory=list)
    cut: set[str] = field(factory=set)
    """Nodes that the plan has switched off."""
    events: list[PowerEvent] = field(factory=list)
    accepted: dict[str, int] = field(factory=dict)
    """The number of accepted rebuilds by node."""
    forced: set[str] = field(factory=set)
    """Nodes whose guests may be lost."""
    homes: dict[int, str] = field(factory=dict)
    """The nodes of the guests at the start."""
    may_restart: set[str] = field(factory=set)
    """Nodes whose guests may restart to move."""
    data: dict[tuple[str, str], bytes] = field(factory=dict)
    """The contents of the data disks, by host and disk."""
    obeyed: set[int] = field(factory=set)
    """Operations whose machine was restarted because provd waits for its boot."""
    daemon: trio.Lock = field(factory=trio.Lock)
    """Held while the daemon is stopped."""
    db: sqlite3.Connection = field(init=False)
    """The daemon's database. It is read so often that connecting each time would take a quarter of the CPU
    time."""

    async def run(self) -> None:
        await self._prepare()
        with closing(sqlite3.connect(self.world.database)) as self.db:
            async with trio.open_nursery() as nursery:
                nursery.start_soon(self._obey)
                for step in self.plan.steps:
                    print(f"--- {step}")
                    await self._play(step)
                    self.observe()
                print("--- mended")
                await self._mend()
                await self._settle()
                nursery.cancel_scope.cancel()
            self.observe()

    async def _prepare(self) -> None:
        world = self.world
        plan = self.plan
        world.configure(lambda document: document.update(deadlines={"joining": "8s"}))
        world.before = _give_sqlite_the_clock
        await world.start()
        _log_turns(world)
        first = plan.nodes + 1
        for number in range(first, first + plan.node_machines):
            machine = world.node_machine(number, disks=_disks(number))
            self.machines.append(machine)
            self._fill_disks(f"pve{number}", machine, osd=plan.ceph)
            self.hosts.append(await world.register_node(machine))
            await world.power_on_node(machine)
        for number in range(first + plan.node_machines, first + plan.node_machines + plan.newcomers):
            self.machines.append(world.machine(number, disks=_disks(number)))
            self.hosts.append(await world.register(self.machines[-1]))
            self._fill_disks(self.hosts[-1]["hostname"], self.machines[-1], osd=False)
        assert all(world.node_states().values())
        if plan.trusted:
            with world.cluster.edit() as state:
                state.mappings["gpu"] = list(state.nodes)
                state.guests += [
                    Guest(vmid=100 + number, node=name) for number, name in enumerate(state.nodes)
                ]
                for number, kind in enumerate(KINDS[: plan.node_machines]):
                    state.guests.append(Guest(vmid=200 + number, node=self.hosts[number]["hostname"], **kind))
                self.homes = {guest.vmid: guest.node for guest in state.guests}
        if plan.ceph:
            (world.cluster.pve / "ceph.conf").touch()
            with world.cluster.edit() as state:
                state.ceph_nodes = [host["hostname"] for host in self.hosts[: plan.node_machines]]
        world.begun = len(world.cluster.history()) - 1

    def _fill_disks(self, name: str, machine: Machine, *, osd: bool) -> None:
        self.data[name, "sda"] = write_data(machine, "sda", Kind.ZFS, "tank")
        kind, volume_group = (Kind.OSD, f"ceph-{name[3:]}") if osd else (Kind.LVM, "data")
        self.data[name, "sdb"] = write_data(machine, "sdb", kind, volume_group)

    # --- the plan's steps ---

    async def _play(self, step: Step) -> None:
        world = self.world
        match step:
            case Rebuild(machine=number, keep_entry=keep_entry, force=force, restart=restart):
                host = self._host(number)
                name = host["hostname"]
                force = force or (self.plan.ceph and restart)
                body = {"keep_entry": keep_entry, "drain": self.plan.trusted, "restart_guests": restart}
                body |= {"force": name} if force else {}
                if await self._ask("POST", f"/api/hosts/{host['id']}/rebuild", body):
                    self.accepted[name] = self.accepted.get(name, 0) + 1
                    self.forced |= {name} if force else set()
                    self.may_restart |= {name} if restart else set()
            case Renew(restart=restart):
                if await self._ask("POST", ROLLOUT, {"restart_guests": restart}):
                    for name in [host["hostname"] for host in (await self._rollout())["hosts"]]:
                        self.accepted[name] = self.accepted.get(name, 0) + 1
                        self.may_restart |= {name} if restart else set()
            case Rejoin(machine=number):
                await self._ask("POST", f"/api/hosts/{self._host(number)['id']}/rejoin")
            case Decommission(machine=number):
                await self._ask("DELETE", f"/api/hosts/{self._host(number)['id']}?cluster=remove")
            case Cancel(machine=number):
                host_id = self._host(number)["id"]
                for (operation,) in self._rows(f"{ACTIVE} AND host_id = {host_id}"):
                    await self._ask("POST", f"/api/operations/{operation}/cancel")
            case CutPower(machine=number):
                await self._cut(self._machine(number), self._host(number)["hostname"])
            case PowerOn(machine=number):
                self.cut.discard(self._host(number)["hostname"])
                await self._switch_on(self._machine(number))
            case Down(member=number):
                name = f"pve{number % self.plan.nodes + 1}"
                if name not in self.cut:
                    begun = true_time()
                    await world.node_down(name)
                    self.events.append(PowerEvent(name, begun, true_time()))
                    self.cut.add(name)
            case Up(member=number):
                await self._bring_up(f"pve{number % self.plan.nodes + 1}")
            case KillDaemon():
                async with self.daemon:
                    await world.restart_killed()
            case LockBusy(on=on):
                with world.cluster.edit() as state:
                    state.faults.lock_busy = on
            case JoinFault(name=name):
                with world.cluster.edit() as state:
                    for fault, value in (HEALTHY | JOIN_FAULTS[name]).items():
                        setattr(state.faults, fault, value)
            case Listen(rows=rows):
                await self._listen(rows)

    def _machine(self, number: int) -> Machine:
        return self.machines[number % len(self.machines)]

    def _host(self, number: int) -> Json:
        return self.hosts[number % len(self.hosts)]

    async def _ask(self, method: str, path: str, body: object = None) -> bool:
        """Whether provd accepts the request. If not, it must give a reason."""
        response = await self.world.client.request(method, path, json=body)
        if response.status_code in (200, 202, 204):
            return True
        print(f"    refused: {response.status_code} {response.text}")
        assert response.status_code in (404, 409, 502), response.text
        assert response.json()["detail"], response.text
        return False

    async def _rollout(self) -> Json:
        found: Json = (await self.world.call("GET", ROLLOUT))["renewal"] or {"hosts": [], "ended_at": "never"}
        return found

    async def _listen(self, rows: int) -> None:
        goal = self._said() + rows
        with trio.move_on_after(4):
            while self._said() < goal:
                await trio.sleep(GLANCE / 4)

    def _rows(self, query: str) -> list[tuple[Any, ...]]:
        return self.db.execute(query).fetchall()

    def _said(self) -> int:
        return int(self._rows("SELECT coalesce(max(id), 0) FROM activity")[0][0])

    # --- power ---

    async def _cut(self, machine: Machine, name: str) -> None:
        begun = true_time()
        machine.power_off()
        with trio.fail_after(TIMEOUT):
            await machine.wait_phase(Phase.OFF)
        self.events.append(PowerEvent(name, begun, true_time()))
        self.cut.add(name)

    async def _switch_on(self, machine: Machine) -> None:
        if machine.phase is Phase.OFF:
            self.world.power_on(machine)
            with trio.fail_after(TIMEOUT):
                await machine.wait_phase(Phase.FIRMWARE)

    async def _bring_up(self, name: str) -> None:
        if name in self.cut:
            self._repair(name)
            await self.world.node_up(name)
            self.cut.discard(name)

    def _repair(self, name: str) -> None:
        """Give a node that missed a change the current corosync.conf, as an operator would."""
        node = self.world.cluster.read().nodes.get(name)
        if node is None or node.online or node.root is None:
            return
        root = PveRoot(Path(node.root))
        if root.path("/etc/corosync/authkey").exists() and root.read().hostname == name:
            self.world.cluster.repair_configuration(name)
            if root.read().failed_units:
                services.start_corosync(root)

    async def _obey(self) -> None:
        """Do what provd asks for, and check the cluster, until cancelled."""
        while True:
            for machine, host in zip(self.machines, self.hosts, strict=True):
                async with self.daemon:
                    with suppress(httpx.HTTPError):
                        await self._obey_for(machine, host)
            self.observe()
            await trio.sleep(GLANCE)

    async def _obey_for(self, machine: Machine, host: Json) -> None:
        if host["hostname"] in self.cut or machine.phase not in (Phase.OFF, Phase.IDLE):
            return
        active = self._rows(
            "SELECT operations.id, kind, hosts.state FROM operations JOIN hosts ON hosts.id = host_id"
            f" WHERE outcome IS NULL AND host_id = {host['id']}"
        )
        for operation, kind, state in active:
            if machine.phase is Phase.OFF:
                if state == "pxe_ready":
                    await self._switch_on(machine)
                continue
            events = {
                event
                for (event,) in self._rows(f"SELECT event FROM activity WHERE operation_id = {operation}")
            }
            if kind == OperationKind.DECOMMISSION and Event.HOST_POWER_OFF_NEEDED in events:
                await self.world.power_off(machine)
            # provd reports the wake-up when it could not restart the machine itself.
            elif state == "pxe_ready" and Event.HOST_POWER in events and operation not in self.obeyed:
                self.obeyed.add(operation)
                await self.world.power_off(machine)
                await self._switch_on(machine)

    # --- the end ---

    async def _mend(self) -> None:
        with self.world.cluster.edit() as state:
            state.faults.lock_busy = False
            for fault, value in HEALTHY.items():
                setattr(state.faults, fault, value)
        for name in sorted(self.cut & set(self.world.nodes)):
            await self._bring_up(name)
        for machine, host in zip(self.machines, self.hosts, strict=True):
            if host["hostname"] in self.cut:
                self._repair(host["hostname"])
                self.cut.discard(host["hostname"])
                await self._switch_on(machine)

    async def _settle(self) -> None:
        """Wait until no operation is active. Cancels operations that make no progress."""
        seen = self._said()
        since = trio.current_time()
        with trio.fail_after(2 * TIMEOUT):
            while (active := self._rows(ACTIVE)) or not (rollout := await self._rollout())["ended_at"]:
                await trio.sleep(GLANCE)
                if not active and rollout["paused"]:
                    await self._ask("DELETE", ROLLOUT)
                for name in self.world.cluster.read().nodes:
                    self._repair(name)
                if self._said() != seen:
                    seen = self._said()
                    since = trio.current_time()
                elif trio.current_time() - since > QUIET:
                    print(f"--- cancelled without progress: {active}")
                    for (operation,) in active:
                        await self._ask("POST", f"/api/operations/{operation}/cancel")
            while any(machine.phase not in AT_REST for machine in self.machines):
                await trio.sleep(GLANCE)
            for name in self.world.cluster.read().nodes:
                self._repair(name)
        with trio.move_on_after(QUIET):  # a node restarts its guest also if the operation was cancelled
            while any(guest.status == "stopped" for guest in self.world.cluster.read().guests):
                await trio.sleep(GLANCE)

    # --- rules for every moment ---

    def observe(self) -> None:
        """The cluster has no temporary key, and no two nodes with the same ID or address."""
        keys = {line.split()[1] for (line,) in self._rows(PUBLIC_KEYS)}
        leaked = [line for line in self.world.cluster.authorized_keys() if keys & set(line.split())]
        assert not leaked, f"root of every node: {leaked}"
        nodes = self.world.cluster.read().nodes.values()
        assert len({node.nodeid for node in nodes}) == len(nodes), nodes
        addresses = [address for node in nodes for address in node.links.values()]
        assert len(set(addresses)) == len(addresses), addresses


def _disks(number: int) -> tuple[Disk, ...]:
    """One for the system, and two for data."""
    return gpu_node(f"02:00:00:00:02:{number:02x}", "127.0.0.1").disks


ROLLOUT = "/api/cluster/renewal"
ACTIVE = "SELECT id FROM operations WHERE outcome IS NULL"
PUBLIC_KEYS = "SELECT public_key FROM operations WHERE public_key IS NOT NULL"


# --- the membership lock --------------------------------------------------------------------------------


@frozen
class Turn:
    operation: int
    hostname: str
    begun: float  # Unix time
    over: float


def _give_sqlite_the_clock(patch) -> None:
    def connect(path, plain=database.connect):
        db = plain(path)
        db.create_function("true_time", 0, true_time)
        db.execute("PRAGMA trusted_schema = ON")
        return db

    patch.setattr(database, "connect", connect)


def _log_turns(world: World) -> None:
    """Let triggers in the daemon's database record who holds the membership lock."""
    with closing(sqlite3.connect(world.database, timeout=10)) as db:
        db.executescript(
            """
            CREATE TABLE seen_turns (operation_id INTEGER, at REAL, begins INTEGER);
            CREATE TRIGGER turn_begins AFTER INSERT ON locks WHEN NEW.name = 'cluster'
            BEGIN INSERT INTO seen_turns VALUES (NEW.operation_id, true_time(), 1); END;
            CREATE TRIGGER turn_ends AFTER DELETE ON locks WHEN OLD.name = 'cluster'
            BEGIN INSERT INTO seen_turns VALUES (OLD.operation_id, true_time(), 0); END;
            """
        )


def turns(world: World) -> list[Turn]:
    rows: list[tuple[Any, ...]] = world.rows(
        "SELECT operation_id, hostname, seen_turns.at, begins"
        " FROM seen_turns JOIN operations ON id = operation_id ORDER BY seen_turns.rowid"
    )
    found: list[Turn] = []
    for begin, end in zip(rows[::2], rows[1::2], strict=True):
        assert begin[0] == end[0], rows
        assert begin[3] == 1, rows
        assert end[3] == 0, rows
        found.append(Turn(begin[0], begin[1], begin[2], end[2]))
    return found
