"""Debian's signed GRUB runs provd's script with several disks, and without a network."""

import os
import shutil
from datetime import UTC, datetime

import trio

from components.firmware.vm_labs import TIMEOUT, needs_rack
from deploy.lab.vm_guest.packages import default_cache, newer_files
from deploy.lab.vm_guest.qemu import accelerator
from deploy.lab.vm_lab.machine import Firmware, firmware_files
from provd.baremetal.pxe.grub.scripts import start_script

pytestmark = needs_rack

GRUB = "usr/lib/grub/x86_64-efi-signed/grubnetx64.efi.signed"


def add_file(path):
    path.parent.mkdir(parents=True, exist_ok=True)
    return path


async def test_starts_the_newest_proxmox_installation(tmp_path):
    """Kept disks before and after the system's disk have the loaders of older installations."""
    grub = newer_files("grub-efi-amd64-signed", default_cache()) / GRUB
    shutil.copy(grub, add_file(tmp_path / "grub/EFI/BOOT/BOOTX64.EFI"))
    # In place of starting a loader, GRUB reads it as a script.
    script = start_script("http://127.0.0.1", "ipxe.efi").replace("chainloader $loader", "source $loader")
    add_file(tmp_path / "grub/grub/grub.cfg").write_text(script.replace("\nexit\n", "\nhalt\n"))
    years = (2023, 2026, 2024)
    for year in years:
        loader = add_file(tmp_path / f"{year}/EFI/proxmox/shimx64.efi")
        loader.write_text(f"echo system of {year}\nhalt\n")
        os.utime(loader, (0, datetime(year, 6, 1, tzinfo=UTC).timestamp()))

    code, variables = firmware_files(Firmware.UEFI)
    command = ["qemu-system-x86_64", *accelerator(), "-m", "256", "-nographic", "-nic", "none"]
    command += ["-drive", f"if=pflash,format=raw,readonly=on,file={code}"]
    command += ["-drive", f"if=pflash,format=raw,file={shutil.copy(variables, tmp_path)}"]
    for disk in ("grub", *years):
        command += ["-drive", f"if=virtio,format=raw,readonly=on,file=fat:{tmp_path}/{disk}"]
    with trio.fail_after(TIMEOUT):
        done = await trio.run_process(command, capture_stdout=True)
    assert "system of 2026" in done.stdout.decode(errors="replace")
