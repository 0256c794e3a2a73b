"""A node that its owner has set up by hand."""

from contextlib import asynccontextmanager

from attrs import evolve

from deploy.lab.machine.hardware import Nic, nuc
from support.daemon.world import open_world
from support.fake_root import FakeRoot

LINUX_BRIDGE = "bridge-ports nic0\n    bridge-vlan-aware yes"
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
