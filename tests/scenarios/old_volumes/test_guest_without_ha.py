"""A guest that provd has taken from HA does not stay off without an alert."""

import re
from functools import partial

import pytest

from scenarios.old_volumes.replicated_lab import replicated
from scenarios.recovery.following_advice import until

pytestmark = pytest.mark.simulated


async def guest_alerts(world):
    await world.call("POST", "/api/cluster")
    return [
        alert
        for alert in (await world.call("GET", "/api/health"))["attention"]
        if alert["name"] == "guest_off"
    ]


async def test_a_rescued_guest_that_is_off_gets_an_alert_with_its_command(tmp_path):
    async with replicated(tmp_path) as lab:
        world = lab.world
        lab.add_to_ha()
        with world.cluster.edit() as state:
            del state.guests[0].config["onboot"]
        await lab.die()
        await lab.keep()
        assert await guest_alerts(world) == []

        await world.node_down("pve2")
        await world.node_up("pve2")
        [alert] = await world.when(partial(guest_alerts, world), bool, pause=10)
        assert alert["urgent"]
        notified = "SELECT 1 FROM activity WHERE event = 'concern.began' AND message LIKE '%is off. provd%'"
        await world.when(partial(world.call, "GET", "/api/health"), lambda _: bool(world.rows(notified)))

        [(command, node)] = re.findall(r"`(.*?)` on (\w+)", alert["message"])
        assert lab.type(command, node) == 0
        await until(lambda: lab.guest.status == "running")
        await world.when(partial(guest_alerts, world), lambda found: not found, pause=10)
