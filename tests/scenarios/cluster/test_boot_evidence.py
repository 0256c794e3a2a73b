"""What provd knows about the PXE boot of a node, and what the installer gets from its old system."""

import re
from functools import partial

import pytest
import trio

from deploy.lab.machine.boot.firmware import DISK
from deploy.lab.machine.hardware import Nic
from provd.provisioning.preflight.checks.installer import installation
from scenarios.cluster.connecting import connect, hosts_of
from scenarios.cluster.connecting import unconnected as unconnected
from scenarios.steps.faults import install
from support.daemon.command import provd
from support.daemon.world import patch_daemons


async def test_a_boot_entry_or_one_network_boot_ends_the_warning(unconnected):
    world = unconnected
    machine = unconnected.node_machine(2)
    machine.boot_order.put_first(DISK)
    await world.power_on_node(machine)
    await connect(world)
    path = f"/api/hosts/{(await hosts_of(world))['pve2']['id']}/rebuild?dry_run=true"

    async def results(**request):
        checks = (await world.call("POST", path, request))["checks"]
        return [check["result"] for check in checks if check["name"] in ("boot entry", "network-boot")]

    assert await results() == []
    (machine.boot_order.directory / "entries").write_text("")
    assert await results() == await results(accept_untested=["network-boot"]) == ["warning"]

    await world.power_off(machine)
    machine.boot_order.choose_network_once()
    await world.power_on_node(machine)
    await world.when(
        partial(world.call, "GET", "/api/activity"),
        lambda found: "host.script_fetched" in {line["event"] for line in found["activity"]},
    )
    assert await results() == []
    assert machine.wipes() == 0


@pytest.mark.simulated
async def test_the_answer_counts_until_a_rebuild_fails(unconnected, tmp_path, monkeypatch):
    world = unconnected
    machine = unconnected.node_machine(2)
    machine.boot_order.put_first(DISK)
    await world.power_on_node(machine)
    await connect(world)
    monkeypatch.setattr(installation, "switch_needs", lambda facts: "Its port needs LACP fallback.")
    host = (await hosts_of(world))["pve2"]

    async def results(**request):
        plan = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true", request)
        return [check["result"] for check in plan["checks"] if check["name"] == "network-boot"]

    await results(accept_untested=["network-boot"])
    assert await results() == ["blocked"]
    cancelled = await world.rebuild(host, accept_untested=["network-boot"])
    await world.call("POST", f"/api/operations/{cancelled['id']}/cancel")

    (faults := tmp_path / "faults").mkdir()
    (faults / "snapshot").write_text("fail before")
    patch_daemons(monkeypatch, install, faults)
    await world.restart_killed()
    assert await results() == ["warning"]
    assert (await world.until_over(await world.rebuild(host)))["outcome"] == "failed"
    assert await results() == ["blocked"]


async def test_a_node_that_needs_nomodeset_and_boots_from_another_card_comes_back(unconnected):
    adapter = Nic(name="enx02000000aa02", mac="02:00:00:00:aa:02", driver="r8152")
    built_in = Nic(name="enp2s0", mac="02:00:00:00:01:02")
    world = unconnected
    machine = unconnected.node_machine(2, nics=(adapter, built_in))
    machine.faults.needs_argument = "nomodeset"
    (machine.root / "etc/default/grub.d").mkdir(exist_ok=True)
    (machine.root / "etc/default/grub.d/installer.cfg").write_text(
        'GRUB_CMDLINE_LINUX="$GRUB_CMDLINE_LINUX nomodeset vfio-pci.ids=10de:2684"\n'
    )
    await trio.run_process([machine.root / "usr/local/bin/update-grub"])
    await world.power_on_node(machine)
    discovered = partial(world.call, "GET", "/api/sightings")
    await world.when(discovered, lambda found: found["sightings"])
    await connect(world)
    host = (await hosts_of(world))["pve2"]
    assert host["mac"] == adapter.mac
    assert (await discovered())["sightings"] == []

    async def checks():
        plan = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true", {})
        return {check["name"]: check for check in plan["checks"]}

    edit, rehearse = re.findall("`provd (.*?)`", (await checks())["boot entry"]["advice"])
    assert (await provd(*edit.split(), config=world.lab.configuration)).status == 0
    rehearsed = await provd(*rehearse.split(), "--yes", "--wait", config=world.lab.configuration)
    assert rehearsed.status == 0, rehearsed.err + rehearsed.out
    assert machine.wipes() == 0, rehearsed.err + rehearsed.out
    plan = await checks()
    assert "boot entry" not in plan
    assert "boots with nomodeset," in plan["kernel arguments"]["message"]

    assert (await world.until_over(await world.rebuild(host, restore="clean")))["outcome"] == "done"
    assert f"bridge-ports {adapter.name}" in (machine.root / "etc/network/interfaces").read_text()
    assert "vfio" not in (machine.root / "proc/cmdline").read_text()
