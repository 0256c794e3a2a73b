"""What can go wrong in a cluster of three while pve3 is to go away, and what each kind of operation does.

A trouble is a context manager. It lasts as long as its block.
"""

import sqlite3
from collections.abc import Callable
from contextlib import asynccontextmanager, closing, contextmanager
from copy import deepcopy

from attrs import evolve, frozen

from deploy.lab.cluster.commands import qdevice
from deploy.lab.cluster.state import Guest, HaResource, HaRule, ReplicationJob, Storage, Task
from provd.cluster.ok_to_stop import ceph, guests, protected_volumes, quorum, replication, storage, tasks
from provd.domain.cluster.cluster import Node
from provd.domain.errors import Reason
from provd.domain.operations import Departure, Kind, OperationOptions, Outcome, Stage
from provd.store import hosts, operations
from provd.store.cluster import departures
from provd.store.database import now
from support.timeouts import TIMEOUT

KINDS = ("rebuild", "removal", "update", "maintenance")
REFUSED = "refused"
WAITS = "waits"
WARNS = "warns"
GOES_ON = "goes on"
CANNOT_BE = "cannot be"


@frozen
class Trouble:
    condition: Callable | None
    """None: only one kind of operation looks for it."""
    lasts: Callable
    words: str
    """A pattern for what provd says about it."""
    at_start: tuple[str, ...]
    """For each of `KINDS`."""
    at_last_look: tuple[str, ...]


@contextmanager
def adding(lab, **more):
    """Adds items to lists of the cluster's state."""
    with lab.world.cluster.edit() as state:
        for name, items in deepcopy(more).items():
            getattr(state, name).extend(items)
    yield
    with lab.world.cluster.edit() as state:
        for name, items in more.items():
            setattr(state, name, [item for item in getattr(state, name) if item not in items])


def added(**more):
    @asynccontextmanager
    async def lasts(lab):
        with adding(lab, **more):
            yield

    return lasts


@asynccontextmanager
async def node_offline(lab):
    await lab.world.power_off(lab.two)
    yield
    await lab.world.power_on_node(lab.two)


@asynccontextmanager
async def node_in_maintenance(lab):
    async def run(method):
        started = await lab.world.call(method, f"/api/hosts/{lab.other['id']}/maintenance", expect=202)
        assert (await lab.world.until_over(started))["outcome"] == "done"

    await run("POST")
    yield
    await run("DELETE")


@asynccontextmanager
async def node_being_changed(lab):
    """Another rebuild has passed the gate."""
    with closing(sqlite3.connect(lab.world.database, timeout=TIMEOUT)) as db:
        db.row_factory = sqlite3.Row
        with db:
            operation = operations.open_(db, hosts.get(db, lab.other["id"]), Kind.REBUILD, "a test", now())
            node = Node(name="pve2", nodeid=2, online=True)
            departures.put(db, operation.id, Departure.of(node, OperationOptions()))
            departures.set_stage(db, operation.id, Stage.RELEASED)
        yield
        with db:
            operations.close(db, operation.id, Outcome.CANCELLED, Reason(), now())


@asynccontextmanager
async def maintenance_unreadable(lab):
    lab.world.set_faults(broken_paths=["/cluster/ha/status/manager_status"])
    yield
    lab.world.set_faults(broken_paths=[])


@asynccontextmanager
async def qdevice_lost(lab):
    qdevice.set_up(lab.world.cluster)
    with lab.world.cluster.edit() as state:
        state.nodes["pve2"].qdevice = False
    yield
    with lab.world.cluster.edit() as state:
        state.qdevice = {}
        state.expected_votes = state.configured_votes


@asynccontextmanager
async def qdevice_disconnected(lab):
    with lab.world.cluster.edit() as state:
        state.qdevice["State"] = "Connect failed"
    yield
    with lab.world.cluster.edit() as state:
        state.qdevice["State"] = "Connected"


@asynccontextmanager
async def ceph_objects(lab):
    configuration = lab.world.cluster.pve / "ceph.conf"
    monitor = lab.three.root / "var/lib/ceph/mon/ceph-pve3"
    with lab.world.cluster.edit() as state:
        state.ceph_objection = "too few monitors"
    monitor.mkdir(parents=True)
    configuration.touch()
    yield
    configuration.unlink()
    monitor.rmdir()


@asynccontextmanager
async def apt_runs(lab):
    (lab.three.root / "run/dpkg-runs").touch()
    yield
    (lab.three.root / "run/dpkg-runs").unlink()


ALL_REFUSED, ALL_WAIT, ALL_GO_ON = ((outcome,) * len(KINDS) for outcome in (REFUSED, WAITS, GOES_ON))
# A maintenance costs no vote until an operator switches the node off.
NO_VOTES = (REFUSED, REFUSED, REFUSED, WARNS), (WAITS, WAITS, WAITS, WARNS)
TANK = Storage(storage="tank", type="nfs", shared=True, options={"server": "127.77.1.3", "export": "/srv"})

