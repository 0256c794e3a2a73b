"""What else can happen between the reboot of a node and its answer file, or its return."""

import re
import secrets
from functools import partial

import pytest
import trio

from deploy.lab.cluster.corosync.membership import delete_node
from deploy.lab.cluster.node.machine import Machine as PveRoot
from deploy.lab.cluster.state import Guest
from deploy.lab.machine.faults import Faults
from deploy.lab.machine.machine import Phase
from deploy.lab.runtime import SIMULATOR
from provd.domain.activity import Event
from scenarios.rebuild.failed_boots import HOST, NAME, hanging, node_of
from scenarios.steps.faults import install
from scenarios.updates.small_clusters import running
from support.daemon.long_waits import skipping_waits
from support.daemon.world import patch_daemons

pytestmark = pytest.mark.simulated


async def in_old_system(node):
    operation = await node.rebuild("firmware")
    await node.world.reported(operation, Event.HOST_OLD_SYSTEM_BOOTED)
    await node.until(Phase.IDLE)
    return operation


@pytest.mark.parametrize("size", [1, 2])
async def test_the_owner_chooses_pxe_by_hand_after_the_old_system_has_come_up(tmp_path, size):
    async with node_of(tmp_path, size, ha=True) as node:
        operation = await in_old_system(node)
        assert NAME in node.world.node_states()
        await node.press_reset()
        assert (await node.world.until_over(operation))["outcome"] == "done"
        assert node.machine.wipes() == 1
        assert 101 in running(node.world)
        assert await node.unfinished() == {}
        assert not list(node.machine.root.glob("etc/systemd/system/*/provd-rebuild.conf"))


@pytest.mark.parametrize("size", [1, 2])
async def test_the_console_commands_of_the_plan_bring_the_node_back_and_end_the_rebuild(tmp_path, size):
    async with node_of(tmp_path, size) as node:
        plan = await node.world.call("POST", f"{HOST}/rebuild?dry_run=true", {"back_up_guests": True})
        [advice] = [check["advice"] for check in plan["checks"] if check["name"] == "way back"]
        operation = await in_old_system(node)
        await node.world.kill()
        await node.type_at_console(re.findall("`(.*?)`", advice)[0])
        if size == 1:
            await node.type_at_console("pct start 101")
        assert all(node.world.node_states().values())
        await node.world.start()
        assert (await node.world.until_over(operation))["outcome"] == "failed"
        await node.until_repaired()
        await node.assert_unchanged()


async def test_a_guest_that_the_owner_starts_on_the_only_node_ends_the_rebuild(tmp_path):
    async with node_of(tmp_path, 1) as node:
        operation = await in_old_system(node)
        await node.type_at_console("pct start 101")
        assert "started after its backup" in (await node.world.until_over(operation))["cause"]
        await node.until_repaired()
        await node.assert_unchanged()


async def test_guests_that_may_have_run_while_provd_was_down_are_not_erased(tmp_path):
    async with node_of(tmp_path, 1) as node:
        operation = await in_old_system(node)
        await node.world.kill()
        await node.type_at_console("pct start 101")
        await SIMULATOR.get().skip(200)
        await node.press_reset()
        await node.world.start()
        assert (await node.world.until_over(operation))["outcome"] == "failed"
        await node.until_repaired()
        await node.assert_unchanged()


@pytest.mark.parametrize("has_ended", [False, True])
async def test_the_other_node_of_two_gets_its_quorum_again_after_its_own_reboot(tmp_path, has_ended):
    async with node_of(tmp_path, 2, ha=True) as node:
        world = node.world
        operation = await hanging(node)
        if has_ended:
            await node.cancel(operation)
        await world.node_down("pve1")
        await world.node_up("pve1")
        await world.reported(operation, Event.CLUSTER_EXPECTED_VOTES, "provd ran")
        assert world.cluster.read().quorate
        await world.when(
            partial(world.messages, operation), lambda lines: str(lines).count("keeps its quorum") > 1
        )


