"""A node dies while provd has changed an option of its guest. The judge checks that none stays unlisted."""

import json
import sqlite3
from contextlib import AsyncExitStack, asynccontextmanager, closing
from functools import partial

import pytest

from deploy.lab.cluster.guests.infrastructure_guests import server
from deploy.lab.cluster.state import Storage
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.dead_nodes import container, rescue, share, unfinished_work
from scenarios.recovery.faulty_programs import held
from scenarios.recovery.guest_tasks import guest
from scenarios.updates.small_clusters import run

HOST = "/api/hosts/1"
DATA = "nas:100/vm-100-disk-1.raw,mp=/data,size=1G,backup=1"


async def until_undone(world, vmid):
    await world.when(partial(unfinished_work, world), lambda steps: f"options_{vmid}" not in steps)


@asynccontextmanager
async def in_final_backup(tmp_path):
    """Yield the world, pve3, its move, and a function that lets vzdump continue."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [three], _), AsyncExitStack() as holding:
        with world.cluster.edit() as state:
            state.storages += [Storage(storage="local-lvm", type="lvmthin"), share("nas", [100])]
            state.guests.append(container(100, mp0=DATA, dev0="/dev/ttyUSB0"))
        await world.call("POST", f"{HOST}/snapshots")
        reached = await holding.enter_async_context(held([three.root], "vzdump", "*"))
        move = await world.call("POST", f"{HOST}/move", {"back_up_guests": True}, expect=202)
        await reached()
        assert guest(world, 100).config["mp0"].endswith("backup=0")
        yield world, three, move, holding.aclose


async def update_from_070(world):
    """That release ran the same script, but stored no option. The migrations give its guest this hold."""
    await world.kill()
    option = json.dumps({"key": "a volume", "name": "backup", "value": "0", "original": None})
    with closing(sqlite3.connect(world.database)) as db, db:
        db.execute(
            "UPDATE holds SET subject = '100 a volume backup', original = ? WHERE kind = 'option'", [option]
        )
    await world.start()


@pytest.mark.parametrize(("is_rescued_at_once", "is_begun_by_070"), [(True, False), (False, True)])
async def test_a_disk_stays_in_later_backups_if_the_node_dies_in_a_final_backup(
    tmp_path, is_rescued_at_once, is_begun_by_070
):
    async with in_final_backup(tmp_path) as (world, three, move, release):
        await world.power_off(three)
        await release()
        if is_begun_by_070:
            await update_from_070(world)
        if (await world.operation(move))["outcome"] is None:
            await world.call("POST", f"/api/operations/{move['id']}/cancel")
        await world.until_over(move)
        if is_rescued_at_once:
            plan = await world.call("POST", f"{HOST}/rescue?dry_run=true", {"old_system_is_off": True})
            await run(world, f"{HOST}/rescue", plan["confirmation"])
            await world.power_on_node(three)
            await run(world, f"{HOST}/repair")
        await until_undone(world, 100)
        assert set(guest(world, 100).config["mp0"].split(",")) == set(DATA.split(","))
        assert not list(world.cluster.pve.glob("nodes/*/*/*.before-backup"))


async def test_a_final_backup_of_070_continues_and_undoes_its_option(tmp_path):
    async with in_final_backup(tmp_path) as (world, _, move, release):
        await update_from_070(world)
        await release()
        await until_undone(world, 100)
        assert set(guest(world, 100).config["mp0"].split(",")) == set(DATA.split(","))
        await world.reported(move, Event.MOVE_SHUTS_DOWN)


async def test_a_bind_mount_does_not_stay_shared_if_the_source_of_a_return_dies(tmp_path):
    films = "/mnt/pve/media/films,mp=/films"
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [three], _):
        with world.cluster.edit() as state:
            state.storages.append(share("media", [], server="192.0.2.60", path="/mnt/pve/media"))
            state.guests += [container(100, "media", mp0=films), server(101, "files", "pve1", "192.0.2.60")]
        for node in (three, *world.nodes.values()):
            (node.root / "mnt/pve/media/films").mkdir(parents=True)
        await world.call("POST", f"{HOST}/snapshots")
        await world.power_off(three)
        await world.until_over(await rescue(world, {100: "pve2"}))
        await world.power_on_node(three)
        async with held([world.nodes["pve2"].root], "pct", "shutdown*") as reached:
            operation = await world.call("POST", f"{HOST}/return", {}, expect=202)
            await reached()
            assert guest(world, 100).config["mp0"] == f"{films},shared=1"
            await world.node_down("pve2")
        over = await world.until_over(operation)
        assert over["outcome"] == "failed"
        assert "Try again when pve2 answers" in over["detail"]
        await world.node_up("pve2")
        await run(world, f"{HOST}/return")
        assert guest(world, 100).node == "pve3"
        assert guest(world, 100).config["mp0"] == films
        assert await unfinished_work(world) == []
