"""The move of a configuration without its disks, as in a rescue."""

import pytest
from attrs import evolve

from components.contract.scratch import SIZE
from provd.cluster.guests import move_config


@pytest.mark.parametrize("has_target_died", [False, True])
async def test_a_guest_that_moves_for_a_restore_cannot_start_and_goes_back_whole(
    pve, scratch, has_target_died
):
    one, two, three = pve.nodes
    disk = (await scratch.machine(f"--scsi0 {pve.pool}:{SIZE} --usb0 host=1234:5678"))["scsi0"]
    await scratch.write(one, disk, "only copy")
    before = await scratch.stored()
    await two.output(move_config.take_over_command(before, ["usb0"], home=one.name))
    moved = await scratch.stored()
    assert moved.node == two.name
    assert "usb0" not in moved.config.settings
    assert "locked" in await two.refusal(f"qm start {scratch.vmid}")

    [move] = await move_config.read_unfinished(one.run, one.name)
    assert move == move_config.UnfinishedMove(evolve(before, checksum=""), two.name)
    await (
        three.output(move_config.take_back_command(move))
        if has_target_died
        else two.output(move_config.settle_command(move))
    )
    assert await scratch.stored() == before
    assert await scratch.read(one, disk) == "only copy"
    assert await move_config.read_unfinished(one.run, one.name) == []


async def test_a_machine_that_moves_without_its_cd_image_keeps_an_empty_drive(pve, scratch):
    one, two, _ = pve.nodes
    await scratch.machine("--ide2 none,media=cdrom")
    image = f"{pve.local}:iso/missing.iso,media=cdrom"
    await one.output(move_config.set_lines_command(await scratch.stored(), [("ide2", image)]))
    await two.output(move_config.take_over_command(await scratch.stored(), ["ide2"]))
    assert (await scratch.stored()).config.settings["ide2"] == "none,media=cdrom"
    await two.output(f"qm start {scratch.vmid} && qm stop {scratch.vmid}")


async def test_another_node_changes_a_line_of_a_guest_unless_that_has_changed(pve, scratch):
    one, two, _ = pve.nodes
    await scratch.machine(f"--scsi0 {pve.local}:{SIZE},backup=0")
    before = await scratch.stored()
    line = before.config.settings["scsi0"].replace("backup=0", "backup=1")
    command = move_config.set_lines_command(before, [("scsi0", line)])
    await two.output(command)
    assert (await scratch.stored()).config.settings == {**before.config.settings, "scsi0": line}
    assert f"scsi0: {line}" in await one.output(f"qm config {scratch.vmid}")
    assert "has just changed" in await two.refusal(command)
