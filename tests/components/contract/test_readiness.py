"""What provd reads to tell whether a node is ready for guests."""

from functools import partial
from ipaddress import ip_address

import pytest

from provd.domain.errors import ClusterFailed
from provd.proxmox.read.cluster import traffic
from provd.proxmox.read.paths import read_paths


async def get_on(node, path):
    return (await read_paths(node.run, [path])).data(path)


async def test_the_api_and_the_node_report_the_same_networks(pve):
    by_api = await traffic.read_traffic_networks(pve.api.get)
    assert by_api == await traffic.read_traffic_networks(partial(get_on, pve.nodes[1]))


async def test_a_node_lists_its_address(pve):
    node = pve.nodes[1]
    assert ip_address(node.address) in await traffic.read_addresses(node.run)


async def test_a_healthy_node_can_use_its_storages(pve):
    node = pve.nodes[1]
    get = partial(get_on, node)
    assert await traffic.read_inactive_storages(get, node.name) == []
    assert node.name in (await traffic.read_storage_users(get))["local"]


async def test_a_failed_reply_is_no_empty_list(pve):
    node = pve.nodes[1]
    with pytest.raises(ClusterFailed):
        await traffic.read_inactive_storages(partial(get_on, node), "nobody")
