"""Live system drivers from an ISO's kernel package. tests/package/baremetal/live_system starts them."""

import gzip
import io
import tracemalloc
from pathlib import Path

import pytest

from package.baremetal.images.iso_maker import make_iso
from package.baremetal.images.loader_packages import package, package_of
from provd.baremetal.images.drivers import DRIVERS, find_drivers, write_drivers
from provd.baremetal.images.files import ImageFiles
from provd.baremetal.images.iso9660 import IsoVolume
from provd.baremetal.images.signed_loaders import LARGEST_MEMBER, PACKAGES
from provd.domain.errors import BadImage

VERSION = "7.0.2-6-pve"
KERNEL = bytes(0x202) + b"HdrS" + bytes(8) + (0x100).to_bytes(2, "little") + bytes(0xF0) + VERSION.encode()
"""The start of a bzImage, with the position of its version."""
CARD = f"./lib/modules/{VERSION}/kernel/drivers/net/ethernet/intel/e1000e/e1000e.ko"


def drivers_in(iso: Path) -> bytes | None:
    """The unpacked archive. None: there are no drivers."""
    target = io.BytesIO()
    with iso.open("rb") as file:
        complete = write_drivers(file, IsoVolume(file), KERNEL, target, lambda: None)
    return gzip.decompress(target.getvalue()) if complete else None


def iso_with(path: Path, content: bytes, version: str = VERSION) -> Path:
    return make_iso(path, more={f"{PACKAGES}/proxmox-kernel-{version}-signed_{version}_amd64.deb": content})


def test_takes_network_drivers_below_provd(tmp_path: Path) -> None:
    found = drivers_in(iso_with(tmp_path / "iso", package(CARD, b"a signed module")))
    assert found is not None
    assert f"provd/{CARD[2:]}\0".encode() in found
    assert b"a signed module" in found


@pytest.mark.parametrize(
    "module", ["drivers/nvme/host/nvme-core", "drivers/nvme/common/nvme-keyring", "crypto/hkdf"]
)
def test_takes_all_modules_for_nvme(tmp_path: Path, module: str) -> None:
    """The dependencies of nvme in Ubuntu's kernel 6.17, on which those of Proxmox VE are based."""
    path = f"./lib/modules/{VERSION}/kernel/{module}.ko"
    found = drivers_in(iso_with(tmp_path / "iso", package(path, b"a signed module")))
    assert found is not None
    assert f"provd/{path[2:]}\0".encode() in found


def test_needs_the_package_of_the_same_kernel(tmp_path: Path) -> None:
    """Another kernel refuses the modules. Drivers for sound cards do not help either."""
    other = iso_with(tmp_path / "other", package(CARD, b"a module"), "6.8.4-2-pve")
    sound = iso_with(tmp_path / "sound", package(CARD.replace("drivers/net/ethernet", "sound"), b"a module"))
    assert drivers_in(other) is None
    assert drivers_in(sound) is None


def test_a_name_above_the_limit_is_not_unpacked(tmp_path):
    iso = iso_with(tmp_path / "iso", package(f"./{'a' * 100_000}", b"a module", "gz"))
    with pytest.raises(BadImage, match="header above the limit of 64 KiB"):
        drivers_in(iso)


def test_a_driver_above_the_limit_is_not_unpacked(tmp_path):
    iso = iso_with(tmp_path / "iso", package(CARD, bytes(LARGEST_MEMBER + 1), "gz"))
    tracemalloc.start()
    try:
        with pytest.raises(BadImage, match=r"e1000e.ko .* too large: 100 MiB, the limit is 100 MiB"):
            drivers_in(iso)
        assert tracemalloc.get_traced_memory()[1] < LARGEST_MEMBER / 4
    finally:
        tracemalloc.stop()


def test_a_damaged_package(tmp_path: Path) -> None:
    """The import goes on without drivers (`ImageFiles.add_drivers`)."""
    with pytest.raises(BadImage, match="is damaged, or has an unknown format"):
        drivers_in(iso_with(tmp_path / "iso", package(CARD, b"a module").replace(b"\xfd7zXZ", b"wrong")))


@pytest.mark.parametrize(
    ("kernel", "version", "reason"),
    [(KERNEL, "6.8.4-2-pve", "no package with the drivers"), (b"MZ", VERSION, "not for x86-64")],
)
def test_an_image_without_drivers_says_why_until_it_has_them(tmp_path, kernel, version, reason) -> None:
    files = ImageFiles(tmp_path)
    directory = files.of("pve")
    directory.mkdir()
    assert "has not extracted its drivers" in files.live_system_warning("pve")
    (directory / "vmlinuz").write_bytes(kernel)
    files.add_drivers(
        directory, iso_with(tmp_path / "bad", package(CARD, b"a module"), version), lambda: None
    )
    assert reason in files.live_system_warning("pve")
    (directory / "vmlinuz").write_bytes(KERNEL)
    files.add_drivers(directory, iso_with(tmp_path / "good", package(CARD, b"a module")), lambda: None)
    assert files.live_system_warning("pve") == ""


def test_follows_hard_and_soft_dependencies(tmp_path: Path) -> None:
    below = f"./lib/modules/{VERSION}/kernel/drivers"
    modules = {
        f"{below}/base/deep-down.ko": b"depends=\0",
        f"{below}/gnss/gnss.ko": b"depends=deep_down\0",
        CARD: b"softdep=pre: helper post: unused\0depends=gnss,builtin\0",
        f"{below}/other/helper.ko": b"depends=e1000e\0",
        f"{below}/other/unused.ko": b"depends=gnss\0",
    }
    found = drivers_in(iso_with(tmp_path / "iso", package_of(modules)))
    assert [path for path in modules if path[2:].encode() not in found] == [f"{below}/other/unused.ko"]
    assert b"helper" in found.partition(b"provd/soft-dependencies")[2]


@pytest.mark.parametrize("readable", [True, False])
def test_takes_the_firmware_that_drivers_name(tmp_path: Path, readable: bool) -> None:
    """Without it, the drivers are still taken."""
    firmware = {
        "./usr/lib/firmware/ice/ice-1.pkg": b"<unused>",
        "./usr/lib/firmware/ice/ice-2.pkg": b"<linked>",
        "./usr/lib/firmware/card.fw.zst": b"<compressed>",
        "./usr/lib/firmware/ice/ice.pkg": "ice-2.pkg",
    }
    driver = package(CARD, b"firmware=card.fw\0firmware=ice/ice.pkg\0firmware=absent\0")
    packages = {
        f"{PACKAGES}/proxmox-kernel-{VERSION}_amd64.deb": driver,
        f"{PACKAGES}/pve-firmware_3.16-3_all.deb": package_of(firmware) if readable else b"damaged",
    }
    found = drivers_in(make_iso(tmp_path / "iso", more=packages))
    assert b"<unused>" not in found
    for part in (b"provd/lib/firmware/ice/ice.pkg\0", b"<linked>", b"<compressed>"):
        assert (part in found) is readable


def test_drivers_of_an_older_import_are_replaced(tmp_path: Path) -> None:
    (tmp_path / "vmlinuz").write_bytes(KERNEL)
    (tmp_path / "drivers-2.img").write_bytes(b"drivers")
    iso = iso_with(tmp_path / "iso", package(CARD, b"a module"))
    ImageFiles(tmp_path).add_drivers(tmp_path, iso, lambda: None)
    assert list(tmp_path.glob("drivers*")) == [find_drivers(tmp_path)] == [tmp_path / DRIVERS]
