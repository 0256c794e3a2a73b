"""A rollout is resumed after a failure or a cancellation in each step of its operation.

By default a seeded sample runs. PROVD_ALL_FAULTS=1 runs all, and PROVD_SEED=N draws another sample.
"""

import os
from functools import partial
from random import Random

import pytest

from deploy.lab.machine import packages
from endtoend.cluster.test_renewal import RENEWAL, until
from endtoend.forked import start_provd
from endtoend.steps.faults import install
from endtoend.steps.scenarios import HOST, NAME, SCENARIOS
from endtoend.steps.test_faults import check_promises
from endtoend.updates.small_clusters import SHUT_DOWN
from endtoend.world import open_world
from provd.domain.cluster.renewal import ROLLED
from provd.domain.operations import Kind
from provd.operations.kinds.registry import KINDS

FAULTS = ("fail", "cancel")
REQUESTS = {
    Kind.REBUILD: (RENEWAL, {"accept_untested": ["ceph", "qdevice", "replication"]}),
    Kind.UPDATE: ("/api/cluster/update", SHUT_DOWN),
    Kind.RESTART: ("/api/cluster/restart", SHUT_DOWN),
}


def cases():
    for kind in ROLLED:
        random = Random(f"{kind} {os.environ.get('PROVD_SEED')}")
        names = [name for name in KINDS[kind].steps if name not in SCENARIOS[kind].lacks]
        every = [(name, fault, random.choice(["before", "after"])) for name in names for fault in FAULTS]
        if not os.environ.get("PROVD_ALL_FAULTS"):
            # A rebuild is hardest to resume while the node is erased and out of the cluster.
            among = names[names.index("install") : names.index("join")] if kind is Kind.REBUILD else names
            every = [random.choice([one for one in every if one[0] in among])]
        yield from (pytest.param(kind, *one, id="-".join([kind, *one])) for one in every)


async def archives(world):
    sources = (await world.call("GET", f"{HOST}/files/sources"))["sources"]
    return [one for one in sources if one["kind"] == "archive"]


@pytest.mark.parametrize(("kind", "step", "fault", "moment"), list(cases()))
async def test_a_rollout_can_be_resumed(tmp_path, monkeypatch, kind, step, fault, moment):
    async with open_world(tmp_path, members=SCENARIOS[kind].others, trusted=True) as world:
        scenario = SCENARIOS[kind](world)
        breakable = partial(start_provd, before=partial(install, scenario.faults))
        monkeypatch.setattr("endtoend.world.start_provd", breakable)
        await world.start()
        await scenario.set_up()
        world.begun = len(world.cluster.history())
        if kind is Kind.UPDATE:
            packages.offer_updates(scenario.machine.root, packages.KERNEL)
        scenario.break_step(step, fault, moment)
        await world.call("POST", *REQUESTS[kind], expect=202)
        await until_started(world)
        await scenario.wait(step)
        assert not (scenario.faults / step).exists(), "the operation has not reached the step"
        if fault == "cancel":
            await world.call("POST", f"/api/operations/{scenario.running}/cancel")
        await scenario.wait()
        await until(world, "paused")
        first = await archives(world)
        assert bool(first) == (kind is Kind.REBUILD) or step in ("snapshot", "archive")

        await resume(scenario, kind)
        renewal = await until(world, "ended_at", "paused")
        assert (renewal["paused"], [one["state"] for one in renewal["hosts"]]) == (None, ["done"])
        assert await scenario.leftovers() == {}
        await scenario.recover()
        await check_promises(scenario)
        kept = await archives(world)
        assert all(one in kept for one in first)


async def until_started(world):
    def is_decided(answer):
        return answer["renewal"]["paused"] or answer["renewal"]["hosts"][0]["state"] != "waiting"

    await world.when(partial(world.call, "GET", RENEWAL), is_decided)


async def resume(scenario, kind):
    """The operator repairs the failed steps of a finished node, and resets one outside the cluster."""
    world = scenario.world
    if world.rows("SELECT outcome FROM operations ORDER BY id DESC LIMIT 1") == [("done",)]:
        await scenario.post("repair")
        await scenario.wait()
    if kind is not Kind.REBUILD:
        await scenario.until_up()
    by_hand = kind is Kind.REBUILD and not world.member_states().get(NAME)
    await world.call("POST", f"{RENEWAL}/resume")
    await until_started(world)
    if by_hand:
        await world.power_off(scenario.machine)
        world.power_on(scenario.machine)
