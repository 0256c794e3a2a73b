"""A rescue from its request to the running guests, while provd is killed, cancelled, or a restore fails."""

import re
import sqlite3
from contextlib import closing

import pytest

from deploy.lab.cluster.guests.infrastructure_guests import server
from deploy.lab.cluster.programs import main as run_program
from deploy.lab.cluster.state import HaResource
from deploy.lab.machine.root_directory import write_file
from provd.cluster.guests import unfinished
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.dead_nodes import container, died_with, rescue, share, unfinished_work, until_stages
from scenarios.recovery.faulty_programs import faulty, held
from scenarios.recovery.guest_tasks import guest
from scenarios.updates.small_clusters import running

FILES = "192.0.2.50"


@pytest.mark.real
async def test_one_request_brings_all_guests_up_although_provd_is_killed(tmp_path):
    files = server(110, "files", "pve3", FILES, rootfs="local-lvm:vm-110-disk-0,size=1G")
    guests = [container(100), container(101, "nas", lock="backup"), container(102), files]
    storages = share("nas", [102, 110]), share("files", [100], server=FILES)
    async with died_with(tmp_path, [*guests, container(103, "nas")], *storages) as (world, _):
        with world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="ct:103", node="pve3", state="fence"))
        async with held([world.nodes["pve1"].root], "pct", "restore*") as restoring:
            operation = await rescue(world, {100: "pve2", 101: "pve1", 102: "pve2", 110: "pve1"})
            await restoring()
            await until_stages(
                world, operation, {100: "waiting", 101: "done", 102: "done", 103: "waiting", 110: "restoring"}
            )
            await world.call("POST", "/api/hosts/1/rescue", {"old_system_is_off": True}, expect=409)
            await world.restart_killed()
        with world.cluster.edit() as state:
            state.guests[4].node = "pve2"
            state.guests[4].status = "running"
            state.ha_resources[0].node = "pve2"
            state.ha_resources[0].state = "started"
        ended = await world.until_over(operation)
        assert ended["outcome"] == "done", ended["cause"]
        assert running(world) == {100, 101, 102, 103, 110}
        assert [guest(world, vmid).node for vmid in (100, 101, 102, 110)] == ["pve2", "pve1", "pve2", "pve1"]
        assert sum(line.startswith("restoring CT 110") for line in await world.messages(operation)) == 1
        assert unfinished.SETTLE_RESCUE.name not in await unfinished_work(world)


async def test_a_failed_restore_goes_back_and_a_cancelled_rescue_can_be_continued(tmp_path):
    async with died_with(tmp_path, [container(100), container(101)], share("nas", [100, 101])) as (world, _):
        file = world.cluster.pve / "nodes/pve3/lxc/100.conf"
        targets = {100: "pve1", 101: "pve2"}
        before = file.read_text()
        async with held([world.nodes["pve2"].root], "pct", "restore*") as restoring:
            with faulty(world.nodes["pve1"].root, "pct", "restore*", "exit 1"):
                first = await rescue(world, targets)
                await restoring()
                await until_stages(world, first, {100: "failed", 101: "restoring"})
            assert file.read_text() == before
            assert world.rows("SELECT vmid FROM rescued_guests") == [(101,)]
            await world.call("POST", f"/api/operations/{first['id']}/cancel")
            await until_stages(world, first, {101: "interrupted"})
            assert unfinished.SETTLE_RESCUE.name in await unfinished_work(world)
            second = await rescue(world, targets)
            await until_stages(world, second, {100: "done", 101: "restoring"})
        ended = await world.until_over(second)
        assert ended["outcome"] == "done", ended["cause"]
        assert running(world) == {100, 101}
        assert unfinished.SETTLE_RESCUE.name not in await unfinished_work(world)
        assert not list(world.cluster.pve.glob("nodes/*/*/*.rescued-from-*"))


async def test_a_failed_restore_says_how_to_enable_ha_again(tmp_path):
    async with died_with(tmp_path, [container(100)], share("nas", [100])) as (world, machine):
        with world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="ct:100", node="pve3", state="error"))
        with faulty(world.nodes["pve1"].root, "pct", "restore*", "exit 1"):
            body = {"old_system_is_off": True, "guests": [{"vmid": 100, "target": "pve1"}]}
            body = (await world.call("POST", "/api/hosts/1/rescue?dry_run=true", body))["confirmation"]
            assert body["guests"][0]["storages"] == {"rootfs": "local-lvm"}
            ended = await world.until_over(await world.call("POST", "/api/hosts/1/rescue", body, expect=202))
        state = world.cluster.read()
        assert state.ha_resources[0].state == "disabled"
        await world.power_on_node(machine)
        for command in re.findall(r"`(.*?)`", ended["cause"]):
            assert run_program(world.nodes["pve1"].root, *command.split()) == 0
        state = world.cluster.read()
        assert state.ha_resources[0].state == "started"
        assert running(world) == {100}
        assert guest(world, 100).node == "pve3"


async def test_a_rescue_that_resumes_much_later_needs_the_word_again(tmp_path):
    async with died_with(tmp_path, [container(100), container(101)], share("nas", [100, 101])) as (world, _):
        async with held([world.nodes["pve1"].root], "pct", "restore*") as restoring:
            first = await rescue(world, {100: "pve1", 101: "pve1"})
            await restoring()
            await world.kill()
        with closing(sqlite3.connect(world.database)) as db, db:
            db.execute("UPDATE operations SET started_at = '2020' || substr(started_at, 5)")
        await world.start()
        assert (await world.until_over(first))["outcome"] == "failed"
        assert [guest(world, vmid).node for vmid in (100, 101)] == ["pve1", "pve3"]
        assert (await world.until_over(await rescue(world, {101: "pve2"})))["outcome"] == "done"
        assert running(world) == {100, 101}
        assert guest(world, 101).node == "pve2"


async def test_a_bind_mount_is_kept_as_soon_as_the_target_mounts_its_share(tmp_path):
    """It has no `shared=1`, and provd has recorded the mounts of the target before."""
    films = "/mnt/media/films,mp=/films"

    def mount(node, export="/media"):
        write_file(node.root / "etc/fstab", f"{FILES}:{export} /mnt/media nfs defaults 0 0\n")
        write_file(node.root / "mnt/media/films/film", "data")

    async def losses():
        body = {"old_system_is_off": True, "guests": [{"vmid": 100, "target": "pve2"}]}
        [row] = (await world.call("POST", "/api/hosts/1/rescue?dry_run=true", body))["guests"]
        return [loss["reason"] for loss in row["losses"]]

    async with cluster_with(tmp_path, 3, nodes=2) as (world, [three], _):
        mount(three)
        with world.cluster.edit() as state:
            state.storages.append(share("nas", []))
            state.guests += [container(100, "nas", mp0=films), server(110, "files", "pve1", FILES)]
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(three)
        advice = [f"/mnt/media/films is on a share: mount {FILES}:/media at /mnt/media on pve2 too"]
        assert await losses() == advice
        mount(world.nodes["pve2"], "/other")
        assert await losses() == advice
        mount(world.nodes["pve2"])
        assert await losses() == []
        assert (await world.until_over(await rescue(world, {100: "pve2"})))["outcome"] == "done"
        rescued = guest(world, 100)
        assert rescued.node == "pve2"
        assert rescued.status == "running"
        assert rescued.config["mp0"] == films
