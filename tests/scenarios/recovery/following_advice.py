"""Runs the commands in provd's advice, and checks the guests' data."""

import re

import trio

from deploy.lab.cluster.storage import contents
from scenarios.updates.small_clusters import running
from support.daemon.command import provd
from support.timeouts import TIMEOUT

VOLUME = "local-lvm:vm-101-disk-0"


def commands(check):
    """Without the forecast, which changes nothing."""
    return [text.split() for text in re.findall(r"`provd (?!recovery check)([^`]+)`", check["advice"])]


async def follow(world, *words):
    done = await provd(*words, config=world.lab.configuration)
    assert done.status == 0, done.err
    return done.out


def write(world, data):
    with world.cluster.edit() as state:
        contents.write(state, "pve2", VOLUME, data)


async def check_whole(world, path, data):
    assert world.node_states() == {"pve2": True}
    assert running(world) == {101}
    assert contents.read(world.cluster.read(), "pve2", VOLUME) == data
    assert (await world.call("GET", f"{path}/leftovers"))["leftovers"] == []


async def until(condition):
    with trio.fail_after(TIMEOUT):
        while not condition():
            await trio.sleep(0.1)
