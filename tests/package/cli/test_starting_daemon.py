"""A command right after `docker compose up -d`, while provd does not listen yet."""

import socket
import time

import pytest

from provd.cli.client import Client
from provd.system import installation


@pytest.mark.parametrize(("first_process", "is_offline"), [("serve", False), ("restore", True)])
def test_only_a_command_beside_the_daemon_waits_for_it(tmp_path, monkeypatch, first_process, is_offline):
    (tmp_path / "cmdline").write_text(f"python3\0/usr/bin/provd\0{first_process}\0")
    monkeypatch.setattr(installation, "FIRST_PROCESS", tmp_path / "cmdline")
    monkeypatch.setenv("PROVD_CONTAINER", "1")
    with socket.socket(socket.AF_UNIX) as daemon:
        daemon.bind(f"{tmp_path}/s")
        monkeypatch.setattr(time, "sleep", lambda _: daemon.listen())
        assert Client(server=f"{tmp_path}/s").is_offline == is_offline
