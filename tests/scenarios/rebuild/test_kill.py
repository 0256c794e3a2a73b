"""kill -9 during a rebuild: the operation continues after the next start, and finishes."""

import trio

from provd.domain.activity import Event
from provd.domain.lifecycle import REBUILD_STATES, State
from scenarios.steps.faults import install
from support.daemon.command import provd
from support.daemon.world import World, patch_daemons
from support.timeouts import TIMEOUT


async def test_a_daemon_killed_in_every_state_finishes(world: World) -> None:
    """The disk is wiped once."""
    await world.start()
    machine = world.machine()
    host = await world.register(machine)
    operation = await world.rebuild(host)
    for state in REBUILD_STATES[:-1]:
        await world.hold_at(machine, host, state)
        await world.restart_killed()
        if state is State.PXE_READY:
            world.power_on(machine)
    await world.hold_at(machine, host, State.READY)
    over = await world.until_over(operation)
    assert over["outcome"] == "done", await world.messages(operation)
    assert machine.wipes() == 1
    assert world.node_states()["nuc1"]


async def test_a_daemon_killed_after_it_removed_the_temporary_key_finishes(world, tmp_path, monkeypatch):
    """It cannot log in to the host any more."""
    fault = tmp_path / "remove_key"
    fault.write_text("kill after")
    patch_daemons(monkeypatch, install, tmp_path)
    await world.start()
    machine = world.machine()
    operation = await world.rebuild(await world.register(machine))
    world.power_on(machine)
    with trio.fail_after(TIMEOUT):
        while fault.exists():
            await trio.sleep(0.05)
    await world.kill()
    assert not (machine.root / "root/.ssh/authorized_keys2").exists()
    await world.start()
    over = await world.until_over(operation)
    assert over["outcome"] == "done", await world.messages(operation)


async def test_a_restart_asks_for_the_entered_password_again(world: World) -> None:
    """It is only kept in memory. The operation continues when it is entered."""
    world.configure(lambda document: document["credentials"].pop("cluster_password_file"))
    await world.start()
    machine = world.machine()
    host = await world.register(machine)
    operation = await world.rebuild(host, cluster_password=world.password)
    world.power_on(machine)
    await world.hold_at(machine, host, State.INSTALLING)
    await world.restart_killed()
    world.release()
    await world.reported(operation, Event.JOIN_NEEDS_LOGIN)
    request = (await world.operation(operation))["waiting_for"]["request"]
    assert request["body"] == {"cluster_password": None}
    path = request["path"]
    refused = await world.call("POST", path, {"cluster_password": "wrong"}, expect=422)
    assert refused["field"] == "cluster_password"
    await world.call(
        "POST",
        path,
        {"cluster_password": world.password},
        expect=204,
    )
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)


async def test_a_second_daemon_on_the_same_database_is_refused(world: World) -> None:
    """It would continue the same operations. The first one keeps running."""
    await world.start()
    first = world.daemon

    def elsewhere(document: dict[str, dict[str, str]]) -> None:
        document["server"]["listen"] = "127.0.0.1:0"

    world.configure(elsewhere)
    second = await provd("serve", config=world.lab.configuration)
    assert second.status == 1
    assert "another provd is running" in second.err
    assert first is not None
    assert first.poll() is None


async def test_a_lost_sealing_key(world: World) -> None:
    """provd refuses to start, because it could not log in to the host. A restored copy pauses the rebuild."""
    await world.start()
    machine = world.machine()
    host = await world.register(machine)
    operation = await world.rebuild(host)
    world.power_on(machine)
    await world.hold_at(machine, host, State.INSTALLING)
    await world.kill()
    (world.lab.directory / "state" / "sealing.key").unlink()
    config = world.lab.configuration
    copy = str(world.lab.directory / "copy.db")
    refused = await provd("serve", config=config)
    assert refused.status == 2
    assert f"installation {operation['id']} of nuc1 was started with another database key" in refused.err
    assert (await provd("backup", copy, config=config)).status == 0
    assert (await provd("restore", copy, "--yes", config=config)).status == 0
    await world.start()
    assert (await world.operation(operation))["paused"]
    await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    await world.rebuild(host)
