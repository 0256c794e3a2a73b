"""Operators report that a failed host works."""

from collections.abc import AsyncIterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from attrs import evolve

from provd.domain.activity import Event
from provd.domain.cluster.cluster import Cluster, Node
from provd.domain.errors import ClusterFailed, Conflict
from provd.domain.hosts import HostId, Mac
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.recovery.repair.mark_ready import ReadyMarker
from provd.store import activity
from provd.wiring import open_parts
from support.example_config import example_config


@pytest.fixture
async def parts(tmp_path: Path) -> AsyncIterator[Parts]:
    types = "server_types: {nuc: {display_name: NUC, boot_disk: /dev/sda, hostname_prefix: nuc}}"
    async with open_parts(example_config(tmp_path, server_types=types), {}) as parts:
        yield parts


async def cancelled_host(parts: Parts) -> HostId:
    host = await parts.provisioning.registry.register(
        HostDefinition(mac=Mac("02:00:00:00:00:01"), server_type="nuc"), "a test"
    )
    operation = await parts.operations.start(host.id, Kind.REBUILD, "a test")
    await parts.operations.cancel(operation.id, "a test")
    return host.id


def marker(parts: Parts, *, online: bool | None) -> ReadyMarker:
    """With a cluster in which nuc1 is online or not; None: no node responds."""

    async def survey() -> Any:
        if online is None:
            raise ClusterFailed("nobody responds")
        node = Node(name="nuc1", nodeid=1, online=online)
        return SimpleNamespace(cluster=Cluster(name="lab", version=1, quorate=True, nodes=(node,)))

    return evolve(parts.recovery.ready_marker, survey=survey)


@pytest.mark.parametrize(
    ("online", "said"), [(True, "it is online in the cluster"), (None, "nobody responds")]
)
async def test_a_host_is_ready_again(parts: Parts, online: bool | None, said: str) -> None:
    """The history has the user, and whether provd has checked it."""
    host_id = await cancelled_host(parts)
    host = await marker(parts, online=online).mark(host_id, "anna")
    assert host.state is State.READY
    [line] = [
        line
        for line in parts.store.read(lambda db: activity.latest(db, 10))
        if line.event == Event.HOST_MARKED_READY
    ]
    assert "anna" in line.message
    assert said in line.message
    with pytest.raises(Conflict):
        await marker(parts, online=online).mark(host_id, "anna")


async def test_a_host_that_is_offline_stays_failed(parts: Parts) -> None:
    host_id = await cancelled_host(parts)
    with pytest.raises(Conflict, match="not online"):
        await marker(parts, online=False).mark(host_id, "anna")
    assert parts.app_state.host(host_id).state is State.FAILED
