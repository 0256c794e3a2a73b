"""The network cards of a node, without an SSH key."""

import pytest

from package.proxmox.read.api_answers import answering
from provd.domain.errors import ClusterFailed
from provd.proxmox.read.node.nics import read_nics, read_nics_in_report

CARD = {"iface": "eno1", "type": "eth", "exists": 1}
NAMED = CARD | {"altnames": ["enp1s0", "enx020000000001"]}
REPORT = """\
2: eno1: <BROADCAST,MULTICAST,SLAVE,UP> mtu 1500 master bond0
    link/ether 02:00:00:00:00:01 brd ff:ff:ff:ff:ff:ff promiscuity 1
3: eno2: <BROADCAST,MULTICAST,SLAVE,UP> mtu 1500 master bond0
    link/ether 02:00:00:00:00:01 brd ff:ff:ff:ff:ff:ff permaddr 02:00:00:00:00:02 promiscuity 1
9: tap100i0: <BROADCAST,MULTICAST,UP> mtu 1500
    link/ether 02:00:00:00:00:09 brd ff:ff:ff:ff:ff:ff
"""


async def macs(network, report):
    node = answering({"/nodes/a/network": network, "/nodes/a/report": report})
    cards = await read_nics(node, "a") or await read_nics_in_report(node, "a")
    return [str(card.mac) for card in cards]


async def test_reads_the_report_unless_all_names_have_an_address():
    assert await macs([NAMED, {"iface": "vmbr0", "type": "bridge"}], None) == ["02:00:00:00:00:01"]
    assert await macs([NAMED, CARD], REPORT) == ["02:00:00:00:00:01", "02:00:00:00:00:02"]


async def test_no_card_is_an_error():
    with pytest.raises(ClusterFailed, match="no network card"):
        await macs([], "")
