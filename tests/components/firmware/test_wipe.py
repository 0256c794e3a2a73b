"""A machine with real firmware and a real kernel erases its disks."""

from pathlib import Path

from components.firmware.disk_images import DATA, SIZE, make_disk
from components.firmware.vm_labs import messages, needs_rack, running
from deploy.lab.vm_lab.machine import Firmware
from provd.domain.activity import Event
from provd.domain.baremetal.boot_loaders import SHIM

pytestmark = needs_rack


async def test_erases_the_selected_disks(tmp_path: Path) -> None:
    """They are empty afterwards, and the other disk is unchanged. The machine switches itself off.

    Like new machines, it gets shim and GRUB, which starts iPXE, because Secure Boot is disabled. After the
    wipe, iPXE returns to GRUB, which looks for a system on the disk.
    """
    async with running(tmp_path, clustered=False) as rack:
        machine = rack.add_machine(Firmware.UEFI)
        system = make_disk(machine.directory / "disk.img")
        nvme = make_disk(tmp_path / "nvme.img")
        kept = make_disk(tmp_path / "kept.img")
        before = kept.read_bytes()
        machine.more_disks = [(nvme, "nvme,serial=NVME-1"), (kept, "virtio-blk-pci,serial=KEPT-1")]
        host = await rack.register(machine, options={"loader": SHIM})
        operation = await rack.call("POST", f"/api/hosts/{host['id']}/wipe", {"hostname": host["hostname"]})
        await machine.power_on()
        await rack.reported(host, Event.WIPE_UNDECIDED)
        assert system.read_bytes().startswith(DATA)

        path = f"/api/operations/{operation['id']}"
        known = (await rack.call("GET", f"{path}/certificate"))["disks"]
        assert {disk["key"]: disk["size"] for disk in known} == dict.fromkeys(
            ("PROVD-DISK", "NVME-1", "KEPT-1"), SIZE
        )
        body = {"hostname": host["hostname"], "disks": ["PROVD-DISK", "NVME-1"]}
        await rack.call("POST", f"{path}/disks", body)
        over = await rack.until_over(operation)
        assert over["outcome"] == "done", over
        assert machine.process is not None
        await machine.process.wait()

        assert system.read_bytes() == nvme.read_bytes() == bytes(SIZE)
        assert kept.read_bytes() == before
        told = " ".join(await messages(rack, host))
        assert "downloaded grubx64.efi by TFTP" in told
        assert "downloaded snponly.efi by TFTP" in told
        disks = (await rack.call("GET", f"{path}/certificate"))["disks"]
        assert {disk["key"]: disk["method"] for disk in disks} == {
            "PROVD-DISK": "overwrite",
            "NVME-1": "NVMe format",
            "KEPT-1": "",
        }

        await machine.power_on()
        await machine.printed("provd: vm1 boots from its local disk")
        await machine.printed("provd: no bootable local disk; continuing with the firmware")
