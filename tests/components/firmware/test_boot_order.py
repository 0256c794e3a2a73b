"""UEFI keeps its own boot order, as on hardware, and the installer puts the disk first in it."""

import trio

from components.firmware.vm_labs import needs_rack, running
from deploy.lab.vm_lab.machine import Firmware

pytestmark = needs_rack


async def first_choice(machine):
    """Start the machine again, and return the line with the first boot entry that its firmware tries."""
    await machine.power_off()
    known = len(machine.console)
    await machine.power_on()
    while True:
        for line in machine.console[known:].splitlines():
            if "Start PXE" in line or "loading Boot" in line:
                return line
        await trio.sleep(0.1)


async def test_a_second_rebuild_starts_without_help(tmp_path):
    """The host has no BMC and is no cluster node, so provd cannot choose its next boot."""
    async with running(tmp_path, clustered=False) as rack:
        machine = rack.add_machine(Firmware.UEFI)
        assert "Start PXE" in await first_choice(machine)
        await machine.power_off()
        machine.force_boot_order = False

        host = await rack.register(machine, options={"loader": "snponly.efi", "cluster": "none"})
        operation = await rack.rebuild(host)
        await machine.power_on()
        assert (await rack.until_over(operation))["outcome"] == "done"
        assert "Start PXE" not in machine.console.partition("installer: reboot")[2]
        await machine.power_off()

        await rack.rebuild(host, force=host["hostname"])  # It has too little memory for the real installer.
        assert "Start PXE" in await first_choice(machine)
        await rack.until(host, "pxe_booted")
