"""`GET /metrics`, and the Grafana dashboard that shows it."""

import math
import re
from pathlib import Path

import pytest
from prometheus_client.parser import text_string_to_metric_families

from package.web.page_lab import config_in, get, host_in
from provd.config.provisioning import load_config
from provd.domain.lifecycle import State
from provd.domain.operations import Outcome
from provd.domain.roles import Role
from provd.parts import Parts
from provd.system.loop_delay import BOUNDS, LoopDelay
from provd.web.app import create_app
from provd.web.http import auth
from provd.wiring import open_parts

DASHBOARD = Path(__file__).parents[4] / "deploy" / "grafana.json"


async def samples(parts: Parts) -> dict[str, dict[tuple[str, ...], float]]:
    """The values by the name of their sample and by the values of its labels, in the order of their names."""
    response = await get(parts, "/metrics")
    assert response.status_code == 200
    found: dict[str, dict[tuple[str, ...], float]] = {}
    for family in text_string_to_metric_families(await response.get_data(as_text=True)):
        assert family.documentation, f"{family.name} has no help text"
        for sample in family.samples:
            found.setdefault(sample.name, {})[tuple(sample.labels.values())] = sample.value
    return found


async def test_counts_hosts_operations_and_traffic(parts: Parts) -> None:
    """By state, outcome and duration; installer files by name, replies by type."""
    for number, state in enumerate((State.READY, State.READY, State.FAILED, State.INSTALLING)):
        await host_in(parts, state, f"pve{number}", number)
    parts.baremetal.downloads.moved("proxmox.iso", 1000)
    parts.baremetal.boot.dhcp_replies["offer"] += 2
    found = await samples(parts)
    assert found["provd_hosts"][("ready",)] == 2
    assert found["provd_host_state"].keys() == {
        ("pve0", "ready"),
        ("pve1", "ready"),
        ("pve2", "failed"),
        ("pve3", "installing"),
    }
    assert found["provd_operations_running"][("rebuild",)] == 1
    ended = found["provd_operation_duration_seconds_count"]
    assert [ended[("rebuild", outcome)] for outcome in Outcome] == [2, 1, 0]
    assert found["provd_operation_duration_seconds_bucket"][("rebuild", "60.0", "done")] == 2
    assert found["provd_image_sent_bytes_total"][("proxmox.iso",)] == 1000
    assert found["provd_dhcp_replies_total"] == {("offer",): 2, ("ack",): 0}


async def test_the_grafana_dashboard_names_only_existing_metrics(tmp_path: Path) -> None:
    path = config_in(tmp_path)
    path.write_text(f"{path.read_text()}\nnotify: {{phone: {{url: 'ntfy://127.0.0.1/x'}}}}\n")
    config = load_config(path, {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        await host_in(parts, State.READY)
        found = await samples(parts)
    wanted = set(re.findall(r"\b(?:provd|process)_\w+", DASHBOARD.read_text()))
    assert len(wanted) > 10
    assert wanted <= found.keys()


async def test_a_token_of_the_lowest_role_can_read_metrics(tmp_path: Path) -> None:
    """Without a token, nobody can."""
    config = load_config(config_in(tmp_path, auth="on"), {"STATE_DIRECTORY": str(tmp_path / "state")})
    async with open_parts(config, {}) as parts:
        client = create_app(parts).test_client()
        token = await auth.create_token(parts.app_state, "prometheus", by="a test", role=Role.VIEW)
        allowed = await client.get("/metrics", headers={"Authorization": f"Bearer {token.reveal()}"})
        assert allowed.status_code == 200
        assert (await client.get("/metrics")).status_code == 401


def test_the_event_loop_delay_is_the_length_of_a_turn() -> None:
    """Not the time that the loop waits for I/O."""
    clock = iter((10.0, 10.002, 50.0, 55.0))
    delay = LoopDelay(clock=lambda: next(clock))
    for _ in range(2):
        delay.after_io_wait(0)
        delay.before_io_wait(0)
    assert dict(zip((*BOUNDS, math.inf), delay.counts, strict=True)) == {
        **dict.fromkeys(BOUNDS, 0),
        0.003: 1,
        math.inf: 1,
    }
    assert delay.seconds == pytest.approx(5.002)
