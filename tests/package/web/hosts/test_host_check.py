"""The rules for hosts, where they meet stored hosts, files and the nodes of the cluster."""

import json
import re
from functools import partial

import pytest

from package.web.page_lab import app_of, register
from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import HostIdentity, Identity, parse_label
from provd.domain.cluster.recognition import NodeMachine
from provd.domain.hosts import Mac
from provd.provisioning.preflight import address_conflicts
from provd.proxmox.read.node.node_machines import NodeMachines
from provd.store import hosts
from provd.store.baremetal import identities
from provd.store.cluster import node_machines
from provd.store.database import now
from provd.store.host_options import options_from_json

CARDS = ("52:54:00:00:00:04", "52:54:00:00:00:44")


@pytest.fixture
async def parts(parts, monkeypatch):
    """With the node pve4, with two cards and 192.0.2.4. There is no cluster to ask."""

    async def refresh(self):
        pass

    monkeypatch.setattr(NodeMachines, "refresh", refresh)
    machine = Identity(links=tuple(Link(f"eno{number}", Mac(mac)) for number, mac in enumerate(CARDS)))
    pve4 = NodeMachine(name="pve4", cluster="lab", addresses=("192.0.2.4",), machine=machine)
    await parts.store.write(partial(node_machines.put, node=pve4))
    return parts


def address(number):
    return {"cidr": f"192.0.2.{number}/24", "gateway": "192.0.2.1", "dns": "192.0.2.1"}


async def post(parts, path, body, status=200):
    response = await app_of(parts).test_client().post(f"/api/hosts{path}", json=body)
    assert response.status_code == status, await response.get_data(as_text=True)
    return await response.get_json()


@pytest.mark.parametrize("name", [None, "pve4", "other"])
async def test_the_second_card_of_a_node_leads_to_its_host(parts, name):
    host = await register(parts, "pve4", 4)
    problem = await post(parts, "", {"mac": CARDS[1], "server_type": "compute", "hostname": name}, 409)
    assert problem["field"] == "mac"
    assert "is another network card of the host pve4" in problem["detail"]
    assert (await post(parts, f"/{host.id}/edit", {"mac": CARDS[1]}))["mac"] == CARDS[1]


async def test_the_name_of_a_node_needs_its_card(parts):
    body = {"mac": "52:54:00:00:00:09", "server_type": "compute", "hostname": "pve4"}
    assert (await post(parts, "", body, 409))["field"] == "hostname"
    await post(parts, "", body | {"mac": CARDS[0], "options": {"address": address(4)}}, 201)


async def test_a_stored_host_that_breaks_the_rules_stays_editable(parts):
    """It has the name localhost, the address and serial number of a node, and too many disks."""
    pve4 = await register(parts, "pve4", 4)
    options = options_from_json(json.dumps({"address": address(4), "disks": ["/dev/sda", "/dev/sdb"]}))

    def store(db):
        host = hosts.register(db, "localhost", Mac("52:54:00:00:00:09"), "compute", options, now())
        for owner in (pve4, host):
            identities.put(db, owner.id, HostIdentity(known=parse_label("G6AN1234"), confirmed=True))
        return host

    edit = f"/{(await parts.store.write(store)).id}/edit"
    exported = await (await app_of(parts).test_client().get("/api/hosts/export")).get_json()
    assert (await post(parts, "/apply", exported))["changes"] == []
    await post(parts, f"/{pve4.id}/edit", {"address": address(4)})
    for change in (
        {"mac": "52:54:00:00:00:0a"},
        {"address": address(4) | {"dns": "192.0.2.2"}},
        {"hostname": "nas"},
        {"address": address(9)},
        {"serial": "G6AN9999"},
        {"disks": []},
    ):
        await post(parts, edit, change)


async def test_a_file_can_swap_addresses_but_not_share_one(parts):
    def file(*numbers):
        return {
            "hosts": [
                {
                    "mac": f"52:54:00:00:00:1{place}",
                    "server_type": "compute",
                    "options": {"address": address(n)},
                }
                for place, n in enumerate(numbers)
            ]
        }

    await post(parts, "/apply", file(21, 22))
    assert len((await post(parts, "/apply", file(22, 21)))["changes"]) == 2
    assert "192.0.2.21 is the address of" in (await post(parts, "/apply", file(21, 21), 409))["detail"]


async def test_a_range_leaves_out_the_addresses_of_nodes(parts):
    pool = {"first": "192.0.2.4/24", "last": "192.0.2.9", "gateway": "192.0.2.1", "dns": "192.0.2.1"}
    values = {"display_name": "Rack", "boot_disk": "/dev/sda", "hostname_prefix": "r", "addresses": pool}
    await parts.admin.settings.change({"server_types.rack": values}, by="a test")
    host = await post(parts, "", {"mac": "52:54:00:00:00:09", "server_type": "rack"}, 201)
    assert host["options"]["address"] == address(5)


async def test_the_order_of_a_file_does_not_matter_for_serial_numbers_and_freed_addresses(parts):
    def file(*values):
        return {
            "hosts": [
                {"mac": f"52:54:00:00:00:1{n}", "server_type": "compute", **own}
                for n, own in enumerate(values)
            ]
        }

    await post(
        parts, "/apply", file({"serial": "G6AN1"}, {"serial": "G6AN2", "options": {"address": address(21)}})
    )
    swapped = file(
        {"serial": "G6AN2", "options": {"address": address(21)}},
        {"serial": "G6AN1", "options": {"dhcp": True}},
    )
    assert len((await post(parts, "/apply", swapped))["changes"]) == 2
    shared = await post(parts, "/apply", file({"serial": "G6AN3"}, {"serial": "G6AN3"}), 409)
    assert "G6AN3 belongs to the host" in shared["detail"]


async def test_a_range_leaves_out_the_address_of_provd(parts, monkeypatch):
    monkeypatch.setattr(address_conflicts, "is_own", lambda ip: str(ip) == "192.0.2.5")
    pool = {"first": "192.0.2.5/24", "last": "192.0.2.9", "gateway": "192.0.2.1", "dns": "192.0.2.1"}
    values = {"display_name": "Rack", "boot_disk": "/dev/sda", "hostname_prefix": "r", "addresses": pool}
    await parts.admin.settings.change({"server_types.rack": values}, by="a test")
    host = await post(parts, "", {"mac": "52:54:00:00:00:09", "server_type": "rack"}, 201)
    assert host["options"]["address"] == address(6)


async def test_the_name_of_a_dead_node_leads_to_its_old_card(parts):
    body = {"mac": "52:54:00:00:00:09", "server_type": "compute", "hostname": "pve4"}
    [old] = re.findall(r"old MAC address (\S+),", (await post(parts, "", body, 409))["detail"])
    await post(parts, "", body | {"mac": old}, 201)


async def test_two_registered_hosts_cannot_learn_one_address(parts):
    plain = [{"mac": f"52:54:00:00:00:1{n}", "server_type": "compute"} for n in (1, 2)]
    await post(parts, "/apply", {"hosts": plain})
    copied = [host | {"learned": {"address": address(21)}} for host in plain]
    assert "192.0.2.21 is the address of" in (await post(parts, "/apply", {"hosts": copied}, 409))["detail"]
