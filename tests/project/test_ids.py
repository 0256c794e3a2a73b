"""No test's ID depends on the clock or on chance. pytest-xdist fails if its workers collect different IDs."""

import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from difflib import unified_diff
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
COLLECTION_SECONDS = 600

EXAMPLES = """
import datetime, os, random, time, uuid
import pytest

VALUES = {
    "constant": "fixed",
    "day": time.strftime("%d"),
    "month": datetime.date.today().month,
    "year": datetime.datetime.now(datetime.UTC).year,
    "random": random.random(),
    "uuid": uuid.uuid4().hex,
    "process": os.getpid(),
    "set": "".join(set("abcdefghij")),
}

@pytest.mark.parametrize(("name", "value"), VALUES.items())
def test_it(name, value): ...
"""


def collect(module: str, hash_seed: str, directory: Path) -> list[str]:
    """Return the IDs of all tests below `directory`, in their order. `module` runs pytest."""
    environ = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
    ended = subprocess.run(
        [sys.executable, "-m", module, "--collect-only", "-q", "-p", "no:cacheprovider", "."],
        cwd=directory,
        env=environ | {"PYTHONHASHSEED": hash_seed, "PYTHONPATH": f"{ROOT}:{ROOT / 'tests'}"},
        capture_output=True,
        text=True,
        check=False,
        timeout=COLLECTION_SECONDS,
    )
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return [line for line in ended.stdout.splitlines() if "::" in line]


def changing_ids(directory: Path) -> list[str]:
    """Return the IDs that differ or move between two processes with other clocks and hash seeds."""
    with ThreadPoolExecutor() as pool:
        first, second = pool.map(collect, ("pytest", "support.shifted_clock"), ("1", "2"), [directory] * 2)
    return [line for line in unified_diff(first, second, n=0) if "::" in line]


@pytest.mark.full
def test_each_process_collects_the_same_ids():
    changing = changing_ids(ROOT / "tests")
    assert not changing, "\n".join(["Give these tests fixed `ids` and a fixed order:", *changing])


def test_finds_each_id_that_depends_on_the_clock_or_on_chance(tmp_path):
    (tmp_path / "test_examples.py").write_text(EXAMPLES)
    names = {line.partition("[")[2].partition("-")[0] for line in changing_ids(tmp_path)}
    assert names == {"day", "month", "year", "random", "uuid", "process", "set"}
