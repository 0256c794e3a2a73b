"""The pages of a host and its operation offer an action exactly if provd does not refuse it."""

from functools import partial

import pytest

from package.web.page_lab import Page
from provd.domain.activity import Event
from provd.domain.lifecycle import State
from scenarios.cluster.clusters import cluster_with
from scenarios.rebuild.failed_boots import HOST, hanging, node_of
from scenarios.rebuild.offers import offers_of
from scenarios.updates.small_clusters import running

pytestmark = pytest.mark.simulated

ACTIONS = ("update", "restart", "maintenance", "rehearse", "move", "rebuild")


async def offered(world):
    page = Page((await world.client.get("/hosts/1")).text)
    buttons = {attributes.get("id"): attributes for _, attributes in page.elements}
    for attributes in buttons.values():
        if "aria-disabled" in attributes:
            assert set(attributes["aria-describedby"].split()) <= set(page.all("id"))
    found = {action: buttons.get(f"open-{action}") for action in ACTIONS}
    return {action for action, it in found.items() if it and not {"hidden", "aria-disabled"} & it.keys()}


async def accepted(world, actions):
    """Return the actions whose dry run is not blocked for good."""
    found = set()
    for action in actions:
        response = await world.client.post(f"{HOST}/{action}?dry_run=true", json={})
        assert response.status_code in (200, 409), response.text
        if response.is_success and (
            response.json()["verdict"] != "blocked" or response.json().get("overridable")
        ):
            found.add(action)
    return found


async def until_seen_offline(world):
    await world.when(
        partial(world.call, "GET", HOST), lambda host: (host["health"] or {}).get("online") is False
    )


async def test_a_protected_node_and_one_that_is_off_for_maintenance(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        await world.call("POST", "/api/cluster")
        assert await offered(world) == set(ACTIONS)

        await world.call("PUT", f"{HOST}/protection", {"reason": "it has the photos"})
        assert await offered(world) == await accepted(world, ACTIONS) == {"update", "restart", "maintenance"}
        await world.call("DELETE", f"{HOST}/protection")

        await world.until_over(await world.call("POST", f"{HOST}/maintenance", {}, expect=202))
        await world.power_off(machine)
        await until_seen_offline(world)
        assert await offered(world) == await accepted(world, ACTIONS) == {"rebuild"}


async def test_a_half_installed_host_cannot_be_marked_as_ready(world):
    await world.start()
    host = await world.register(machine := world.machine())
    operation = await world.rebuild(host)
    world.power_on(machine)
    await world.hold_at(machine, host, State.INSTALLING)
    await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    await world.call("POST", "/api/cluster")
    await world.call("POST", f"{HOST}/ready", expect=409)
    offers = await offers_of(world)
    assert "[Mark as ready]" not in offers
    assert {"[Rebuild…]", "[Rebuild again…]"} <= offers

    await world.call("PUT", f"{HOST}/protection", {"reason": "it has the photos"})
    assert not {"[Rebuild…]", "[Rebuild again…]"} & await offers_of(world)
    assert "is not possible now. nuc1 is protected" in (await world.client.get("/ops/1")).text


async def test_a_disabled_old_system_can_neither_be_dismissed_nor_marked_as_ready(tmp_path):
    """The return of its guests can, and that is no change of the cluster: the node comes back by itself."""
    async with node_of(tmp_path, 3) as node:
        world = node.world
        await node.cancel(rebuild := await hanging(node))
        await until_seen_offline(world)
        await world.call("DELETE", f"{HOST}/leftovers/return_old_system", expect=409)
        await world.call("POST", f"{HOST}/ready", expect=409)
        offers = await offers_of(world)
        assert "[Dismiss] leftovers return_guests" in offers
        assert "[Dismiss] leftovers return_old_system" not in offers
        assert "[Mark as ready]" not in offers
        await world.call("DELETE", f"{HOST}/leftovers/return_guests", expect=204)
        await node.press_reset()
        await world.reported({"id": rebuild["id"] + 1}, Event.REPAIR_STARTED)
        await node.until_repaired()
        assert (all(world.node_states().values()), running(world)) == (True, {100, 101, 102})
