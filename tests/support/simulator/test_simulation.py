"""The simulator itself: its clock, its order of events, and what it says about a failure."""

import os
import subprocess
import sys
import threading
import time
from pathlib import Path

import psutil
import pytest
import trio

from deploy.lab.cluster.node.machine import environment_of
from provd.system import clock
from support.simulator import lockstep
from support.simulator.clock import START
from support.simulator.simulation import Hang, Simulation

BUSY_LOOP = "i=0; while [ $i -lt 50000 ]; do i=$((i + 1)); done"


async def shell(root, script):
    done = await trio.run_process(
        ["sh", "-c", script], env=environment_of(root), cwd=root, capture_stdout=True
    )
    return done.stdout.decode().split()


async def test_no_time_passes_while_a_script_works(simulation, tmp_path):
    with trio.fail_after(0.001):
        assert await shell(tmp_path, f"({BUSY_LOOP}; echo orphan) & echo parent") == ["parent", "orphan"]
    assert clock.now() == START


async def test_no_task_runs_while_a_thread_works(simulation):
    states = ["waiting"]
    seen = set()

    def work():
        states.append("working")
        began = time.thread_time()
        while time.thread_time() < began + 0.05:
            pass
        states.append("done")

    async with trio.open_nursery() as nursery:
        nursery.start_soon(trio.to_thread.run_sync, work)
        while states[-1] != "done":
            seen.add(states[-1])
            await trio.lowlevel.checkpoint()
    assert seen == {"waiting"}


@pytest.mark.parametrize(
    ("script", "status"),
    [
        ("sleep 600", 0),
        ("timeout 600 sleep 5000", 124),
        ("mkfifo pipe; timeout -s KILL 600 cat pipe", 137),
        ("exec 8>lock 9>lock; flock 8; flock -w 600 9", 1),
    ],
)
async def test_scripts_follow_the_clock(simulation, tmp_path, script, status):
    assert await shell(tmp_path, f"{script}; echo $?; date -u +%R") == [str(status), "02:40"]
    assert round(trio.current_time()) == 600


def test_a_sleep_ends_at_the_same_time_whichever_parallel_program_came_first(tmp_path):
    async def duration(script):
        await shell(tmp_path, script)
        return trio.current_time()

    early = Simulation(1).run(lambda: duration(f"sleep 5 & {BUSY_LOOP}; sleep 1; wait"))
    late = Simulation(1).run(lambda: duration(f"sleep 1 & {BUSY_LOOP}; sleep 5; wait"))
    assert early == late


def test_no_process_outlives_a_simulation(tmp_path):
    [pid] = Simulation(1).run(lambda: shell(tmp_path, "while :; do sleep 1; done >/dev/null & echo $!"))
    assert not psutil.pid_exists(int(pid))


async def waits_for_ever():
    await trio.Event().wait()


async def polls_for_ever():
    while True:
        await trio.sleep(60)


async def never_waits():
    while True:
        await trio.lowlevel.checkpoint()


async def runs_an_endless_script():
    await shell(Path("/"), "while :; do :; done")


@pytest.mark.parametrize("main", [waits_for_ever, polls_for_ever, never_waits, runs_an_endless_script])
def test_a_hang_fails_and_shows_what_waits(main, monkeypatch):
    monkeypatch.setattr("support.simulator.simulation.MOST_TURNS", 1000)
    if main is runs_an_endless_script:
        monkeypatch.setattr(lockstep, "BUSY_SECONDS", 0.5)
    simulation = Simulation(1)
    with pytest.raises(Hang):
        simulation.run(main)
    assert f"{main.__name__} (tests/support/simulator/test_simulation.py:" in simulation.waits[0]


def test_a_call_that_blocks_the_loop_fails(monkeypatch):
    async def block():
        threading.Event().wait()

    monkeypatch.setattr("support.simulator.simulation.BLOCKED_SECONDS", 1)
    with pytest.raises(Hang, match="blocked the event loop"):
        Simulation(1).run(block)


async def test_real_time_does_not_end_a_timeout(simulation, tmp_path):
    assert await shell(tmp_path, f"timeout 0.001 sh -c '{BUSY_LOOP}'; echo $?") == ["0"]


def test_the_seed_decides_the_order_of_tasks():
    async def race():
        order = []

        async def arrive(number):
            order.append(number)

        async with trio.open_nursery() as nursery:
            for number in range(20):
                nursery.start_soon(arrive, number)
        return order

    assert Simulation(1).run(race) == Simulation(1).run(race) != Simulation(2).run(race)


def test_a_failure_prints_its_replay_and_the_waiting_tasks(tmp_path):
    test = "import trio\nasync def test_it(simulation):\n    await trio.sleep_forever()\n"
    (tmp_path / "test_hang.py").write_text(test)
    tests = Path(__file__).parents[2]
    environ = os.environ | {"PYTHONPATH": f"{tests}:{tests.parent}", "PROVD_SEED": "7"}
    plugins = ["--disable-plugin-autoload", "-p", "pytest_trio.plugin", "-p", "support.simulator.plugin"]
    command = [sys.executable, "-m", "pytest", *plugins]
    said = subprocess.run(command, cwd=tmp_path, env=environ, capture_output=True, text=True).stdout
    assert "\nPROVD_SEED=7 " in said
    assert " deploy/test test_hang.py::test_it\n" in said
    assert f"test_it ({tmp_path}/test_hang.py:3)" in said
