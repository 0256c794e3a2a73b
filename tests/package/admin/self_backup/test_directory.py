"""The copies in a directory of provd's machine."""

import shutil
from datetime import UTC, datetime, timedelta

import pytest

from provd.admin.self_backup import directory
from provd.admin.self_backup.file_format import file_name
from provd.domain.errors import StoreError

AT = datetime(2026, 1, 1, tzinfo=UTC)


async def test_a_damaged_copy_is_dropped_and_replaces_no_older_one(tmp_path, monkeypatch):
    share = tmp_path / "share"
    copy = tmp_path / file_name(AT, "0123abcd")
    share.mkdir()
    await directory.prepare(share)
    (share / file_name(AT - timedelta(days=1), "0123abcd")).write_bytes(b"older")
    copy.write_bytes(b"sound")
    before = set(share.iterdir())

    monkeypatch.setattr(shutil, "copyfile", lambda _, target: target.write_bytes(b"wrong"))
    with pytest.raises(StoreError, match="differs when it is read back"):
        await directory.put_copy(share, copy, [path.name for path in share.glob("*.copy")])
    assert set(share.iterdir()) == before
