"""shim and GRUB from the Debian packages on an ISO."""

from pathlib import Path

import pytest

from package.baremetal.images.iso_maker import make_iso
from package.baremetal.images.loader_packages import package
from provd.baremetal.images.iso9660 import IsoVolume
from provd.baremetal.images.signed_loaders import PACKAGES, SOURCES, signed_loaders
from provd.domain.baremetal.boot_loaders import GRUB, SHIM


def packages() -> dict[str, bytes]:
    return {
        f"{PACKAGES}/{prefix}1.2+pmx1_amd64.deb": package(path, name.encode())
        for name, (prefix, path) in SOURCES.items()
    }


def found(iso: Path) -> dict[str, bytes]:
    with iso.open("rb") as file:
        return signed_loaders(IsoVolume(file))


def test_finds_both(tmp_path: Path) -> None:
    """Whatever else the packages contain."""
    assert found(make_iso(tmp_path / "iso", more=packages())) == {SHIM: b"shimx64.efi", GRUB: b"grubx64.efi"}


@pytest.mark.parametrize("damage", ["missing", "truncated", "no package", "negative size", "another file"])
def test_an_iso_without_one_of_them_has_none(tmp_path: Path, damage: str) -> None:
    """Nothing in the packages stops the import."""
    files = packages()
    name = next(name for name in files if "grub" in name)
    if damage == "missing":
        del files[name]
    else:
        files[name] = {
            "truncated": files[name][:-100],
            "no package": b"!<arch>\n" + bytes(100),
            "negative size": files[name].replace(b"4         `", b"-60       `", 1),
            "another file": package("./usr/share/doc/changelog", b""),
        }[damage]
    assert found(make_iso(tmp_path / "iso", more=files)) == {}
