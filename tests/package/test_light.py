"""What provd loads to start and to serve its pages."""

import re
import secrets
import sys
from pathlib import Path

from deploy.lab.homelab import free_port, prepare
from support.notifying import started

HEAVY = ("apprise", "paramiko", "prometheus_client", "rich", "scapy")
"""Import these with `lazy`."""


async def test_loads_large_packages_only_when_they_are_used(tmp_path: Path) -> None:
    """Each takes a tenth of a second or more, and megabytes that an idle daemon does not need."""
    lab = prepare(tmp_path / "lab", port=free_port())
    token = f"provd_{secrets.token_urlsafe(32)}"
    command = [sys.executable, "-X", "importtime", "-m", "provd", "serve", "--config", str(lab.configuration)]
    environ = {"PROVD_API_TOKEN": token, "PYTHONPATH": str(Path(__file__).parents[2])}
    environ["RUNTIME_DIRECTORY"] = str(tmp_path / "run")
    async with started(command, tmp_path, environ), lab.client(token) as client:
        (await client.get("/")).raise_for_status()
    loaded = re.findall(r"^import time:.*\| +([\w.]+)$", (tmp_path / "log").read_text(), re.MULTILINE)
    assert "quart" in loaded
    assert [name for name in loaded if name.startswith(HEAVY)] == []
