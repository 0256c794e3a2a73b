"""The guards of a replacement, each with a trouble that begins after its start."""

import pytest

from deploy.lab.cluster.storage import contents
from scenarios.ok_to_stop.held_gate import HOLDS, hold_last_looks
from scenarios.ok_to_stop.held_gate import hold as hold
from scenarios.replace.replacements import DISKS, held_replacement
from support.daemon.world import patch_daemons


async def install(world, machine, host, operation):
    machine.replace_disk("nvme0n1", serial="NEWDISK1")
    await world.until(host, "pxe_ready")
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done"
    left = await world.call("GET", f"/api/hosts/{host['id']}/leftovers")
    return {step["step"]: step["message"] for step in left["leftovers"]}


@pytest.fixture
def release(hold):
    return hold.unlink


async def test_nothing_changes_if_the_old_system_runs_again(tmp_path, release):
    async with held_replacement(tmp_path) as (world, machine, host, operation):
        await world.power_on_node(machine)
        release()
        over = await world.until_over(operation)
        assert over["outcome"] == "failed"
        assert "is online in the cluster" in over["cause"]
        assert (await world.host(host))["state"] == "registered"
        assert world.rows("SELECT * FROM leftovers") == []


@pytest.mark.parametrize("step", ["renew_key", "remove_dead"])
async def test_an_old_system_that_returns_late_ends_the_replacement(tmp_path, monkeypatch, step):
    """Before the new key, the host becomes its old machine again."""
    held = tmp_path / "hold"
    held.touch()
    patch_daemons(monkeypatch, hold_last_looks, held, {step})
    spare = "02:00:00:00:09:09"
    request = {"mac": spare, "cards": {}, "disks": ["SPARE1234"], "force": ["cards"]}
    async with held_replacement(tmp_path, **request) as (world, machine, host, operation):
        path = f"/api/hosts/{host['id']}"
        assert (await world.host(host))["mac"] == spare
        undo = " ".join((await world.call("GET", f"/api/operations/{operation['id']}/progress"))["undo"])
        assert ("until its old system is locked out" in undo) == (step == "renew_key")
        assert ("stays locked out" in undo) == (step == "remove_dead")
        await world.power_on_node(machine)
        held.unlink()
        over = await world.until_over(operation)
        assert "runs again" in over["cause"]
        assert ("stays locked out" in " ".join(over["evidence"])) == (step == "remove_dead")
        assert "pve3" in world.node_states()
        now = await world.host(host)
        if step == "remove_dead":
            assert now["mac"] == spare
            return
        assert now["mac"] == host["mac"]
        assert now["options"].get("disks") == host["options"].get("disks")
        assert world.rows("SELECT * FROM leftovers") == []
        await world.call("POST", f"{path}/ready")
        assert (await world.call("POST", f"{path}/snapshots"))["error"] is None


async def test_it_waits_while_the_cluster_has_no_quorum(tmp_path, release):
    async with held_replacement(tmp_path) as (world, _, host, operation):
        await world.node_down("pve2")
        release()
        now = await world.when(lambda: world.own_messages(operation), lambda lines: lines[-1] != HOLDS)
        assert "Bring pve2 back" in now[-1]
        assert (await world.host(host))["state"] == "registered"


async def test_a_guest_that_has_a_disk_again_keeps_it(tmp_path, release):
    async with held_replacement(tmp_path, restore_guests=[102]) as (world, machine, host, operation):
        machine.replace_disk("nvme0n1", serial="NEWDISK1")
        with world.cluster.edit() as state:
            state.guests[0].lost = [DISKS["scsi0"]]
            contents.write(state, "pve3", DISKS["scsi1"], "newer")
        release()
        assert "restore_guests" not in await install(world, machine, host, operation)
        state = world.cluster.read()
        disks = contents.named(state.guests[0])
        assert {key: contents.read(state, "pve3", volid) for key, volid in disks.items()} == {
            "scsi0": f"data of {DISKS['scsi0']}",
            "scsi1": "newer",
        }
