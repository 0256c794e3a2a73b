"""What a new node is compared in, through the API and on the node itself."""

import pytest

from provd.domain.errors import ClusterFailed
from provd.proxmox.read.node.settings import read_node_settings, read_own_settings


async def test_the_api_and_the_node_report_the_same_settings(pve):
    node = pve.nodes[1]
    settings = await read_node_settings(pve.api.get, node.name)
    assert settings == await read_own_settings(node.run, node.name)
    assert settings.repository in ("enterprise", "no-subscription")
    assert settings.timezone
    assert "vmbr0" in settings.bridges


async def test_a_node_that_does_not_exist_has_no_settings(pve):
    with pytest.raises(ClusterFailed):
        await read_node_settings(pve.api.get, "nobody")
