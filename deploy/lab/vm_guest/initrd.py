"""Builds the initial RAM disks of the installer and of the installed system.

Both have busybox, some modules, and the scripts in `scripts/`. Only /stage differs.
"""

import gzip
from importlib.resources import files
from pathlib import Path

from deploy.lab.vm_guest import cpio
from deploy.lab.vm_guest.kernel import Kernel

SCRIPTS = files("deploy.lab.vm_guest").joinpath("scripts")

DRIVERS = (
    "virtio_pci",
    "virtio_net",
    "e1000",
    "e1000e",
    "virtio_blk",
    "nvme",
    "virtio_scsi",
    "ahci",
    "ata_piix",
    "sd_mod",
    "efivarfs",
)
"""For network cards, disks and UEFI variables. The live system of provd loads them."""
_SHARED = (
    "virtio_pci",
    "virtio_net",
    "virtio_blk",
    "virtio_rng",
    "qemu_fw_cfg",
    "9p",
    "9pnet_virtio",
    "overlay",
    "crc32c_generic",
    "ext4",
    "efivarfs",
)
STAGES = {
    "installer": (*_SHARED, "loop", "isofs", "vfat", "nls_cp437", "nls_ascii"),
    "installed": (*_SHARED, "bridge", "virtiofs"),
}
"""The modules for each stage."""


def build_initrd(stage: str, kernel: Kernel, busybox: Path) -> bytes:
    """A gzipped archive. `stage` is one of `STAGES`; `busybox` must be linked statically."""
    entries = [
        *map(cpio.directory, ("bin", "dev", "modules", "proc", "sys")),
        cpio.file("bin/busybox", busybox.read_bytes(), 0o755),
        *(cpio.link(f"bin/{name}", "busybox") for name in ("sh", "mkdir", "mount")),  # as in the real one
        cpio.file("init", _script("init"), 0o755),
        cpio.file("lease", _script("lease"), 0o755),
        cpio.file("stage", _script(stage)),
    ]
    modules = kernel.load_order(STAGES[stage])
    entries += [
        cpio.file(f"modules/{number:02}-{name}.ko", content)
        for number, (name, content) in enumerate(modules.items())
    ]
    return gzip.compress(cpio.archive(entries), 6, mtime=0)


def _script(name: str) -> bytes:
    return SCRIPTS.joinpath(f"{name}.sh").read_bytes()
