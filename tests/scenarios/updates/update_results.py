"""Reads what an update has done to nodes and guests."""

import trio

from support.timeouts import TIMEOUT

UPDATE = "/api/cluster/update"


def places(world):
    return {guest.vmid: guest.node for guest in world.cluster.read().guests}


def calls(machine, word):
    return [line for line in (machine.root / "var/log/programs.log").read_text().splitlines() if word in line]


async def blockers(world, path, body=None):
    return [check["name"] for check in (await world.call("POST", path, body or {}, expect=409))["checks"]]


async def result_of(world, operation):
    return await world.call("GET", f"/api/operations/{operation['id']}/result")


async def returned(world, wanted):
    """HA moves its services back some time after a maintenance."""
    with trio.fail_after(TIMEOUT):
        while places(world) != wanted:
            await trio.sleep(0.05)
