"""Drivers for the live system, from the kernel package on the installer's ISO.

The installer's initrd finds its ISO without a network, so it has few drivers for NICs. The package has all
modules of the same kernel, signed for Secure Boot.
"""

import logging
import posixpath
import re
import zlib
from collections.abc import Callable, Collection, Iterable, Iterator
from itertools import chain
from pathlib import Path
from typing import BinaryIO

from provd.baremetal.images.iso9660 import IsoVolume
from provd.baremetal.images.kernel_modules import parse_module, with_dependencies
from provd.baremetal.images.package_files import package_files
from provd.baremetal.images.signed_loaders import PACKAGES
from provd.baremetal.live_system import cpio
from provd.domain.errors import BadImage
from provd.domain.text.untrusted_json import one_line
from provd.system.small_files import exists

log = logging.getLogger("provd.images")

DRIVERS = "drivers-3.img"
"""The name of the driver archive in an image's directory."""
NO_DRIVERS = "no-drivers.txt"
"""The file in an image's directory that says why it has no driver archive."""

MODULE = re.compile(r"lib/modules/[^/]+/kernel/.+")
MODULE_LIST = re.compile(r"lib/modules/[^/]+/modules\.(?:order|builtin)")
WANTED = (
    # NICs
    "drivers/net/ethernet/",
    "drivers/net/usb/",
    "drivers/net/hyperv/",
    "drivers/net/vmxnet3/",
    "drivers/net/virtio_net",
    "drivers/net/xen-netfront",
    # disks
    "drivers/ata/",
    "drivers/nvme/host/",
    "drivers/nvme/common/",
    "drivers/scsi/",
    "drivers/mmc/",
    "drivers/message/fusion/",
    "drivers/block/virtio_blk",
    "drivers/usb/storage/",
    # the UEFI boot order
    "fs/efivarfs/",
    # buses, and modules that the others need
    "drivers/virtio/",
    "drivers/hv/",
    "drivers/pci/",
    "drivers/usb/common/",
    "drivers/usb/core/",
    "drivers/usb/host/",
    "drivers/net/phy/",
    "drivers/net/mdio",
    "drivers/net/pcs/",
    "drivers/net/mii",
    "drivers/net/macsec",
    "drivers/net/net_failover",
    "drivers/bus/mhi/",
    "drivers/cdrom/",
    "drivers/dca/",
    "drivers/i2c/algos/",
    "drivers/misc/cardreader/",
    "drivers/misc/eeprom/",
    "drivers/misc/enclosure",
    "drivers/mtd/mtd",
    "drivers/pps/",
    "drivers/ptp/",
    "drivers/ssb/",
    "drivers/uio/uio",
    "block/",
    "lib/",
    "crypto/crc",
    "crypto/hkdf",
    "net/core/",
    "net/ipv4/udp_tunnel",
    "net/ipv6/ip6_udp_tunnel",
    "net/psample/",
    "net/tls/",
    "net/xfrm/xfrm_algo",
)
"""The modules to include, by the beginning of their path below `kernel/`."""
UNWANTED = (
    "drivers/net/ethernet/mellanox/mlxsw/",
    "drivers/net/ethernet/marvell/prestera/",  # switches
    "drivers/scsi/bfa/",
    "drivers/scsi/elx/",
    "drivers/scsi/lpfc/",
    "drivers/scsi/qla",  # Fibre Channel
)
LARGE_FIRMWARE = ("netronome/", "liquidio/")
"""Firmware that is left out: tens of megabytes for rare NICs."""
MOST_FIRMWARE = 400 << 20
"""The bytes of all files in the directories of the drivers' vendors, which are in memory together."""

KERNEL_VERSION_AT = 0x20E
"""The offset of its version in a kernel, minus 0x200 (Linux x86 boot protocol)."""
KERNEL_HEADER = 0x10300
"""Bytes at the start of a kernel that include its version."""


def find_drivers(directory: Path) -> Path | None:
    """Return the driver archive of the image in `directory`, or None if it has none."""
    return path if exists(path := directory / DRIVERS) else None


