"""`deploy/try --once` shows an installation, and reports a success only if the cluster confirms it."""

import os
import re
import subprocess
import sys
from pathlib import Path

import httpx
import psutil
import pytest

from deploy.lab.demo import once
from deploy.lab.progress import CannotStart
from support.timeouts import TIMEOUT

STATES = [
    "registered",
    "pxe_ready",
    "pxe_booted",
    "installing",
    "installed",
    "first_boot",
    "joining",
    "ready",
]
MAC = "02:00:00:00:00:01"
NODE = {"name": "nuc1", "address": "127.77.0.11", "online": True}


@pytest.mark.full
def test_shows_each_state_and_the_nodes_and_leaves_nothing(tmp_path_factory):
    directory = tmp_path_factory.mktemp("once")
    environ = {name: value for name, value in os.environ.items() if not name.startswith("PROVD_")}
    environ |= {"TMPDIR": str(directory), "PROVD_VENV": sys.prefix}
    command = [Path(__file__).parents[3] / "deploy/try", "--once"]
    demo = subprocess.run(command, env=environ, capture_output=True, text=True, timeout=TIMEOUT)
    assert demo.returncode == 0, demo.stderr
    assert re.findall(r"(?m)^ +\d+ s  (\w+)", demo.stdout) == STATES
    assert re.findall(r"(?m)^  (\w+) .* online$", demo.stdout) == ["nuc1", "pve1", "pve2", "pve3"]
    assert list(directory.iterdir()) == []
    command_lines = (str(process.info["cmdline"]) for process in psutil.process_iter(["cmdline"]))
    assert [line for line in command_lines if str(directory) in line] == []


@pytest.mark.parametrize(
    ("difference", "cause"),
    [
        ({"outcome": "failed", "detail": "the disk is too small"}, "failed: the disk is too small"),
        ({"active": True}, "Timed out.*waits for the boot"),
        ({"status": 409}, "answers 409"),
        ({"failure": "no node answers"}, "no node answers"),
        ({"members": []}, "does not list nuc1"),
        ({"members": [NODE | {"online": False}]}, "does not list nuc1"),
    ],
)
async def test_names_the_cause_of_a_failure(autojump_clock, capsys, difference, cause):
    reply = {
        "status": 200,
        "hosts": [{"id": 1, "mac": MAC, "hostname": "nuc1", "state": "registered"}],
        "id": 1,
        "active": False,
        "outcome": "done",
        "activity": [{"id": 1, "before": None, "after": None, "message": "waits for the boot"}],
        "name": "homelab",
        "failure": "",
        "members": [NODE],
    } | difference
    transport = httpx.MockTransport(lambda _: httpx.Response(reply["status"], json=reply))
    async with httpx.AsyncClient(base_url="http://127.0.0.1", transport=transport) as client:
        with pytest.raises(CannotStart, match=cause):
            await once.install(client, MAC)
    assert "has joined" not in capsys.readouterr().out
