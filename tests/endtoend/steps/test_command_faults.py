"""Each command that an operation sends to a node fails in turn, in each way, under the eyes of the judge.

By default, the seed draws one command and one fault for each kind of operation. PROVD_COMMANDS=1-999 runs all
faults for the commands with these numbers, each in a new lab. A repeated command counts once per step.
"""

import os
import re
import shutil
from random import Random
from subprocess import CompletedProcess

import pytest
import trio

from endtoend.steps.faults import install
from endtoend.steps.rescues import Rescue, ReturnWithVolumes
from endtoend.steps.scenarios import SCENARIOS, Scenario
from endtoend.world import open_world, patch_daemons
from simulator.simulation import LIMIT, SEED

FAULTS = ("before", "after", "hang", "node_dies", "provd_dies")
SCENES = {**SCENARIOS, "rescue": Rescue, "return_with_volumes": ReturnWithVolumes}
WITHOUT_COMMANDS = ("wipe", "inspection")
PATIENCE = 200
"""After so many seconds, the owner cancels an operation that waits, and starts a dead node."""
_STEP = "SELECT name FROM steps WHERE started_at NOTNULL AND outcome IS NULL"


class Injector:
    """Takes the place of `Simulation.execute`, and breaks the command with this number."""

    def __init__(self, scenario, execute, fault, number):
        self.scenario, self._execute, self.fault, self.number = scenario, execute, fault, number
        self.seen, self.root, self.has_struck = set(), None, trio.Event()

    async def __call__(self, server, command, stdin):
        steps = self.scenario.world.rows(_STEP) if self.root is None else ()
        if steps:
            self.seen.add((steps[-1], re.sub(r"[0-9a-f]{8,}", "", command)))
        if not steps or len(self.seen) != self.number:
            return await self._execute(server, command, stdin)
        self.root = server.root
        print(f"=== PROVD_COMMANDS={self.number}: {self.fault} in {steps[-1][0]}: {command[-200:]!r}")
        if self.fault not in ("before", "hang"):
            await self._execute(server, command, stdin)
        self.has_struck.set()
        if self.fault in ("before", "after"):
            return CompletedProcess(command, 255, b"", b"the test broke this command\n")
        return await trio.sleep_forever()


async def react(scenario, injector):
    """Let provd or the node die, and then do what its owner would do."""
    world, machine = scenario.world, scenario.machine
    if injector.fault == "provd_dies":
        await world.restart_killed()
    member = next((name for name, node in world.members.items() if node.root == injector.root), None)
    if dies := injector.fault == "node_dies" and (member or injector.root == machine.root):
        await (world.member_down(member) if member else world.power_off(machine))
    with trio.move_on_after(PATIENCE):
        await Scenario.wait(scenario)
    if dies and member:
        await world.member_up(member)
    elif dies:
        await world.power_off(machine)
        world.power_on(machine)
    if operation := scenario.running:
        await world.client.post(f"/api/operations/{operation}/cancel")
    await (Scenario.wait(scenario) if dies else scenario.wait())


async def run_with_fault(directory, simulation, monkeypatch, scene, fault, number):
    """Return the number of commands, up to the broken one."""
    simulation.limit = trio.current_time() + LIMIT
    async with open_world(directory, members=scene.others, trusted=True) as world:
        scenario = scene(world)
        patch_daemons(monkeypatch, install, scenario.faults)
        await world.start()
        await scenario.set_up()
        await scenario.prepare()
        injector = Injector(scenario, simulation.execute, fault, number)
        with monkeypatch.context() as patch, world.reading():
            patch.setattr(simulation, "execute", injector)
            await scenario.start()
            while scenario.running and not injector.has_struck.is_set():
                await scenario.assist()
                with trio.move_on_after(0.2):
                    await injector.has_struck.wait()
        await (react(scenario, injector) if injector.root else scenario.wait())
        world.judge.check()
        if fault != "node_dies":  # A node that has missed a change of the cluster needs its own recovery.
            await scenario.recover()
        assert "Traceback" not in world.log.read_text()
    shutil.rmtree(directory)
    return len(injector.seen)


def cases():
    for kind in (kind for kind in SCENES if kind not in WITHOUT_COMMANDS):
        drawn = [Random(f"{kind} {SEED}").choice(FAULTS)]
        yield from ((str(kind), fault) for fault in (FAULTS if "PROVD_COMMANDS" in os.environ else drawn))


@pytest.mark.parametrize(("kind", "fault"), list(cases()))
async def test_a_broken_command_keeps_the_invariants(tmp_path, simulation, monkeypatch, kind, fault):
    async def run(number):
        return await run_with_fault(
            tmp_path / str(number), simulation, monkeypatch, SCENES[kind], fault, number
        )

    if ends := os.environ.get("PROVD_COMMANDS", "").replace("-", " ").split():
        for number in range(int(ends[0]), int(ends[-1]) + 1):
            if await run(number) < number:
                break
        return
    random = Random(f"{kind} {fault} {SEED}")
    number = 1 + int(random.expovariate(1 / 20))
    if (count := await run(number)) < number:
        number = random.randint(1, count)
        assert await run(number) == number