def why_no_drivers(directory: Path) -> str:
    """Return a clause on why the image in `directory` has no drivers for the live system. Empty if it has."""
    if find_drivers(directory) is not None:
        return ""
    try:
        reason = (directory / NO_DRIVERS).read_text(errors="replace")
    except OSError:
        reason = ""
    return one_line(reason) or "provd has not extracted its drivers"


def write_drivers(
    file: BinaryIO, volume: IsoVolume, kernel: bytes, target: BinaryIO, check: Callable[[], None]
) -> bool:
    """Write the NIC and disk drivers of an ISO, with their firmware, to `target` as an initramfs archive.

    Returns False if the ISO has no kernel package with such drivers. `file` is the open ISO, `kernel` the
    start of its kernel. `check` is called often, and can raise an exception to stop.
    """
    version = kernel_version(kernel)
    package = next((entry for entry in volume.listing(PACKAGES) if f"-kernel-{version}" in entry.name), None)
    if not version or package is None:
        return False
    # The package is read twice, because a module can come before the one that needs it.
    available = [
        parse_module(module.path, module.content)
        for module in package_files(file, package, MODULE.fullmatch, check)
    ]
    modules = with_dependencies((module for module in available if is_wanted(module.path)), available)
    paths = {module.path for module in modules}
    drivers = package_files(file, package, lambda path: path in paths or MODULE_LIST.fullmatch(path), check)
    soft = sorted({name for module in modules for name in module.soft_depends})
    files = chain(
        ((driver.path, driver.content) for driver in drivers),
        read_firmware(file, volume, {name for module in modules for name in module.firmware}, check),
        [("soft-dependencies", "\n".join(soft).encode())],
    )
    write_archive(files, target)
    return bool(modules)


def is_wanted(path: str) -> bool:
    """Whether the live system needs the kernel module at this path, such as a NIC or disk driver."""
    name = path.partition("/kernel/")[2]
    return name.startswith(WANTED) and not name.startswith(UNWANTED)


def read_firmware(
    file: BinaryIO, volume: IsoVolume, names: Collection[str], check: Callable[[], None]
) -> Iterator[tuple[str, bytes]]:
    """Yield path and content of each named firmware file that the ISO's package `pve-firmware` has.

    Very large firmware is left out, and a damaged package yields nothing. Most NICs work without firmware.
    """
    package = next(
        (entry for entry in volume.listing(PACKAGES) if entry.name.startswith("pve-firmware_")), None
    )
    if package is None:
        return
    names = [name for name in names if not name.startswith(LARGE_FIRMWARE)]
    paths = {f"lib/firmware/{name}{suffix}" for name in names for suffix in ("", ".xz", ".zst")}
    # Some are links to a file with a version in the same directory of their vendor.
    vendors = set(map(posixpath.dirname, paths)) - {"lib/firmware"}
    files = package_files(
        file, package, lambda path: path in paths or posixpath.dirname(path) in vendors, check
    )
    by_path = {}
    size = 0
    try:
        for blob in files:
            by_path[blob.path] = blob
            if (size := size + len(blob.content)) > MOST_FIRMWARE:
                raise BadImage(f"that of its NICs has more than the limit of {MOST_FIRMWARE >> 20} MiB")
    except BadImage as exc:
        log.warning("the live system gets no firmware: %s", exc)
        return
    for path in sorted(paths & by_path.keys()):
        link = by_path[path].link
        source = by_path.get(posixpath.normpath(f"{path}/../{link}") if link else path)
        if source is not None and source.content:
            yield path, source.content


def write_archive(files: Iterable[tuple[str, bytes]], target: BinaryIO) -> None:
    """Write a gzip-compressed cpio archive to `target`, with the (name, content) pairs below /provd."""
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
    """Return the parent directories of a path, deepest first: `a/b` and `a` for `a/b/c`."""
    return [path[: match.start()] for match in re.finditer("/", path)][::-1]


def kernel_version(kernel: bytes) -> str:
    """Return the version in a kernel's header, such as `7.0.2-6-pve`. Empty if it is no x86 Linux kernel."""
    at = 0x200 + int.from_bytes(kernel[KERNEL_VERSION_AT : KERNEL_VERSION_AT + 2], "little")
    words = kernel[at : at + 100].partition(b"\0")[0].split()
    return words[0].decode("ascii", "replace") if kernel[0x202:0x206] == b"HdrS" and words else ""