async def lose_node(world):
    await world.node_down("pve2")


async def lose_backup(world):
    with world.cluster.edit() as state:
        state.storages[-1].backups.clear()


@pytest.mark.parametrize(("loss", "cause"), [(lose_node, "pve2 went offline"), (lose_backup, "are gone")])
async def test_a_loss_during_the_boot_withholds_the_answer_file(tmp_path, loss, cause):
    async with node_of(tmp_path, 3) as node:
        operation = await hanging(node)
        await loss(node.world)
        await node.press_reset()
        assert cause in (await node.world.until_over(operation))["cause"]
        await node.world.reported({"id": operation["id"] + 1}, Event.CLUSTER_SERVICES_ENABLED)
        assert node.world.cluster.read().quorate
        assert node.machine.wipes() == 0


def change_membership(world, state):
    state.config_version += 1


def change_key(world, state):
    key = secrets.token_bytes(256)
    for file in (
        world.cluster.directory / "authkey",
        *world.cluster.directory.glob("members/*/etc/corosync/authkey"),
    ):
        file.unlink()
        file.write_bytes(key)


def change_guests(world, state):
    state.guests.append(Guest(vmid=103, node=NAME, status="stopped"))


def change_jobs(world, state):
    state.replication[0].disable = False


@pytest.mark.parametrize("change", [change_membership, change_key, change_jobs])
async def test_after_a_change_only_a_repair_brings_the_old_system_back(tmp_path, change):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        operation = await hanging(node)
        await node.cancel(operation)
        with world.cluster.edit() as state:
            change(world, state)
        await node.press_reset()
        await world.reported(operation, Event.HOST_OLD_SYSTEM_WAITS, "provd host repair pve3")
        assert not world.node_states()[NAME]
        assert "provd host repair pve3" in str(await world.call("GET", "/api/status"))
        repair = await node.repair()
        assert repair["outcome"] == "done", repair["detail"]
        assert world.node_states()[NAME]
        assert running(world) == {100, 101, 102}
        assert (await world.call("GET", HOST))["state"] == "ready"


async def test_after_a_later_operation_only_a_repair_brings_the_old_system_back(tmp_path):
    async with node_of(tmp_path, 3) as node:
        await node.cancel(operation := await hanging(node))
        refusal = await node.world.call("POST", f"{HOST}/rebuild", {}, expect=409)
        assert "way back" in [check["name"] for check in refusal["checks"]]
        rescue = await node.world.call("POST", f"{HOST}/rescue", {"old_system_is_off": True}, expect=202)
        await node.cancel(rescue)
        await node.press_reset()
        await node.world.reported(operation, Event.HOST_OLD_SYSTEM_WAITS, "has come after its rebuild")
        await node.until(Phase.IDLE)
        assert (await node.repair())["outcome"] == "done"
        await node.assert_unchanged()


async def test_another_attempt_takes_new_backups(tmp_path):
    """After the first one, services of HA that the owner had disabled stay so."""
    async with node_of(tmp_path, 2) as node:
        await node.type_at_console("systemctl disable --now pve-ha-lrm pve-ha-crm")
        await node.rebuild("memory")
        await node.until_repaired()
        assert sorted(PveRoot(node.machine.root).read().disabled_units) == ["pve-ha-crm", "pve-ha-lrm"]
        backups = len(node.world.cluster.read().storages[-1].backups)
        operation = await node.rebuild("memory")
        node.machine.faults = Faults()
        assert (await node.world.until_over(operation))["outcome"] == "done"
        assert len(node.world.cluster.read().storages[-1].backups) == backups + 1
        assert node.world.rows("SELECT * FROM ways_back") == []


