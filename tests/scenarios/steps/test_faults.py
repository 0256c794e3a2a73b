"""Each step of each kind of operation fails, is cancelled, and is interrupted by kill -9. Then it is retried.

The cases come from the step lists, and one case breaks several steps in turn. By default a seeded sample
runs. PROVD_ALL_FAULTS=1 runs all, PROVD_STEP=NAME those of one step, and PROVD_SEED=N another sample.
"""

import os
from random import Random

import pytest

from provd.domain.operations import Kind
from provd.operation_registry import KINDS
from provd.web.operations.unfinished_steps import UNSEEN
from scenarios.steps.faults import CAUSE, install
from scenarios.steps.predictions import Prediction
from scenarios.steps.promises import check_promises
from scenarios.steps.scenarios import (
    FOR_MANUAL_INSTALL,
    FOR_NEW_SYSTEM,
    FOR_OLD_SYSTEM,
    FOR_ONLY_NODE,
    SCENARIOS,
    ManualInstallation,
)
from support.daemon.world import open_world, patch_daemons
from support.simulator.simulation import SEED

FAULTS = ("fail", "cancel", "kill")
ONLY_STEP = os.environ.get("PROVD_STEP")
BROKEN = {kind: definition for kind, definition in KINDS.items() if kind is not Kind.ADD}
"""An addition has only steps of a rebuild. `test_manual_install_commands.py` breaks it."""


def cases():
    chosen = [(kind, KINDS[kind], SCENARIOS[kind]) for kind in BROKEN]
    if os.environ.get("PROVD_ALL_FAULTS"):  # `test_manual_install.py` is its sample.
        chosen.append(("onto", KINDS[Kind.REPLACE], ManualInstallation))
    for kind, definition, scene in chosen:
        random = Random(f"{kind} {SEED}")
        names = [name for name in definition.steps if name not in scene.lacks]
        if ONLY_STEP:
            plans = {fault: {ONLY_STEP: fault} for fault in FAULTS if ONLY_STEP in names}
        elif os.environ.get("PROVD_ALL_FAULTS"):
            plans = {fault: dict.fromkeys(names, fault) for fault in FAULTS}
        else:
            plans = {"sample": dict(zip(random.sample(names, len(names)), FAULTS, strict=False))}
        for title, plan in plans.items():
            # A kill after the action, but before its record, makes the whole step run twice.
            breaks = [
                (name, plan[name], "after" if plan[name] == "kill" else random.choice(["before", "after"]))
                for name in names
                if name in plan
            ]
            yield pytest.param(scene, breaks, id=f"{kind}-{title}")


def test_each_step_has_a_scenario():
    assert list(cases()), f"no scenario has a step with the name {ONLY_STEP}"
    needed = {
        name for kind, scenario in BROKEN.items() for name in scenario.steps.keys() - SCENARIOS[kind].lacks
    }
    assert needed | FOR_OLD_SYSTEM | FOR_ONLY_NODE | FOR_MANUAL_INSTALL | FOR_NEW_SYSTEM == {
        name for kind in KINDS.values() for name in kind.steps
    }


@pytest.mark.parametrize(("scene", "breaks"), list(cases()))
async def test_a_broken_step_keeps_the_promises(tmp_path, monkeypatch, scene, breaks):
    async with open_world(tmp_path, nodes=scene.others, trusted=True) as world:
        scenario = scene(world)
        patch_daemons(monkeypatch, install, scenario.faults)
        await world.start()
        await scenario.set_up()
        world.begun = len(world.cluster.history())
        for step, fault, moment in breaks:
            print("===", step, fault, moment)
            await reach(scenario, step, fault, moment)
            if fault == "kill":
                await world.kill()
                continue
            if fault == "cancel":
                prediction = await Prediction.read(scenario)
                await world.call("POST", f"/api/operations/{scenario.running}/cancel")
            await scenario.wait()
            await check_result(scenario, step, fault)
            await scenario.after_return()
            await check_promises(scenario)
            if fault == "cancel":
                await prediction.check()
        if scenario.running:
            await world.start()
            await scenario.wait()
        await scenario.recover()
        await check_promises(scenario)


async def reach(scenario, step, fault, moment):
    """A retry may not need the step. Then it succeeds, and the next operation begins with a whole host."""
    for _ in range(2):
        was_killed = scenario.running
        if not was_killed:
            await scenario.prepare()
        scenario.break_step(step, fault, moment)
        await (scenario.world.start() if was_killed else scenario.start())
        await scenario.wait(step)
        if not (scenario.faults / step).exists():
            return
        (scenario.faults / step).unlink()
        await scenario.recover()
    pytest.fail(f"the host in scenarios.py does not need the step {step}")


async def check_result(scenario, step, fault):
    """The operation names the step, and all that it has left behind."""
    [operation] = (await scenario.world.call("GET", "/api/operations?limit=1"))["operations"]
    progress = await scenario.world.call("GET", f"/api/operations/{operation['id']}/progress")
    started = [row for phase in progress["steps"] for row in phase["steps"] if row["since"]]
    outcome, cause = ("failed", CAUSE) if fault == "fail" else ("cancelled", "cancelled by")
    assert started[-1]["name"] == step
    assert started[-1]["outcome"] == outcome
    assert cause in operation["cause"]
    assert "could not be undone" not in operation["detail"]
    committed = any(KINDS[operation["kind"]].steps[row["name"]].commits for row in started[:-1])
    assert operation["outcome"] == ("done" if committed else outcome)
    left = await scenario.unfinished()
    unsaid = [
        message
        for message in left.values()
        if message.removesuffix(f" {UNSEEN}") not in operation["evidence"]
        and operation["cause"] not in message
    ]
    assert step in left if committed else not unsaid
