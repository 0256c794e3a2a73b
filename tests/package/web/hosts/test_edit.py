"""Editing a host: all or nothing, with errors at their field, and never against a running node."""

from functools import partial

import pytest

from package.web.page_lab import Page, app_of, host_in, html, register
from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import Identity
from provd.domain.cluster.recognition import NodeMachine
from provd.domain.hosts import Mac
from provd.domain.lifecycle import State
from provd.proxmox.read.node.node_machines import NodeMachines
from provd.store import hosts, unfinished_steps
from provd.store.baremetal import identities
from provd.store.cluster import node_machines

ADDRESS = {"cidr": "192.0.2.21/24", "gateway": "192.0.2.1", "dns": "192.0.2.1"}


@pytest.fixture(autouse=True)
def unchanged_nodes(monkeypatch):
    """These tests have no cluster to ask."""

    async def refresh(self):
        pass

    monkeypatch.setattr(NodeMachines, "refresh", refresh)


async def edit(parts, host, **body):
    response = await app_of(parts).test_client().post(f"/api/hosts/{host.id}/edit", json=body)
    return response.status_code, await response.get_json()


async def add_cluster_node(parts, name, mac=None, address="192.0.2.5"):
    links = (Link("eno1", Mac.parse(mac)),) if mac else ()
    node = NodeMachine(name=name, cluster="lab", addresses=(address,), machine=Identity(links=links))
    await parts.store.write(partial(node_machines.put, node=node))


async def test_changes_only_what_is_given(parts):
    host = await register(parts, "pve1")
    status, first = await edit(parts, host, hostname="NUC7", address=ADDRESS, serial="G6AN1234")
    assert status == 200
    assert first["hostname"] == "nuc7"
    assert first["options"]["address"] == ADDRESS
    assert parts.store.read(lambda db: identities.get(db, host.id)).confirmed
    _, second = await edit(parts, host, mac="52-54-00-00-00-63", server_type="mirror")
    assert second == first | {"mac": "52:54:00:00:00:63", "server_type": "mirror"}
    _, third = await edit(parts, host, server_type="compute", disks=["/dev/sdc"], dhcp=True)
    assert third["options"].get("address") is None
    assert third["options"]["disks"] == ["/dev/sdc"]
    assert not (await edit(parts, host, disks=[]))[1]["options"].get("disks")
    assert "name pve1 becomes nuc7" in Page(await html(parts, f"/hosts/{host.id}")).text


@pytest.mark.parametrize(
    ("body", "field"),
    [
        ({"hostname": "no_name"}, "hostname"),
        ({"hostname": "PVE2"}, "hostname"),
        ({"hostname": "member"}, "hostname"),
        ({"mac": "52:54:00:00:00:02"}, "mac"),
        ({"mac": "52:54:00:00:00:99"}, "mac"),
        ({"server_type": "toaster"}, "server_type"),
        ({"disks": ["/dev/sda", "/dev/sdb"]}, "disks"),
        ({"address": ADDRESS | {"cidr": "192.0.2.5/24"}}, "address.cidr"),
        ({"address": ADDRESS | {"cidr": "192.0.2.22/24"}}, "address.cidr"),
        ({"address": ADDRESS | {"gateway": "198.51.100.1"}}, "gateway"),
        ({"address": ADDRESS | {"dns": "nowhere"}}, "address.dns"),
        ({"address": ADDRESS, "dhcp": True}, "address"),
    ],
)
async def test_a_wrong_value_names_its_field_and_changes_nothing(parts, body, field):
    host = await register(parts, "pve1")
    other = await register(parts, "pve2", 2)
    await edit(parts, other, address=ADDRESS | {"cidr": "192.0.2.22/24"})
    await add_cluster_node(parts, "member", "52:54:00:00:00:99")
    status, problem = await edit(parts, host, serial="G6AN1234", **body)
    assert status == 422
    assert problem["field"] == field
    assert parts.store.read(lambda db: hosts.get(db, host.id)) == host
    assert parts.store.read(lambda db: identities.get(db, host.id)).known is None


@pytest.mark.parametrize("card", ["52:54:00:00:00:01", None, "never read"])
async def test_a_node_keeps_its_name(parts, card):
    """Also if provd does not know its cards, or the nodes at all. Its next address can change."""
    host = await host_in(parts, State.READY)
    if card != "never read":
        await add_cluster_node(parts, "pve1", card)
    status, problem = await edit(parts, host, hostname="pve9")
    assert status == 422
    assert problem["field"] == "hostname"
    assert (await edit(parts, host, hostname="pve1", address=ADDRESS))[0] == 200


async def test_a_host_gets_the_name_of_the_node_that_it_is(parts):
    host = await register(parts, "pve1")
    await add_cluster_node(parts, "pve1", "52:54:00:00:00:99")
    await add_cluster_node(parts, "pve2", str(host.mac))
    assert (await edit(parts, host, hostname="pve2"))[1]["hostname"] == "pve2"


async def test_a_busy_host_cannot_be_edited(parts):
    host = await host_in(parts, State.PXE_READY)
    status, problem = await edit(parts, host, mac="52:54:00:00:00:63")
    assert status == 409
    assert "is busy" in problem["detail"]


async def test_an_incomplete_rebuild_keeps_the_name(parts):
    host = await host_in(parts, State.FAILED)
    await add_cluster_node(parts, "pve2", "52:54:00:00:00:99")
    await parts.store.write(lambda db: unfinished_steps.put(db, host.id, "return_guests", "Guests are away."))
    assert "not complete" in (await edit(parts, host, hostname="pve9"))[1]["detail"]
