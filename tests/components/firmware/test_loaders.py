"""A first installation needs no host option, whatever the firmware and the GRUB on the image are.

Proxmox VE 8 has the GRUB of Debian 12, and 9 has that of Debian 13. `test_rebuild.py` has Secure Boot with
the latter.
"""

import re
from pathlib import Path

import pytest

from components.firmware.rebuilt_machines import assert_rebuilt
from components.firmware.vm_labs import needs_rack, running
from deploy.lab.vm_guest.packages import NEWER_DEBIAN, OLDER_DEBIAN
from deploy.lab.vm_lab.machine import Firmware

pytestmark = needs_rack


@pytest.mark.parametrize(
    ("debian", "firmware", "loaders"),
    [
        (OLDER_DEBIAN, Firmware.UEFI, {"snponly.efi"}),
        (NEWER_DEBIAN, Firmware.UEFI_HTTP, {"snponly.efi"}),
        (NEWER_DEBIAN, Firmware.UEFI, {"shimx64.efi", "grubx64.efi", "snponly.efi"}),
        (OLDER_DEBIAN, Firmware.UEFI_HTTP, {"snponly.efi"}),
        (OLDER_DEBIAN, Firmware.BIOS, set()),
        (NEWER_DEBIAN, Firmware.BIOS, set()),
    ],
)
async def test_a_first_installation_works(
    tmp_path: Path, debian: str, firmware: Firmware, loaders: set[str]
) -> None:
    async with running(tmp_path, signed_from=debian) as rack:
        machine = rack.add_machine(firmware)
        host = await rack.register(machine)
        operation = await rack.rebuild(host)
        await machine.power_on()
        told = await assert_rebuilt(rack, host, operation)
        assert set(re.findall(r"downloaded /?(\w+\.efi)", "\n".join(told))) == loaders


async def test_secure_boot_with_an_old_grub_is_announced(tmp_path: Path) -> None:
    """provd cannot ask a new machine, so the check only warns."""
    async with running(tmp_path, signed_from=OLDER_DEBIAN) as rack:
        host = await rack.register(rack.add_machine(Firmware.SECURE_BOOT))
        report = await rack.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true", {})
        (check,) = [check for check in report["checks"] if check["name"] == "secure boot"]
        assert check["result"] == "warning"
        assert "GRUB 2.06" in check["message"]


async def test_http_boot_gets_shim_after_secure_boot_has_refused_ipxe(tmp_path: Path) -> None:
    """Also after a restart of provd."""
    async with running(tmp_path) as rack:
        machine = rack.add_machine(Firmware.SECURE_BOOT)
        machine.has_pxe = False
        host = await rack.register(machine)
        await machine.power_on()
        await machine.printed("Access Denied")
        await machine.power_off()
        await rack.stop_provd()
        await rack.start_provd()
        operation = await rack.rebuild(host)
        await machine.power_on()
        told = await assert_rebuilt(rack, host, operation)
        assert sum("downloaded snponly.efi by HTTP" in message for message in told) == 1
