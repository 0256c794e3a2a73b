"""Whether the database at a start is the one that provd used last."""

import json
import os
from pathlib import Path
from shutil import copyfile

import pytest
import trio
import trio.testing

from provd.domain.activity import Event, NewActivity
from provd.store import activity, run_marker
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, now, open_store
from provd.store.run_marker import RunMarker, StateDoubt, runtime_dir
from support.timeouts import TIMEOUT


async def write(store: Store) -> None:
    news = NewActivity(event=Event.HOST_CONFIGURED, message="a change")
    await store.write(lambda db: activity.append(db, news, now()))


def reason(store: Store, tmp_path: Path) -> str:
    """Why the database is doubted."""
    doubt = RunMarker(tmp_path / "run", store).doubt()
    assert doubt is not None
    return doubt.reason


async def test_trusts_the_database_of_the_last_run(store: Store, tmp_path: Path) -> None:
    """Also an empty one, and one to which the command line has added rows."""
    for _ in range(3):
        RunMarker(tmp_path / "run", store).save()
        assert RunMarker(tmp_path / "run", store).doubt() is None
        await write(store)
        assert RunMarker(tmp_path / "run", store).doubt() is None


async def test_doubts_a_restored_copy(store: Store, tmp_path: Path) -> None:
    """Also after it has got as many rows as the lost database had."""
    await write(store)
    store.read(lambda db: db.execute("VACUUM INTO ?", (str(tmp_path / "copy"),)))
    await write(store)
    RunMarker(tmp_path / "run", store).save()
    store.close()
    copyfile(tmp_path / "copy", store.path)
    with open_store(store.path) as restored:
        assert "older than the one" in reason(restored, tmp_path)
        await trio.sleep(0.002)  # the time in a row has milliseconds
        await write(restored)
        assert "older than the one" in reason(restored, tmp_path)


def test_doubts_after_a_restart_of_the_machine_or_a_move(store: Store, tmp_path: Path) -> None:
    """The marker is in memory, and belongs to one database file."""
    assert "was restarted" in reason(store, tmp_path)
    RunMarker(tmp_path / "run", store).save()
    with open_store(tmp_path / "elsewhere.db") as other:
        assert "copied from elsewhere" in reason(other, tmp_path)


@pytest.mark.parametrize(
    "content",
    [
        "",
        "[]",
        "{}",
        '{"boot_seconds": "x", "row": 1, "at": ""}',
        '{"boot_seconds": 1e12, "row": 0, "at": ""}',
    ],
)
def test_doubts_without_a_valid_marker(store: Store, tmp_path: Path, content: str) -> None:
    RunMarker(tmp_path / "run", store).save()
    [file] = (tmp_path / "run").iterdir()
    file.write_text(content)
    assert RunMarker(tmp_path / "run", store).doubt()


def test_doubts_after_a_long_absence(store: Store, tmp_path: Path) -> None:
    marker = RunMarker(tmp_path / "run", store)
    marker.save()
    [file] = (tmp_path / "run").iterdir()
    for absent, doubt in ((290, None), (3 * 86_400, StateDoubt("provd was not running for 3 days"))):
        last = json.loads(file.read_text())
        file.write_text(json.dumps(last | {"boot_seconds": run_marker.boot_seconds() - absent}))
        assert marker.doubt() == doubt


def test_a_marker_that_cannot_be_written_is_deleted(store: Store, tmp_path: Path) -> None:
    """An old one would vouch for an old copy."""
    marker = RunMarker(tmp_path / "run", store)
    marker.save()
    [file] = (tmp_path / "run").iterdir()
    file.with_suffix(".new").mkdir()
    marker.save()
    assert not file.exists()


async def test_saves_each_change_and_reports_a_clock_jump(
    store: Store, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, nursery: trio.Nursery
) -> None:
    """A rolled-back VM notices at the next synchronization of its clock."""
    signal = ChangeSignal()
    seen = trio.Event()
    reasons: list[str] = []
    seconds = run_marker.boot_seconds()
    monkeypatch.setattr(run_marker, "boot_seconds", lambda: seconds)

    async def doubt(reason: str) -> None:
        await trio.lowlevel.checkpoint()
        reasons.append(reason)
        seen.set()

    marker = RunMarker(tmp_path / "run", store)
    nursery.start_soon(marker.serve, signal, doubt)
    await trio.testing.wait_all_tasks_blocked()
    await write(store)
    signal.notify()
    await trio.testing.wait_all_tasks_blocked()
    [file] = (tmp_path / "run").iterdir()
    assert json.loads(file.read_text())["row"] == 1
    assert reasons == []
    seconds -= 3600
    signal.notify()
    with trio.fail_after(TIMEOUT):
        await seen.wait()
    assert reasons == ["the clock of provd's machine jumped by 60 min"]


def test_the_runtime_directory_is_in_memory() -> None:
    assert runtime_dir({"RUNTIME_DIRECTORY": "/run/provd:/run/other"}) == Path("/run/provd")
    assert runtime_dir({}) == Path(f"/dev/shm/provd-{os.geteuid()}")
