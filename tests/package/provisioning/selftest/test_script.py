"""The script for the virtual machine, on a node whose qm only records its calls."""

import fcntl
import os
import subprocess

import pytest

from deploy.lab.machine.root_directory import write_file
from package.provisioning.selftest.selftest_machine import TEST, VM
from provd.provisioning.selftest.machine import create_command, destroy_command, start_command

MARKED = f"#Mark%3A {VM.mark}\n"
COMPLETE = f"{MARKED}sata0: local:disk,serial={VM.data_disk}\n"


@pytest.fixture
def run(tmp_path):
    """Returns the error, and the verbs that qm got."""

    def run(command, config=None, pvesm="", mounted=True, **others):
        (tmp_path / "run").mkdir(exist_ok=True)
        node = tmp_path / "etc/pve/nodes/pve2"
        (node / "qemu-server").mkdir(parents=True)
        if mounted:
            (tmp_path / "etc/pve/local").symlink_to(node)
        if config is not None:
            write_file(node / f"qemu-server/{VM.vmid}.conf", config)
        programs = {"qm": f'echo "$1" >>{tmp_path}/calls; echo status: stopped', "pvesm": pvesm}
        for name, text in (programs | others).items():
            write_file(tmp_path / "bin" / name, f"#!/bin/sh\n{text}\n")
            (tmp_path / "bin" / name).chmod(0o755)
        write_file(tmp_path / "calls", "")
        environ = {"PROVD_ROOT": str(tmp_path), "PATH": f"{tmp_path}/bin:/usr/bin:/bin"}
        done = subprocess.run(["sh", "-c", command(TEST)], env=environ, capture_output=True, text=True)
        assert done.stdout.endswith("end\n") is (done.returncode == 0)
        return done.stderr.strip(), (tmp_path / "calls").read_text().split()

    return run


@pytest.mark.parametrize("command", [create_command, start_command])
def test_another_guest_with_its_id_is_not_touched(run, command):
    assert run(command, "memory: 512\n") == (f"virtual machine {VM.vmid} lacks the mark of this test", [])


@pytest.mark.parametrize(("config", "calls"), [(MARKED, ["set"]), (COMPLETE, [])])
def test_a_repeated_creation_does_only_what_is_left(run, config, calls):
    assert run(create_command, config) == ("", calls)


@pytest.mark.parametrize(
    ("node", "error"),
    [
        ({"mounted": False}, "/etc/pve is not mounted"),
        ({"config": COMPLETE}, "its configuration still exists"),
        ({"pvesm": "echo storage is not online >&2; exit 255"}, "cannot look for its disks"),
        ({"pvesm": "echo a warning; echo \"storage 'local' does not exist\"; exit 255"}, ""),
    ],
)
def test_only_a_look_at_the_node_says_that_nothing_is_left(run, node, error):
    assert run(destroy_command, **node)[0].partition(":")[0] == error


def test_a_destruction_waits_for_a_creation_that_still_runs(run, tmp_path):
    (tmp_path / "run").mkdir()
    lock = os.open(tmp_path / "run", os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        error, calls = run(destroy_command, COMPLETE, flock='exec /usr/bin/flock -n "$3"')
    finally:
        os.close(lock)
    assert "has not ended" in error
    assert calls == []


def listing(tmp_path):
    """A pvesm with two volumes that records which are freed."""
    rows = "local:known raw images 1\\nlocal:forgotten raw images 1\\n"
    return f'if [ "$1" = list ]; then printf "{rows}"; else echo "$2" >>{tmp_path}/calls; fi'


def test_a_disk_that_a_failing_qm_has_forgotten_is_freed(run, tmp_path):
    ended = run(
        create_command,
        f"{MARKED}sata1: local:known\n",
        listing(tmp_path),
        qm="echo full >&2; echo progress; exit 1",
    )
    assert ended == ("qm set: full", ["local:forgotten"])


def test_an_id_that_has_disks_is_not_used(run, tmp_path):
    assert run(create_command, None, listing(tmp_path)) == (
        f"local already has disks with the ID {VM.vmid}",
        [],
    )
