"""The swap of the state survives an interruption at any point."""

from contextlib import suppress
from pathlib import Path

import pytest

from provd.admin.self_backup import swap
from provd.config.provisioning import PathsSection
from provd.store.database import now

PRESENT = ("provd.db", "provd.db-wal", "sealing.key", "archives.db")


def contents(directory):
    return {path.name: path.read_text() for path in directory.iterdir() if path.is_file()}


@pytest.mark.parametrize("moves", range(7))
@pytest.mark.parametrize(("key", "stays"), [("copy", {}), ("present", {"archives.db": "present"})])
def test_the_next_start_finishes_it(tmp_path, monkeypatch, moves, key, stays):
    prepared = swap.work_dir(tmp_path) / "state"
    kept = swap.kept_dir(tmp_path, now())
    prepared.mkdir()
    for name in PRESENT:
        (tmp_path / name).write_text("present")
    (prepared / "provd.db").write_text("copy")
    (prepared / "sealing.key").write_text(key)
    swap.commit(prepared, kept)
    allowed = iter(range(moves))
    replace = Path.replace

    def replace_or_stop(source, target):
        next(allowed)
        return replace(source, target)

    with monkeypatch.context() as patch, suppress(StopIteration):
        patch.setattr(Path, "replace", replace_or_stop)
        swap.finish(PathsSection(state_dir=tmp_path))
    swap.finish(PathsSection(state_dir=tmp_path))
    assert contents(tmp_path) == {"provd.db": "copy", "sealing.key": key, **stays}
    assert contents(kept / swap.BEFORE) == dict.fromkeys(PRESENT - stays.keys(), "present")
