"""The cancel dialog says what the cancellation then does, and the pages offer only what can follow."""

import re

import pytest

from deploy.lab.machine.faults import Faults
from deploy.lab.machine.machine import Phase
from provd.domain.lifecycle import State
from scenarios.rebuild.failed_boots import HOST, STAGES, node_of
from scenarios.updates.small_clusters import SHUT_DOWN


async def predicted(world, operation):
    return " ".join((await world.call("GET", f"/api/operations/{operation['id']}/progress"))["undo"])


@pytest.mark.parametrize(("state", "shown"), [(State.PXE_BOOTED, "registered"), (State.INSTALLING, "failed")])
async def test_a_new_host_is_only_said_to_fail_if_its_page_then_shows_that(world, state, shown):
    await world.start()
    host = await world.register(machine := world.machine())
    operation = await world.rebuild(host)
    world.power_on(machine)
    await world.hold_at(machine, host, state)
    said = await predicted(world, operation)
    await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    assert f'id="status" data-state="{shown}"' in (await world.client.get("/hosts/1")).text
    assert ("marked as failed" in said) == (shown == "failed")


async def test_the_guests_of_a_rehearsal_are_said_to_return_and_do(tmp_path):
    async with node_of(tmp_path, 2, ha=True) as node:
        node.machine.faults = Faults(**STAGES["iso"])
        operation = await node.world.call("POST", f"{HOST}/rehearse", SHUT_DOWN, expect=202)
        await node.until(Phase.HANGING)
        said = await predicted(node.world, operation)
        assert re.search(
            r"Its guests are on other nodes: [^.]+\. provd undoes that when pve3 is back", said
        ), said
        assert "press its reset button" in said
        assert "until you" not in said
        await node.cancel(operation)
        await node.press_reset()
        await node.until_repaired()
        await node.assert_unchanged()