async def test_the_removal_is_tried_again_until_the_cluster_accepts_it(tmp_path):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        operation = await hanging(node)
        with world.cluster.edit() as state:
            state.lock_held_until = float("inf")
        await node.press_reset()
        await world.until({"id": 1}, "first_boot")
        world.time_limit = 1000
        async with skipping_waits(world):
            await world.reported(operation, Event.CLUSTER_REMOVAL_WAITS, "keeps trying")
        with world.cluster.edit() as state:
            state.lock_held_until = 0
        assert (await world.until_over(operation))["outcome"] == "done"


async def test_a_guest_that_the_owner_creates_on_the_only_node_ends_the_rebuild(tmp_path):
    async with node_of(tmp_path, 1) as node:
        operation = await in_old_system(node)
        with node.world.cluster.edit() as state:
            change_guests(node.world, state)
        assert "VM 103" in (await node.world.until_over(operation))["cause"]
        await node.world.reported(operation, Event.HOST_OLD_SYSTEM_WAITS)
        await node.world.call("DELETE", f"{HOST}/leftovers/return_old_system", expect=409)
        assert (await node.repair())["outcome"] == "done"
        assert running(node.world) == {101}


async def test_a_repair_enables_the_old_system_when_the_other_node_of_two_has_died(tmp_path):
    async with node_of(tmp_path, 2) as node:
        await node.cancel(operation := await hanging(node))
        await node.world.node_down("pve1")
        await node.press_reset()
        await node.world.reported(operation, Event.HOST_OLD_SYSTEM_WAITS)
        assert "provd host recover" in (await node.repair())["detail"]
        assert node.world.node_states() == {"pve1": False, NAME: True}
        await node.world.node_up("pve1")
        assert (await node.repair())["outcome"] == "done"
        await node.assert_unchanged()


async def test_a_repair_finishes_when_the_dead_other_node_was_removed(tmp_path):
    async with node_of(tmp_path, 2) as node:
        await node.cancel(operation := await hanging(node))
        await node.world.node_down("pve1")
        await node.press_reset()
        await node.world.reported(operation, Event.HOST_OLD_SYSTEM_WAITS)
        await node.repair()
        await node.type_at_console("pvecm expected 1")
        with node.world.cluster.edit() as state:
            delete_node(state, "pve1")
        repair = await node.repair()
        assert (await node.world.call("GET", HOST))["state"] == "ready", repair["detail"]
        assert 101 in running(node.world)


@pytest.mark.parametrize("fault", ["fail before", "kill after"])
async def test_the_return_outlives_a_failure_of_its_own(tmp_path, monkeypatch, fault):
    (faults := tmp_path / "faults").mkdir()
    patch_daemons(monkeypatch, install, faults)
    async with node_of(tmp_path, 2) as node:
        (faults / "return_old_system").write_text(fault)
        await node.rebuild("memory")
        with trio.fail_after(node.world.time_limit):
            while (faults / "return_old_system").exists():
                await trio.sleep(0.2)
        if fault == "kill after":
            await node.world.restart_killed()
        else:
            await node.world.reported({"id": 3}, Event.REPAIR_STARTED)
        await node.until_repaired()
        await node.assert_unchanged()


async def test_an_only_node_that_is_silent_for_long_gets_no_answer_file(tmp_path):
    async with node_of(tmp_path, 1) as node:
        operation = await hanging(node)
        node.world.time_limit = 2000
        async with skipping_waits(node.world):
            assert "lost sight" in (await node.world.until_over(operation))["cause"]


async def test_a_node_that_the_owner_has_enabled_after_a_change_is_backed_up_again(tmp_path):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        operation = await in_old_system(node)
        with world.cluster.edit() as state:
            change_guests(world, state)
        await node.cancel(operation)
        [advice] = [
            line["message"]
            for line in await world.activity(operation)
            if line["event"] == Event.REBUILD_WAY_BACK
        ]
        await node.type_at_console(re.findall("`(.*?)`", advice)[0])
        await world.reported(operation, Event.CLUSTER_SERVICES_ENABLED)
        assert world.rows("SELECT id FROM snapshots WHERE pinned") == []
        assert "return_guests" in await node.unfinished()
