"""The first-boot script sets up the VLAN tag and the bond."""

import json
from ipaddress import ip_address
from shutil import which

import pytest
from attrs import evolve

from package.baremetal.installer.first_boot_node import INTERFACES
from package.baremetal.installer.first_boot_node import home as home
from package.baremetal.installer.first_boot_node import node as node
from provd.domain.provisioning.first_network import FirstNetwork
from provd.domain.provisioning.network import BondMode
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.restore import network
from provd.host_os.restore.interfaces import MAIN

USB = "enx020000000002"
CARDS = {"eno1": "1c:69:7a:aa:bb:cc", USB: "02:00:00:00:00:02"}
BRIDGED = INTERFACES.partition("iface vmbr1")[0]
UNBRIDGED = "auto eno1\niface eno1 inet static\n\taddress 192.0.2.21/24\n\tgateway 192.0.2.1\n"
BOTH = FirstNetwork(cards=tuple(CARDS.values()), tag=40, bond="bond0", bond_mode=BondMode.LACP)


@pytest.fixture(autouse=True)
def cards(node):
    node.write(MAIN, BRIDGED)
    node.write("usr/sbin/ifreload", f"#!/bin/sh\ncp {node.root / MAIN} {node.root}/active\n", 0o755)
    for name, mac in CARDS.items():
        node.write(f"sys/class/net/{name}/device", "")
        node.write(f"sys/class/net/{name}/address", f"{CARDS[USB]}\n")
        node.write(f"sys/class/net/{name}/bonding_slave/perm_hwaddr", f"{mac}\n")


def ways(node):
    assert node.read("active") == node.read(MAIN)
    system = SystemFiles({MAIN: Entry.of(node.read(MAIN))})
    assert network.static_address(system).gateway == ip_address("192.0.2.1")
    return {(uplink.card, uplink.tag, uplink.lacp) for uplink in network.management_uplinks(system, None)}


def answer_if(node, condition):
    script = f'cd {node.root}\n{condition} || {{ printf 000; exit 7; }}\nexec {which("curl")} "$@"'
    (node.tools / "curl").write_text(f"#!/bin/sh\n{script}\n")


@pytest.mark.parametrize(("installed", "vids"), [(BRIDGED, ""), (BRIDGED, "2-4094"), (UNBRIDGED, "40")])
@pytest.mark.parametrize(
    ("wanted", "names"),
    [
        (BOTH, CARDS),
        (evolve(BOTH, tag=None), CARDS),
        (evolve(BOTH, cards=("02:00:00:00:00:99", USB)), [USB]),
        (FirstNetwork(tag=40, cards=(CARDS[USB],)), [USB]),
        (FirstNetwork(tag=40), ["eno1"]),
    ],
)
async def test_it_finds_the_cards_and_reports(node, home, installed, vids, wanted, names):
    node.write(MAIN, installed)
    node.install(home.url, network=evolve(wanted, bridge_vids=vids))
    await node.boot()
    assert ways(node) == {(name, str(wanted.tag or ""), bool(wanted.bond)) for name in names}
    sent = json.loads(home.requests[0].body)
    assert sent["ip"] == "192.0.2.21"
    assert sent["mac"] == CARDS["eno1"]
    assert (node.root / MAIN).stat().st_mode & 0o777 == 0o644


@pytest.mark.parametrize(
    ("condition", "expected"),
    [
        ("! grep -q bond active", {("eno1", "40", False)}),
        ("! grep -q vlan active", {(name, "", True) for name in CARDS}),
        ("! grep -qE 'bond|vlan' active", {("eno1", "", False)}),
        ("false", {(name, "40", True) for name in CARDS}),
    ],
)
async def test_the_way_stays_on_which_provd_answers_or_else_the_first(node, home, condition, expected):
    answer_if(node, condition)
    node.install(home.url, network=BOTH)
    for _ in range(2):
        await node.boot()
        assert ways(node) == expected


async def test_a_busy_provd_proves_the_way(node, home):
    home.statuses = [*[503] * 9, 200]
    node.install(home.url, network=BOTH)
    assert (await node.boot()).count("trying the network") == 1


async def test_a_correction_at_the_console_stays(node, home):
    answer_if(node, f"grep -q eno1.50 {MAIN}")
    node.install(home.url, network=BOTH)
    await node.boot()
    node.write(MAIN, corrected := BRIDGED.replace("ports eno1", "ports eno1.50"))
    await node.boot()
    assert node.read(MAIN) == corrected
    assert len(home.requests) == 1
