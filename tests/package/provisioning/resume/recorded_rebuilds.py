"""Recorded rebuilds, and the cluster that provd compares them with."""

from unittest.mock import AsyncMock, MagicMock

import pytest
from attrs import evolve

from package.web.page_lab import host_in, register
from provd.domain.cluster.cluster import Cluster, Node
from provd.domain.cluster.config_backup import NodeFacts
from provd.domain.lifecycle import State
from provd.domain.operations import Departure, OperationOptions
from provd.domain.steps import StepRow
from provd.operations.context import Context
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.node.node_machines import NodeMachines
from provd.store import operations, steps
from provd.store.cluster import departures
from provd.store.database import now
from provd.store.host_os import config_backup

NODE = Node(name="pve1", nodeid=1, online=True)
ONLINE = Cluster(
    name="lab", version=1, quorate=True, nodes=(NODE, evolve(NODE, name="pve2"), evolve(NODE, name="pve3"))
)
OFFLINE = ONLINE.with_off(["pve1"])
UNLISTED = ONLINE.without_node("pve1")


@pytest.fixture
def admin(monkeypatch):
    admin = AsyncMock()
    admin.is_reinstalled.return_value = False
    admin.cluster.return_value = ONLINE
    for name in ("cluster", "guests", "is_reinstalled"):
        monkeypatch.setattr(ClusterAdmin, name, getattr(admin, name))
    monkeypatch.setattr(NodeMachines, "learn", AsyncMock())
    return admin


async def recorded(parts, kind, stage, *, keep_entry=False):
    host = await register(parts, "pve1")

    def write(db):
        operation = operations.open_(db, host, kind, "a test", now())
        if stage is not None:
            departure = Departure.of(NODE, OperationOptions(keep_entry=keep_entry))
            departures.put(db, operation.id, evolve(departure, stage=stage))
        return operation

    return await parts.store.write(write)


@pytest.fixture
async def about_to_join(parts, monkeypatch):
    """The record in the copy that precedes the join."""
    await host_in(parts, State.JOINING)
    [operation] = parts.store.read(operations.active)
    first = StepRow(name="join", title="", phase="", started_at=now())
    rows = [first, evolve(first, name="remove_key", started_at=None)]

    def write(db):
        steps.put(db, operation.id, rows)
        db.execute("UPDATE hosts SET ip = '127.0.0.1'")
        saved = config_backup.add(db, operation.host_id, operation.id, NodeFacts(), now())
        config_backup.pin(db, operation.host_id, saved)

    await parts.store.write(write)
    monkeypatch.setattr(Context, "ssh", MagicMock())
    return parts.sequencer.services.context(operation)
