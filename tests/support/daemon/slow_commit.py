"""Simulates a slow disk: each commit of the daemon takes a second while the file `slow` exists.

Python imports the module `sitecustomize` at every start.
"""

from pathlib import Path

SOURCE = """\
import pathlib, sqlite3, time

SLOW = pathlib.Path({slow!r})
connect = sqlite3.connect


class Slow(sqlite3.Connection):
    def execute(self, sql, *more):
        if sql == "COMMIT" and SLOW.exists():
            time.sleep(1)
        return super().execute(sql, *more)


sqlite3.connect = lambda *more, **named: connect(*more, factory=Slow, **named)
"""


def make_slow_commit(directory: Path) -> tuple[Path, dict[str, str]]:
    """Returns the path of `slow` and the environment for the daemon."""
    slow = directory / "slow"
    path = directory / "slow-commit"
    path.mkdir()
    (path / "sitecustomize.py").write_text(SOURCE.format(slow=str(slow)))
    return slow, {"PYTHONPATH": str(path)}
