"""Rebuilds of a node that has most of the votes of a cluster of two."""

from contextlib import asynccontextmanager

import pytest
import trio

from deploy.lab.cluster.corosync.history import WATCHDOG_SECONDS
from deploy.lab.cluster.corosync.membership import set_votes
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with
from scenarios.steps.faults import install
from support.daemon.world import patch_daemons

pytestmark = pytest.mark.simulated


@asynccontextmanager
async def joining(directory):
    async with cluster_with(directory, 2, nodes=1) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            set_votes(state, "pve2", 2)
        operation = await world.rebuild(host)
        await world.reported(operation, Event.JOIN_STARTED)
        yield world, machine, host, operation


def votes(world):
    return {name: node.votes for name, node in world.cluster.read().nodes.items()}


async def test_the_other_node_keeps_its_quorum_if_it_connects_and_drops_out_while_provd_is_dead(tmp_path):
    async with joining(tmp_path) as (world, machine, _, operation):
        await world.kill()
        with trio.fail_after(WATCHDOG_SECONDS):
            while not world.node_states()["pve2"]:
                await trio.sleep(1)
        await world.power_off(machine)
        await trio.sleep(WATCHDOG_SECONDS)
        assert world.cluster.read().quorate is True
        assert world.node_states()["pve2"] is False
        await world.start()
        await world.call("POST", f"/api/operations/{operation['id']}/cancel")
        assert votes(world) == {"pve1": 1}
        assert world.rows("SELECT step FROM leftovers WHERE step = 'restore_votes'") == []


async def test_votes_that_did_not_come_back_are_listed_and_come_with_the_next_rebuild(tmp_path):
    async with joining(tmp_path) as (world, _, host, operation):
        world.set_faults(lock_busy=True)
        await world.until_over(operation)
        assert votes(world) == {"pve1": 1, "pve2": 1}
        [(listed,)] = world.rows("SELECT message FROM leftovers")
        assert listed == "It has not got its 2 votes in the cluster back yet."
        world.set_faults(lock_busy=False)
        started = await world.call("POST", f"/api/hosts/{host['id']}/rebuild", {}, expect=202)
        assert (await world.until_over(started))["outcome"] == "done", await world.messages(started)
        assert votes(world) == {"pve1": 1, "pve2": 2}
        assert world.rows("SELECT step FROM leftovers") == []


async def test_a_second_rebuild_that_ends_early_keeps_the_record_of_the_votes(tmp_path, monkeypatch):
    (faults := tmp_path / "faults").mkdir()
    patch_daemons(monkeypatch, install, faults)
    async with joining(tmp_path / "lab") as (world, _, host, operation):
        world.set_faults(lock_busy=True)
        await world.until_over(operation)
        world.set_faults(lock_busy=False)
        (faults / "snapshot").write_text("fail after")
        assert (await world.until_over(await world.rebuild(host)))["outcome"] == "failed"
        repair = await world.call("POST", f"/api/hosts/{host['id']}/repair", {}, expect=202)
        assert (await world.until_over(repair))["outcome"] == "done", await world.messages(repair)
        assert votes(world) == {"pve1": 1, "pve2": 2}
        assert world.rows("SELECT step FROM leftovers") == []


async def test_a_repair_leaves_lowered_votes_alone(tmp_path):
    async with joining(tmp_path) as (world, _, host, operation):
        world.set_faults(lock_busy=True)
        await world.until_over(operation)
        world.set_faults(lock_busy=False)
        await world.node_down("pve1")
        with world.cluster.edit() as state:
            state.expected_votes = 1
        repair = await world.call("POST", f"/api/hosts/{host['id']}/repair", {}, expect=202)
        assert "the expected votes are lowered" in (await world.until_over(repair))["cause"]
        assert world.cluster.read().quorate is True
        assert votes(world)["pve2"] == 1
        await world.node_up("pve1")
        await world.until_over(await world.call("POST", f"/api/hosts/{host['id']}/repair", {}, expect=202))
        assert votes(world)["pve2"] == 2
        assert world.rows("SELECT * FROM locks") == []
