"""`provd image import` before the first start of provd."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from package.baremetal.images.iso_maker import make_iso
from provd.cli.main import main

CONFIG = Path(__file__).parents[4] / "deploy" / "examples" / "provisioning.yaml"

INTERRUPTED = """
import os, signal, sys, time, trio
from provd.cli.main import main
from provd.baremetal.images import files

def sync(file):
    if not file.name.endswith(".iso"):
        return
    os.kill(os.getpid(), signal.SIGINT)
    while True:
        trio.from_thread.check_cancelled()
        time.sleep(0.01)

signal.signal(signal.SIGINT, signal.default_int_handler)  # background processes of a shell ignore it
files.SYNC_BYTES, files.sync = 1 << 20, sync
sys.exit(main(sys.argv[1:]))
"""
"""provd with Ctrl-C after the first MiB of an import."""


def test_an_interrupted_import_continues(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Ctrl-C exits with 130 and says how to continue. Other files are rejected."""
    monkeypatch.setenv("STATE_DIRECTORY", str(tmp_path / "state"))
    monkeypatch.setenv("PROVD_CONFIG", str(tmp_path / "provisioning.yaml"))
    (tmp_path / "provisioning.yaml").write_bytes(CONFIG.read_bytes())
    iso = make_iso(tmp_path / "big.iso", more={"/pve-base.squashfs": bytes(8 << 20)})
    command = ["image", "import", str(iso)]
    words = [sys.executable, "-W", "error", "-c", INTERRUPTED, *command]
    done = subprocess.run(words, capture_output=True, text=True)
    assert done.returncode == 130
    assert done.stderr == "Interrupted. To continue, run the same command within a day\n"
    partial = tmp_path / "state" / "images" / ".import-proxmox-ve_9.2-1" / "proxmox.iso"
    assert 0 < partial.stat().st_size < iso.stat().st_size
    assert main(command) == 0
    assert capsys.readouterr().out == "Imported proxmox-ve_9.2-1 as the default\n"
    assert main(["image", "import", __file__]) == 1
    assert "not an ISO image" in capsys.readouterr().err
    assert os.listdir(tmp_path / "state" / "images") == ["proxmox-ve_9.2-1"]
