"""Each command that an operation sends to a node fails in turn, in each way, under the eyes of the judge.

By default, the seed draws one command and one fault for each kind of operation.
PROVD_COMMANDS=1-200 runs all faults for the commands with these numbers, each as a test such as
`rescue-hang-12`. A repeated command counts once per step.

A run without faults first lists the commands. Two faults are then skipped, because they repeat another one:
`after` for a command that ends at once and changes no file and no process, which equals `before`, and
`provd_dies` if all files, also those of provd, and all processes are as after the previous command.
"""

import os
import re
import shutil
from functools import cache, partial
from random import Random
from subprocess import CompletedProcess

import pytest
import trio

from scenarios.steps.faults import install
from scenarios.steps.lab_digest import LabDigest
from scenarios.steps.rescues import Rescue, ReturnWithVolumes
from scenarios.steps.scenarios import SCENARIOS, Scenario
from scenarios.steps.small_scenarios import Addition, OnlyNode
from support.daemon.world import open_world, patch_daemons
from support.simulator.simulation import LIMIT, SEED, Simulation

FAULTS = ("before", "after", "hang", "node_dies", "provd_dies")
SCENES = {
    **SCENARIOS,
    "addition": Addition,
    "only_node": OnlyNode,
    "rescue": Rescue,
    "return_with_volumes": ReturnWithVolumes,
}
WITHOUT_COMMANDS = ("wipe", "inspection")
NUMBERS = os.environ.get("PROVD_COMMANDS", "").replace("-", " ").split()
"""The first and the last number of the chosen commands."""
DRAWN = "drawn"
TIME_LIMIT = 200
"""After so many seconds, the owner cancels an operation that waits, and starts a dead node."""
_STEP = "SELECT name FROM steps WHERE started_at NOTNULL AND outcome IS NULL"


class Injector:
    """Takes the place of `Simulation.execute`, and breaks the command with this number."""

    def __init__(self, scenario, simulation, fault=None, number=None):
        self.scenario = scenario
        self._execute = simulation.execute
        self.fault = fault
        self.number = number
        self.seen = set()
        self.root = None
        self.has_struck = trio.Event()

    async def __call__(self, server, command, stdin):
        steps = self.scenario.world.rows(_STEP) if self.root is None else ()
        earlier = len(self.seen)
        if steps:
            self.seen.add((steps[-1], re.sub(r"[0-9a-f]{8,}", "", command)))
        if len(self.seen) == earlier:
            return await self._execute(server, command, stdin)
        return await self.run_new(server, command, stdin, steps[-1][0])

    async def run_new(self, server, command, stdin, step):
        """Run a command that this step has not sent before."""
        if len(self.seen) != self.number:
            return await self._execute(server, command, stdin)
        self.root = server.root
        print(f"=== PROVD_COMMANDS={self.number}: {self.fault} in {step}: {command[-200:]!r}")
        if self.fault not in ("before", "hang"):
            await self._execute(server, command, stdin)
        self.has_struck.set()
        if self.fault in ("before", "after"):
            return CompletedProcess(command, 255, b"", b"the test broke this command\n")
        return await trio.sleep_forever()


class Survey(Injector):
    """Breaks nothing, and finds the faults that would repeat another one."""

    def __init__(self, scenario, simulation):
        super().__init__(scenario, simulation)
        self._digest = LabDigest(scenario.world, simulation.lockstep)
        self._after_previous = None
        self.repeats = set()
        """Each as a fault and the number of a command."""

    async def run_new(self, server, command, stdin, step):
        number = len(self.seen)
        began = trio.current_time()
        before = self._digest.take()
        done = await self._execute(server, command, stdin)
        after = self._digest.take()
        if after == before and trio.current_time() - began < 1:
            self.repeats.add(("after", number))
        if after == self._after_previous:
            self.repeats.add(("provd_dies", number))
        self._after_previous = after
        return done


