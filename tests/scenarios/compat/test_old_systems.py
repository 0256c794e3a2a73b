"""A node that a release has rebooted, but not erased, comes back with its guests after an update."""

from functools import partial

from deploy.lab.cluster.node.machine import Machine as NodeMachine
from deploy.lab.cluster.storage import contents
from scenarios.compat.stopped_operations import FIRST_ONE, continued, finish, replayed


async def assert_back(world, machine):
    state = world.cluster.read()
    assert world.node_states() == {"pve1": True, "pve2": True, "pve3": True}
    assert {guest.vmid: (guest.node, guest.status) for guest in state.guests} == {
        100: ("pve3", "running"),
        101: ("pve3", "running"),
    }
    assert contents.read(state, "pve3", "local-lvm:vm-101-disk-0") == "last write"
    assert state.ha_maintenance == []
    assert machine.wipes() == 0
    assert NodeMachine(machine.root).read().disabled_units == []
    assert list(machine.root.glob("etc/corosync/*provd")) == []
    assert list(machine.root.glob("etc/systemd/system/*/provd-*")) == []
    assert (await world.call("GET", "/api/hosts/1/leftovers"))["leftovers"] == []


@continued("rehearsal")
async def test_a_rehearsal_reaches_the_installer_and_erases_nothing(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        replay.prepare_old_system()
        await replay.update()
        world.power_on(replay.machine)
        await finish(replay)
        result = await world.call("GET", "/api/operations/1/rehearsal")
        findings = {finding["title"]: finding["text"] for finding in result["findings"]}
        assert result["reached_installer_at"]
        assert replay.machine.hardware.disks[0].serial in findings["Would erase"]
        await assert_back(world, replay.machine)


@continued("reboot", "repair-guests")
async def test_a_node_that_has_booted_gets_its_guests_back(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        replay.prepare_old_system()
        await replay.boot()
        await replay.update()
        await finish(replay, {"id": 1 if file.stem == "reboot" else 2})
        await assert_back(world, replay.machine)


@continued("failed-boot")
async def test_the_old_system_comes_back_after_a_failed_boot(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        replay.prepare_old_system()
        await replay.update()
        unfinished = await world.call("GET", "/api/hosts/1/leftovers")
        assert "return_old_system" in [entry["step"] for entry in unfinished["leftovers"]]

        await world.power_on_node(replay.machine)
        latest = partial(world.call, "GET", "/api/operations?limit=1")
        listed = await world.when(latest, lambda listed: listed["operations"][0]["kind"] == "repair")
        await finish(replay, listed["operations"][0])
        await assert_back(world, replay.machine)

        await finish(replay, await world.call("POST", "/api/hosts/1/repair", expect=202))
        assert (await world.host(FIRST_ONE))["state"] == "ready"
