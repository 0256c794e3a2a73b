"""Restored databases that are older than the installations of the hosts."""

from shutil import copytree, rmtree

import trio

from provd.domain.lifecycle import State
from support.daemon.command import provd
from support.daemon.world import World
from support.timeouts import TIMEOUT


async def test_a_restored_copy_does_not_erase_a_finished_host(world: World) -> None:
    """The rebuild in the copy is paused until the operator cancels it. The machine boots from its disk."""
    await world.start()
    machine = world.machine()
    state = world.lab.directory / "state"
    host = await world.register(machine)
    operation = await world.rebuild(host)
    await world.stop()
    copytree(state, world.lab.directory / "copy")
    await world.start()
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done"
    await world.stop()
    await world.power_off(machine)
    rmtree(state)
    copytree(world.lab.directory / "copy", state)

    await world.start()
    assert (await world.host(host))["state"] == State.PXE_READY
    with trio.fail_after(TIMEOUT):
        while not (await world.operation(operation))["paused"]:
            await trio.sleep(0.02)
    await world.power_on_node(machine)
    assert machine.wipes() == 1
    listed = await provd("operation", "list", config=world.lab.configuration)
    assert "paused: the database is older" in listed.out
    config = world.lab.configuration
    assert (await provd("host", "cancel", "nuc1", config=config)).status == 2, "without --yes"
    cancelled = await provd("host", "cancel", "nuc1", "--yes", config=config)
    assert cancelled.status == 0, cancelled.err
    assert "No disk was touched" in cancelled.err
    assert (await world.operation(operation))["outcome"] == "cancelled"
    again = await provd("operation", "resume", str(operation["id"]), "--yes", config=config)
    assert again.status == 1
    assert again.err == f"Error: Operation {operation['id']} is not paused\n"
    again = await provd("operation", "cancel", str(operation["id"]), config=config)
    assert again.status == 1, "without a question"
    assert "has already ended" in again.err, "without a question"


async def test_backup_and_restore(world: World) -> None:
    """A restore needs a stopped daemon. The backup does not contain the sealing key."""
    config = world.lab.configuration
    backup = world.lab.directory / "backup.db"
    await world.start()
    host = await world.register(world.machine())
    operation = await world.rebuild(host)
    saved = await provd("backup", str(backup), config=config)
    assert saved.status == 0, saved.err
    key = (world.lab.directory / "state" / "sealing.key").read_bytes()
    assert key.strip() not in backup.read_bytes()
    refused = await provd("restore", str(backup), "--yes", config=config)
    assert refused.status != 0
    assert "another provd is running" in refused.err
    await world.stop()
    restored = await provd("restore", str(backup), "--yes", config=config)
    assert restored.status == 0, restored.err
    assert f"Paused: installation {operation['id']} of nuc1" in restored.err
    await world.start()
    assert (await world.operation(operation))["paused"] == "the database was restored from a backup"
