"""An older state keeps the newer copies, a large cluster has few holders, and a NAS may hang."""

import fcntl
import shutil
import signal
import sqlite3
from contextlib import closing, contextmanager

import trio

from provd.admin.self_backup.file_format import owner_of
from scenarios.cluster.connecting import connect, hosts_of
from scenarios.cluster.connecting import unconnected as unconnected
from scenarios.self_backup.provd_backups import PATH, copies_on, login, lose_provd, restore, turn_on, until
from scenarios.self_backup.provd_backups import protected as protected
from support.daemon.command import provd


async def lose_a_host(world):
    """provd is stopped, with a state from before the host `late`. The copies have it.

    Its clock was once ahead, so both states give their copies the same times.
    """
    await world.kill()
    with closing(sqlite3.connect(world.database)) as db, db:
        db.execute("UPDATE recovery SET named_at = '2099-01-01T00:00:00+00:00'")
    state = world.database.parent
    backup = state.with_name("backup")
    backup.mkdir()
    for file in state.glob("provd.db*"):
        shutil.copy(file, backup)
    await world.start()
    body = {"mac": "02:00:00:00:01:08", "server_type": "default", "hostname": "late"}
    await world.call("POST", "/api/hosts", body, expect=201)
    await world.call("POST", f"{PATH}/copies")
    await world.kill()
    for file in state.glob("provd.db*"):
        file.unlink()
    for file in backup.iterdir():
        shutil.copy(file, state)


async def test_an_older_state_writes_nothing_and_recovers_the_newer_one_from_the_nas(protected, tmp_path):
    (world, key) = protected
    nas = tmp_path / "nas"
    nas.mkdir()
    await world.call("PUT", f"{PATH}/directory", {"directory": str(nas)})
    await lose_a_host(world)
    for file in (*copies_on(world, "pve1"), *copies_on(world, "pve2")):
        file.unlink()
    newer = set(nas.iterdir())
    await world.start()
    assert (await until(world, lambda now: now["outdated"]))["newer_copies"] == [str(nas)]
    await world.call("POST", f"{PATH}/copies", expect=409)
    assert set(nas.iterdir()) == newer
    assert copies_on(world, "pve1") == []
    status = await provd("status", config=world.lab.configuration)
    assert status.status == 3
    assert status.out.count("older state") == 1
    assert "Recovery" in (await world.call("GET", "/api/readiness"))["message"]

    (tmp_path / "key").write_text(key)
    command = ("recovery", "restore", "--replace", "--key-file", str(tmp_path / "key"))
    assert (await provd(*command, config=world.lab.configuration)).status == 0
    assert "late" in await hosts_of(world)
    assert (await world.call("POST", f"{PATH}/copies"))["check"] is None


async def test_a_node_that_returns_with_a_newer_copy_wins_a_recovery(protected):
    world, key = protected
    await lose_a_host(world)
    newer = max(copy for copy in copies_on(world, "pve2") if copy.suffix == ".copy")
    for file in copies_on(world, "pve1"):
        file.unlink()
    await world.node_down("pve2")
    await world.start()
    await world.call("POST", "/api/cluster")
    for _ in range(3):
        assert not (await world.call("POST", f"{PATH}/copies"))["outdated"]
    await world.node_up("pve2")
    await world.call("POST", "/api/cluster")
    assert (await until(world, lambda now: now["outdated"]))["newer_copies"] == ["pve2"]
    for _ in range(3):
        await world.call("POST", f"{PATH}/copies")
    assert newer in copies_on(world, "pve2")[:-3]

    await lose_provd(world)
    await restore(world, key, login=login(world))
    assert "late" in await hosts_of(world)
    assert not (await world.call("POST", f"{PATH}/copies"))["outdated"]


async def test_three_nodes_hold_the_copies_and_a_recovery_starts_from_another(unconnected):
    world = unconnected
    await world.more_nodes(4)
    await connect(world)
    key = await turn_on(world)

    async def holders():
        return [place["name"] for place in (await world.call("POST", f"{PATH}/copies"))["places"]]

    assert await holders() == ["pve1", "pve2", "pve3"]
    await world.node_down("pve1")
    assert await holders() == ["pve2", "pve3", "pve4"]
    await world.node_up("pve1")
    assert await holders() == ["pve2", "pve3", "pve4"]

    await lose_provd(world)
    assert ".copy" not in {copy.suffix for copy in copies_on(world, "pve1")}
    for name in ("pve2", "pve3"):
        await world.node_down(name)
    assert (await restore(world, key, login=login(world)))["source"] == "pve4"


async def test_a_directory_that_hangs_delays_only_itself(protected, tmp_path):
    (world, _) = protected
    nas = tmp_path / "nas"
    nas.mkdir()
    before = copies_on(world, "pve2")[0]
    with leased(nas / f"provd-{owner_of(before.name)}.partial") as is_awaited:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(world.call, "PUT", f"{PATH}/directory", {"directory": str(nas)})
            await until(world, lambda _: is_awaited())
            nursery.cancel_scope.cancel()
        last = copies_on(world, "pve2")[-1]
        await world.call("POST", f"{PATH}/copies")
        assert copies_on(world, "pve2")[-1] > last
        assert (await provd("recovery", "directory", "", config=world.lab.configuration)).status == 0
        await world.stop()


@contextmanager
def leased(file):
    """The kernel blocks whoever opens the file to write, for 45 seconds. Yields whether one has tried."""
    file.touch()
    with file.open("rb") as held:
        fcntl.fcntl(held, fcntl.F_SETSIG, signal.SIGURG)  # This signal is ignored by default.
        fcntl.fcntl(held, fcntl.F_SETLEASE, fcntl.F_RDLCK)
        yield lambda: fcntl.fcntl(held, fcntl.F_GETLEASE) == fcntl.F_UNLCK
