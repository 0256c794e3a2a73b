"""Who has written the kernel arguments in provd's file on a node of 0.11.0."""

import sqlite3
from contextlib import closing

import pytest

from package.store.raw_rows import insert
from provd.store import hosts
from provd.store.database import migrate, migrations, open_store

RESTORE = ("rebuild", "old files", "kernel arguments, /etc/motd")
PROFILE = ("profile", "kernel arguments", "nosmt")
AT = "2026-01-05T00:00:00.000+00:00"


@pytest.mark.parametrize(
    ("history", "is_owners"),
    [
        ([], False),
        ([PROFILE], False),
        ([RESTORE], True),
        ([PROFILE, RESTORE], True),
        ([RESTORE, PROFILE], False),
        ([PROFILE, ("repair", "old files", "/etc/motd")], False),
        ([PROFILE, ("repair", "old files", "kernel arguments")], True),
    ],
)
def test_the_last_step_decides(tmp_path, history, is_owners):
    with closing(sqlite3.connect(tmp_path / "provd.db", isolation_level=None)) as db:
        migrate(db, migrations()[:106])
        for number in (1, 2):
            names = {"hostname": f"pve{number}", "mac": f"02:00:00:00:00:0{number}", "server_type": "nuc"}
            insert(
                db, "hosts", id=number, **names, options="{}", state="ready", state_since=AT, registered_at=AT
            )
        for number, (kind, title, detail) in enumerate(history, start=1):
            times = {"started_at": AT, "finished_at": AT, "outcome": "done"}
            insert(
                db, "operations", id=number, host_id=1, hostname="pve1", kind=kind, started_by="anna", **times
            )
            insert(
                db,
                "profile_steps",
                operation_id=number,
                title=title,
                state="first_boot",
                outcome="done",
                detail=detail,
            )

    with open_store(tmp_path / "provd.db") as store:
        assert [host.has_restored_arguments for host in store.read(hosts.everyone)] == [is_owners, False]
