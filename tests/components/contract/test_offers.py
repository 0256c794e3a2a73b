"""What the plan of a rescue or a return asks the nodes that run."""

import re

import pytest
from attrs import evolve

from components.contract.backends import ROOT
from components.contract.scratch import SIZE
from provd.cluster.rescued_guests.commands import read_usb
from provd.domain.errors import ClusterFailed
from provd.proxmox.read.backups import read_bound_jobs, read_content, read_contents
from provd.proxmox.read.placement.resources import read_free_space, read_offers


async def test_one_node_tells_the_cores_storages_and_mappings_of_another(pve, scratch):
    (one, other, *_) = pve.nodes
    name = f"stick{scratch.vmid}"
    await one.output(f"pvesh create /cluster/mapping/usb --id {name} --map node={other.name},id=1a86:7523")
    scratch.afterwards(one.output, f"pvesh delete /cluster/mapping/usb/{name}")
    offers = await read_offers(one.run, ())
    assert [node for node, mapping in offers.mappings if mapping == f"usb:{name}"] == [other.name]
    assert offers.unread == {}
    assert offers.cores[other.name] > 0
    assert offers.migrations.room[other.name, pve.local] > 0


async def test_a_node_tells_the_room_of_one_storage(pve):
    assert await read_free_space(pve.nodes[0].run, pve.local) > 0
    with pytest.raises(ClusterFailed):
        await read_free_space(pve.nodes[0].run, "nowhere")


@pytest.mark.parametrize("kind", ["qemu", "lxc"])
async def test_one_command_opens_the_backups_that_can_be_read(pve, scratch, kind):
    await (
        scratch.machine(f"--scsi0 {pve.local}:{SIZE}")
        if kind == "qemu"
        else scratch.container(f"--rootfs {pve.pool}:1")
    )
    backup = await scratch.backup()
    node = pve.nodes[0]
    gone = evolve(backup, volume=backup.volume.replace(f"-{scratch.vmid}-", "-999999-"))
    assert await read_contents(node.run, node.name, [gone, backup]) == {
        backup: await read_content(node.run, backup)
    }


async def test_one_node_tells_the_backup_jobs_that_only_run_on_another(pve, scratch):
    one, two, _ = pve.nodes
    before = await read_bound_jobs(one.run, two.name)
    jobs = {"bound": f"--node {two.name}", "off": f"--node {two.name} --enabled 0", "free": ""}
    for name, options in jobs.items():
        usual = f"--id contract-{name} --vmid {scratch.vmid} --schedule '2099-01-01 00:00'"
        await one.output(f"pvesh create /cluster/backup {usual} {options}")
        scratch.afterwards(one.output, f"pvesh delete /cluster/backup/contract-{name}")
    assert set(await read_bound_jobs(one.run, two.name)) == {*before, "contract-bound"}


async def test_a_node_tells_the_usb_devices_that_its_kernel_has_announced(pve):
    """A node without a USB controller lacks the directory."""
    said = (await pve.nodes[0].run(f"grep -Hs ^PRODUCT= {ROOT}/sys/bus/usb/devices/*/uevent")).stdout
    devices = re.findall(r"/([^/:]+)/uevent:PRODUCT=(\w+)/(\w+)/", said)
    names = {name for port, vendor, product in devices for name in (port, f"{vendor:0>4}:{product:0>4}")}
    assert await read_usb(pve.nodes[0].run) == names
