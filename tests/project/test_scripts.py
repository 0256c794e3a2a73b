"""Checks of the scripts for nodes, and of those that install provd."""

import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


@pytest.mark.skipif(shutil.which("shellcheck") is None, reason="shellcheck is not installed")
def test_shellcheck_accepts_the_scripts_for_nodes_and_those_that_install_provd():
    for_nodes = [file for file in ROOT.glob("provd/**/*.sh") if "# shellcheck shell=" in file.read_text()]
    assert for_nodes
    installers = ["python.sh", "install.sh", "provd", "debian/build", "debian/postinst"]
    command = ["shellcheck", "--external-sources", *for_nodes, *(f"deploy/{name}" for name in installers)]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (0, "")


def test_scripts_name_a_node_without_its_domain():
    """Proxmox VE and Ceph cut the host name at its first dot."""
    files = [*ROOT.glob("provd/**/*.sh"), *ROOT.glob("provd/**/*.py"), ROOT / "deploy/proxmox-container"]
    whole_name = {file.name for file in files if "$(hostname)" in file.read_text()}
    # ZFS records the whole name, and the test installation only prints it.
    assert whole_name == {"import-pools.sh", "machine.sh"}
