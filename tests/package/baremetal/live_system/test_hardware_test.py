"""The live system's hardware test. test_guest.py runs it in a virtual machine."""

from contextlib import ExitStack
from pathlib import Path

from package.baremetal.live_system.loop_disks import Machine, Provd
from package.baremetal.live_system.loop_disks import pytestmark as pytestmark


def test_a_machine_without_disks_fails(tmp_path: Path) -> None:
    """A driver is missing, for example. Nothing was tested then."""
    with ExitStack() as stack:
        provd = Provd("install")
        assert Machine(tmp_path, stack).run(provd, "test") == 1
    (report,) = provd.reports
    assert report.startswith("found no disk to test")
