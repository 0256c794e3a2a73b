"""What a new node is compared in, through the API and on the node itself."""

from functools import partial

import pytest

from provd.domain.errors import ClusterFailed
from provd.proxmox.read.node.settings import get_with_pvesh, read_node_settings


async def test_the_api_and_pvesh_report_the_same_settings(pve):
    node = pve.nodes[1]
    settings = await read_node_settings(pve.api.get, node.name)
    assert settings == await read_node_settings(partial(get_with_pvesh, node.run), node.name)
    assert settings.repository in ("enterprise", "no-subscription")
    assert settings.timezone
    assert "vmbr0" in settings.bridges


async def test_a_node_that_does_not_exist_has_no_settings(pve):
    with pytest.raises(ClusterFailed):
        await read_node_settings(pve.api.get, "nobody")
