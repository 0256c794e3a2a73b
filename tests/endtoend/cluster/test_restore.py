"""A member that was set up by hand comes back as itself."""

from contextlib import asynccontextmanager

import pytest
from attrs import evolve

from deploy.lab.machine.hardware import Nic, nuc
from endtoend.cluster.test_members import cluster_with
from endtoend.cluster.test_renewal import ROLLOUT, until
from endtoend.command import provd
from endtoend.world import open_world
from fake_root import FakeRoot

LINUX_BRIDGE = "bridge-ports nic0\n    bridge-vlan-aware yes"
OPEN_VSWITCH = "ovs_type OVSBridge\n    ovs_ports nic0"
INTERFACES = """\
iface nic0 inet manual
    post-up ethtool -K nic0 tso off

auto vmbr0
iface vmbr0 inet static
    address {ip}
    netmask 255.255.255.0
    gateway {gateway}
    {bridge}

iface vmbr0 inet6 static
    address 2001:db8::3/64

auto storage
iface storage inet static
    address 10.50.0.3/24
    vlan-raw-device vmbr0

auto vmbr1
iface vmbr1 inet manual
    bridge-ports none
post-up iptables -t nat -A POSTROUTING -o vmbr0 -j MASQUERADE

source /etc/network/interfaces.d/*
"""
MESH = "etc/network/interfaces.d/mesh"
FIREWALL = "etc/pve/nodes/pve3/host.fw"
SNIPPET = "var/lib/vz/snippets/user.yaml"
CRON_JOB = "etc/cron.d/backup"


@asynccontextmanager
async def handmade(directory, bridge=LINUX_BRIDGE, *, trusted=True):
    """pve3 has pinned card names, and corosync uses a network from an included file."""
    async with open_world(directory, nodes=2, trusted=trusted) as world:
        await world.start()
        nics = (Nic(name="enp2s0", mac="02:00:00:00:01:03"), Nic(name="enp3s0", mac="12:00:00:00:00:03"))
        machine = world.node_machine(3, hardware=evolve(nuc(nics[0].mac, "127.77.1.3"), nics=nics))
        system = FakeRoot(machine.root)
        gateway = machine.ip.rpartition(".")[0] + ".254"
        files = {
            "etc/network/interfaces": INTERFACES.format(ip=machine.ip, gateway=gateway, bridge=bridge),
            MESH: "auto nic1\niface nic1 inet static\n    address 127.78.0.3/24\n",
            "etc/fstab": "nas.example:/media /mnt/media nfs defaults,nofail 0 0\n",
            FIREWALL: "[RULES]\nIN SSH(ACCEPT)\n",
            SNIPPET: "#cloud-config\n",
            CRON_JOB: "@daily root backup\n",
        }
        for number, nic in enumerate(nics):
            link = f"[Match]\nMACAddress={nic.mac}\nType=ether\n\n[Link]\nName=nic{number}\n"
            files[f"usr/local/lib/systemd/network/50-pmx-nic{number}.link"] = link
        for path, text in files.items():
            system.put(path, text, 0o644)
        host = await world.register_node(machine)
        await world.power_on_node(machine)
        with world.cluster.edit() as state:
            for name, node in state.nodes.items():
                node.links = {"0": f"127.78.0.{name[-1]}", "1": node.links["0"]}
        yield world, machine, host, files


def changed(machine, files):
    return {
        path
        for path, text in files.items()
        if not (file := machine.root / path).exists() or file.read_text() != text
    }


@pytest.mark.parametrize(
    ("bridge", "adopt"), [(LINUX_BRIDGE, False), (OPEN_VSWITCH, True)], ids=["renew", "adopt"]
)
async def test_a_renewal_restores_the_member(tmp_path, bridge, adopt):
    async with handmade(tmp_path, bridge) as (world, machine, host, files):
        config = world.lab.configuration
        links = world.cluster.read().nodes["pve3"].links
        if adopt:
            assert (await provd("host", "adopt", "pve3", "--yes", config=config)).status == 0
        choice = ["--restore", "everything"] if adopt else []
        started = await provd("cluster", "renew", *choice, "--yes", config=config)
        assert started.status == 0, started.err
        assert (CRON_JOB in started.err.partition("Kept 30 days")[2]) != adopt
        operation = {"id": (await world.until(host, "installing", "first_boot", "joining"))["operation_id"]}
        over = await world.until_over(operation)
        assert "the new system has all that was to come back" in await world.messages(over)
        assert changed(machine, files) == (set() if adopt else {CRON_JOB})
        assert world.cluster.read().nodes["pve3"].links == links
        assert machine.wipes() == 1


async def test_without_an_ssh_key_the_api_supplies_the_network(tmp_path):
    async with handmade(tmp_path, trusted=False) as (world, machine, host, files):
        path = f"/api/hosts/{host['id']}/rebuild?dry_run=true"
        assert "snippets" in (await world.call("POST", path))["forecast"]["lost"][0]["names"]
        clean = await world.call("POST", path, {"restore": "clean"})
        assert [check["name"] for check in clean["checks"] if check["result"] == "blocked"] == ["links"]
        operation = await world.rebuild(host)
        await world.until(host, "pxe_ready")
        await world.power_off(machine)
        world.power_on(machine)
        over = await world.until_over(operation)
        assert "the new system has all that was to come back" in await world.messages(over)
        assert changed(machine, files) == {SNIPPET, CRON_JOB}


async def test_a_clean_system_gets_no_old_file(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        files = dict.fromkeys([FIREWALL, SNIPPET, CRON_JOB, "etc/fstab"], "nas:/a /a nfs nofail 0 0\n")
        for path, text in files.items():
            FakeRoot(machine.root).put(path, text)
        over = await world.until_over(await world.rebuild(host, restore="clean"))
        assert over["outcome"] == "done"
        assert changed(machine, files) == set(files)


async def test_a_difference_pauses_the_renewal(tmp_path):
    """The script of the profile causes it."""
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, machines, hosts):
        FakeRoot(machines[0].root).put(SNIPPET, "#cloud-config\n")
        await world.call(
            "PATCH", f"/api/hosts/{hosts[0]['id']}", {"options": {"profile": {"script": "own.sh"}}}
        )
        assert "own.sh" in (await world.call("POST", ROLLOUT, {}, expect=409))["detail"]
        FakeRoot(world.lab.configuration.parent).put(
            "scripts/own.sh", f'#!/bin/sh\necho >"$PROVD_ROOT/{SNIPPET}"\n'
        )
        await world.call("POST", ROLLOUT, {}, expect=202)
        first, second = (await until(world, "paused"))["hosts"]
        assert f"the new system differs from the old one in files: /{SNIPPET}" in await world.messages(
            {"id": first["operation_id"]}
        )
        assert second["state"] == "waiting"
        assert machines[1].wipes() == 0
