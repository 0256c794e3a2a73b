"""Tasks that the daemon repeats as long as it runs."""

from datetime import timedelta
from pathlib import Path

import pytest
import trio

from provd import daemon
from provd.domain.activity import NewActivity
from provd.store import activity
from provd.store.database import Db, now
from provd.wiring import open_parts
from support.disk_trouble import locked
from support.example_config import example_config
from support.timeouts import TIMEOUT


async def test_the_hourly_clean_up_waits_for_the_database(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A locked database does not end the daemon."""
    monkeypatch.setattr("provd.store.retry.PAUSE_SECONDS", 0.01)

    def add_old_rows(db: Db) -> None:
        for days in range(activity.KEPT.days + 1, 0, -1):
            activity.append(db, NewActivity(event="x", message="x"), now() - timedelta(days=days))

    async with open_parts(example_config(tmp_path), {}) as parts, trio.open_nursery() as nursery:
        await parts.store.write(add_old_rows)
        await parts.store.write(lambda db: db.execute("PRAGMA busy_timeout = 0").fetchone())
        with trio.fail_after(TIMEOUT):
            with locked(parts.store.path):
                nursery.start_soon(daemon.prune, parts)
                while not parts.store.trouble:
                    await trio.sleep(0.01)
            while parts.store.read(activity.bounds)[0] == 1:
                await trio.sleep(0.01)
        nursery.cancel_scope.cancel()
