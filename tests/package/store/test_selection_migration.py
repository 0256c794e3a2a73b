"""Migration of the disk selections of 0.11.0: a rebuild that is running keeps its guard."""

import json
import sqlite3
from contextlib import closing

import pytest

from provd.domain.disks.clearance import Clearance
from provd.domain.disks.selection import DiskSelection, Listing, ListState, Pick
from provd.store.baremetal import disk_selections
from provd.store.database import migrate, migrations, open_store

NAMES = ("S6B0001", "/dev/disk/by-id/ata-SSD_1", "/dev/sda", "smallest nvme")
SERIALS = NAMES[:2]


@pytest.mark.parametrize(
    ("old", "answered_at", "new"),
    [
        ({"accepted": None, "boots_original": True}, None, {"listing": Listing.ORIGINAL}),
        (
            {"accepted": [], "expects_list": True, "current": True},
            None,
            {
                "clearance": Clearance(serials=SERIALS),
                "listing": Listing.EXPECTED,
                "list_state": ListState.CURRENT,
            },
        ),
        (
            {"accepted": [{"kind": "guest_volumes"}, {"kind": "unread"}]},
            None,
            {"clearance": Clearance(serials=SERIALS, discards_system=True, takes_unread=True)},
        ),
        ({"accepted": []}, "2026-01-05T00:00:00Z", {}),
        ({"only_blank": True, "takes_blank": True}, None, {"pick": Pick.ANY_BLANK}),
        (
            {"only_blank": True, "takes_blank": False, "current": True, "unlisted": True},
            None,
            {"pick": Pick.NAMED_IF_BLANK, "list_state": ListState.UNCONFIRMED},
        ),
    ],
)
def test_flags_become_states(tmp_path, old, answered_at, new):
    path = tmp_path / "provd.db"
    with closing(sqlite3.connect(path, isolation_level=None)) as db:
        migrate(db, migrations()[:106])
        db.execute(
            """INSERT INTO operations (id, host_id, hostname, kind, started_by, started_at, answered_at)
               VALUES (1, 1, 'pve1', 'rebuild', 'anna', '', ?)""",
            (answered_at,),
        )
        db.execute("INSERT INTO disk_selections VALUES (1, ?)", (json.dumps({"names": NAMES, **old}),))

    with open_store(path) as store:
        assert store.read(lambda db: disk_selections.find(db, 1)) == DiskSelection(names=NAMES, **new)
