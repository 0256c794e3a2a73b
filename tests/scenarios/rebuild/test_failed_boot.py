"""The boot of a rebuild stops at each stage, in each kind of cluster. The node and its guests come back.

By default a seeded sample runs, with each stage and each cluster. PROVD_ALL_FAULTS=1 runs all.
"""

import os
from itertools import cycle, product
from random import Random

import pytest

from deploy.lab.machine.machine import Phase
from provd.domain.activity import Event
from scenarios.rebuild.failed_boots import HOST, STAGES, node_of
from support.simulator.simulation import SEED

pytestmark = pytest.mark.simulated

CLUSTERS = list(product((1, 2, 3), ("ha", "plain")))
ENDINGS = ("cancelled", "timed_out", "killed")


def cases():
    if os.environ.get("PROVD_ALL_FAULTS"):
        chosen = product(STAGES, CLUSTERS, ENDINGS)
    else:
        random = Random(SEED)
        chosen = zip(
            STAGES, cycle(random.sample(CLUSTERS, 6)), cycle(random.sample(ENDINGS, 3)), strict=False
        )
    return [(stage, *cluster, ending) for stage, cluster, ending in chosen]


@pytest.mark.parametrize(("stage", "size", "ha", "ending"), cases())
async def test_the_node_and_its_guests_come_back(tmp_path, stage, size, ha, ending):
    async with node_of(tmp_path, size, ha=ha == "ha") as node:
        world = node.world
        operation = await node.rebuild(stage)
        hangs = "hangs_in" in STAGES[stage]
        fails_by_itself = stage in ("memory", "network")
        await world.reported(operation, Event.CLUSTER_SERVICES_DISABLED if size > 1 else Event.HOST_RESTARTED)
        if ending == "killed":
            await world.restart_killed()
        if hangs:
            await node.until(Phase.HANGING)
        elif not fails_by_itself:
            await world.reported(operation, Event.HOST_OLD_SYSTEM_BOOTED)
            await node.until(Phase.IDLE)
            assert world.cluster.read().guests[0].status == "stopped"
        if ending == "cancelled" and not fails_by_itself:
            await node.cancel(operation)
        elif not fails_by_itself:
            await world.set_deadline((await world.call("GET", HOST))["state"], 1)
        over = await world.until_over(operation)
        assert "Nothing was erased." in over["evidence"]
        assert "could not be undone" not in over["detail"]
        if ending == "killed":
            await world.restart_killed()
        if hangs:
            assert "reset button" in over["detail"]
            await node.press_reset()
        await node.until_repaired()
        await node.assert_unchanged()
        assert (await world.call("GET", HOST))["state"] == "failed"
        assert world.rows("SELECT id FROM snapshots WHERE pinned") == []
        assert (await node.repair())["outcome"] == "done"
        assert (await world.call("GET", HOST))["state"] == "ready"
