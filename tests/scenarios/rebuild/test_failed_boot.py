"""The boot of a rebuild stops at each stage, in each kind of cluster. The node and its guests come back.

By default a seeded sample runs, with each path, each size and each ending. PROVD_ALL_FAULTS=1 runs all.
In the lives, the owner also acts, and the power fails at the end. PROVD_HOMELABS chooses their seeds.
"""

import os
from itertools import chain, product
from random import Random

import pytest

from deploy.lab.cluster.guests.ha import recover
from deploy.lab.machine.machine import Phase
from provd.domain.activity import Event
from scenarios.homelabs.ordinary.attention import until_provd_has_reacted
from scenarios.homelabs.seeds import chosen_seeds
from scenarios.old_volumes.replicated_lab import replicated
from scenarios.rebuild.failed_boots import ANSWERED, HOST, STAGES, node_of
from scenarios.rebuild.lives import SURVEY_SECONDS, Life, Plan, draw
from scenarios.rebuild.power_cut import cut_power, unnamed_casualties
from support.simulator.simulation import SEED

pytestmark = pytest.mark.simulated

OLD_SYSTEM_BOOTS = ("firmware", "offer")
FAILS_BY_ITSELF = ("memory", "network")
HANGS = tuple(stage for stage, faults in STAGES.items() if "hangs_in" in faults)
PATHS = (OLD_SYSTEM_BOOTS, FAILS_BY_ITSELF, HANGS)
"""The stages of one path differ in their diagnosis, which `test_diagnosis.py` has."""
SIZES = (1, 2, 3)
ENDINGS = ("cancelled", "timed_out", "killed")


def cases():
    if os.environ.get("PROVD_ALL_FAULTS"):
        return list(product(chain(*PATHS), SIZES, ("ha", "plain"), ENDINGS))
    random = Random(SEED)
    columns = (map(random.choice, PATHS), SIZES, ("ha", "ha", "plain"), ENDINGS)
    return list(zip(*(random.sample(list(column), 3) for column in columns), strict=True))


@pytest.mark.parametrize(("stage", "size", "ha", "ending"), cases())
async def test_the_node_and_its_guests_come_back(tmp_path, stage, size, ha, ending):
    async with node_of(tmp_path, size, ha=ha == "ha") as node:
        world = node.world
        operation = await node.rebuild(stage)
        hangs = stage in HANGS
        fails_by_itself = stage in FAILS_BY_ITSELF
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


async def findings_of(directory, plan):
    async with node_of(directory, plan.size, ha=plan.ha) as node:
        return await Life(node, plan).run()


@pytest.mark.parametrize("seed", chosen_seeds("1-6"))
async def test_a_drawn_life_survives_a_power_cut(tmp_path, seed):
    findings = await findings_of(tmp_path, draw(seed))
    assert not findings, findings


KNOWN_LIVES = {
    "hold after the answer file": Plan(stage=ANSWERED, size=1, after=("mark_ready", "repair")),
    "hold after a removal": Plan(stage="iso", size=1, before=("remove",)),
    "removal after the answer file": Plan(stage=ANSWERED, size=3, before=("decommission",)),
    "repair before the reset": Plan(stage="iso", size=3, before=("repair",)),
    "repair before the reset of a rehearsal": Plan(
        kind="rehearsal", stage="iso", size=2, ha=True, before=("repair",)
    ),
    "loader after a repair": Plan(stage="loader", size=1, after=("repair",)),
    "loader after a rehearsal": Plan(kind="rehearsal", stage="loader", size=1, after=("reboot",)),
}


@pytest.mark.parametrize("name", KNOWN_LIVES)
async def test_a_known_life_survives_a_power_cut(tmp_path, name):
    findings = await findings_of(tmp_path, KNOWN_LIVES[name])
    assert not findings, findings


async def test_an_alert_names_a_rescued_guest_that_ha_no_longer_starts(tmp_path):
    async with replicated(tmp_path) as lab:
        world = lab.world
        with world.cluster.edit() as state:
            del state.guests[0].config["onboot"]
        lab.add_to_ha()
        await lab.die()
        with world.cluster.edit() as state:
            recover(state, "pve3")
        await lab.rescue()
        await cut_power(world)
        await until_provd_has_reacted(world, SURVEY_SECONDS)
        assert lab.guest.status == "stopped"
        findings = await unnamed_casualties(world, world.node_states())
        assert not findings, findings
