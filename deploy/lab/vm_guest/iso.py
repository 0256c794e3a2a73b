"""Builds the lab's installer ISO, which looks like that of Proxmox VE, but has 20 MB instead of 1.8 GB.

Needs no root. Everything outside of this checkout comes from Debian's packages, which are cached.
"""

import hashlib
import os
import shutil
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from deploy.lab.cluster.locked_file import exclusive
from deploy.lab.installer_image import INFO
from deploy.lab.vm_guest.grub import build_images
from deploy.lab.vm_guest.initrd import DRIVERS, SCRIPTS, build_initrd
from deploy.lab.vm_guest.kernel import Kernel
from deploy.lab.vm_guest.packages import (
    NEWER_DEBIAN,
    CannotFetch,
    files_for_hosts,
    newer_files,
    newer_kernel,
    release_package,
)

_MARKERS = {
    ".cd-info": INFO,
    ".pve-cd-id.txt": "6d3f4b6e-0c5b-4f7a-9a51-7072642d6c6162\n",
    "auto-installer-capable": "",
}

SIGNED = {
    "shim-signed": "usr/lib/shim/shimx64.efi.signed",
    "grub-efi-amd64-signed": "usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed",
}
"""Debian's packages for Secure Boot, which the original has too, and the loader for the disk in each."""


def build_iso(target: Path, cache: Path, signed_from: str = NEWER_DEBIAN) -> None:
    """Write the ISO to `target`, in its original form without an answer URL.

    `cache` keeps packages and finished ISOs. `signed_from` is the Debian whose packages of shim and GRUB it
    has. Raises `CannotFetch`.
    """
    kernel = Kernel.of_package(newer_kernel(cache))
    finished = cache / "iso" / f"{_digest(kernel)}-{signed_from}.iso"
    finished.parent.mkdir(parents=True, exist_ok=True)
    with exclusive(finished), TemporaryDirectory(dir=cache) as scratch:
        if not finished.exists():
            tree = Path(scratch) / "tree"
            _build_tree(tree, kernel, cache, signed_from)
            draft = Path(scratch) / "iso"
            _run_xorriso(tree, draft)
            draft.replace(finished)
    target.parent.mkdir(parents=True, exist_ok=True)
    draft = target.with_name(f".{target.name}.{os.getpid()}")
    shutil.copyfile(finished, draft)
    draft.replace(target)


def _build_tree(tree: Path, kernel: Kernel, cache: Path, signed_from: str) -> None:
    """`boot/` has the files for network boot. `lab/` replaces the squashfs images of the original."""
    boot = tree / "boot"
    lab = tree / "lab"
    for directory in (boot, lab):
        directory.mkdir(parents=True)
    busybox = files_for_hosts(cache) / "live/bin/busybox"
    shutil.copyfile(kernel.image, boot / "linux26")
    (boot / "initrd.img").write_bytes(build_initrd("installer", kernel, busybox))
    (lab / "vmlinuz").hardlink_to(boot / "linux26")
    (lab / "initrd.img").write_bytes(build_initrd("installed", kernel, busybox))
    build_images(lab, cache)
    packages = tree / "proxmox" / "packages"
    packages.mkdir(parents=True)
    for package, path in SIGNED.items():
        shutil.copy(release_package(package, signed_from, cache), packages)
        signed = newer_files(package, cache) / path
        shutil.copyfile(signed, lab / signed.stem)
    build_kernel_package(kernel, packages)
    for name, text in _MARKERS.items():
        (tree / name).write_text(text)


def build_kernel_package(kernel: Kernel, target: Path) -> None:
    """Like the kernel package on the original ISO, from which provd takes drivers. Only has `DRIVERS`."""
    version = kernel.modules.name
    with TemporaryDirectory() as scratch:
        control = Path(scratch) / "DEBIAN/control"
        control.parent.mkdir()
        control.write_text(
            f"Package: proxmox-kernel-{version}-signed\nVersion: 1\nArchitecture: amd64\n"
            "Maintainer: nobody <nobody@localhost>\nDescription: drivers\n"
        )
        for path, content in kernel.files_with(DRIVERS).items():
            copy = Path(scratch) / "lib/modules" / version / path
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(content)
        command = ["dpkg-deb", "-z1", "--root-owner-group", "--build", scratch, str(target)]
        subprocess.run(command, check=True, capture_output=True)


def _run_xorriso(tree: Path, target: Path) -> None:
    options = ["-quiet", "-R", "--hardlinks", "-V", "PVE", "-o", str(target)]
    command = ["xorriso", "-as", "mkisofs", *options, str(tree)]
    try:
        done = subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    except FileNotFoundError as exc:
        raise CannotFetch("xorriso is not installed: apt install xorriso") from exc
    if done.returncode != 0:
        raise CannotFetch(f"xorriso: {done.stderr.strip()}")


def _digest(kernel: Kernel) -> str:
    """A digest of everything in the ISO."""
    digest = hashlib.sha256(f"{kernel.modules.name}\n{INFO}".encode())
    sources = [*Path(__file__).parent.glob("*.py"), *Path(str(SCRIPTS)).glob("*.sh")]
    for path in sorted(sources):
        digest.update(path.read_bytes())
    return digest.hexdigest()[:16]
