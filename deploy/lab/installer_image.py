"""A small installer image for provd, and programs for its live system.

They have everything that provd checks. Nothing in them runs: the simulated machines only download them.
"""

import io
import struct
import tarfile
from pathlib import Path

from deploy.lab.iso9660 import iso_image

KERNEL = "7.0.2-6-pve"
INFO = "PRODUCT='pve'\nPRODUCTLONG='Proxmox VE'\nRELEASE='9.2'\nISORELEASE='1'\nISONAME='proxmox-ve'\n"
ARM64_KERNEL = b"MZ".ljust(0x3C, b"\0") + struct.pack("<I4sH", 0x40, b"PE", 0xAA64)
"""The header of an EFI program."""


def write_installer_iso(target: Path) -> None:
    target.write_bytes(installer_iso("9.2"))


def installer_iso(release: str, *, arm64: bool = False) -> bytes:
    files = {
        "/.cd-info": INFO.replace("9.2", release).encode(),
        "/auto-installer-capable": b"",
        "/boot/linux26": ARM64_KERNEL if arm64 else _kernel(),
        "/boot/initrd.img": b"an initrd\n",
        f"/proxmox/packages/proxmox-kernel-{KERNEL}-signed_{KERNEL}_amd64.deb": _kernel_package(),
    }
    return iso_image(files)


def write_programs(directory: Path) -> None:
    """Create a directory for PROVD_LIVE_PROGRAMS, with the one program that provd requires."""
    (directory / "bin").mkdir(parents=True)
    (directory / "bin/busybox").write_text("a placeholder for simulated machines\n")


def _kernel() -> bytes:
    """The header of a kernel, with its version (Linux x86 boot protocol)."""
    header = bytes(0x202) + b"HdrS" + struct.pack("<HIHH", 0x20F, 0, 0, 0x100)
    return header.ljust(0x300, b"\0") + KERNEL.encode() + b" (root@lab)\0"


def _kernel_package() -> bytes:
    """A Debian package with one driver (deb(5))."""
    files = io.BytesIO()
    with tarfile.open(fileobj=files, mode="w") as archive:
        driver = tarfile.TarInfo(f"./lib/modules/{KERNEL}/kernel/drivers/net/ethernet/lab.ko")
        archive.addfile(driver)
    content = files.getvalue()
    return b"!<arch>\n" + f"{'data.tar':<48}{len(content):<10}`\n".encode() + content
