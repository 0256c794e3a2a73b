"""A new node gets the SDN networks of its cluster."""

import pytest

from package.operations.step_lab import context_on
from provd.domain.errors import Incomplete
from provd.provisioning.rebuild.steps.restore import SDN
from support.fake_root import FakeRoot


@pytest.fixture
def node(tmp_path):
    node = FakeRoot(tmp_path / "node")
    node.program("hostname", "echo pve1")
    node.put(
        "etc/pve/sdn/.running-config",
        '{"vnets":{"ids":{"dmz":{"zone":"lab"}}},"zones":{"ids":{"lab":{"type":"vlan"}}}}',
    )
    return node


async def test_it_reloads_only_the_network_of_this_node(parts, node):
    node.program("pvesh", "mkdir -p etc/network/interfaces.d && touch etc/network/interfaces.d/sdn")
    await SDN.do(await context_on(parts, node))
    assert node.calls() == ["hostname ", "pvesh set /nodes/pve1/network"]


@pytest.mark.parametrize("pvesh", ["exit 1", "exit 0"])
async def test_without_the_generated_file_it_is_incomplete(parts, node, pvesh):
    node.program("pvesh", pvesh)
    with pytest.raises(Incomplete, match="SDN"):
        await SDN.do(await context_on(parts, node))
