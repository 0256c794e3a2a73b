"""An owner whose machine cannot run the live system does what provd says, up to Proxmox's own way to boot."""

import re
import shlex

import pytest
import trio

from deploy.lab.installer_image import installer_iso
from deploy.lab.machine.faults import Faults
from deploy.lab.machine.hardware import gpu_node
from deploy.lab.machine.machine import Phase
from provd.domain.activity import Event
from scenarios.rebuild.failed_boots import HOST, node_of
from support.daemon.command import provd
from support.daemon.world import open_world


async def follow(world, advice, containing, serial="SERIAL", *more):
    """Run the one command in the advice that has these words. Returns what it has printed."""
    [command] = {found for found in re.findall(r"`provd ([^`]+)`", str(advice)) if containing in found}
    arguments = [*shlex.split(command.replace("SERIAL", serial)), *more]
    ended = await provd(*arguments, config=world.lab.configuration)
    assert ended.status == 0, ended.err
    return ended.out + ended.err


async def newest(world):
    return (await world.call("GET", "/api/operations?limit=1"))["operations"][0]


async def checks_of(world, **request):
    plan = await world.call("POST", f"{HOST}/rebuild?dry_run=true", request)
    return {check["name"]: check for check in plan["checks"]}


async def time_out(world, operation):
    await world.set_deadline("pxe_booted", 1)
    over = await world.until_over(operation)
    await world.set_deadline("pxe_booted", None)
    return over


async def test_a_node_whose_kernel_panics_comes_back_and_is_rebuilt_in_the_original_mode(tmp_path):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        machine = node.machine
        request = {"drain": True, "back_up_guests": True, "accept_untested": ["replication"]}
        machine.faults = Faults(loses_init=True)
        operation = await world.rebuild({"id": 1}, **request)
        await world.reported(operation, Event.BOOT_INITRD)
        failed = await time_out(world, operation)
        await node.press_reset()
        await node.until_repaired()
        await node.assert_unchanged()

        stuck = (await checks_of(world, **request))["boot mode"]
        await follow(world, stuck["advice"], "--boot-mode auto")
        assert "boot mode" not in await checks_of(world, **request)
        assert not (await world.host({"id": 1}))["options"].get("boot_mode")  # It still follows its type.
        await follow(world, failed["advice"], "--boot-mode original")
        await follow(world, (await checks_of(world, **request))["disks"]["advice"], "--disk")

        # Without the longer wait for DHCP, the installer stays in its shell until somebody resets it.
        machine.faults = Faults(loses_init=True, spanning_tree=True)
        operation = await world.rebuild({"id": 1}, **request)
        await node.until(Phase.INSTALLER_SHELL)
        assert "reset button" in (await node.cancel(operation))["detail"]
        await node.press_reset()
        await node.until_repaired()
        await node.assert_unchanged()

        machine.faults = Faults(loses_init=True)
        over = await world.until_over(await world.rebuild({"id": 1}, **request))
        assert over["outcome"] == "done", over["detail"]
        assert Event.BOOT_LIVE_SYSTEM not in await world.events(over)
        assert machine.wipes() == node.before["erasures"] + 1


@pytest.mark.parametrize("boots", [False, True])
async def test_an_inspection_says_whether_the_live_system_was_loaded_and_how_to_do_without(world, boots):
    world.configure(lambda document: document.update(deadlines={"pxe_ready": "2s", "pxe_booted": "2s"}))
    await world.start()
    machine = world.machine(faults=Faults(hangs_in="live_system", spanning_tree=True))
    await world.register(machine, options={"cluster": "none"})
    operation = await world.call("POST", f"{HOST}/inspect", expect=202)
    if boots:
        world.power_on(machine)
    failed = await world.until_over(operation)
    assert ("has downloaded the live system" in failed["cause"]) is boots
    assert ("Check that the machine is on" in failed["detail"]) is not boots
    assert "--boot-mode original" in failed["detail"]
    if boots:
        await world.power_off(machine)
        await install_as_advised(world, machine, failed["advice"], "host edit nuc1 --disk", hangs=True)


async def install_as_advised(world, machine, advice, first, hangs=False):
    await follow(world, advice, first, machine.hardware.disks[0].serial)
    await follow(world, advice, "host rebuild", "", "--yes")
    world.power_on(machine)
    operation = await newest(world)
    if hangs:  # As the plan has said, the live system gets one more attempt.
        await machine.wait_phase(Phase.HANGING)
        await world.power_off(machine)
        world.power_on(machine)
    await world.reported(operation, Event.HOST_INSTALL_REPORTED)
    assert (Event.BOOT_LIVE_SYSTEM in await world.events(operation)) is hangs
    assert machine.wipes() == 1


async def test_an_image_without_a_live_system_says_why_and_still_installs(world, tmp_path):
    await world.start()
    await world.call("DELETE", "/api/images/lab", expect=204)
    (tmp_path / "new.iso").write_bytes(installer_iso("9.2").replace(b"data.tar", b"none.tar"))
    imported = await provd("image", "import", str(tmp_path / "new.iso"), config=world.lab.configuration)
    why = "has no live system, because proxmox-kernel-"
    assert why in imported.err
    assert why in (await world.client.get("/images")).text
    assert why in (await world.client.get("/add")).text

    machine = world.machine()
    await world.request_script(machine.mac)
    await world.when(lambda: world.call("GET", "/api/sightings"), lambda listed: listed["sightings"])
    body = {"server_type": "nuc"}
    refusal = await world.call("POST", f"/api/sightings/{machine.mac}/inspect", body, expect=409)
    assert why in refusal["detail"]
    await install_as_advised(world, machine, refusal["detail"], "host register")


async def test_a_rehearsal_in_the_original_mode_asks_for_the_reset_button(world):
    await world.start()
    machine = world.machine(faults=Faults(loses_init=True))
    await world.register(
        machine, options={"boot_mode": "original", "disks": [machine.hardware.disks[0].serial]}
    )
    operation = await world.call("POST", f"{HOST}/rehearse", {}, expect=202)
    world.power_on(machine)
    over = await world.until_over(operation)
    assert over["outcome"] == "done", over["detail"]
    assert Event.REHEARSAL_RESET_NEEDED in await world.events(over)
    with trio.fail_after(world.time_limit):
        while machine.phase is not Phase.INSTALLER_SHELL:
            await trio.sleep(0.05)
    assert machine.wipes() == 0


async def test_a_replacement_in_the_original_mode_erases_only_the_named_disk(tmp_path):
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        await world.start()
        machine = world.node_machine(3, disks=gpu_node("02:00:00:00:01:03", "127.0.0.1").disks)
        await world.register_node(machine, options={"boot_mode": "original"})
        await world.power_on_node(machine)
        await world.call("POST", f"{HOST}/snapshots")
        await world.power_off(machine)
        machine.replace_disk("nvme0n1", serial="NEWDISK1")
        machine.faults = Faults(loses_init=True)
        refusal = await world.call("POST", f"{HOST}/replace", {"old_system_is_off": True}, expect=409)
        assert '"disks": ["SERIAL"]' in refusal["detail"]
        request = {"old_system_is_off": True, "disks": ["NEWDISK1"]}
        await world.call("POST", f"{HOST}/replace", request, expect=202)
        await world.until({"id": 1}, "pxe_ready")
        world.power_on(machine)
        over = await world.until_over(await newest(world))
        assert over["outcome"] == "done", over["detail"]
        assert machine.wipes("sda") == 0
        assert (await checks_of(world))["disks"]["result"] == "ok"
