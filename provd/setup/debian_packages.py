"""Gets the Debian packages that provd needs, without removing any or changing how this machine boots."""

import re
import sys
from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory

from provd.setup.machine import SetupTarget, bundled, run
from provd.system.unpacked import UNPACKED

ONLY_UNPACKED = {"busybox-static": "**/bin/busybox", "ipxe": "usr/lib/ipxe/*"}
"""Packages whose files provd only sends to hosts, and these files.

Installing busybox-static would remove busybox and rebuild the initramfs. Debian 12's ipxe adds a GRUB entry.
"""


def install_packages(machine: SetupTarget) -> list[str]:
    """Install or unpack the missing packages, and update the unpacked ones. Returns those still missing."""
    if not (wanted := _not_installed()):
        return []
    update = run("apt-get", "update", "-qq", check=False)
    if to_install := [name for name in wanted if name not in ONLY_UNPACKED]:
        print(f"Installing with apt: {' '.join(to_install)}", flush=True)
        _apt("install", "-y", "--no-install-recommends", "--no-remove", *to_install)
    unpacked = machine.path(UNPACKED)
    for name in wanted:
        if name in ONLY_UNPACKED:
            print(f"Unpacking {name} into {unpacked}", flush=True)
            _unpack(name, unpacked / name)
    missing = [name for name in _not_installed() if not any((unpacked / name).glob("*"))]
    if missing:  # Only then, because the update always has errors on a node without a subscription.
        print(update.stderr, end="", file=sys.stderr)
    return missing


def _not_installed() -> list[str]:
    """Return the needed packages that dpkg has not installed."""
    query = ("dpkg-query", "--show", "--showformat", "${db:Status-Status}")
    needed = re.findall(r"^[^#\s]+", bundled("deploy/debian/packages"), re.MULTILINE)
    return [name for name in needed if run(*query, name, check=False).stdout.strip() != "installed"]


def _apt(*arguments: str) -> bool:
    """Run apt-get, and return whether it has succeeded. Otherwise, show its output."""
    ended = run("apt-get", "-q", *arguments, check=False, DEBIAN_FRONTEND="noninteractive")
    if ended.returncode:
        print(f"apt-get {arguments[0]} failed:\n{ended.stdout}{ended.stderr}".rstrip(), file=sys.stderr)
    return ended.returncode == 0


def _unpack(name: str, target: Path) -> None:
    """Download a package, and put the files that provd needs into `target`. If apt fails, they stay."""
    with TemporaryDirectory() as directory, chdir(directory):
        if not _apt("download", name):
            return
        run("dpkg-deb", "--extract", *Path().glob("*.deb"), "files")
        root = Path("files")
        target.mkdir(parents=True, exist_ok=True)
        for file in root.glob(ONLY_UNPACKED[name]):
            source = file
            if file.is_symlink() and file.readlink().is_absolute():  # Debian 12's ipxe.efi is in /boot.
                source = root / file.readlink().relative_to("/")
            if source.is_file():
                # An equal file stays untouched, because a host may be downloading it.
                run("install", "--compare", source, target / file.name)
