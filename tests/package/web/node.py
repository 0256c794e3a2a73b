"""Runs the dashboard's JavaScript modules in Node.js, without a page."""

import shutil
import subprocess
from pathlib import Path

import pytest

from provd.web.http import assets
from support.timeouts import TIMEOUT

needs_node = pytest.mark.skipif(shutil.which("node") is None, reason="node is not installed")


def check(folder: Path, code: str, *modules: str) -> None:
    """Run `code`, which imports `modules` of `static/` and prints "checked" at its end."""
    for name in modules:
        shutil.copy(assets.static_folder() / name, folder)
    (folder / "package.json").write_text('{"type": "module"}')
    (folder / "run.mjs").write_text(code)
    done = subprocess.run(["node", "run.mjs"], cwd=folder, capture_output=True, text=True, timeout=TIMEOUT)
    assert done.stdout == "checked\n", done.stdout + done.stderr
