"""Follows the manual's page homelab-in-git with its own files and commands."""

import re
from contextlib import chdir

import pytest

from deploy.lab.machine.data_disks import pool_on, read_data
from deploy.lab.machine.hardware import gpu_node
from provd.admin.manual.pages import pages
from scenarios.cases.building import build_case
from scenarios.cases.manual_commands import commands_of, first_missing
from scenarios.cases.terminal import Terminal
from scenarios.cases.three_nodes import HOMELAB
from scenarios.homelabs.owner import Owner

pytestmark = pytest.mark.simulated

PAGE = "homelab-in-git"


async def write_types(world, text):
    """Write server-types.yaml, and wait until provd has read it."""

    async def reloads():
        return len(world.rows("SELECT 1 FROM activity WHERE event = 'server_types.reloaded'"))

    before = await reloads()
    (world.lab.directory / "server-types.yaml").write_text(text)
    await world.when(reloads, lambda count: count > before)


async def test_from_blank_machines_to_a_guest_on_the_new_pool_and_back_from_drift(tmp_path):
    types, script, hosts = re.findall(r"```(?:yaml|sh)\n(.*?)```", pages()[PAGE].text, re.DOTALL)
    async with build_case(tmp_path / "lab", HOMELAB) as site:
        world = site.world
        terminal = Terminal(site)
        await terminal.connect()
        (world.lab.directory / "scripts").mkdir()
        (world.lab.directory / "scripts/setup.sh").write_text(script.replace("/etc", '"$PROVD_ROOT"/etc'))
        (tmp_path / "hosts.yaml").write_text(hosts)
        await write_types(world, types)
        peer = site.machines["pve1"]
        plain = world.machine(30, release=peer.release)
        tower = world.machine(31, release=peer.release, hardware=gpu_node("02:00:00:00:01:1f", "127.77.1.31"))
        for machine in (plain, tower):
            machine.packages = peer.packages
            world.nursery.start_soon(terminal.boot_when_asked, machine)

        for line, shown in commands_of(PAGE):
            if is_drift := line.endswith("--all --dry-run"):
                await write_types(world, types.replace("[htop]", "[htop, iperf3]"))
            with chdir(tmp_path):
                status, printed = await terminal.run(line)
            assert (status, first_missing(shown, printed)) == (5 * is_drift, None)

        assert (plain.root / "etc/motd").read_text() == "node1 is a compute node in the cellar\n"
        assert (tower.root / "etc/motd").read_text() == "gpu1 is a gpu node in the office\n"
        assert [pool_on(tower, slot) for slot in ("sda", "sdb")] == ["tank", "tank"]
        nodes = {storage.storage: storage.nodes for storage in world.cluster.read().storages}
        assert (nodes["files"], nodes["tank"]) == (["node1", "gpu1"], ["gpu1"])
        operations = (await world.call("GET", "/api/operations"))["operations"]
        assert (await terminal.run("host apply-profile --all"))[0] == 0
        assert (await world.call("GET", "/api/operations"))["operations"] == operations

        site.machines["gpu1"] = tower
        await Owner(site).type_at("gpu1", "qm create 900 --scsi0 tank:4")
        in_pool = read_data(tower, "sda")
        assert (await terminal.run("host rebuild gpu1 --yes --wait"))[0] == 0
        [guest] = [guest for guest in world.cluster.read().guests if guest.vmid == 900]
        assert (guest.node, guest.config["scsi0"][:5], guest.lost) == ("gpu1", "tank:", [])
        assert read_data(tower, "sda") == in_pool
        with chdir(tmp_path):
            assert (await terminal.run("apply hosts.yaml --dry-run"))[0] == 0
        assert (await terminal.run("host apply-profile --all --dry-run"))[0] == 0
