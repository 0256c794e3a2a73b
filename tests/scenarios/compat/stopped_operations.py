"""Resumes the operations that a release has recorded."""

import os
from contextlib import asynccontextmanager

import pytest

from deploy.lab.runtime import SIMULATOR
from provd.domain.activity import Event
from scenarios.compat.replay import Replay
from scenarios.compat.snapshots import FIRST, RELEASES
from support.daemon.world import open_world

FIRST_ONE = {"id": 1}
"""The host, or its first operation."""


def stopped(*names):
    """Run the test for each release that has snapshots with these names."""
    files = [file for release in RELEASES for name in names for file in release.glob(f"stopped/{name}.yaml")]
    assert {file.stem for file in files} == set(names)
    return pytest.mark.parametrize("file", files, ids=lambda file: f"{file.parents[1].name}-{file.stem}")


@asynccontextmanager
async def replayed(directory, file, nodes=2):
    if os.geteuid() != 0 and (simulation := SIMULATOR.get()):
        # The recorded files belong to root, for whom this user stands on the nodes.
        simulation.environment["TAR_OPTIONS"] = "--owner=root --group=root"
    async with open_world(directory, nodes=nodes, trusted=True) as world:
        replay = Replay(world, file.parents[1], file.stem)
        await replay.serve()
        yield world, replay


async def finish(replay, operation=FIRST_ONE, *, can_erase=False):
    """Only after 0.1.0 an operator has to act: resume what can erase, and confirm the machine."""
    world = replay.world
    if replay.release.name == FIRST:
        if can_erase:
            await resume(world)
        await world.when(
            lambda: world.events(operation),
            lambda events: {Event.HOST_MACHINE_NEW, Event.OPERATION_DONE, Event.OPERATION_FAILED} & {*events},
        )
        for machine in (await world.call("GET", "/api/machines"))["machines"]:
            await world.call("POST", "/api/hosts/1/machine", {"key": machine["key"]})
    over = await world.until_over(operation)
    assert over["outcome"] == "done", await world.messages(operation)
    assert over["detail"] == "", await world.messages(operation)
    assert world.rows("SELECT * FROM locks") == []


async def resume(world):
    await world.reported(FIRST_ONE, Event.OPERATION_PAUSED, "updated from 0.1")
    await world.call("POST", "/api/operations/1/resume")
