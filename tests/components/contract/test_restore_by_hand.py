"""Follows the advice for a guest that has lost one volume and kept another."""

import re

import pytest

from components.contract.backends import ROOT
from components.contract.scratch import SIZE
from provd.admin.manual.pages import text_of
from provd.cluster.dead_node.detaching import detach_command
from provd.domain.guests.condition import GuestCondition, Place, VolumeCondition
from provd.domain.guests.recovery_options import recovery_of


def advised_page(kind, lost, kept, at):
    volumes = [VolumeCondition(*lost, Place.ABSENT), VolumeCondition(*kept, Place.PRESENT)]
    message = recovery_of(GuestCondition(vmid=100, kind=kind, node="pve1", volumes=volumes), at).message
    [name] = re.findall(r"`provd manual ([\w-]+)`", message)
    return text_of(name)


@pytest.mark.parametrize("in_backup", [0, 1])
@pytest.mark.parametrize(("kind", "lost", "kept"), [("lxc", "rootfs", "mp0"), ("qemu", "scsi0", "scsi1")])
async def test_the_advised_restore_keeps_the_volume_that_is_left(pve, scratch, kind, lost, kept, in_backup):
    node = pve.nodes[0]
    new = f"{pve.pool}:{SIZE}"
    create, path = (scratch.container, ",mp=/srv") if kind == "lxc" else (scratch.machine, "")
    second = f"--{kept} {new}{path},backup={in_backup}"
    disks = await create(f"--{lost} {new} {second}")
    await scratch.write(node, disks[lost], "system")
    backup = await scratch.backup()
    await scratch.write(node, disks[kept], "only copy")
    await node.output(f"pvesm free {disks[lost]}")
    scratch.afterwards(node.output, f"rm -f {ROOT}/root/{scratch.vmid}.conf")

    page = advised_page(kind, (lost, disks[lost]), (kept, disks[kept]), backup.at)
    [script] = (text for text in re.findall(r"```sh\n(.*?)```", page, re.DOTALL) if f"--{kept}" in text)
    script = re.sub(r" (?=/etc/|/root/)", f" {ROOT}", re.sub(r"\b12[01]\b", str(scratch.vmid), script))
    script = script.replace("local-lvm:16", f"{new} {second}" if in_backup else new)
    for command in script.replace("BACKUP", backup.volume).splitlines():
        await node.output(command)

    after = await scratch.disks()
    assert after[kept] == disks[kept]
    assert ("unused0" in after) == bool(in_backup)
    assert [await scratch.read(node, after[key]) for key in (lost, kept)] == ["system", "only copy"]


async def test_a_container_starts_when_its_lost_volume_is_detached(pve, scratch):
    node = pve.nodes[0]
    disks = await scratch.container(f"--rootfs {pve.pool}:1 --mp0 {pve.pool}:1,mp=/srv --protection 1")
    await node.output(f"pvesm free {disks['mp0']}")
    await node.refusal(f"pct start {scratch.vmid}")
    await node.output(f"{detach_command(await scratch.stored(), ['mp0'])} && pct start {scratch.vmid}")
    assert (await scratch.stored()).config.settings["protection"] == "1"
