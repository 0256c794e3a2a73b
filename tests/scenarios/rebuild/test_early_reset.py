"""Somebody resets a node while provd runs its last checks, before the installer is offered."""

import pytest
import trio

from deploy.lab.machine.faults import Faults
from provd.cluster.ok_to_stop.gate import Gate
from provd.domain.activity import Event
from provd.system.rate_limit import RateLimit
from provd.updates.steps import reboot
from scenarios.cluster.clusters import cluster_with
from scenarios.ok_to_stop.held_gate import HOLDS
from scenarios.rebuild.failed_boots import HOST, STAGES, node_of
from scenarios.updates.small_clusters import SHUT_DOWN
from support.daemon.world import patch_daemons


def hold_last_checks(file, boot_seconds, *, patch):
    """The last checks end when `file` is gone. They have seen the node before the test resets it."""
    wait = Gate.wait

    async def held(gate, context, *arguments, also, **options):
        async def last_check():
            obstacle = await also()
            if file.exists():
                await context.report(Event.OPERATION_WAITS, HOLDS)
            while file.exists():
                await trio.sleep(0.02)
            return obstacle

        return await wait(gate, context, *arguments, also=last_check, **options)

    patch.setattr(Gate, "wait", held)
    patch.setattr("provd.cluster.ok_to_stop.gate.FRESH_SECONDS", float("inf"))
    patch.setattr(RateLimit, "allows", lambda *_: True)  # The node has just booted, so the log would skip it.
    patch.setattr(reboot, "BOOT_SECONDS", boot_seconds)


@pytest.fixture
def hold(request, tmp_path, monkeypatch):
    (file := tmp_path / "hold").touch()
    patch_daemons(monkeypatch, hold_last_checks, file, getattr(request, "param", reboot.BOOT_SECONDS))
    return file


async def rehearse_and_switch_off(node):
    operation = await node.world.call("POST", f"{HOST}/rehearse", SHUT_DOWN, expect=202)
    await node.world.reported(operation, Event.OPERATION_WAITS, HOLDS)
    await node.world.power_off(node.machine)
    return operation


@pytest.mark.parametrize("is_back_before_offer", [True, False])
async def test_a_rehearsal_reboots_the_node_after_the_offer(tmp_path, hold, is_back_before_offer):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        node.machine.boot_order.put_first("0002")
        operation = await rehearse_and_switch_off(node)
        if is_back_before_offer:
            await world.power_on_node(node.machine)
            hold.unlink()
        else:
            hold.unlink()
            await world.reported(operation, Event.OPERATION_WAITS, "provd has not rebooted it yet")
            world.nursery.start_soon(node.machine.run_until_off)
        over = await world.until_over(operation)
        assert over["outcome"] == "done", over["detail"]
        assert (await world.events(over)).count(Event.HOST_RESTARTED) == 1
        await node.assert_unchanged()


async def test_a_boot_before_the_offer_does_not_count_as_that_of_the_installer(tmp_path, hold):
    async with node_of(tmp_path, 3) as node:
        node.machine.boot_order.put_first("0002")
        operation = await rehearse_and_switch_off(node)
        await node.world.power_on_node(node.machine)
        node.machine.faults = Faults(**STAGES["firmware"])
        hold.unlink()
        over = await node.world.until_over(operation)
        assert over["cause"].startswith("pve3 has started its own system instead of the installer")
        assert "boot order" in over["advice"][0]


@pytest.mark.parametrize("hold", [1], indirect=True)
async def test_a_rehearsal_says_that_it_has_not_rebooted_a_node_that_stays_off(tmp_path, hold):
    async with node_of(tmp_path, 3) as node:
        operation = await rehearse_and_switch_off(node)
        hold.unlink()
        over = await node.world.until_over(operation)
        assert over["cause"].startswith("provd has not rebooted pve3")
        assert Event.HOST_RESTARTED not in await node.world.events(over)


@pytest.mark.parametrize("is_back_before_offer", [True, False])
async def test_a_rebuild_reboots_the_node_or_asks_the_owner_to(tmp_path, hold, is_back_before_offer):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        operation = await world.rebuild(host)
        await world.reported(operation, Event.OPERATION_WAITS, HOLDS)
        await world.power_off(machine)
        if is_back_before_offer:
            await world.power_on_node(machine)
            hold.unlink()
        else:
            hold.unlink()
            await world.reported(operation, Event.HOST_POWER, "Action needed")
            world.power_on(machine)
        over = await world.until_over(operation)
        assert over["outcome"] == "done", over["detail"]
        assert (Event.HOST_RESTARTED in await world.events(over)) == is_back_before_offer
