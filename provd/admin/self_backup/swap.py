"""Puts a recovered state in the place of the present one, while the database is closed.

A directory `recovery-TIME.new` in the state directory is the decision. Each step can be repeated, so the next
start finishes a swap that was interrupted. The former state stays in `recovery-TIME/before`.
"""

import shutil
from datetime import datetime
from pathlib import Path

from provd.admin.self_backup.file_format import stamp
from provd.config.provisioning import PathsSection
from provd.system.files import sync_path
from provd.system.keys import STATE_FILE_NAME
from provd.system.small_files import exists

BEFORE = "before"
_NOT_MOVED = "before-not-moved"
_LOGS = ("-wal", "-shm")


def work_dir(state_dir: Path) -> Path:
    """Create and return the directory for temporary files, which the next start deletes."""
    path = state_dir / "recovery-work"
    path.mkdir(mode=0o700, exist_ok=True)
    return path


def kept_dir(state_dir: Path, at: datetime) -> Path:
    """Return the directory where the restore at this time keeps the former state and the backup's files."""
    return state_dir / f"recovery-{stamp(at)}"


def commit(prepared: Path, kept: Path) -> None:
    """Commit to a restore: sync `prepared` to disk, rename it to `kept` plus .new for `finish` to swap in.

    `prepared` has the new database, and the sealing key unless that is a systemd credential.
    """
    (prepared / BEFORE).mkdir(mode=0o700)
    (prepared / _NOT_MOVED).touch()
    for path in (*prepared.rglob("*"), prepared):
        sync_path(path)
    prepared.rename(kept.with_suffix(".new"))
    sync_path(kept.parent)


def finish(paths: PathsSection) -> bool:
    """Complete a pending restore: move the present database and key aside, and the restored ones into place.

    Return whether the state was replaced. It always deletes the work directory.
    """
    state_dir = paths.state_dir
    database = paths.database
    shutil.rmtree(work_dir(state_dir), ignore_errors=True)
    new = next(state_dir.glob("recovery-*.new"), None)
    if new is None:
        return False
    if exists(new / _NOT_MOVED):
        # No backup has the archives, so they stay if they can still be read.
        replaced = (database,) if _has_same_key(state_dir, new) else (database, paths.archives)
        databases = (f"{path.name}{end}" for path in replaced for end in ("", *_LOGS))
        _move([STATE_FILE_NAME, *databases], state_dir, new / BEFORE)
        (new / _NOT_MOVED).unlink()
        sync_path(new)
    if exists(new / database.name):
        for end in _LOGS:  # A command may have created an empty database meanwhile.
            (state_dir / f"{database.name}{end}").unlink(missing_ok=True)
    _move([STATE_FILE_NAME, database.name], new, state_dir)
    new.rename(new.with_suffix(""))
    sync_path(state_dir)
    return True


def _has_same_key(state_dir: Path, new: Path) -> bool:
    """Whether the restored state in `new` has the same sealing key as the present one.

    A state without a key file has the systemd credential. The present key may have been moved already.
    """
    if not exists(key := new / STATE_FILE_NAME):
        return True
    present = (directory / STATE_FILE_NAME for directory in (state_dir, new / BEFORE))
    return any(exists(file) and file.read_bytes() == key.read_bytes() for file in present)


def _move(names: list[str], source: Path, target: Path) -> None:
    """Move those of the named files that exist from `source` to `target`, and sync both directories."""
    for name in names:
        if exists(source / name):
            (source / name).replace(target / name)
    sync_path(target)
    sync_path(source)
