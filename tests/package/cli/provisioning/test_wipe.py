"""Which disks `provd host erase` selects."""

import pytest

from provd.cli.client import Json
from provd.cli.errors import WrongUse
from provd.cli.provisioning.wipe import choose_disks


def disk(key: str, state: str, *, usb: bool = False) -> Json:
    return {"key": key, "serial": key, "device": f"/dev/{key.lower()}", "state": state, "usb": usb}


def test_kept_disks_are_only_selected_by_name() -> None:
    """Those are USB drives, and disks that were left out before."""
    new = disk("NEW", "undecided")
    backup = disk("BACKUP", "kept")
    known = [disk("SYS", "waiting"), backup, new, disk("GONE", "missing")]
    assert choose_disks([*known, disk("STICK", "undecided", usb=True)], ()) == [known[0], new]
    assert choose_disks(known, ("/dev/backup", "SYS")) == known[:2]
    for unknown in ("GONE", "sda"):
        with pytest.raises(WrongUse, match="Known disks: SYS, BACKUP, NEW"):
            choose_disks(known, (unknown,))
