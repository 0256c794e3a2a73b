"""Thirty nodes, each with a guest whose backups are on a NAS that hangs."""

import subprocess

import pytest
import trio
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import cluster, host
from package.recovery.forecast.forecast_lab import lab as lab
from package.recovery.forecast.forecast_lab import ways
from provd.recovery.forecast.forecaster import Forecaster
from provd.recovery.forecast.service import ROUND_SECONDS

NODES = [f"pve{number}" for number in range(1, 31)]


@pytest.fixture
def look(lab, monkeypatch):
    """One shell answers for all nodes. It blocks, so that the mock clock stands still meanwhile."""
    answers = {}
    real_look = Forecaster.observe

    async def run_process(command, *, cwd, env, **_):
        return subprocess.run(command, cwd=cwd, env=env, input=b"", capture_output=True, check=False)  # noqa: ASYNC221

    async def look_at_all(self, _hosts):
        return [await real_look(self, [host(hostname=node) for node in NODES])]

    async def look(hangs_on):
        async def run(node, command):
            if " provd nas " in command and node in hangs_on:
                await trio.sleep_forever()
            if command not in answers:
                answers[command] = await lab.nodes["pve1"].run(command)
            return answers[command]

        monkeypatch.setattr(lab, "_run", run)
        with trio.fail_after(ROUND_SECONDS):
            return await lab.observe()

    monkeypatch.setattr(trio, "run_process", run_process)
    monkeypatch.setattr(Forecaster, "observe", look_at_all)
    lab.survey = evolve(lab.survey, cluster=cluster(30))
    for vmid, node in enumerate(NODES, 100):
        lab.guest(vmid, node=node)
    return look


async def test_not_every_node_waits_for_it(look, autojump_clock):
    for vmid, forecast in enumerate(await look(hangs_on=NODES), 100):
        assert ways(forecast, vmid) == ["none unknown"] * 2
    assert trio.current_time() < 180


async def test_a_round_that_runs_out_of_time_keeps_what_it_has(look, autojump_clock, monkeypatch):
    monkeypatch.setattr("provd.recovery.forecast.forecaster.HOSTS_AT_ONCE", 1)
    found = await look(hangs_on=NODES[2:])
    assert ways(found[0]) == ["none nothing"] * 2
    assert "ran out of time" in found[-1].problem