async def react(scenario, injector):
    """Let provd or the node die, and then do what its owner would do."""
    world = scenario.world
    machine = scenario.machine
    if injector.fault == "provd_dies":
        await world.restart_killed()
    cluster_node = next((name for name, node in world.nodes.items() if node.root == injector.root), None)
    if dies := injector.fault == "node_dies" and (cluster_node or injector.root == machine.root):
        await (world.node_down(cluster_node) if cluster_node else world.power_off(machine))
    with trio.move_on_after(TIME_LIMIT):
        await Scenario.wait(scenario)
    if dies and cluster_node:
        await world.node_up(cluster_node)
    elif dies:
        await world.power_off(machine)
        world.power_on(machine)
    if operation := scenario.running:
        await world.client.post(f"/api/operations/{operation}/cancel")
    await (Scenario.wait(scenario) if dies else scenario.wait())


async def run_scene(directory, simulation, scene, make_injector):
    """Run the operation of a scene in a new lab, and return its injector."""
    simulation.limit = trio.current_time() + LIMIT
    with pytest.MonkeyPatch.context() as monkeypatch:
        async with open_world(directory, nodes=scene.others, trusted=True) as world:
            scenario = scene(world)
            patch_daemons(monkeypatch, install, scenario.faults)
            await world.start()
            with world.reading():
                await scenario.set_up()
                await scenario.prepare()
                injector = make_injector(scenario, simulation)
                with monkeypatch.context() as patch:
                    patch.setattr(simulation, "execute", injector)
                    await scenario.start()
                    while scenario.running and not injector.has_struck.is_set():
                        await scenario.assist()
                        with trio.move_on_after(0.2):
                            await injector.has_struck.wait()
                await (react(scenario, injector) if injector.root else scenario.wait())
                world.judge.check()
                # A node that has missed a change of the cluster needs its own recovery.
                if injector.fault != "node_dies":
                    await scenario.recover()
            assert "Traceback" not in world.log.read_text()
    shutil.rmtree(directory)
    return injector


@cache
def survey(kind, base):
    """Return the number of commands of a kind of operation, and the faults that repeat another one."""
    simulation = Simulation(SEED)
    directory = base / f"survey-{kind}"
    found = simulation.run(partial(run_scene, directory, simulation, SCENES[kind], Survey))
    return len(found.seen), found.repeats


@pytest.fixture(autouse=True)
def skip_needless_fault(kind, fault, number, tmp_path_factory):
    if number != DRAWN and (NUMBERS or fault in ("after", "provd_dies")):
        count, repeats = survey(kind, tmp_path_factory.getbasetemp())
        if number > count:
            pytest.skip(f"{kind} has {count} commands")
        if (fault, number) in repeats:
            pytest.skip(f"{fault} would repeat another fault")


def cases():
    for kind in (str(kind) for kind in SCENES if kind not in WITHOUT_COMMANDS):
        if NUMBERS:
            numbers = range(int(NUMBERS[0]), int(NUMBERS[-1]) + 1)
            yield from ((kind, fault, number) for number in numbers for fault in FAULTS)
        else:
            yield kind, Random(f"{kind} {SEED}").choice(FAULTS), DRAWN
    if not NUMBERS:
        yield "replacement", "after", 2  # In its lock-out, after the installation. A retry would skip that.
        yield "restart", "before", 41  # The node does not get the request, and no repair restarts it.
        yield "addition", "hang", 35  # After its join, so it cannot be added again.
        yield "addition", "before", 39  # After the removal of its temporary key, so no retry can log in.
        yield "only_node", "before", 65  # It cannot list its packages, and the repair has no other node.


@pytest.mark.parametrize(("kind", "fault", "number"), list(cases()))
async def test_a_broken_command_keeps_the_invariants(tmp_path, simulation, kind, fault, number):
    async def run(number):
        """Return the number of commands, up to the broken one."""
        make_injector = partial(Injector, fault=fault, number=number)
        return len((await run_scene(tmp_path / str(number), simulation, SCENES[kind], make_injector)).seen)

    if number == DRAWN:
        random = Random(f"{kind} {fault} {SEED}")
        number = 1 + int(random.expovariate(1 / 20))
        if (count := await run(number)) == number:
            return
        number = random.randint(1, count)
    assert await run(number) == number
