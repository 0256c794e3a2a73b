"""The `provd doctor` command without a running daemon: exit code and output."""

import json
import os
from pathlib import Path
from unittest.mock import Mock

import pytest

from deploy.lab.homelab import free_port
from provd.cli.client import error_of_response
from provd.cli.commands import find
from provd.cli.main import main
from provd.domain.checks import checks_view, ok
from provd.system import clock

CONFIG = """
server: {{public_url: "{url}", listen: "127.0.0.1:{listen}", image_listen: "127.0.0.1:{images}"}}
pxe: {{enabled: false}}
proxmox: {{existing_node: 127.0.0.1, join_fingerprint: "{pin}", api_port: {api}}}
credentials: {{root_password_hash: "$6$salt${hash}"}}
paths: {{state_dir: state}}
"""


@pytest.fixture
def config(tmp_path: Path) -> Path:
    """A configuration without running services, with a loopback public URL."""
    file = tmp_path / "provisioning.yaml"
    listen = free_port()
    images = free_port()
    api = free_port()
    text = CONFIG.format(
        url=f"http://127.0.0.1:{listen}",
        listen=listen,
        images=images,
        api=api,
        pin=":".join(["AA"] * 32),
        hash="x" * 86,
    )
    file.write_text(text)
    return file


def doctor(config: Path, *options: str) -> int:
    return main(["--config", str(config), "doctor", *options])


def test_a_problem_sets_the_exit_code(config: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """For example a loopback public_url. Stdout has only JSON."""
    assert doctor(config, "-o", "json", "--no-probe") == 3
    document = json.loads(capsys.readouterr().out)
    assert document["healthy"] is False
    assert {"name", "result", "message", "evidence", "advice"} == document["checks"][0].keys()
    wrong = {check["name"] for check in document["checks"] if check["result"] == "blocked"}
    assert {"server.public_url", "cluster"} <= wrong
    checked = {check["name"] for check in document["checks"]}
    assert {"interface", "ports", "privileges", "DHCP", "loaders", "images", "disk", "clock"} <= checked


def test_prints_text_and_creates_no_files(config: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Without colours if stdout is not a terminal. Not even the state directory is created."""
    before = dict(os.environ)
    files = set(config.parent.iterdir())
    assert doctor(config, "--no-probe") == 3
    printed = capsys.readouterr().out
    assert "✗ server.public_url" in printed
    assert "→ Set server.public_url" in printed
    assert "\x1b" not in printed
    assert dict(os.environ) == before
    assert set(config.parent.iterdir()) == files


def test_prints_router_settings(config: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """With the addresses of this configuration. For an unknown router, the error lists the supported ones."""
    assert doctor(config, "--router", "dnsmasq") == 0
    assert "dhcp-boot=tag:provd-ipxe,http://127.0.0.1:" in capsys.readouterr().out
    assert doctor(config, "--router", "fritzbox") == 1
    supported = "openwrt, dnsmasq, pfsense, opnsense, mikrotik, unifi, isc, kea"
    assert supported in capsys.readouterr().err


def test_prints_the_last_result_if_the_checks_have_just_run(capsys: pytest.CaptureFixture[str]) -> None:
    too_soon = error_of_response(429, "application/problem+json", b'{"detail": "try again in 7 s"}')
    last = {"at": clock.now().isoformat(), "healthy": True, "checks": checks_view([ok("ports", "All open.")])}
    client = Mock(is_offline=False, request=Mock(side_effect=too_soon), get=Mock(return_value=last))
    find("doctor").main([], obj=client, standalone_mode=False)
    printed = capsys.readouterr()
    assert "All open." in printed.out
    assert "has just run these checks" in printed.err
