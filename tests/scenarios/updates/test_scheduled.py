"""Scheduled updates on the simulated cluster, with the commands."""

import json
from datetime import datetime

import pytest

from deploy.lab.cluster.state import Guest
from deploy.lab.machine.packages import KERNEL, NEW_KERNEL, TOOLS, offer_updates, running_kernel
from provd.system import clock
from provd.updates import rollout
from scenarios.cluster.clusters import cluster_with, never_below_quorum
from scenarios.cluster.rollouts import until
from scenarios.updates.update_results import calls, places
from scenarios.updates.update_windows import SCHEDULE, command, last_run, open_window
from support.daemon.long_waits import skipping_waits
from support.daemon.world import patch_daemons


def run_on_pve3(patch):
    patch.setattr(rollout, "runs_provd", lambda host: host.hostname == "pve3")


async def test_a_window_updates_the_cluster_and_leaves_provd_running(tmp_path, monkeypatch):
    patch_daemons(monkeypatch, run_on_pve3)
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, [two, three], _):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve2"))
        boots = [two.boots, three.boots]
        for machine in (two, three):
            offer_updates(machine.root, [*TOOLS, *KERNEL])
        assert await command(world) == "schedule  Off.\n"
        await world.call("PUT", SCHEDULE, {"weekday": "someday", "window": "02:00-05:00"}, expect=422)
        await world.call("POST", f"{SCHEDULE}/resume", expect=409)

        await open_window(world, 5)
        await last_run(world, "running")
        assert [host["state"] for host in (await until(world, "ended_at"))["hosts"]] == ["done", "done"]
        status = json.loads(await command(world, "show", "-o", "json"))
        assert status["last_run"]["result"] == "done"
        assert "pve3 was not rebooted" in status["last_run"]["message"]
        assert datetime.fromisoformat(status["next_run"]["opens_at"]) > clock.now().astimezone()
        assert two.boots == boots[0] + 1
        assert three.boots == boots[1]
        assert running_kernel(two.root) == NEW_KERNEL
        assert calls(three, "--force-confold")
        assert places(world) == {100: "pve2"}
        assert never_below_quorum(world)

        await open_window(world, 10)  # Only the restart of pve3 is left, which is not for the schedule.
        await last_run(world, "up_to_date")
        assert "Off." in await command(world, "off")


@pytest.mark.simulated
async def test_a_window_removes_no_package_of_the_owner(tmp_path):
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, [two, three], _):
        offer_updates(two.root, TOOLS)
        offer_updates(three.root, [*TOOLS, ("sanoid", "2.2.0-2", "")])
        await open_window(world, 5)

        message = (await last_run(world, "not_started"))["last_run"]["message"]

        assert "`apt-mark hold sanoid`" in message
        assert not calls(three, "--force-confold")
        [(notified,)] = world.rows(
            "SELECT message FROM activity WHERE event = 'cluster.schedule_not_started'"
        )
        assert "`apt-mark auto sanoid`" in notified


@pytest.mark.simulated
async def test_a_problem_ends_the_run_and_suspends_the_schedule(tmp_path):
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, [two, three], _):
        world.time_limit = 3600
        for machine in (two, three):
            offer_updates(machine.root, KERNEL)
        script = two.root / "usr/local/bin/reboot"
        script.write_text(script.read_text().replace("what=reboot", "what=poweroff"))
        await open_window(world, 5)
        async with skipping_waits(world):
            status = await last_run(world, "failed")
        assert status["last_run"]["message"].endswith(
            "pve2 did not come back within 30 min. Not updated: pve3."
        )
        assert status["next_run"] is None
        assert status["suspended"]["reason"] == "Update 1 of pve2 failed."
        assert (await until(world, "ended_at"))["paused"] is None

        await world.power_on_node(two)
        await open_window(world, 10)
        assert "schedule resume" in (await last_run(world, "not_started"))["last_run"]["message"]
        assert not calls(three, "--force-confold")
        assert "next run" in await command(world, "resume")


@pytest.mark.simulated
@pytest.mark.parametrize(("version", "result"), [("19.2.4-pve1", "done"), ("20.2.0-pve1", "failed")])
async def test_a_window_changes_neither_the_sources_nor_the_release_of_ceph(tmp_path, version, result):
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, [two, _], _):
        offer_updates(two.root, [("ceph-common", "19.2.3-pve1", version)])
        file = two.root / "etc/apt/sources.list.d/provd-no-subscription.sources"
        file.write_text(entry := "URIs: http://download.proxmox.com/debian/ceph-tentacle\nSuites: trixie\n")
        await open_window(world, 5)

        await last_run(world, result)

        assert (file.read_text(), bool(calls(two, "--force-confold"))) == (entry, result == "done")
        assert world.rows("SELECT 1 FROM activity WHERE message LIKE '%An update that you start corrects%'")
