"""`deploy/try --iso` with real QEMU, firmware and provd, and an ISO whose kernel cannot start."""

import os
import re
import signal
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import psutil

from components.firmware.vm_labs import needs_rack
from deploy.lab.installer_image import write_installer_iso
from deploy.lab.vm_lab.iso.machine import EMULATION
from deploy.lab.vm_lab.iso.requirements import TEMPORARY_FILES, firmware_starts

pytestmark = needs_rack

TRY = Path(__file__).parents[3] / "deploy/try"


async def test_an_accelerator_counts_only_if_the_firmware_runs():
    assert await firmware_starts(EMULATION, 300)
    assert not await firmware_starts([*EMULATION, "-S"], 3)
    assert not await firmware_starts(["-accel", "none-such"], 300)


@contextmanager
def booting_trial(directory):
    """Yields the command when its first machine has a lease. Afterwards, nothing of it may be left."""
    write_installer_iso(directory / "test.iso")
    command = [TRY, "--iso", "test.iso", "--once", "--evidence", "evidence"]
    environ = os.environ | {"PROVD_VENV": sys.prefix, "PWD": str(directory)}
    with psutil.Popen(
        command, cwd=directory, env=environ, stdout=subprocess.PIPE, text=True, start_new_session=True
    ) as trial:
        try:
            assert any(line.startswith("Install pve1") for line in trial.stdout)
            [state] = [path for path in TEMPORARY_FILES.glob("provd-try.*") if is_open(path, trial)]
            while not (state / "leases").read_text():
                assert trial.poll() is None, trial.stdout.read()
                psutil.wait_procs([trial], timeout=0.2)
            children = trial.children()
            yield trial
        finally:
            if trial.poll() is None:
                trial.terminate()
    assert not state.exists()
    assert not [child for child in children if child.is_running()]
    assert not list(Path("/run/netns").glob(f"provd-*-{trial.pid}-*"))


def is_open(path, process):
    return any(link.resolve() == path for link in Path(f"/proc/{process.pid}/fd").iterdir())


def test_ctrl_c_leaves_only_the_evidence(tmp_path):
    with booting_trial(tmp_path) as trial:
        os.killpg(trial.pid, signal.SIGINT)
        output = trial.stdout.read()
        assert trial.wait() == 130
    assert 'INTERRUPTED at the step "install pve1, and create the cluster"' in output
    [evidence] = (tmp_path / "evidence").iterdir()
    assert "pve1" in (evidence / "provd.log").read_text()


def test_a_failure_names_its_step_and_keeps_the_evidence(tmp_path):
    with booting_trial(tmp_path) as trial:
        [provd] = [child for child in trial.children() if "serve" in child.cmdline()]
        provd.kill()
        output = trial.stdout.read()
        assert trial.wait() == 1
    assert 'FAILED at the step "install pve1, and create the cluster", in the state inspection' in output
    assert "provd does not answer" in output
    assert "$ provd report --public" in output
    evidence = Path(re.search(r"screenshots in (.*)", output)[1])
    assert (evidence / "pve1-screen.png").read_bytes().startswith(b"\x89PNG")
    assert "PXE" in (evidence / "pve1-serial.log").read_text(errors="replace")
    assert "pve1" in (evidence / "provd.log").read_text()
