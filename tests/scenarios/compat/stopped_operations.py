"""Resumes the operations that a release has recorded."""

import os
from contextlib import asynccontextmanager

import pytest

from deploy.lab.runtime import SIMULATOR
from scenarios.compat.replay import Replay
from scenarios.compat.snapshots import RELEASES
from support.daemon.world import open_world

FIRST_ONE = {"id": 1}
"""The host, or its first operation."""


TOO_OLD = [release for release in RELEASES if release.name.split(".")[1] in ["1", "4", "6", "7", "8"]]
"""The releases whose running operations can only be cancelled."""


def stopped(*names, releases=RELEASES):
    """Run the test for each release that has snapshots with these names."""
    files = [file for release in releases for name in names for file in release.glob(f"stopped/{name}.yaml")]
    assert {file.stem for file in files} == set(names)
    return pytest.mark.parametrize("file", files, ids=lambda file: f"{file.parents[1].name}-{file.stem}")


def continued(*names):
    """Like `stopped`, for snapshots with a running operation that has to continue."""
    return stopped(*names, releases=[release for release in RELEASES if release not in TOO_OLD])


@asynccontextmanager
async def replayed(directory, file, nodes=2):
    if os.geteuid() != 0 and (simulation := SIMULATOR.get()):
        # The recorded files belong to root, for whom this user stands on the nodes.
        simulation.environment["TAR_OPTIONS"] = "--owner=root --group=root"
    async with open_world(directory, nodes=nodes, trusted=True) as world:
        replay = Replay(world, file.parents[1], file.stem)
        await replay.serve()
        yield world, replay


async def finish(replay, operation=FIRST_ONE):
    world = replay.world
    over = await world.until_over(operation)
    assert over["outcome"] == "done", await world.messages(operation)
    assert over["detail"] == "", await world.messages(operation)
    assert world.rows("SELECT * FROM locks") == []
