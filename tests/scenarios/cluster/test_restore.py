"""A node that was set up by hand comes back as itself."""

import pytest

from scenarios.cluster.clusters import cluster_with
from scenarios.cluster.handmade_nodes import CRON_JOB, FIREWALL, LINUX_BRIDGE, SNIPPET, changed, handmade
from scenarios.cluster.rollouts import ROLLOUT, until
from support.daemon.command import provd
from support.fake_root import FakeRoot

OPEN_VSWITCH = "ovs_type OVSBridge\n    ovs_ports nic0"


@pytest.mark.parametrize(
    ("bridge", "adopt"), [(LINUX_BRIDGE, False), (OPEN_VSWITCH, True)], ids=["renew", "adopt"]
)
async def test_a_rollout_restores_the_node(tmp_path, bridge, adopt):
    async with handmade(tmp_path, bridge) as (world, machine, host, files):
        config = world.lab.configuration
        links = world.cluster.read().nodes["pve3"].links
        if adopt:
            assert (await provd("host", "adopt", "pve3", "--yes", config=config)).status == 0
        choice = [] if adopt else ["--restore", "essentials"]
        started = await provd("cluster", "rebuild", *choice, "--yes", config=config)
        assert started.status == 0, started.err
        assert (CRON_JOB in started.err.partition("Archived")[2]) != adopt
        operation = {"id": (await world.until(host, "installing", "first_boot", "joining"))["operation_id"]}
        over = await world.until_over(operation)
        assert "restore verified" in await world.messages(over)
        assert changed(machine, files) == (set() if adopt else {CRON_JOB})
        assert world.cluster.read().nodes["pve3"].links == links
        assert machine.wipes() == 1


async def test_without_an_ssh_key_the_api_supplies_the_network(tmp_path):
    async with handmade(tmp_path, trusted=False) as (world, machine, host, files):
        path = f"/api/hosts/{host['id']}/rebuild?dry_run=true"
        [system] = [
            check for check in (await world.call("POST", path))["checks"] if check["name"] == "system"
        ]
        assert system["result"] == "blocked"
        assert SNIPPET in system["message"] + system["evidence"]
        clean = await world.call("POST", path, {"restore": "clean"})
        assert [check["name"] for check in clean["checks"] if check["result"] == "blocked"] == [
            "system",
            "links",
        ]
        operation = await world.rebuild(host, force="pve3")
        await world.until(host, "pxe_ready")
        await world.power_off(machine)
        world.power_on(machine)
        over = await world.until_over(operation)
        assert "restore verified" in await world.messages(over)
        assert changed(machine, files) == {SNIPPET, CRON_JOB}


async def test_a_clean_system_gets_no_old_file(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        files = dict.fromkeys([FIREWALL, SNIPPET, CRON_JOB, "etc/fstab"], "nas:/a /a nfs nofail 0 0\n")
        for path, text in files.items():
            FakeRoot(machine.root).put(path, text)
        over = await world.until_over(await world.rebuild(host, restore="clean"))
        assert over["outcome"] == "done"
        assert changed(machine, files) == set(files)


async def test_a_difference_pauses_the_rollout(tmp_path):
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
