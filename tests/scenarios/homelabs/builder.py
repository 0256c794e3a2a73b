"""Builds the machines of a homelab and a provd that does not know them, and lets a node die."""

import shutil
import socket
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, nullcontext
from functools import partial
from pathlib import Path

import trio
from attrs import define

from deploy.lab.cluster import versions
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.commands import backup_jobs, qdevice
from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.node.switch import SwitchPort
from deploy.lab.cluster.releases import PROFILES
from deploy.lab.homelab import free_port
from deploy.lab.machine.answer_file.answer_keys import INSTALLERS
from deploy.lab.machine.boot.firmware import DISK
from deploy.lab.machine.data_disks import Kind, write_data, write_file
from deploy.lab.machine.existing_node import make_existing_node
from deploy.lab.machine.hardware import gpu_node
from deploy.lab.machine.machine import Machine, Phase
from deploy.lab.runtime import true_time, wait_for_change
from scenarios.homelabs import data
from scenarios.homelabs.furnishing import ADDRESSES, furnish, jobs_of
from scenarios.homelabs.generator import Homelab
from scenarios.homelabs.whereabouts import settle_in
from support.daemon.world import World, open_world

_DATA_DISKS = {"sda": ("tank", Kind.ZFS), "sdb": ("fast", Kind.LVM)}


@define(eq=False)
class Site:
    home: Homelab
    world: World
    machines: dict[str, Machine]
    writes: list[float]
    """The times at which the guests have written."""

    def work(self) -> None:
        self.writes.append(true_time())
        with self.world.cluster.edit() as state:
            data.work(state, self.writes[-1])

    async def switch_on(self, machine: Machine) -> None:
        machine.boot_order.put_first(DISK)
        self.world.nursery.start_soon(machine.run_until_off)
        await machine.wait_phase(Phase.IDLE)

    async def kill(self) -> None:
        """Afterwards the victim is a machine with a blank system disk: the same one, or a new one."""
        home = self.home
        world = self.world
        machine = self.machines[self.home.victim]
        if home.loses_provd:
            await world.kill()
            world.before = partial(settle_in, world.lab.directory / "spare")
        await world.power_off(machine)
        with world.cluster.edit() as state:
            for guest in (guest for guest in state.guests if guest.node == home.victim):
                guest.status = "stopped"
        system, *others = machine.hardware.disks
        for disk in (*others, system) if home.failure == "machine" else (system,):
            machine.replace_disk(disk.slot, serial=f"NEW{disk.slot.upper()}")
        if home.failure == "machine":
            self.machines[home.victim] = _machine(world, home, 20, node="")

    async def run_ha(self, *, task_status: trio.TaskStatus[None]) -> None:
        """It recovers the services of the victim as soon as it has quorum."""
        task_status.started()
        if any(guest.ha and guest.node == self.home.victim for guest in self.home.guests):
            while not self.world.cluster.glance().quorate:
                await wait_for_change(0.1)
            with self.world.cluster.edit() as state:
                ha.recover(state, self.home.victim)


@asynccontextmanager
async def build(directory: Path, home: Homelab) -> AsyncIterator[Site]:
    async with open_world(directory, nodes=0, release=_installer(home)) as world:
        (directory / "server-types.yaml").unlink()
        shutil.rmtree(world.lab.cluster_dir)
        cluster = Cluster.create(
            world.lab.cluster_dir,
            name="home" if home.nodes[1:] else None,
            first_node=None,
            api_port=world.lab.ports.api,
            profile=home.release,
        )
        site = Site(home, world, {name: _node(world, home, name) for name in home.nodes}, [])
        for name, machine in site.machines.items():
            if home.nodes[1:]:
                cluster.repair_configuration(name)
            await site.switch_on(machine)
        if home.qdevice:
            qdevice.set_up(cluster, ADDRESSES["voter"], port := free_port())
            world.nursery.start_soon(_serve_qnetd, cluster, port)
        with cluster.edit() as state:
            site.writes += furnish(state, home, int(true_time()))
        if "ceph" in home.storages:
            (cluster.pve / "ceph.conf").touch()
        backup_jobs.write(cluster.pve, jobs_of(home))
        macs = {name: machine.mac for name, machine in site.machines.items()}
        macs["guest"] = next((guest.mac for guest in state.guests if guest.name == "provd"), "")
        (directory / "cards/eth0").mkdir(parents=True)
        (directory / "cards/eth0/address").write_text(macs.get(home.provd, ""))
        world.before = partial(settle_in, directory / "cards")
        await world.start()
        yield site


def write_network(machine: Machine, address: str, vlan: str) -> None:
    card = machine.hardware.nics[0].name
    own = f"inet static\n\taddress {address}/24\n\tgateway {ADDRESSES['router']}\n"
    bridge = "inet manual\n\tbridge-vlan-aware yes\n\tbridge-vids 2-4094\n" if vlan else own
    text = f"iface {card} inet manual\n\nauto vmbr0\niface vmbr0 {bridge}\tbridge-ports {card}\n"
    text += f"\nauto vmbr0.{vlan}\niface vmbr0.{vlan} {own}" if vlan else ""
    (machine.root / "etc/network/interfaces").write_text(f"auto lo\niface lo inet loopback\n\n{text}")


async def _serve_qnetd(cluster: Cluster, port: int) -> None:
    """It only accepts connections, and none while its guest is off."""
    address = ADDRESSES["voter"]
    while True:
        is_off = cluster.glance().is_silent(address)
        with nullcontext() if is_off else socket.create_server((address, port)):
            while cluster.glance().is_silent(address) == is_off:
                await wait_for_change(0.2)


def _installer(home: Homelab) -> str:
    return max(installer for installer in INSTALLERS if installer <= PROFILES[home.release].release)


def _machine(world: World, home: Homelab, number: int, node: str) -> Machine:
    system, *others = gpu_node(f"02:00:00:00:01:{number:02x}", "127.0.0.1").disks
    disks = (
        system,
        *(other for other in others if node in home.storages.get(_DATA_DISKS[other.slot][0], ())),
    )
    port = free_port() if home.other_ssh_port else 0
    machine = world.machine(number, disks=disks, release=_installer(home), stock_ssh_port=port)
    machine.packages = versions.IMAGE | {"pve-manager": PROFILES[home.release].version}
    if home.vlan:
        SwitchPort(tag=home.vlan).connect(machine.directory)
    return machine


def _node(world: World, home: Homelab, name: str) -> Machine:
    machine = _machine(world, home, 11 + home.nodes.index(name), name)
    make_existing_node(machine, name, root_password=world.password, filesystem=home.system)
    write_network(machine, machine.ip, home.vlan)
    (machine.root / "etc/resolv.conf").write_text(f"search home.arpa\nnameserver {ADDRESSES['names']}\n")
    (machine.root / "etc/timezone").write_text(f"{home.zone_of(name)}\n")
    if home.other_ssh_port:
        (machine.root / "etc/ssh/sshd_config.d").mkdir(exist_ok=True)
        (machine.root / "etc/ssh/sshd_config.d/port.conf").write_text(f"Port {machine.ssh_port}\n")
    for disk in machine.hardware.disks[1:]:
        storage, kind = _DATA_DISKS[disk.slot]
        write_data(machine, disk.slot, kind, storage)
        if kind is Kind.ZFS:
            write_file(machine, disk.slot, "dump/README", "")
    return machine