TROUBLES = {
    "a node is offline": Trouble(quorum.quorum, node_offline, "pve2 is offline", *NO_VOTES),
    "a node is in HA maintenance": Trouble(
        quorum.quorum, added(ha_maintenance=["pve1"]), "pve1 is in maintenance", *NO_VOTES
    ),
    "a node is in maintenance": Trouble(
        quorum.quorum,
        node_in_maintenance,
        "pve2 is in maintenance",
        NO_VOTES[0],
        (WAITS, WAITS, CANNOT_BE, CANNOT_BE),  # It would wait for its turn.
    ),
    "a node is being changed": Trouble(
        quorum.quorum, node_being_changed, "finished with pve2", (WAITS, WAITS, WAITS, WARNS), NO_VOTES[1]
    ),
    "maintenance cannot be read": Trouble(
        quorum.maintenance,
        maintenance_unreadable,
        "which nodes are in HA maintenance",
        ALL_REFUSED,
        ALL_WAIT,
    ),
    "a node lacks the QDevice": Trouble(
        quorum.qdevice, qdevice_lost, "does not vote for pve2|set up for a cluster with pve3", *NO_VOTES
    ),
    "Ceph objects": Trouble(
        ceph.ceph, ceph_objects, "too few monitors|pve3 runs Ceph", ALL_REFUSED, ALL_WAIT
    ),
    "a guest cannot migrate": Trouble(
        guests.guests,
        added(guests=[Guest(vmid=4711, node="pve3", config={"hostpci0": "0000:01:00"})]),
        "4711",
        ALL_REFUSED,
        ALL_WAIT,
    ),
    "a stopped guest loses nothing": Trouble(
        guests.stopped_guests,
        added(guests=[Guest(vmid=4712, node="pve3", status="stopped", config={"usb0": "mapping=stick"})]),
        "4712",
        (WARNS, REFUSED, WARNS, WARNS),
        (GOES_ON, WAITS, GOES_ON, GOES_ON),
    ),
    "an HA service is bound to it": Trouble(
        guests.ha,
        added(
            ha_resources=[HaResource(sid="vm:300", node="pve3")],
            ha_rules=[
                HaRule(
                    rule="away",
                    nodes=["pve1", "pve2"],
                    resources=["vm:300"],
                    strict=True,
                    affinity="negative",
                )
            ],
        ),
        "binds vm:300|1 HA service",
        ALL_REFUSED,
        ALL_WAIT,
    ),
    "it serves the disk of a guest": Trouble(
        storage.storage,
        added(storages=[TANK], guests=[Guest(vmid=4713, node="pve1", config={"scsi0": "tank:4713/a.raw"})]),
        "tank is on pve3.*4713",
        ALL_REFUSED,
        ALL_WAIT,
    ),
    "it serves backups": Trouble(
        storage.shares,
        added(storages=[evolve(TANK, content="backup")]),
        "storage for backups",
        (REFUSED, GOES_ON, GOES_ON, GOES_ON),
        (WAITS, GOES_ON, GOES_ON, GOES_ON),
    ),
    "a restore runs": Trouble(
        tasks.tasks, added(tasks=[Task(node="pve3", type="qmrestore")]), "qmrestore", ALL_WAIT, ALL_WAIT
    ),
    "other tasks run": Trouble(
        tasks.tasks,
        added(
            tasks=[
                Task(node="pve3", type="vncshell"),
                Task(node="pve3", type="qmclone", ended=True),
                Task(node="pve1", type="qmmove"),
            ]
        ),
        "vncshell|qmclone|qmmove",
        ALL_GO_ON,
        ALL_GO_ON,
    ),
    "it has the only copy of a guest": Trouble(
        replication.replication,
        added(replication=[ReplicationJob(id="9-0", guest=9, source="pve9", target="pve3")]),
        "only copy|9-0",
        (REFUSED, REFUSED, WARNS, WARNS),
        (WAITS, WAITS, GOES_ON, GOES_ON),
    ),
    "it has a protected volume": Trouble(
        protected_volumes.check_protected_volumes,
        added(replication=[ReplicationJob(id="8-0", guest=8, source="pve1", target="pve3", disable=True)]),
        "volumes of guest 8 on pve3",
        (REFUSED, REFUSED, WARNS, WARNS),
        (WAITS, WAITS, GOES_ON, GOES_ON),
    ),
    "apt runs": Trouble(None, apt_runs, "apt is busy", ALL_GO_ON, (GOES_ON, GOES_ON, WAITS, GOES_ON)),
}

DURING_THE_SHUTDOWN = {"three nodes": node_offline, "two nodes and a QDevice": qdevice_disconnected}
"""These take a vote away after the last look, while the node shuts its guests down. It must stay on."""
