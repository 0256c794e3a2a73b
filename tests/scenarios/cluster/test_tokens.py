"""provd's API token in a cluster with a token policy."""

from functools import partial

import pytest
import trio

from deploy.lab.cluster.commands.pveum import ROLES
from deploy.lab.cluster.state import Token
from deploy.lab.runtime import true_time
from scenarios.cluster.connecting import CONNECTION, access_in, connect
from scenarios.cluster.connecting import unconnected as unconnected
from scenarios.replace.lost_nodes import destroy, install
from scenarios.updates.small_clusters import cluster_of
from support.daemon.world import open_world

ROLLOUTS = "SELECT message FROM activity WHERE event = 'cluster.token_renewed'"


def set_policy(world, policy):
    (world.nodes["pve1"].root / "etc/pve/datacenter.cfg").write_text(f"token-policy: {policy}\n")


async def rollout_count(world):
    await trio.lowlevel.checkpoint()
    return world.rows(ROLLOUTS)


async def failure(world):
    return (await world.call("POST", "/api/cluster"))["failure"]


@pytest.mark.parametrize(
    ("policy", "days"),
    [("require-privilege-separation=1", 0), ("require-expiry=1", 365), ("max-lifetime=864000", 10)],
)
async def test_connects_with_the_longest_lifetime_that_the_policy_allows(unconnected, policy, days):
    world = unconnected
    set_policy(world, policy)
    before = access_in(world)
    await connect(world)
    [token] = world.cluster.read().tokens.values()
    assert round(max(token.expire - true_time(), 0) / 86400) == days
    assert await failure(world) == ""
    assert await world.call("DELETE", CONNECTION) == {"left": []}
    assert access_in(world) == before


async def test_renews_a_token_while_the_one_before_is_still_valid(unconnected):
    world = unconnected
    set_policy(world, "max-lifetime=12")
    await connect(world)
    [first] = world.cluster.read().tokens
    await world.when(partial(rollout_count, world), bool)
    assert first in world.cluster.read().tokens
    set_policy(world, "max-lifetime=864000")
    await world.when(partial(rollout_count, world), lambda found: len(found) == 2)
    tokens = world.cluster.read().tokens
    assert first not in tokens
    assert len(tokens) == 2
    assert await failure(world) == ""


async def test_renews_the_token_of_a_file_that_expired_while_provd_was_off(tmp_path):
    async with open_world(tmp_path, trusted=True) as world:
        world.configure(lambda document: document["credentials"].pop("cluster_password_file"))
        await world.start()
        assert await failure(world) == ""
        await world.stop()
        name = "provd@pve!container-100-1700000000-1700086400"
        secret = "0123456789"
        (world.lab.directory / "cluster-token").write_text(f"{name}={secret}")
        with world.cluster.edit() as state:
            state.tokens = {name: Token(secret=secret, expire=1700086400)}
        set_policy(world, "max-lifetime=86400")

        await world.start()
        [(message,)] = await world.when(partial(rollout_count, world), bool)
        assert "provd@pve!container-100-" in message
        await world.restart_killed()
        assert await failure(world) == ""
        assert len(await rollout_count(world)) == 1


async def test_one_of_two_nodes_is_replaced_although_the_token_has_expired(tmp_path):
    async with cluster_of(tmp_path, 2, 3) as (world, [_, machine], [_, host]):
        path = f"/api/hosts/{host['id']}"
        await world.call("POST", f"{path}/snapshots")
        await world.stop()
        await destroy(world, machine)
        world.configure(lambda document: document["credentials"].pop("cluster_password_file", None))
        name = "provd@pve!reads-1700000000-1700086400"
        secret = "0123456789"
        (world.lab.directory / "cluster-token").write_text(f"{name}={secret}")
        with world.cluster.edit() as state:
            state.users["provd@pve"] = {"/": ROLES["PVEAuditor"]}
            state.tokens = {name: Token(secret=secret, expire=1700086400)}

        await world.start()
        await world.when(partial(failure, world), lambda found: not found)
        assert world.cluster.read().quorate is False
        assert await rollout_count(world) == []
        request = {"old_system_is_off": True, "lower_expected_votes": True}
        operation = await world.call("POST", f"{path}/replace", request, expect=202)
        assert (await install(world, host, machine, operation))["outcome"] == "done"
        await world.when(partial(rollout_count, world), bool)
        assert await failure(world) == ""
