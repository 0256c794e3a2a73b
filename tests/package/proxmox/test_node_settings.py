"""The settings in which nodes should be alike, from the replies of the API to the differences."""

import pytest

from provd.domain.errors import ClusterFailed
from provd.domain.provisioning.node_settings import NodeSettings, OtherNodes
from provd.domain.provisioning.profile import Repositories
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.node.settings import read_node_settings

USUAL = NodeSettings(repository="enterprise", dns="10.0.0.1", timezone="UTC", bridges=frozenset({"vmbr0"}))


async def read(**replies):
    usual = {"repositories": {"files": []}, "dns": {}, "time": {"timezone": "Etc/UTC"}, "network": []}

    async def get(path):
        return (usual | replies)[path.rpartition("/")[2]]

    return await read_node_settings(get, "pve1")


@pytest.mark.parametrize(
    ("entries", "repository"),
    [
        ([("pve-enterprise", 1), ("pve-no-subscription", True)], "no-subscription"),
        ([("pve-enterprise", 1), ("pve-no-subscription", 0)], "enterprise"),
        ([("pve-enterprise", False), ("no-subscription", 1), ("main", 1)], ""),
        ([("pvetest", 1)], "test"),
    ],
)
async def test_the_repository_is_the_one_from_which_packages_come(entries, repository):
    rows = [{"Types": ["deb"], "Components": [name], "Enabled": is_on} for name, is_on in entries]
    flat = {"Types": ["deb"], "Suites": ["./"], "Enabled": 1}
    assert (await read(repositories={"files": [{"repositories": [flat, *rows]}]})).repository == repository


async def test_a_dns_server_on_the_node_itself_does_not_count():
    found = await read(dns={"dns1": "100.100.100.100", "dns2": "127.0.0.1", "dns3": "10.0.0.1"})
    assert (found.dns, found.timezone) == ("10.0.0.1", "UTC")


async def test_bridges_of_linux_and_open_vswitch_count():
    kinds = {"vmbr0": "bridge", "vmbr1": "OVSBridge", "bond0": "bond", "eno1": "eth"}
    found = await read(network=[{"iface": name, "type": kind} for name, kind in kinds.items()])
    assert found.bridges == {"vmbr0", "vmbr1"}


@pytest.mark.parametrize("reply", [None, [], {}, {"files": "none"}])
async def test_a_strange_reply_is_no_answer(reply):
    with pytest.raises(ClusterFailed):
        await read(repositories=reply)


def test_without_a_readable_node_nothing_is_shared_and_the_gap_is_named():
    others = OtherNodes(unread={"pve1": "no response"})
    assert list(others.differences("pve2", USUAL)) == []
    assert others.gap("pve2") == "provd could not compare pve2 with pve1 (no response)."


def test_the_test_repository_gets_advice_that_needs_no_profile():
    [difference] = OtherNodes(settings={"pve1": NodeSettings(repository="test")}).differences("pve2", USUAL)
    assert "profile" not in difference.advice + difference.later


def test_a_time_zone_that_the_installer_refuses_is_set_afterwards():
    [difference] = OtherNodes(settings={"pve1": NodeSettings(timezone="US/Eastern")}).differences(
        "pve2", USUAL
    )
    assert "timezone:" not in difference.advice + difference.later


@pytest.mark.parametrize(
    ("nic", "is_outside"),
    [
        ("bridge=vmbr0", False),
        ("bridge=vmbr0,tag=1", False),
        ("bridge=vmbr1,tag=10", False),
        ("bridge=vmbr0,tag=66", True),
        ("bridge=vmbr9", True),
    ],
)
def test_only_a_guest_in_a_network_of_the_nodes_certainly_has_its_address_there(nic, is_outside):
    container = GuestConfig.parse(f"net0: name=eth0,{nic},hwaddr=BC:24:11:00:00:03,ip=10.0.0.40/24")
    machine = GuestConfig.parse(
        f"net2: virtio=BC:24:11:00:00:03,{nic}\tipconfig2: ip=10.0.0.40/24,gw=10.0.0.1"
    )
    for config in (container, machine):
        assert config.addresses_outside({"vmbr0", "vmbr1.10"}) == ({"10.0.0.40"} if is_outside else set())


@pytest.mark.parametrize(
    ("row", "network"),
    [
        ({"iface": "vmbr1", "type": "bridge"}, "vmbr1"),
        ({"iface": "vmbr0.1", "type": "vlan"}, "vmbr0"),
        ({"iface": "vmbr0.10", "type": "vlan", "vlan-id": "10", "vlan-raw-device": "vmbr0"}, "vmbr0.10"),
        ({"iface": "vlan10", "type": "vlan", "vlan-raw-device": "vmbr0"}, "vmbr0.10"),
        ({"iface": "mgmt", "type": "vlan", "vlan-id": 10, "vlan-raw-device": "vmbr0"}, "vmbr0.10"),
        ({"iface": "mgmt", "type": "OVSIntPort", "ovs_bridge": "vmbr0", "ovs_tag": "10"}, "vmbr0.10"),
        ({"iface": "mgmt", "type": "OVSIntPort", "ovs_bridge": "vmbr0"}, "vmbr0"),
        ({"iface": "eno1.10", "type": "vlan"}, ""),
        ({"iface": "eno1", "type": "eth"}, ""),
    ],
)
async def test_the_management_network_is_named_as_guests_name_it(row, network):
    found = await read(network=[{"iface": "vmbr0", "type": "bridge"}, row | {"gateway": "10.0.0.1"}])
    assert found.management == network


def test_a_repository_that_the_profile_names_is_advised_for_the_others_first():
    others = OtherNodes(settings={"pve1": NodeSettings(repository="enterprise")})
    own = NodeSettings(repository="no-subscription")
    [difference] = others.differences("pve2", own, Repositories.NO_SUBSCRIPTION)
    for advice in (difference.advice, difference.later):
        assert advice.startswith("Its profile chooses no-subscription. If that is intended, switch the other")
