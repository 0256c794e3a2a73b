"""provd is left alone. PROVD_DAYS and PROVD_SEED choose the run, and `-s` prints what happens."""

import os

from scenarios.year.home import open_home
from scenarios.year.story import Story

DAYS = int(os.environ.get("PROVD_DAYS", "0"))


async def test_a_healthy_cluster_sends_no_alarm(tmp_path, simulation, monkeypatch):
    async with open_home(tmp_path, simulation, monkeypatch) as home:
        story = Story(home, simulation.seed)
        await story.healthy(DAYS or 8)
    print(f"peaks: {dict(story.oracle.peaks)}")
    assert story.oracle.violations == {}
    assert home.target.notifications, "the target hears of the updates"


async def test_mixed_faults_reach_the_owner_and_lose_nothing(tmp_path, simulation, monkeypatch):
    async with open_home(tmp_path, simulation, monkeypatch) as home:
        story = Story(home, simulation.seed)
        await story.mixed(DAYS or 20)
    oracle = story.oracle
    print(f"peaks: {dict(oracle.peaks)}; {oracle.gaps_told} gaps told within {oracle.longest_delay}")
    assert oracle.violations == {}
    assert oracle.gaps_told
