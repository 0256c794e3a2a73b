"""A rehearsal boots the installer, gives it no answer file, and leaves everything as it was."""

from functools import partial

import pytest
import trio

from deploy.lab.machine.faults import Faults
from deploy.lab.machine.machine import Phase
from provd.domain.activity import Event
from scenarios.rebuild.failed_boots import HOST, STAGES, node_of
from scenarios.updates.small_clusters import SHUT_DOWN
from support.daemon.command import provd


async def rehearse(world, **body):
    return await world.call("POST", f"{HOST}/rehearse", body, expect=202)


async def findings(world, operation):
    result = await world.call("GET", f"/api/operations/{operation['id']}/rehearsal")
    return {finding["title"]: finding["text"] for finding in result["findings"]}


def assert_never_installing(world):
    assert world.rows("SELECT state, armed_until FROM hosts") == [("registered", None)]
    assert world.rows("SELECT event FROM activity WHERE before != after") == []
    assert world.rows("SELECT id FROM operations WHERE answered_at NOTNULL") == []


@pytest.mark.parametrize(("size", "is_killed"), [(1, False), (2, True), (3, False)])
async def test_a_node_reaches_the_installer_and_comes_back_with_its_guests(tmp_path, size, is_killed):
    async with node_of(tmp_path, size, ha=True) as node:
        world = node.world
        node.machine.boot_order.put_first("0002")
        operation = await rehearse(world, **SHUT_DOWN)
        if is_killed:
            await world.reported(operation, Event.HOST_SCRIPT_FETCHED)
            await world.restart_killed()
        over = await world.until_over(operation)
        assert over["outcome"] == "done", over["detail"]
        found = await findings(world, over)
        assert node.machine.hardware.disks[0].serial in found["Would erase"]
        assert f"driver {node.machine.hardware.nics[0].driver}" in found["Network card"]
        await node.assert_unchanged()
        assert_never_installing(world)
        public = (await world.client.get("/api/report?public=true")).text
        assert "kernel, live_system, initrd, answer\n" in public
        assert "Operation: rehearsal done\n" in public
        assert f"Network driver: {node.machine.hardware.nics[0].driver}\n" in public
        assert "Disks: 1 × NVMe\n" in public
        assert "Model: NUC13ANHi5\n" in public


@pytest.mark.parametrize("stage", ["firmware", "iso", "network"])
async def test_a_failed_boot_is_reported_after_the_node_is_back(tmp_path, stage):
    async with node_of(tmp_path, 3) as node:
        node.machine.faults = Faults(**STAGES[stage])
        world = node.world
        operation = await rehearse(node.world, **SHUT_DOWN)
        if stage == "iso":
            await node.until(Phase.HANGING)
            await world.set_deadline("pxe_booted", 1)
            await world.reported(operation, Event.REHEARSAL_RESET_NEEDED)
            assert (await world.operation(operation))["waiting_for"] is not None
            await node.press_reset()
        over = await world.until_over(operation)
        assert over["outcome"] == "failed"
        assert "that the installer reaches provd" in (await findings(world, over))["Not proven"]
        await node.assert_unchanged()
        assert_never_installing(world)


async def test_a_new_machine_is_rehearsed_and_then_installed(world):
    await world.start()
    machine = world.machine()
    host = await world.register(machine)
    assert 'id="installer-reached">never' in (await world.client.get("/hosts/1")).text
    run = partial(provd, config=world.lab.configuration)
    started = await run("host", "rebuild", host["hostname"], "--rehearse", "--yes")
    assert started.status == 0, started.err
    world.power_on(machine)
    assert "Would erase: /dev/nvme0n1" in (await run("operation", "log", "-f", "1")).out
    assert (await world.until_over({"id": 1}))["outcome"] == "done"
    with trio.fail_after(world.time_limit):
        await machine.wait_phase(Phase.OFF)  # It has rebooted, and has no system.
    assert machine.wipes() == 0
    assert_never_installing(world)
    assert 'id="installer-reached"><time' in (await world.client.get("/hosts/1")).text
    rebuild = await world.rebuild(host)
    world.power_on(machine)
    assert (await world.until_over(rebuild))["outcome"] == "done"


async def test_without_the_relay_the_plan_and_the_log_ask_for_the_reset_button(world):
    world.use_installer_url()
    await world.start()
    await world.register(machine := world.machine())
    plan = await world.call("POST", f"{HOST}/rehearse?dry_run=true", {})
    assert [check["result"] for check in plan["checks"] if check["name"] == "way back"] == ["warning"]
    await world.call("POST", f"{HOST}/rehearse", {}, expect=409)
    operation = await rehearse(world, trust_installer=True)
    world.power_on(machine)
    over = await world.until_over(operation)
    assert Event.REHEARSAL_RESET_NEEDED in await world.events(over)
    assert "sees these disks" in (await findings(world, over))["Not proven"]
    assert machine.wipes() == 0


async def test_a_cancelled_rehearsal_offers_no_installer(world):
    await world.start()
    await world.register(machine := world.machine())
    operation = await rehearse(world)
    assert "kernel" in (await world.request_script(machine.mac)).text
    await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    assert "kernel" not in (await world.request_script(machine.mac)).text
    assert_never_installing(world)


async def test_a_disk_that_the_installer_does_not_see_fails_the_rehearsal(world):
    await world.start()
    await world.register(machine := world.machine())
    operation = await rehearse(world, disks=["ABSENT123"])
    world.power_on(machine)
    assert "no disk to install on" in (await world.until_over(operation))["cause"]
