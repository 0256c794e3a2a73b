"""In the boot mode `original`, each boot loader starts the installer from the unchanged initrd."""

from pathlib import Path

import pytest

from components.firmware.rebuilt_machines import assert_rebuilt
from components.firmware.vm_labs import needs_rack, running
from deploy.lab.vm_lab.machine import Firmware

pytestmark = needs_rack


@pytest.mark.parametrize("firmware", [Firmware.UEFI_HTTP, Firmware.SECURE_BOOT, Firmware.BIOS])
async def test_a_first_installation_needs_nothing_of_provd(tmp_path: Path, firmware: Firmware) -> None:
    async with running(tmp_path) as rack:
        machine = rack.add_machine(firmware)
        host = await rack.register(machine, options={"boot_mode": "original", "disks": ["PROVD-DISK"]})
        operation = await rack.rebuild(host)
        await machine.power_on()
        told = await assert_rebuilt(rack, host, operation)
        assert not any("live system" in message or message.startswith("installer at ") for message in told)
