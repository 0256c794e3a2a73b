"""Initrds with the live system, or only with its relay (see provd/baremetal/live_system/__init__.py)."""

from collections.abc import Mapping
from pathlib import Path

from provd.baremetal.images.composite_file import CompositeFile, Part
from provd.baremetal.images.drivers import DRIVERS, KERNEL_HEADER, find_drivers, kernel_version
from provd.baremetal.images.installer_files import INITRD, KERNEL, etag, find
from provd.baremetal.live_system import cpio
from provd.baremetal.live_system.system import LiveSystem, dhcp_timeout_archive

LIVE = "live.img"


def can_start_live(directory: Path, system: LiveSystem) -> bool:
    """Whether this provd and the image in `directory` have what the live system needs."""
    return system.is_usable() and find_drivers(directory) is not None


def can_start_relay(directory: Path, system: LiveSystem) -> bool:
    """Whether the image in `directory` has an x86 kernel, and provd has the busybox that the relay needs.

    The relay sends the installer's disks and log to provd. It needs no drivers.
    """
    try:
        with (directory / KERNEL).open("rb") as kernel:
            is_for_pcs = bool(kernel_version(kernel.read(KERNEL_HEADER)))
    except OSError:
        return False
    return is_for_pcs and system.is_usable()


def live_file(directory: Path, system: LiveSystem, settings: bytes) -> CompositeFile:
    """Return `live.img`: the image's initrd and drivers, followed by the live system and its settings.

    `settings` is from `settings_archive`. Raises `BadImage`.
    """
    initrd = find(directory / INITRD)
    drivers = find(find_drivers(directory) or directory / DRIVERS)
    parts = (initrd.whole, cpio.padding(initrd.size), drivers.whole)
    programs = {**system.binaries, **system.tools}
    return _extend(CompositeFile(parts, etag(LIVE, initrd, drivers)), system, programs, settings)


def with_relay(initrd: CompositeFile, system: LiveSystem, settings: bytes) -> CompositeFile:
    """Return the installer's initrd extended by the relay, which reports disks and log to provd.

    Raises `BadImage`.
    """
    return _extend(initrd, system, system.binaries, settings)


def with_dhcp_timeout(initrd: CompositeFile) -> CompositeFile:
    """Return the installer's initrd extended only by the longer DHCP timeout. It works on any processor."""
    archive = dhcp_timeout_archive()
    parts = (*initrd.parts, cpio.padding(initrd.size), archive)
    # An HTTP cache must not keep it, because its length depends on provd's version.
    return CompositeFile(parts, etag(initrd.etag, archive), private=True)


def _extend(
    initrd: CompositeFile, system: LiveSystem, programs: Mapping[str, Path], settings: bytes
) -> CompositeFile:
    """Return `initrd` followed by cpio archives with the live system's scripts, `programs` and `settings`."""
    binaries = {name: find(path) for name, path in programs.items()}
    # The kernel ignores archives that are not aligned to 4 bytes (init/initramfs.c).
    parts: list[Part] = [*initrd.parts, cpio.padding(initrd.size), system.archive]
    for name, binary in binaries.items():
        header = cpio.header(cpio.file(name, b"", 0o755), binary.size)
        parts += [header, binary.whole, cpio.padding(binary.size)]
    parts += [cpio.archive(()), settings]
    version = etag(initrd.etag, system.archive, *binaries.values(), settings)
    return CompositeFile(tuple(parts), version, private=True)
