"""Creates a disk that UEFI and BIOS can boot: an MBR, a small FAT partition for UEFI, and ext4.

Uses mkfs.ext4 and efibootmgr of this computer and mkdosfs of busybox.
"""

import os
import struct
import subprocess
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import trio
from attrs import frozen

from deploy.lab.machine.errors import InstallerRefused
from deploy.lab.vm_guest.paths import BUSYBOX, TARGET

_SECTOR = 512
_FIRST = 2048
"""The first sector of the first partition. GRUB's core is before it."""
_ESP = 40 << 11
"""40 MiB. FAT32 with clusters of one sector needs at least 33 MiB."""
# Features that GRUB 2.06 supports, whatever mke2fs.conf says.
_FEATURES = "none,has_journal,ext_attr,dir_index,filetype,extent,flex_bg,sparse_super,large_file,huge_file"

# Debian's signed GRUB reads it from /EFI/debian.
SIGNED_GRUB_CONFIG = """\
search --no-floppy --fs-uuid --set=root {identity}
source /system/boot/grub/grub.cfg
"""


@frozen(kw_only=True)
class Layout:
    """Partitions as (type, first sector, sectors)."""

    partitions: tuple[tuple[int, int, int], ...]

    @classmethod
    def of(cls, size: int) -> Layout:
        """The partitions of a disk with `size` bytes. Raises `InstallerRefused` if it is too small."""
        end = min(size // _SECTOR, (1 << 32) - 1)
        root = _FIRST + _ESP
        if end - root < 256 << 11:
            raise InstallerRefused("the disk is too small: 300 MiB at least")
        return cls(partitions=((0xEF, _FIRST, _ESP), (0x83, root, end - root)))

    def boot_record(self, boot_sector: bytes) -> bytes:
        """The first sector: GRUB's code and the partition table."""
        table = b"".join(
            struct.pack("<B3sB3sII", 0, b"\xfe\xff\xff", kind, b"\xfe\xff\xff", first, count)
            for kind, first, count in self.partitions
        )
        signature = os.urandom(4)  # UEFI boot entries find the disk by it
        return (boot_sector[:440] + signature).ljust(446, b"\0") + table.ljust(64, b"\0") + b"\x55\xaa"


def wipe(device: Path, size: int) -> None:
    """Erase boot sectors and partition tables at both ends of the disk."""
    with device.open("r+b", buffering=0) as disk:
        for offset in (0, max(size - (1 << 20), 0)):
            disk.seek(offset)
            disk.write(bytes(1 << 20))


async def partition(device: Path, layout: Layout, grub: Path) -> str:
    """Partition and format the disk, and install GRUB. Returns the UUID of the root file system.

    `grub` is a directory with the output of `grub.build_images`, and shim and GRUB for Secure Boot.
    """
    with device.open("r+b", buffering=0) as disk:
        disk.write(layout.boot_record((grub / "boot.img").read_bytes()))
        disk.write((grub / "core.img").read_bytes())
    await run(BUSYBOX, "blockdev", "--rereadpt", device)
    esp, root = partitions(device)
    identity = str(uuid.uuid4())
    await run(BUSYBOX, "mkdosfs", "-n", "EFI", esp)
    await run(
        "mkfs.ext4",
        "-q",
        "-F",
        "-O",
        _FEATURES,
        "-E",
        "lazy_itable_init=1,lazy_journal_init=1,nodiscard",
        "-L",
        "pve-root",
        "-U",
        identity,
        root,
    )
    with mounted(esp, "vfat") as files:
        loader = files / "EFI/BOOT/BOOTX64.EFI"
        loader.parent.mkdir(parents=True)
        loader.write_bytes((grub / "BOOTX64.EFI").read_bytes())
        signed = files / "EFI/proxmox"
        signed.mkdir()
        for name in ("shimx64.efi", "grubx64.efi"):
            (signed / name).write_bytes((grub / name).read_bytes())
        config = files / "EFI/debian/grub.cfg"
        config.parent.mkdir()
        config.write_text(SIGNED_GRUB_CONFIG.format(identity=identity))
    if await trio.Path("/sys/firmware/efi").exists():
        # Like grub-install, this makes the new entry the first in the boot order.
        await run("efibootmgr", "-c", "-d", device, "-L", "proxmox", "-l", r"\EFI\proxmox\shimx64.efi")
    return identity


def partitions(device: Path) -> tuple[Path, Path]:
    """The device names of both partitions: /dev/vda1, but /dev/nvme0n1p1."""
    infix = "p" if device.name[-1].isdigit() else ""
    return Path(f"{device}{infix}1"), Path(f"{device}{infix}2")


@contextmanager
def mounted(node: Path, kind: str) -> Iterator[Path]:
    """Mount the file system at `TARGET`. It is synced at the end of the block."""
    TARGET.mkdir(exist_ok=True)
    subprocess.run([BUSYBOX, "mount", "-t", kind, node, TARGET], check=True)
    try:
        yield TARGET
    finally:
        subprocess.run([BUSYBOX, "umount", TARGET], check=True)


async def run(*command: str | Path) -> None:
    """Raises `InstallerRefused` with the output of the program."""
    done = await trio.run_process(
        [str(word) for word in command], check=False, capture_stdout=True, capture_stderr=True
    )
    if done.returncode != 0:
        said = (done.stderr or done.stdout).decode(errors="replace").strip()
        raise InstallerRefused(f"{' '.join(map(str, command))}: {said}")
