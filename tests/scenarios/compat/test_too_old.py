"""An operation from before 0.9.0 is paused and can only be cancelled. What it has changed is undone."""

import sqlite3
from contextlib import closing

import pytest

from provd.operation_registry import KINDS
from provd.store import hosts, operations, steps
from provd.store.database import open_store
from scenarios.compat.snapshots import load, write_database
from scenarios.compat.stopped_operations import FIRST_ONE, TOO_OLD, finish, replayed, stopped


@pytest.mark.parametrize("release", TOO_OLD, ids=lambda release: release.name)
def test_each_keeps_its_log_and_arms_no_host(tmp_path, release):
    lines = "SELECT id, message FROM activity ORDER BY id"
    stages = "SELECT operation_id, stage FROM departures ORDER BY operation_id"
    for file in release.glob("stopped/*.yaml"):
        database = tmp_path / file.stem / "provd.db"
        database.parent.mkdir()
        write_database(database, release, load(file)["rows"])
        with closing(sqlite3.connect(database)) as db:
            log = db.execute(lines).fetchall()
            has_departures = db.execute("SELECT 1 FROM sqlite_master WHERE name = 'departures'").fetchone()
            before = db.execute(stages).fetchall() if has_departures else []
        with open_store(database) as store:
            assert store.read(lambda db: [*map(tuple, db.execute(lines))])[: len(log)] == log
            assert store.read(lambda db: [*map(tuple, db.execute(stages))]) == before
            assert not any(host.armed_until for host in store.read(hosts.everyone))
            for operation in store.read(operations.active):
                assert (operation.can_resume, "before 0.9.0" in operation.paused) == (False, True)
                rows = store.read(lambda db, operation=operation: steps.of(db, operation.id))
                assert rows[0].started
                assert {row.name for row in rows} <= {*KINDS[operation.kind].steps}, file


async def cancel(world):
    """Follow the refusal to resume the host's operation, and return it when it has ended."""
    [operation] = [one for one in (await world.call("GET", "/api/operations"))["operations"] if one["active"]]
    path = f"/api/operations/{operation['id']}"
    assert operation["waiting_for"]["command"] == f"provd operation cancel {operation['id']}"
    assert "provd operation cancel" in (await world.call("POST", f"{path}/resume", expect=409))["detail"]
    for page in ("/", f"/ops/{operation['id']}"):
        assert "Resume" not in (await world.client.get(page)).raise_for_status().text
    await world.call("POST", f"{path}/cancel")
    return await world.until_over(operation)


@stopped("rebuild-draining", "rebuild-pxe_ready", "rebuild-returning", releases=TOO_OLD)
async def test_a_node_that_still_runs_gets_its_guests_back(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        await cancel(world)
        if (await world.host(FIRST_ONE))["state"] == "failed":
            await world.call("POST", "/api/hosts/1/ready")
        if (await world.call("GET", "/api/hosts/1/leftovers"))["leftovers"]:
            await finish(replay, await world.call("POST", "/api/hosts/1/repair", expect=202))
        cluster = world.cluster.read()
        assert {guest.node for guest in cluster.guests} <= {"pve3"}
        assert (cluster.ha_maintenance, world.node_states()["pve3"], replay.machine.wipes()) == ([], True, 0)


@stopped("rebuild-pxe_booted", releases=TOO_OLD)
async def test_a_waiting_installer_gets_no_answer_file(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.install("rebuild", "pxe_booted")
        await replay.update()
        assert "proxmox.iso" not in (await world.client.get(f"/ipxe/{replay.machine.mac}")).text
        assert (await cancel(world))["outcome"] == "cancelled"
        assert replay.machine.wipes() == 0


@stopped("rebuild-joined", releases=TOO_OLD)
async def test_a_node_that_has_joined_stays(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.install("rebuild", "joined")
        await replay.join()
        await replay.update()
        await cancel(world)
        assert world.node_states()["pve3"]
        assert not (replay.machine.root / "root/.ssh/authorized_keys2").exists()


@stopped("move-waiting", releases=TOO_OLD)
async def test_a_prepared_move_can_be_called_off(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        await finish(replay, await world.call("DELETE", "/api/hosts/1/maintenance", expect=202))
        assert {(guest.node, guest.status) for guest in world.cluster.read().guests} == {("pve3", "running")}
