"""shellcheck reads each script that names its shell for it."""

import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


@pytest.mark.skipif(shutil.which("shellcheck") is None, reason="shellcheck is not installed")
def test_shellcheck_accepts_the_scripts_for_nodes():
    scripts = [file for file in ROOT.glob("provd/**/*.sh") if "# shellcheck shell=" in file.read_text()]
    assert scripts
    done = subprocess.run(["shellcheck", *scripts], capture_output=True, text=True, check=False)
    assert done.returncode == 0
    assert done.stdout == ""
