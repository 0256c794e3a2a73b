"""When the profile of a running node is applied, and how much of it."""

from collections.abc import AsyncIterator, Collection
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
from attrs import define, evolve

from package.web.page_lab import config_in, host_in
from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.ok_to_stop.reader import StopFactsReader
from provd.config.provisioning import load_config
from provd.domain.cluster.cluster import Cluster, HaService, Node
from provd.domain.errors import ClusterFailed, DeadlinePassed, SshFailed
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.provisioning.rebuild.steps import set_up
from provd.store import operations
from provd.system.ssh.ssh_client import Completed
from provd.wiring import open_parts


@define
class ClusterNode:
    """pve1 of a cluster, in place of `ClusterAdmin`."""

    nodes: int = 3
    services: Collection[str] = ()
    answers: bool = True
    in_maintenance: Collection[str] = ()

    async def cluster(self, password: None) -> Cluster:
        names = [f"pve{number + 1}" for number in range(self.nodes)]
        nodes = tuple(Node(name=name, nodeid=place, online=True) for place, name in enumerate(names, start=1))
        return Cluster(name="lab", version=2, quorate=True, nodes=nodes)

    async def services_on(self, node: str, password: None) -> list[HaService]:
        if self.nodes == 1:
            raise ClusterFailed("no other node to ask")
        return [HaService(sid=service, node=node, state="started") for service in self.services]

    @asynccontextmanager
    async def open_node(self, name: str) -> AsyncIterator[ClusterNode]:
        if not self.answers:
            raise SshFailed("no route to host")
        yield self

    async def run(self, command: str, stdin: bytes = b"") -> Completed:
        return Completed(0, "", "")


class KnownMaintenance(Gate):
    async def may_be_off(self, context):
        return frozenset(self.reader.admin.in_maintenance)


async def apply(directory: Path, node: ClusterNode) -> bool:
    """Whether the network is left alone."""
    config = load_config(config_in(directory), {"STATE_DIRECTORY": str(directory / "state")})
    async with open_parts(config, {}) as parts:
        host = await host_in(parts, State.READY)
        operation = await parts.app_state.change(
            lambda change: operations.open_(change.db, host, Kind.PROFILE, "a test", change.at)
        )
        gate = KnownMaintenance(None, StopFactsReader(node), None)
        services = evolve(parts.sequencer.services, admin=node)
        services.by_class.update(parts.sequencer.services.by_class | {Gate: gate})
        context = services.context(operation)
        await set_up.LOG_IN.do(context)
        return await set_up.cluster_needs_network(context)


@pytest.mark.parametrize(
    ("cluster_node", "kept"),
    [
        (ClusterNode(), False),
        (ClusterNode(nodes=1), False),
        (ClusterNode(nodes=2), True),
        (ClusterNode(services=["vm:100"]), True),
        (ClusterNode(in_maintenance=["pve2"]), True),
    ],
    ids=["spare votes", "the only node", "no spare votes", "HA services", "a node in maintenance"],
)
async def test_a_network_cannot_cost_the_quorum(
    tmp_path: Path, cluster_node: ClusterNode, *, kept: bool
) -> None:
    """HA would reset the node, or all others."""
    assert await apply(tmp_path, cluster_node) == kept


async def test_fails_if_the_node_does_not_answer(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Before the first step, each of which has its own time limit."""
    monkeypatch.setattr(set_up, "ANSWER_SECONDS", 0.01)
    with pytest.RaisesGroup(DeadlinePassed, flatten_subgroups=True):
        await apply(tmp_path, ClusterNode(answers=False))
