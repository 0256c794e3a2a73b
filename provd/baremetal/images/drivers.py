"""Drivers for the live system, from the kernel package on the installer's ISO.

The installer's initrd finds its ISO without a network, so it has few drivers for network cards. The package
has all modules of the same kernel, signed for Secure Boot.
"""

import logging
import posixpath
import re
import zlib
from collections.abc import Callable, Collection, Iterable, Iterator
from itertools import chain
from pathlib import Path
from typing import BinaryIO

from provd.baremetal.images.iso9660 import Volume
from provd.baremetal.images.kernel_modules import parse_module, with_dependencies
from provd.baremetal.images.package_files import package_files
from provd.baremetal.images.signed_loaders import PACKAGES
from provd.baremetal.live_system import cpio
from provd.domain.errors import BadImage

log = logging.getLogger("provd.images")

DRIVERS = "drivers-3.img"
"""A file in an image's directory."""
PREVIOUS_DRIVERS = "drivers-2.img"
"""It lacks firmware and some dependencies, but is used until provd has replaced it."""
OLD_DRIVERS = "drivers.img"
"""provd 0.3.0 created it. It lacks modules for NVMe."""

MODULE = re.compile(r"lib/modules/[^/]+/kernel/.+")
MODULE_LIST = re.compile(r"lib/modules/[^/]+/modules\.(?:order|builtin)")
WANTED = (
    # network cards
    *("drivers/net/ethernet/", "drivers/net/usb/", "drivers/net/hyperv/", "drivers/net/vmxnet3/"),
    *("drivers/net/virtio_net", "drivers/net/xen-netfront"),
    # disks
    *("drivers/ata/", "drivers/nvme/host/", "drivers/nvme/common/", "drivers/scsi/", "drivers/mmc/"),
    *("drivers/message/fusion/", "drivers/block/virtio_blk", "drivers/usb/storage/"),
    # the UEFI boot order
    "fs/efivarfs/",
    # buses, and modules that the others need
    *("drivers/virtio/", "drivers/hv/", "drivers/pci/", "drivers/usb/common/", "drivers/usb/core/"),
    *("drivers/usb/host/", "drivers/net/phy/", "drivers/net/mdio", "drivers/net/pcs/", "drivers/net/mii"),
    *("drivers/net/macsec", "drivers/net/net_failover", "drivers/bus/mhi/", "drivers/cdrom/", "drivers/dca/"),
    *("drivers/i2c/algos/", "drivers/misc/cardreader/", "drivers/misc/eeprom/", "drivers/misc/enclosure"),
    *("drivers/mtd/mtd", "drivers/pps/", "drivers/ptp/", "drivers/ssb/", "drivers/uio/uio", "block/", "lib/"),
    *("crypto/crc", "crypto/hkdf", "net/core/", "net/ipv4/udp_tunnel", "net/ipv6/ip6_udp_tunnel"),
    *("net/psample/", "net/tls/", "net/xfrm/xfrm_algo"),
)
"""The beginnings of their names below `kernel/`."""
UNWANTED = (
    *("drivers/net/ethernet/mellanox/mlxsw/", "drivers/net/ethernet/marvell/prestera/"),  # switches
    *("drivers/scsi/bfa/", "drivers/scsi/elx/", "drivers/scsi/lpfc/", "drivers/scsi/qla"),  # Fibre Channel
)
LARGE_FIRMWARE = ("netronome/", "liquidio/")
"""Tens of megabytes for rare cards."""
KERNEL_VERSION_AT = 0x20E
"""The offset of its version in a kernel, minus 0x200 (Linux x86 boot protocol)."""
KERNEL_HEADER = 0x10300
"""Bytes at the start of a kernel that include its version."""


def find_drivers(directory: Path) -> Path | None:
    """The best archive that the image in `directory` has."""
    return next(filter(Path.exists, (directory / DRIVERS, directory / PREVIOUS_DRIVERS)), None)


def write_drivers(
    file: BinaryIO, volume: Volume, kernel: bytes, target: BinaryIO, check: Callable[[], None]
) -> bool:
    """Write an archive for Linux' initial file system to `target`. False: the ISO has no such package.

    `file` is the open ISO, `kernel` the start of its kernel. `check` is called often, and can raise an
    exception to stop.
    """
    version = kernel_version(kernel)
    package = next((one for one in volume.listing(PACKAGES) if f"-kernel-{version}" in one.name), None)
    if not version or package is None:
        return False
    # The package is read twice, because a module can come before the one that needs it.
    available = [
        parse_module(one.path, one.content) for one in package_files(file, package, MODULE.fullmatch, check)
    ]
    modules = with_dependencies((one for one in available if is_wanted(one.path)), available)
    paths = {module.path for module in modules}
    drivers = package_files(file, package, lambda path: path in paths or MODULE_LIST.fullmatch(path), check)
    soft = sorted({name for module in modules for name in module.soft_depends})
    files = chain(
        ((one.path, one.content) for one in drivers),
        read_firmware(file, volume, {name for module in modules for name in module.firmware}, check),
        [("soft-dependencies", "\n".join(soft).encode())],
    )
    write_archive(files, target)
    return bool(modules)


def is_wanted(path: str) -> bool:
    name = path.partition("/kernel/")[2]
    return name.startswith(WANTED) and not name.startswith(UNWANTED)


def read_firmware(
    file: BinaryIO, volume: Volume, names: Collection[str], check: Callable[[], None]
) -> Iterator[tuple[str, bytes]]:
    """Path and content of those that the ISO has. Most cards work without them."""
    package = next((one for one in volume.listing(PACKAGES) if one.name.startswith("pve-firmware_")), None)
    if package is None:
        return
    names = [name for name in names if not name.startswith(LARGE_FIRMWARE)]
    paths = {f"lib/firmware/{name}{suffix}" for name in names for suffix in ("", ".xz", ".zst")}
    # Some are links to a file with a version in the same directory of their vendor.
    vendors = set(map(posixpath.dirname, paths)) - {"lib/firmware"}
    files = package_files(
        file, package, lambda path: path in paths or posixpath.dirname(path) in vendors, check
    )
    try:
        found = {one.path: one for one in files}
    except BadImage as exc:
        log.warning("the live system gets no firmware: %s", exc)
        return
    for path in sorted(paths & found.keys()):
        link = found[path].link
        source = found.get(posixpath.normpath(f"{path}/../{link}") if link else path)
        if source is not None and source.content:
            yield path, source.content


def write_archive(files: Iterable[tuple[str, bytes]], target: BinaryIO) -> None:
    """With the files below /provd."""
    compressor = zlib.compressobj(wbits=31)  # gzip
    directories: set[str] = set()
    for name, content in files:
        path = f"provd/{name}"
        for parent in reversed(parents(path)):
            if parent not in directories:
                directories.add(parent)
                target.write(compressor.compress(cpio.record(cpio.directory(parent))))
        target.write(compressor.compress(cpio.record(cpio.file(path, content))))
    target.write(compressor.compress(cpio.archive(())) + compressor.flush())


def parents(path: str) -> list[str]:
    """`a/b` and `a` for `a/b/c`."""
    return [path[: match.start()] for match in re.finditer("/", path)][::-1]


def kernel_version(kernel: bytes) -> str:
    """`7.0.2-6-pve`. Empty: it is not a Linux kernel for PCs."""
    at = 0x200 + int.from_bytes(kernel[KERNEL_VERSION_AT : KERNEL_VERSION_AT + 2], "little")
    words = kernel[at : at + 100].partition(b"\0")[0].split()
    return words[0].decode("ascii", "replace") if kernel[0x202:0x206] == b"HdrS" and words else ""
