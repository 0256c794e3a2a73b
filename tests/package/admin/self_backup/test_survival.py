"""Which copies count, and when they are too old."""

from datetime import timedelta
from pathlib import Path

import pytest

from provd.admin.self_backup.directory import is_remote
from provd.admin.self_backup.survival import check_copies
from provd.store.admin import self_backup
from provd.store.admin.self_backup import DestinationKind, Place
from provd.store.database import now, open_store

OFFLINE = "any words for a node that is off"


@pytest.mark.parametrize(
    ("kind", "days", "is_elsewhere", "problem", "words"),
    [
        (DestinationKind.NODE, 1, True, "", None),
        (DestinationKind.FILE, 29, True, "", None),
        (DestinationKind.NODE, 0, False, "", "no backup on another"),
        (DestinationKind.NODE, 0, True, OFFLINE, "no backup on another"),
        (DestinationKind.NODE, 3, True, "", "too old"),
        (DestinationKind.FILE, 31, True, "", "too old"),
        (DestinationKind.DIRECTORY, 1, True, "it is not mounted", "was not saved"),
    ],
)
def test_only_a_recent_copy_on_another_machine_counts(tmp_path, kind, days, is_elsewhere, problem, words):
    with open_store(tmp_path / "provd.db") as store:
        state = store.read(self_backup.state)
    at = now() - timedelta(days=days)
    place = Place(
        name="one",
        kind=kind,
        taken_at=at,
        is_elsewhere=is_elsewhere,
        problem=problem,
        is_offline=problem == OFFLINE,
    )
    check = check_copies(state, [place], now())
    assert check is None if words is None else words in check.message


def test_only_a_mounted_share_is_another_machine():
    mounts = "a / ext4\nsystemd-1 /mnt/my\\040nas autofs\nnas:/x /mnt/my\\040nas nfs4\nr/x /mnt/b zfs"
    found = [is_remote(Path(path), mounts) for path in ("/mnt/my nas/provd", "/mnt/my nas2", "/mnt/b")]
    assert found == [True, False, False]
