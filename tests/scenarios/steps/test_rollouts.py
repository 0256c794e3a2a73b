"""A rollout is resumed after a failure or a cancellation in each step of its operation.

One case breaks several steps in turn: each resumed attempt runs into the next fault. By default a seeded
sample runs. PROVD_ALL_FAULTS=1 runs all, and PROVD_SEED=N draws another sample and other moments.
"""

import os
from functools import partial
from random import Random

import pytest

from deploy.lab.machine.root_directory import write_file
from provd.cluster.leave.archive_files import ARCHIVE
from provd.domain.operations import Kind
from provd.domain.updates.rollout import ROLLOUT_KINDS
from provd.operation_registry import KINDS
from provd.provisioning.rebuild.sequence import SAVE_AND_DRAIN
from scenarios.cluster.rollouts import ROLLOUT, until
from scenarios.steps.faults import install
from scenarios.steps.promises import check_promises
from scenarios.steps.scenarios import HOST, NAME, SCENARIOS, RolledRebuild
from scenarios.updates.small_clusters import SHUT_DOWN
from support.daemon.world import open_world, patch_daemons
from support.simulator.simulation import SEED

ROLLOUTS = {**SCENARIOS, Kind.REBUILD: RolledRebuild}
FAULTS = ("fail", "cancel")
STEPS_PER_CASE = 8
UNTIL_ARCHIVE = {step.name for step in SAVE_AND_DRAIN[: SAVE_AND_DRAIN.index(ARCHIVE) + 1]}
REQUESTS = {
    Kind.REBUILD: (ROLLOUT, {"accept_untested": ["ceph", "qdevice", "replication"]}),
    Kind.UPDATE: ("/api/cluster/update", SHUT_DOWN),
    Kind.REBOOT: ("/api/cluster/restart", SHUT_DOWN),
}


def cases():
    for kind in ROLLOUT_KINDS:
        random = Random(f"{kind} {SEED}")
        names = [name for name in KINDS[kind].steps if name not in ROLLOUTS[kind].lacks]
        every = [(name, fault, random.choice(["before", "after"])) for name in names for fault in FAULTS]
        if os.environ.get("PROVD_ALL_FAULTS"):
            by_fault = [[case for case in every if case[1] == fault] for fault in FAULTS]
            starts = range(0, len(names), STEPS_PER_CASE)
            plans = [breaks[start : start + STEPS_PER_CASE] for breaks in by_fault for start in starts]
        else:
            # A rebuild is hardest to resume while the node is erased and out of the cluster.
            among = names[names.index("install") : names.index("join")] if kind is Kind.REBUILD else names
            plans = [[random.choice([case for case in every if case[0] in among])]]
        yield from (pytest.param(kind, breaks, id="-".join([kind, *breaks[0]])) for breaks in plans)


async def archives(world):
    sources = (await world.call("GET", f"{HOST}/files/sources"))["sources"]
    return [source for source in sources if source["kind"] == "archive"]


@pytest.mark.parametrize(("kind", "breaks"), list(cases()))
async def test_a_rollout_can_be_resumed(tmp_path, monkeypatch, kind, breaks):
    async with open_world(tmp_path, nodes=ROLLOUTS[kind].others, trusted=True) as world:
        scenario = ROLLOUTS[kind](world)
        patch_daemons(monkeypatch, install, scenario.faults)
        await world.start()
        await scenario.set_up()
        world.begun = len(world.cluster.history())
        rollout = Rollout(scenario, kind)
        for step, fault, moment in breaks:
            print("===", step, fault, moment)
            await rollout.reach(step, fault, moment)
            if fault == "cancel":
                await world.call("POST", f"/api/operations/{scenario.running}/cancel")
            await rollout.until_paused(step)
            if world.rows("SELECT outcome FROM operations ORDER BY id DESC LIMIT 1") == [("done",)]:
                await scenario.post("repair")  # The node is finished, apart from the failed steps.
                await scenario.wait()
                await rollout.go_on()
                await rollout.until_complete()
        if rollout.is_active:
            await rollout.go_on()
            await rollout.until_complete()


class Rollout:
    """The operator of one rollout after the other."""

    def __init__(self, scenario, kind):
        self.scenario = scenario
        self.world = scenario.world
        self.kind = kind
        self.is_active = False
        self.archives = []

    async def reach(self, step, fault, moment):
        """A resumed attempt may not need the step. Then it succeeds, and a new rollout begins."""
        scenario = self.scenario
        for _ in range(2):
            scenario.break_step(step, fault, moment)
            await self.go_on()
            await scenario.wait(step)
            if not (scenario.faults / step).exists():
                return
            (scenario.faults / step).unlink()
            await self.until_complete()
        pytest.fail(f"the host in scenarios.py does not need the step {step}")

    async def go_on(self):
        """Start or resume it. A node outside the cluster is reset by hand."""
        scenario = self.scenario
        world = self.world
        if self.kind is not Kind.REBUILD:
            await scenario.until_up()
        by_hand = self.kind is Kind.REBUILD and not world.node_states().get(NAME)
        if self.is_active:
            await world.call("POST", f"{ROLLOUT}/resume")
        else:
            if self.kind is Kind.UPDATE:
                scenario.offer_kernel()
            write_file(scenario.machine.root / "opt/app/data", "for the archive")
            await world.call("POST", *REQUESTS[self.kind], expect=202)
            self.is_active = True
        await world.when(partial(world.call, "GET", ROLLOUT), has_started)
        if by_hand:
            await world.power_off(scenario.machine)
            world.power_on(scenario.machine)

    async def until_paused(self, step):
        await self.scenario.wait()
        await until(self.world, "paused")
        found = await archives(self.world)
        assert bool(found) == (self.kind is Kind.REBUILD) or step in UNTIL_ARCHIVE
        self.archives += found

    async def until_complete(self):
        rollout = await until(self.world, "ended_at", "paused")
        assert rollout["paused"] is None
        assert [host["state"] for host in rollout["hosts"]] == ["done"]
        assert await self.scenario.unfinished() == {}
        await self.scenario.recover()
        await check_promises(self.scenario)
        kept = await archives(self.world)
        assert all(archive in kept for archive in self.archives)
        self.is_active = False
        self.archives = []


def has_started(answer):
    return answer["renewal"]["paused"] or answer["renewal"]["hosts"][0]["state"] != "waiting"
