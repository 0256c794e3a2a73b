"""Turns provd's own backups on, loses provd, and restores it."""

from functools import partial

import pytest

from deploy.lab.homelab import CLUSTER_IP
from provd.store.database import open_store
from scenarios.cluster.connecting import connect
from support.daemon.live_image import import_live_image
from support.daemon.world import share_certificate

PATH = "/api/recovery"


@pytest.fixture
async def protected(unconnected):
    """Two connected nodes, a registered host, and copies."""
    world = unconnected
    await world.more_nodes(2)
    await connect(world)
    body = {"mac": "02:00:00:00:01:09", "server_type": "default", "hostname": "spare"}
    await world.call("POST", "/api/hosts", body, expect=201)
    return world, await turn_on(world)


async def turn_on(world):
    key = await world.call("POST", f"{PATH}/key")
    assert (await world.call("PUT", PATH, {"recovery_key": key["file"]}))["check"] is None
    return key["recovery_key"]


def copies_on(world, name):
    return sorted((world.cluster.machine_root(name) / "var/lib/provd-copies").glob("*"))


async def lose_provd(world, *, with_image=True):
    """A new provd starts with nothing but an image. Returns the state directory of the former one."""
    await world.kill()
    state = world.database.parent
    former = state.rename(state.with_name("former"))
    state.mkdir()
    share_certificate(state)
    if with_image:
        with open_store(world.database) as store:
            await import_live_image(world.lab, store)
    await world.start()
    return former


def login(world):
    return {
        "address": CLUSTER_IP,
        "fingerprint": world.cluster.fingerprint("pve1"),
        "password": world.password,
    }


async def until(world, right):
    return await world.when(partial(world.call, "GET", PATH), right)


async def restore(world, key, expect=202, **more):
    done = await world.call("POST", f"{PATH}/restore", {"recovery_key": key, **more}, expect=expect)
    if expect == 202:
        await world.restart_killed()  # Wherever the swap is, the next start finishes it.
        assert (await world.call("GET", PATH))["recovered_at"] == done["recovered_at"]
    return done
