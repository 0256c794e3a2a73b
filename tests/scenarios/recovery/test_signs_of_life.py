"""A node runs again after its owner has confirmed that it is off."""

import re
from functools import partial

import pytest
import trio

from deploy.lab import plugs
from deploy.lab.homelab import free_port
from deploy.lab.machine.outage import cut_off, reconnect
from scenarios.ok_to_stop.held_gate import hold_last_looks
from scenarios.recovery.dead_nodes import container, died_with, rescue, share
from scenarios.recovery.faulty_programs import held
from scenarios.recovery.guest_tasks import guest
from scenarios.replace.replacements import held_replacement
from scenarios.updates.small_clusters import running
from support.daemon.command import Answer, at_terminal, provd
from support.daemon.world import patch_daemons

pytestmark = pytest.mark.simulated


async def run_for_a_minute_and_lose_the_network(world, machine):
    await world.power_on_node(machine)
    await trio.sleep(60)
    await cut_off(machine)


@pytest.mark.parametrize("seen_by", ["provd before its restart", "the cluster"])
async def test_a_rescue_takes_no_guest_from_a_node_that_has_run_again(tmp_path, seen_by):
    guests = [container(100), container(101, mp0="nas:vm-101-disk-1,mp=/srv,size=1G")]
    async with died_with(tmp_path, guests, share("nas", [100, 101])) as (world, machine):
        if seen_by != "the cluster":
            (world.cluster.pve / "nodes/pve3/lrm_status").unlink()
        async with held([world.nodes["pve1"].root], "pct", "restore*") as restoring:
            operation = await rescue(world, {100: "pve1", 101: "pve1"})
            await restoring()
            if seen_by == "the cluster":
                await world.kill()
            await run_for_a_minute_and_lose_the_network(world, machine)
            assert 101 in running(world)
            if seen_by == "provd before its restart":
                await world.kill()
            await world.start()
        ended = await world.until_over(operation)
        assert world.cluster.read().left_running == []
        assert guest(world, 101).node == "pve3"
        assert "pve3 has run since this operation began" in ended["cause"]

        await reconnect(machine)
        assert world.node_states()["pve3"]
        await world.power_off(machine)
        _, again = re.findall(r"`provd (.*?)`", " ".join(ended["advice"]))
        asked = await at_terminal(
            *again.split(),
            "--wait",
            answers=[Answer("does it stay off", "y")],
            config=world.lab.configuration,
        )
        assert asked.status == 0
        assert "Is pve3 off" in asked.out
        assert running(world) == {100, 101}


@pytest.mark.parametrize("keeps", ["the backup", "the old disk"])
async def test_a_guest_stays_off_if_its_node_returns_during_the_restore(tmp_path, keeps):
    guests = [container(100), container(101)]
    async with died_with(tmp_path, guests, share("nas", [100, 101])) as (world, machine):

        async def follow(command, *options):
            done = await provd(*command.split(), *options, config=world.lab.configuration)
            assert done.status == 0, done
            return done.out

        async with held([world.nodes["pve1"].root], "pct", "restore*") as restoring:
            operation = await rescue(world, {100: "pve1", 101: "pve1"})
            await restoring()
            await world.power_on_node(machine)
        ended = await world.until_over(operation)
        assert ended["outcome"] == "failed"
        assert running(world) == {101}
        progress = await world.call("GET", f"/api/operations/{operation['id']}/progress")
        assert [row["stage"] for row in progress["guests"]] == ["failed", "stays"]
        assert "are done" not in ended["cause"]
        go_back, volumes, start = re.findall(r"`provd (.*?)`", ended["cause"])
        assert f"`provd {go_back}`" in ended["advice"][0]
        if keeps == "the backup":
            await follow(start, "--yes", "--wait")
            assert running(world) == {100, 101}
        else:
            await follow(go_back, "--yes", "--wait")
            old_volume = re.search(r"local-lvm:\S+", await follow(volumes))[0]
            await follow(volumes, "--use-old", old_volume, "--yes", "--wait")
            assert guest(world, 100).node == "pve3"


@pytest.mark.parametrize("step", ["confirm_dead", "renew_key"])
async def test_a_replacement_locks_out_no_node_that_has_run_again(tmp_path, monkeypatch, step):
    (hold := tmp_path / "hold").touch()
    patch_daemons(monkeypatch, hold_last_looks, hold, {step})
    spare = {"mac": "02:00:00:00:09:09", "cards": {}, "disks": ["SPARE1234"], "force": ["cards"]}
    async with held_replacement(tmp_path, **spare) as (world, machine, _, operation):
        await run_for_a_minute_and_lose_the_network(world, machine)
        hold.unlink()
        assert "has run since this operation began" in (await world.until_over(operation))["cause"]
        await reconnect(machine)
        assert world.node_states()["pve3"]


async def test_the_confirmation_does_not_hide_a_power_driver_that_reports_on(tmp_path):
    async with died_with(tmp_path, [container(100, "nas")], share("nas", [])) as (world, machine):
        port = free_port()
        command = partial(provd, config=world.lab.configuration)
        await world.nursery.start(plugs.serve_plugs, {machine.mac: machine}, world.power_on, port)
        await world.call("PATCH", "/api/hosts/1", {"options": {"power": [plugs.driver(port, machine.mac)]}})
        await run_for_a_minute_and_lose_the_network(world, machine)

        plan = await command("host", "rescue", "pve3", "--old-system-is-off", "--dry-run")
        advice = re.search(r"reports that pve3 is on.*?`provd (.*?)`", " ".join(plan.err.split()))
        assert (await command(*advice[1].split(), "--yes")).status == 0
        assert (await command("host", "rescue", "pve3", "--yes", "--wait")).status == 0
        assert world.cluster.read().left_running == []
