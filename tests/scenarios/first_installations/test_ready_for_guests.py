"""A new node that lacks the cluster's migration network or a storage is not reported as fine."""

import math

import pytest

from deploy.lab.cluster.node.machine import Machine as PveRoot
from deploy.lab.cluster.state import Guest, Storage
from scenarios.first_installations.generator import Draw
from scenarios.first_installations.site import open_site

LACKS = "no address in the cluster's migration network 127.77.21.0/24"


def add_migration_network(world):
    (world.cluster.pve / "datacenter.cfg").write_text("migration: secure,network=127.77.21.11/24\n")
    for node in world.nodes.values():
        address = f"127.77.21.{node.ip.rpartition('.')[2]}"
        with (node.root / "etc/network/interfaces").open("a") as interfaces:
            interfaces.write(f"\nauto vmbr0.21\niface vmbr0.21 inet static\n\taddress {address}/24\n")
        with PveRoot(node.root).edit() as state:
            state.addresses.append(address)


@pytest.mark.simulated
async def test_the_plan_the_result_and_a_refused_migration_name_what_is_missing(tmp_path):
    async with open_site(tmp_path, Draw(way="install command", nodes=2)) as site:
        world = site.world
        add_migration_network(world)
        with world.cluster.edit() as state:
            state.storages.append(Storage(storage="nas", type="nfs", shared=True))
            state.storages.append(Storage(storage="theirs", type="nfs", shared=True, nodes=["pve1"]))
            state.faults.failing_storages = {"nuc1/nas": math.inf, "nuc1/theirs": math.inf}
            state.guests.append(Guest(vmid=400, node="pve1"))
            state.guests.append(Guest(vmid=401, node="pve2"))
        await site.install()
        assert LACKS in site.plan
        assert "--network-like pve1" in site.plan
        assert site.result["outcome"] == "done"
        assert LACKS in site.said
        assert "nas works on pve1, pve2, but is inactive on nuc1" in site.said
        assert "theirs" not in site.said

        await site.command("cluster import")
        status, said = await site.command("host maintenance pve1 on --yes --wait")
        assert status == 0
        assert "VM 400 (guest400) could not migrate to nuc1: " in said
        assert "no IP address configured" in said


async def test_the_network_of_another_node_ends_the_warning(tmp_path):
    async with open_site(tmp_path, Draw(way="install command")) as site:
        add_migration_network(site.world)
        await site.register()
        await site.inspect()
        assert "--network-like pve1" in (await site.command("host install nuc1 --dry-run"))[1]
        status, said = await site.command("host install nuc1 --network-like pve1 --yes --wait")
        assert (status, "migration network" in said) == (0, False), said
        assert "127.77.21.40" in PveRoot(site.machine.root).read().addresses
