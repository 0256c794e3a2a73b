"""provd offers no GRUB before 2.12."""

import pytest

from package.baremetal.pxe.ipxe.loader_files import grub, program
from provd.baremetal.pxe.ipxe.loaders import load_loaders
from provd.domain.baremetal.boot_loaders import GRUB, SHIM


@pytest.mark.parametrize(
    ("version", "problem"),
    [("2.06", "GRUB 2.06"), ("", "unknown version"), ("2.12", ""), ("2.14~rc1", ""), ("3.0", "")],
)
def test_the_loader_directory_needs_a_new_grub(tmp_path, version, problem):
    (tmp_path / SHIM).write_bytes(program())
    (tmp_path / GRUB).write_bytes(grub(version))
    loaders = load_loaders(tmp_path, {})
    assert loaders.has_shim == (not problem)
    assert problem in "".join(loaders.complaints)
