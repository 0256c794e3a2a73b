"""A rescue during which more has failed than the one node."""

import re

import pytest
import trio

from deploy.lab.cluster.commands import qdevice
from deploy.lab.cluster.guests.infrastructure_guests import server
from deploy.lab.runtime import true_time
from provd.cluster.guests import unfinished
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.dead_nodes import container, died_with, rescue, share, unfinished_work
from scenarios.recovery.faulty_programs import faulty, held
from scenarios.recovery.following_advice import until
from scenarios.recovery.guest_tasks import guest
from scenarios.updates.small_clusters import running


async def planned(world, name):
    plan = await world.call("POST", "/api/hosts/1/rescue?dry_run=true", {"old_system_is_off": True})
    [check] = (check for check in plan["checks"] if check["name"] == name)
    return check


async def advised(world):
    """The commands that the plan names about the quorum."""
    check = await planned(world, "quorum")
    return re.findall(r"`([^`]+)`", f"{check['message']} {check['advice']}".replace(MAY_STAY_OFF, ""))


async def at_console(world, command):
    for program, *words in map(str.split, command.split(";")):
        await trio.run_process([world.nodes["pve1"].root / "usr/local/bin" / program, *words])

    def shows_quorum():
        state = world.cluster.read()
        return state.shows_quorum(true_time(), state.timings.quorum_seen, "pve1")

    await until(shows_quorum)  # /etc/pve follows corosync a moment later.


@pytest.mark.parametrize("comes_back", [True, False])
async def test_a_rescue_ends_when_its_target_dies_and_can_be_continued(tmp_path, comes_back):
    async with died_with(tmp_path, [container(100)], share("nas", [100])) as (world, _):
        async with held([world.nodes["pve2"].root], "pct", "restore*") as restoring:
            first = await rescue(world, {100: "pve2"})
            await restoring()
            with world.cluster.edit() as state:  # So that provd cannot ask before the others have noticed.
                state.nodes["pve2"].online = False
            await world.node_down("pve2")
            ended = await world.until_over(first)
        assert ended["outcome"] == "failed"
        assert "half restored on pve2: the cluster has no quorum" in ended["cause"]
        assert unfinished.SETTLE_RESCUE.name in await unfinished_work(world)

        if comes_back:
            await world.node_up("pve2")
        else:
            await at_console(world, (await advised(world))[0])
        ended = await world.until_over(await rescue(world, {100: "pve1"}))
        assert ended["outcome"] == "done", ended["cause"]
        assert running(world) == {100}
        assert guest(world, 100).node == "pve1"
        assert unfinished.SETTLE_RESCUE.name not in await unfinished_work(world)
        assert not list(world.cluster.pve.glob("nodes/*/*/*.restoring"))


async def test_the_advice_leads_to_a_rescue_if_the_qdevice_has_died_with_the_node(tmp_path):
    async with cluster_with(tmp_path, 2, nodes=1) as (world, [machine], _):
        address = "127.77.0.60"
        body = {"old_system_is_off": True, "lower_expected_votes": True}
        with world.cluster.edit() as state:
            state.storages.append(share("nas", []))
            state.guests.append(server(100, "vote", "pve2", address, rootfs="nas:vm-100-disk-0,size=1G"))
        qdevice.set_up(world.cluster, address)
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(machine)
        await world.call("POST", "/api/hosts/1/rescue", body, expect=409)
        (world.cluster.pve / "jobs.cfg").mkdir()  # A read that fails is named, and stops nothing.
        assert "jobs.cfg" in (await planned(world, "unread"))["evidence"]

        await at_console(world, (await advised(world))[0])
        afterwards = (await advised(world))[-1]
        # The simulated QDevice has no port, and no vote shows that it answers.
        with faulty(world.nodes["pve1"].root, "bash", "*/dev/tcp/*", "exit 0"):
            ended = await world.until_over(await world.call("POST", "/api/hosts/1/rescue", body, expect=202))
        assert ended["outcome"] == "done", ended["cause"]
        assert guest(world, 100).node == "pve1"
        assert world.cluster.read().online_votes == 3
        await at_console(world, afterwards)
        assert world.cluster.read().quorate is True
        assert world.cluster.read().online_votes == 2


async def test_the_result_of_a_rescue_warns_that_a_reboot_ends_the_lowered_votes(tmp_path):
    async with cluster_with(tmp_path, 2, nodes=1) as (world, [machine], _):
        with world.cluster.edit() as state:
            state.storages.append(share("nas", []))
            state.guests.append(server(100, "app", "pve2", "127.77.0.60", rootfs="nas:vm-100-disk-0,size=1G"))
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(machine)
        await world.when(
            lambda: world.call("GET", "/api/hosts/1"),
            lambda host: (host["health"] or {}).get("status") == "offline",
        )
        body = {"old_system_is_off": True, "lower_expected_votes": True}
        ended = await world.until_over(await world.call("POST", "/api/hosts/1/rescue", body, expect=202))
        page = (await world.client.get(f"/ops/{ended['id']}")).text
        assert "pvecm expected 1" in page.partition('id="result"')[2].partition("</section>")[0]
