"""Drivers for the live system, from the kernel package on the installer's ISO.

The installer's initrd finds its ISO without a network, so it has few drivers for network cards. The package
has all modules of the same kernel, signed for Secure Boot.
"""

import re
import tarfile
import zlib
from collections.abc import Callable
from io import RawIOBase
from lzma import LZMAError
from typing import Any, BinaryIO

from provd.domain.errors import BadImage
from provd.images.iso9660 import Volume
from provd.images.signed_loaders import PACKAGES, find_files
from provd.live_system import cpio

DRIVERS, OLD_DRIVERS = "drivers-2.img", "drivers.img"
"""Files in an image's directory. provd 0.3.0 created the latter, which lacks modules for NVMe."""

MODULE = re.compile(r"(?:\./)?(?:usr/)?(lib/modules/[^/]+/(?:kernel/(.+)|modules\.(?:order|builtin)))")
WANTED = (
    # network cards
    *("drivers/net/ethernet/", "drivers/net/usb/", "drivers/net/hyperv/", "drivers/net/vmxnet3/"),
    *("drivers/net/virtio_net", "drivers/net/xen-netfront"),
    # disks
    *("drivers/ata/", "drivers/nvme/host/", "drivers/nvme/common/", "drivers/scsi/", "drivers/mmc/"),
    *("drivers/message/fusion/", "drivers/block/virtio_blk", "drivers/usb/storage/"),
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
KERNEL_VERSION_AT = 0x20E
"""The offset of its version in a kernel, minus 0x200 (Linux x86 boot protocol)."""
KERNEL_HEADER = 0x10300
"""Bytes at the start of a kernel that include its version."""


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
    compressor = zlib.compressobj(wbits=31)  # gzip
    found = 0
    try:
        archive = Piece(file, *find_files(file, package.offset, package.size))
        with tarfile.open(fileobj=archive, mode="r|*") as files:
            directories: set[str] = set()
            for member in files:
                check()
                path = wanted_path(member.name)
                content = files.extractfile(member) if path and member.isfile() else None
                if content is None:
                    continue
                path = f"provd/{path}"
                for parent in reversed(parents(path)):
                    if parent not in directories:
                        directories.add(parent)
                        target.write(compressor.compress(cpio.record(cpio.directory(parent))))
                target.write(compressor.compress(cpio.record(cpio.file(path, content.read()))))
                found += 1
    except (tarfile.TarError, LZMAError, EOFError, zlib.error) as exc:
        raise BadImage(f"{package.name} on the ISO is damaged, or has an unknown format: {exc}") from exc
    target.write(compressor.compress(cpio.archive(())) + compressor.flush())
    return found > 0


def wanted_path(name: str) -> str:
    """`lib/modules/…` for a file of the package that the live system needs, otherwise empty."""
    match = MODULE.fullmatch(name)
    if match is None or (match[2] and (not match[2].startswith(WANTED) or match[2].startswith(UNWANTED))):
        return ""
    return match[1]


def parents(path: str) -> list[str]:
    """`a/b` and `a` for `a/b/c`."""
    return [path[: match.start()] for match in re.finditer("/", path)][::-1]


def kernel_version(kernel: bytes) -> str:
    """`7.0.2-6-pve`. Empty: it is not a Linux kernel for PCs."""
    at = 0x200 + int.from_bytes(kernel[KERNEL_VERSION_AT : KERNEL_VERSION_AT + 2], "little")
    words = kernel[at : at + 100].partition(b"\0")[0].split()
    return words[0].decode("ascii", "replace") if kernel[0x202:0x206] == b"HdrS" and words else ""


class Piece(RawIOBase):
    """The bytes from `at` to `end` of a file."""

    def __init__(self, file: BinaryIO, at: int, end: int) -> None:
        self._file, self._at, self._end = file, at, end

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        view = memoryview(buffer)
        self._file.seek(self._at)
        data = self._file.read(min(len(view), self._end - self._at))
        view[: len(data)] = data
        self._at += len(data)
        return len(data)
