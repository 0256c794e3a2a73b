"""Runs scenarios in the simulator, and says how to replay one that has failed."""

import inspect
import os
import shlex
from functools import partial
from pathlib import Path
from random import Random
from urllib.parse import quote
from zlib import crc32

import pytest

from deploy.lab.runtime import SIMULATOR
from support.simulator.simulation import SEED, Simulation

SCENARIOS = Path(__file__).parents[2] / "scenarios"
"""Each async test in this folder is a scenario, unless it has the mark `real`."""
_SIMULATION = pytest.StashKey()


def pytest_addoption(parser):
    parser.addoption(
        "--real-sockets", action="store_true", help="run scenarios in real time, with sshd and TLS"
    )
    parser.addoption("--traces", type=Path, metavar="DIR", help="save what provd sends in each scenario")
    parser.addoption("--sample", type=int, metavar="N", help="run N of the tests, which the seed chooses")
    parser.addoption("--share", type=share, metavar="K/N", help="of the scenarios, run only share K of N")


def share(text):
    number, count = map(int, text.split("/"))
    if not 1 <= number <= count:
        raise ValueError(text)
    return number, count


def is_in_share(item, number, count):
    """Each scenario is in one of the shares 1 to `count`. Other tests are in all."""
    return not item.get_closest_marker("scenario") or crc32(item.nodeid.encode()) % count == number - 1


def pytest_configure(config):
    config.addinivalue_line("markers", "scenario: runs in the simulator, or with --real-sockets in real time")
    config.addinivalue_line("markers", "simulated: a scenario that cannot run in real time")
    config.addinivalue_line("markers", "real: needs the process of a daemon, sshd or real time")


@pytest.hookimpl(tryfirst=True)
def pytest_itemcollected(item):
    if not inspect.iscoroutinefunction(item.obj) or item.get_closest_marker("real"):
        return
    if "simulation" in item.fixturenames:
        item.add_marker("simulated")
    must_simulate = item.get_closest_marker("simulated")
    if must_simulate or item.path.is_relative_to(SCENARIOS):
        item.add_marker("scenario")
    if must_simulate or (item.get_closest_marker("scenario") and not item.config.option.real_sockets):
        item.add_marker(pytest.mark.trio(run=partial(_run, item)))


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config, items):
    if config.option.share:
        items[:] = [item for item in items if is_in_share(item, *config.option.share)]
    if count := config.option.sample:
        items[:] = Random(SEED).sample(items, min(count, len(items)))


def _run(item, test, clock, instruments):
    assert clock is None, "a scenario has the clock of the simulator"
    assert instruments == [], "a scenario has the clock of the simulator"
    simulation = item.stash[_SIMULATION] = Simulation(SEED)
    try:
        simulation.run(test)
    finally:
        if directory := item.config.option.traces:
            directory.mkdir(parents=True, exist_ok=True)
            lines = "".join(f"{sent.line()}\n" for sent in simulation.trace)
            (directory / quote(item.nodeid, safe="")[-250:]).write_text(lines)


@pytest.fixture
async def simulation():
    return SIMULATOR.get()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    if simulation := item.stash.get(_SIMULATION, None):
        del item.stash[_SIMULATION]
        if report.failed:
            # The test has printed provd's log itself.
            report.sections = [section for section in report.sections if "Captured log" not in section[0]]
            report.sections += [
                ("what each task waited for", "\n".join(simulation.waits)),
                ("what provd sent last", "\n".join(sent.line() for sent in simulation.trace[-20:])),
                ("replay", replay_command(item.nodeid)),
            ]
    return report


def replay_command(test):
    names = (
        "PROVD_ALL_FAULTS",
        "PROVD_COMMANDS",
        "PROVD_DAYS",
        "PROVD_EXAMPLES",
        "PROVD_HOMELABS",
        "PROVD_STEP",
    )
    variables = [f"{name}={shlex.quote(os.environ[name])}" for name in names if name in os.environ]
    return " ".join([f"PROVD_SEED={SEED}", *variables, "deploy/test", shlex.quote(test)])
