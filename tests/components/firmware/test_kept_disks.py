"""With a real kernel, the live system reads the label of an old pool, and erases that disk when told to."""

from components.firmware.vm_labs import needs_rack, running
from deploy.lab.vm_lab.machine import Firmware
from provd.domain.activity import Event
from support.zfs_label import vdev, zfs_label

pytestmark = needs_rack


async def test_erases_the_rest_of_an_old_raidz_only_after_the_answer(tmp_path):
    async with running(tmp_path, clustered=False) as rack:
        machine = rack.add_machine(Firmware.BIOS)
        old = tmp_path / "old.img"
        content = zfs_label(vdev("raidz", 3, nparity=1)).ljust(64 << 20, b"\0")
        old.write_bytes(content)
        machine.more_disks = [(old, "nvme,serial=OLD-1")]
        options = {"filesystem": "zfs", "raid": "raid0", "disks": ["PROVD-DISK"], "cluster": "none"}
        host = await rack.register(machine, options=options)
        operation = await rack.rebuild(host)
        await machine.power_on()
        await rack.reported(host, Event.DISKS_UNDECIDED, "holds the rest of an old ZFS pool rpool")
        assert old.read_bytes() == content

        answer = {"hostname": host["hostname"], "disks": ["PROVD-DISK"], "erase_too": ["OLD-1"]}
        await rack.call("POST", f"/api/operations/{operation['id']}/system-disks", answer)
        await rack.reported(host, Event.DISKS_ERASED, "OLD-1")
        assert not old.read_bytes().strip(b"\0")
