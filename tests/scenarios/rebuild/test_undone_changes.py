"""Whatever provd has disabled for a rebuild or a rehearsal, it enables again, or names the command."""

import json
import re
import sqlite3
from contextlib import closing
from functools import partial

import pytest
import trio

from deploy.lab.cluster import services
from deploy.lab.cluster.corosync.membership import set_votes
from deploy.lab.cluster.node.machine import Machine as PveRoot
from deploy.lab.cluster.state import Guest
from deploy.lab.machine.boot.firmware import NETWORK
from deploy.lab.machine.faults import Faults
from deploy.lab.machine.machine import Phase
from provd.cluster.connect.forget import not_undone
from provd.domain.activity import Event
from provd.domain.cluster.way_back import RELEASE_GUESTS, enable_command
from provd.recovery.repair.old_systems import OLD_SYSTEMS
from provd.store.cluster import way_back
from provd.store.monitoring import node_readings
from scenarios.rebuild.failed_boots import HOST, NAME, STAGES, hanging, node_of
from scenarios.recovery.following_advice import follow, until
from scenarios.steps.faults import install
from scenarios.updates.small_clusters import SHUT_DOWN, running
from support.daemon.command import provd
from support.daemon.world import patch_daemons

pytestmark = pytest.mark.simulated


async def alerts(world):
    return {alert["id"]: alert for alert in (await world.call("GET", "/api/health"))["attention"]}


async def reset(node):
    await node.press_reset()
    await node.until(Phase.IDLE)


def is_held(node):
    return bool(list(node.machine.root.glob("etc/systemd/system/*/provd-rebuild.conf")))


def set_link(node, *, is_up):
    """Plug or unplug the cable of corosync. SSH uses another one."""
    with node.world.cluster.edit() as state:
        state.faults.cut_off = [] if is_up else [NAME]
    services.meet_nodes(PveRoot(node.machine.root))


async def reset_without_link(node):
    await node.world.power_off(node.machine)
    node.machine.faults = Faults()
    with node.world.cluster.edit() as state:
        state.faults.cut_off = [NAME]
    node.world.nursery.start_soon(node.machine.run_until_off)


async def hanging_rehearsal(node, stage="iso"):
    node.machine.faults = Faults(**STAGES[stage])
    operation = await node.world.call("POST", f"{HOST}/rehearse", SHUT_DOWN, expect=202)
    await node.until(Phase.HANGING)
    return operation


async def until_repaired_after(node, operation):
    await node.world.reported({"id": operation["id"] + 1}, Event.REPAIR_STARTED)
    await node.until_repaired()


async def fail_after_answer_file(node):
    """Return a failed rebuild whose installer has got its answer file, and has written nothing."""
    operation = await node.rebuild("iso")
    node.machine.faults = Faults(first_boot_script_lost=True)
    over = await node.world.until_over(operation)
    await node.world.power_off(node.machine)
    node.machine.faults = Faults()
    assert node.machine.wipes() == 0
    return over


async def test_the_hold_on_the_guests_is_listed_until_a_repair_has_ended_it(tmp_path):
    async with node_of(tmp_path, 1) as node:
        world = node.world
        assert "starts no guest at boot" in (await fail_after_answer_file(node))["detail"]
        await reset(node)
        assert "starts no guest at boot" in (await alerts(world))["failed:pve3"]["message"]
        await world.call("DELETE", f"{HOST}/leftovers/release_guests", expect=409)
        await follow(world, "host", "repair", NAME, "--mark-ready")
        assert "starts no guest at boot" in (await alerts(world))["leftovers:pve3"]["message"]
        assert (is_held(node), running(world)) == (True, set())

        _mark_ready, command = re.findall("`provd (.*?)`", (await node.unfinished())["release_guests"])
        await follow(world, *command.split(), "--wait")
        await node.assert_unchanged()
        await reset(node)
        await until(lambda: running(world) == {101})


async def test_a_new_system_ends_the_hold_on_the_guests(tmp_path):
    async with node_of(tmp_path, 1) as node:
        world = node.world
        await fail_after_answer_file(node)
        assert "release_guests" in await node.unfinished()
        request = {
            "all_nodes_are_off": True,
            "force": ["disks"],
            "disks": [node.machine.hardware.disks[0].serial],
        }
        replacement = await world.call("POST", f"{HOST}/replace", request, expect=202)
        await world.until({"id": 1}, "pxe_ready")
        node.machine.boot_order.put_first(NETWORK)
        world.power_on(node.machine)
        over = await world.until_over(replacement)
        assert over["outcome"] == "done", over["detail"]
        assert (await node.unfinished(), is_held(node), running(world)) == ({}, False, {101})


@pytest.mark.parametrize(("size", "ending"), [(1, "answered"), (1, "hung"), (2, "hung"), (2, "rehearsed")])
async def test_the_commands_at_a_removal_undo_all_changes(tmp_path, size, ending):
    async with node_of(tmp_path, size, ha=True) as node:
        world = node.world
        if ending == "answered":
            await fail_after_answer_file(node)
        else:
            await node.cancel(await (hanging if ending == "hung" else hanging_rehearsal)(node))
        at_disconnect = (await world.call("GET", "/api/cluster/connection/unfinished"))["changes"]
        removal = await provd(
            "host", "remove", NAME, "--cluster", "keep", "-y", config=world.lab.configuration
        )
        assert removal.status == 0, removal.err
        assert "provd brings it back" not in removal.err
        commands = re.findall("`(?!provd)(.*?)`", removal.err)
        assert commands == re.findall("`(.*?)`", " ".join(at_disconnect))

        await reset(node)
        for command in commands:
            await node.type_at_console(command)
        state = world.cluster.read()
        assert all(world.node_states().values())
        assert running(world) == set(node.before["guests"])
        assert [service.state for service in state.ha_resources] == ["started"]
        assert not any((state.ha_maintenance, state.ha_disarmed, is_held(node)))
        assert not any(job.disable for job in state.replication)


def as_the_user_of_the_container(patch):
    patch.setattr("provd.web.http.server.connected_user", lambda _: "provd")


@pytest.mark.parametrize("start", [hanging, hanging_rehearsal])
async def test_repairs_that_never_reach_the_node_do_not_end_its_automatic_return(
    tmp_path, monkeypatch, start
):
    """A repair by the user provd does not count as the daemon's own."""
    patch_daemons(monkeypatch, as_the_user_of_the_container)
    async with node_of(tmp_path, 2, ha=True) as node:
        await node.cancel(await start(node))
        assert "cannot log in" in (await node.repair())["cause"]
        for _ in range(3):
            await node.cancel(last := await node.world.call("POST", f"{HOST}/repair", expect=202))
        await provd("host", "repair", NAME, config=node.world.lab.configuration)
        await node.cancel(by_user := {"id": last["id"] + 1})
        assert (await node.world.operation(by_user))["started_by"] == "user provd"
        await node.press_reset()
        await until_repaired_after(node, by_user)
        await node.assert_unchanged()


async def test_the_repair_after_a_rehearsal_waits_for_quorum(tmp_path):
    async with node_of(tmp_path, 2, ha=True) as node:
        await node.cancel(rehearsal := await hanging_rehearsal(node))
        assert "HA is disarmed" in (await alerts(node.world))["leftovers:pve3"]["message"]
        await reset_without_link(node)
        repair = {"id": rehearsal["id"] + 1}
        await node.world.reported(repair, Event.OPERATION_WAITS, "has quorum")
        set_link(node, is_up=True)
        assert (await node.world.until_over(repair))["outcome"] == "done"
        await node.assert_unchanged()


@pytest.mark.parametrize("is_cancelled", [False, True])
async def test_a_node_with_most_votes_is_disabled_again_if_it_stays_alone(tmp_path, is_cancelled):
    async with node_of(tmp_path, 2) as node:
        world = node.world
        system = PveRoot(node.machine.root)
        with world.cluster.edit() as state:
            set_votes(state, NAME, 2)
        await node.cancel(rebuild := await hanging(node))
        await reset_without_link(node)
        repair = {"id": rebuild["id"] + 1}
        await world.reported(repair, Event.REPAIR_STARTED)
        await until(lambda: system.read().corosync)
        if is_cancelled:
            await node.cancel(repair)
        await world.until_over(repair)
        await until(lambda: not system.read().corosync)
        assert not system.path("/etc/corosync/authkey").exists()
        assert world.cluster.read().quorate
        await world.when(node.unfinished, lambda steps: "provd host repair" in steps["return_old_system"])
        advice = " ".join((await world.call("GET", "/api/cluster/connection/unfinished"))["changes"])
        assert advice.index("only while its corosync link works") < advice.index("systemctl enable")

        set_link(node, is_up=True)
        assert (await node.repair())["outcome"] == "done"
        assert (all(world.node_states().values()), running(world)) == (True, {100, 101, 102})


async def test_a_node_that_meets_the_others_after_a_cancelled_repair_still_gets_enabled(
    tmp_path,
):
    async with node_of(tmp_path, 2, ha=True) as node:
        world = node.world
        system = PveRoot(node.machine.root)
        with world.cluster.edit() as state:
            set_votes(state, NAME, 2)
        await node.cancel(rebuild := await hanging(node))
        await reset_without_link(node)
        repair = {"id": rebuild["id"] + 1}
        await world.reported(repair, Event.REPAIR_STARTED)
        await until(lambda: system.read().corosync)
        await node.cancel(repair)
        set_link(node, is_up=True)
        await until(system.path("/etc/corosync/authkey").exists)
        await trio.sleep(2 * OLD_SYSTEMS.every.total_seconds())
        assert "HA may be off" in (await node.unfinished())["return_old_system"]
        await world.call("DELETE", f"{HOST}/leftovers/return_old_system", expect=409)
        await node.type_at_console("systemctl stop corosync")
        await trio.sleep(2 * OLD_SYSTEMS.every.total_seconds())
        await world.call("DELETE", f"{HOST}/leftovers/return_old_system", expect=409)

        assert (await node.repair())["outcome"] == "done"
        assert system.read().disabled_units == []
        assert [path.name for path in node.machine.root.glob("etc/corosync/authkey*")] == ["authkey"]


async def test_a_cancelled_replacement_does_not_count_as_a_departure_in_the_advice(tmp_path):
    async with node_of(tmp_path, 3, ha=True) as node:
        world = node.world
        with world.cluster.edit() as state:
            state.guests[:] = [guest for guest in state.guests if guest.vmid != 101]
        await world.until_over(await world.call("POST", f"{HOST}/maintenance", {}, expect=202))
        await world.power_off(node.machine)
        disks = [node.machine.hardware.disks[0].serial]
        request = {"old_system_is_off": True, "force": ["disks", "snapshot"], "disks": disks}
        replacement = await world.call("POST", f"{HOST}/replace", request, expect=202)
        await world.until({"id": 1}, "pxe_ready")
        await node.cancel(replacement)
        await reset(node)
        await world.call("POST", "/api/cluster")
        advice = " ".join((await world.call("GET", "/api/cluster/connection/unfinished"))["changes"])
        assert "node-maintenance disable pve3" in advice
        assert "pvesr delete" not in advice


async def test_the_recovery_repairs_an_old_system_that_waits_for_its_owner(tmp_path):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        next_step = partial(world.call, "POST", f"{HOST}/recovery/check", {})
        await node.cancel(rebuild := await hanging(node))
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=103, node=NAME, status="stopped"))
        assert (await next_step())["step"] == "rescue"
        await node.press_reset()
        await world.reported(rebuild, Event.HOST_OLD_SYSTEM_WAITS)
        assert (await next_step())["step"] == "repair"
        await follow(world, "host", "recover", NAME, "--yes", "--wait")
        assert (all(world.node_states().values()), running(world)) == (True, {100, 101, 102})


async def test_a_guest_that_waits_without_ha_for_a_repair_gets_an_alert(tmp_path):
    async with node_of(tmp_path, 1, ha=True) as node:
        world = node.world
        await fail_after_answer_file(node)
        await reset(node)
        await world.call("POST", "/api/cluster")
        alert = (await world.when(partial(alerts, world), lambda found: "guest_off:101" in found))[
            "guest_off:101"
        ]
        mark, repair = re.findall("`provd (.*?)`", alert["message"])
        await follow(world, *mark.split())
        await follow(world, *repair.split(), "--wait")
        await node.assert_unchanged()
        assert "guest_off:101" not in await alerts(world)


async def test_the_repair_after_a_rehearsal_is_tried_again(tmp_path, monkeypatch):
    (faults := tmp_path / "faults").mkdir()
    patch_daemons(monkeypatch, install, faults)
    async with node_of(tmp_path, 2, ha=True) as node:
        await node.cancel(rehearsal := await hanging_rehearsal(node))
        (faults / "arm_ha").write_text("fail before")
        await node.press_reset()
        await until_repaired_after(node, {"id": rehearsal["id"] + 1})
        await node.assert_unchanged()


async def stall_in_loader(node, start=hanging):
    """Let the loader hang once, and bring the node back. It hangs again whenever provd offers it."""
    node.machine.boot_order.put_first(NETWORK)
    await node.cancel(await start(node, "loader"))
    await node.world.power_off(node.machine)
    node.world.power_on(node.machine)
    await node.until_repaired()


async def test_a_reboot_gets_no_loader_after_a_stall(tmp_path):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        await stall_in_loader(node)
        assert (await node.repair())["outcome"] == "done"
        reboot = await world.until_over(await world.call("POST", f"{HOST}/restart", SHUT_DOWN, expect=202))
        assert reboot["outcome"] == "done", reboot["detail"]
        await node.assert_unchanged()
        assert "boot_loader:pve3" not in await alerts(world)


async def test_a_host_that_needs_its_loader_is_warned_until_a_rehearsal_has_worked(tmp_path):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        options = {**(await world.call("GET", HOST))["options"], "local_boot": "sanboot"}
        await world.call("PATCH", HOST, {"options": options})
        await stall_in_loader(node, hanging_rehearsal)
        plan = await world.call("POST", f"{HOST}/restart?dry_run=true", SHUT_DOWN)
        assert [check["result"] for check in plan["checks"] if check["name"] == "boot loader"] == ["warning"]

        [command] = re.findall(
            "`provd (host rebuild .*?)`", (await alerts(world))["boot_loader:pve3"]["advice"]
        )
        node.machine.faults = Faults()
        started = await follow(world, *command.split(), "--shut-down-guests", "--yes", "-o", "json")
        assert (await world.until_over(json.loads(started)))["outcome"] == "done"
        assert "boot_loader:pve3" not in await alerts(world)


async def test_a_node_that_has_left_gets_no_commands_for_its_old_system(tmp_path):
    async with node_of(tmp_path, 3) as node:
        await fail_after_answer_file(node)
        advice = " ".join((await node.world.call("GET", "/api/cluster/connection/unfinished"))["changes"])
        assert not re.search("pvesr enable|startall", advice)
        assert "`pvesr delete 102-0 --force`" in advice
        store = node.world.daemon.parts.store
        await store.write(lambda db: node_readings.replace_all(db, {}))
        assert " ".join(store.read(not_undone)) == advice

        disks = [node.machine.hardware.disks[0].serial]
        request = {"old_system_is_off": True, "force": ["disks", "snapshot"], "disks": disks}
        await node.cancel(await node.world.call("POST", f"{HOST}/replace", request, expect=202))
        await store.write(lambda db: node_readings.replace_all(db, {}))
        assert not re.search("pvesr enable|startall", " ".join(store.read(not_undone)))


def fail_to_enable(*, patch):
    patch.setattr("provd.cluster.way_back.enable.arm_command", lambda: "false")


async def test_a_node_that_a_failed_repair_has_left_disabled_cannot_be_dismissed(tmp_path, monkeypatch):
    patch_daemons(monkeypatch, fail_to_enable)
    async with node_of(tmp_path, 3) as node:
        world = node.world
        await node.cancel(rebuild := await hanging(node))
        await reset(node)
        for attempt in (1, 2):
            repair = {"id": rebuild["id"] + attempt}
            await world.reported(repair, Event.REPAIR_STARTED)
            assert (await world.until_over(repair))["outcome"] == "failed"
            refusal = await world.call("DELETE", f"{HOST}/leftovers/return_old_system", expect=409)
            assert "provd host repair" in refusal["detail"]


async def pause(world, operation):
    await world.stop()
    with closing(sqlite3.connect(world.database)) as db, db:
        db.execute("UPDATE operations SET paused = 'restored' WHERE id = ?", (operation["id"],))
    await world.start()


@pytest.mark.parametrize("after_pause", [None, "cancel", "resume"])
async def test_no_votes_are_lowered_for_a_node_that_provd_has_seen_enabled(tmp_path, after_pause):
    """It may run guests with a quorum of its own, out of sight."""
    async with node_of(tmp_path, 2) as node:
        world = node.world
        rebuild = await hanging(node)
        await (pause(world, rebuild) if after_pause else node.cancel(rebuild))
        await world.node_down("pve1")
        await reset(node)
        await node.type_at_console(enable_command(has_qdevice=False))
        await trio.sleep(3 * OLD_SYSTEMS.every.total_seconds())
        await world.power_off(node.machine)
        await world.node_up("pve1")
        if after_pause:
            (await world.client.post(f"/api/operations/{rebuild['id']}/{after_pause}")).raise_for_status()
        await trio.sleep(6 * OLD_SYSTEMS.every.total_seconds())
        assert not world.cluster.read().quorate


async def test_a_frozen_list_of_nodes_shows_no_enabled_system(tmp_path):
    """A node whose corosync has stopped keeps its last list, and answers if no node has quorum."""
    async with node_of(tmp_path, 3) as node:
        world = node.world
        await pause(world, await hanging(node))
        with world.cluster.edit() as state:
            for name in ("pve1", "pve2"):
                state.stop_corosync(name)
                state.faults.frozen_lists[name] = list(state.nodes)
        await trio.sleep(3 * OLD_SYSTEMS.every.total_seconds())
        with closing(sqlite3.connect(world.database)) as db:
            db.row_factory = sqlite3.Row
            record = way_back.of(db, 1)
        assert record.state == "disabled"


async def test_a_resumed_rebuild_does_not_erase_an_only_node_that_is_in_use_again(tmp_path):
    async with node_of(tmp_path, 1) as node:
        world = node.world
        await pause(world, rebuild := await hanging(node))
        await reset(node)
        await node.type_at_console(RELEASE_GUESTS)
        await trio.sleep(3 * OLD_SYSTEMS.every.total_seconds())
        (await world.client.post(f"/api/operations/{rebuild['id']}/resume")).raise_for_status()
        over = await world.until_over(rebuild)
        assert "Somebody has enabled the old system" in over["cause"]
        assert node.machine.wipes() == node.before["erasures"]


async def test_the_next_rebuild_forgets_that_the_old_system_was_enabled(tmp_path):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        await pause(world, rebuild := await hanging(node))
        await reset(node)
        await node.type_at_console(enable_command(has_qdevice=False))
        await trio.sleep(3 * OLD_SYSTEMS.every.total_seconds())
        await world.power_off(node.machine)
        await node.cancel(rebuild)
        await world.until_over(rebuild)
        again = await world.rebuild({"id": 1}, force=NAME)
        await world.when(lambda: world.call("GET", HOST), lambda host: host["state"] == "pxe_ready")
        world.power_on(node.machine)
        await world.reported(again, Event.DISKS_UNDECIDED)  # It has run since provd has read it.
        answer = {"hostname": NAME, "disks": [node.machine.hardware.disks[0].serial]}
        await world.call("POST", f"/api/operations/{again['id']}/system-disks", answer)
        await world.reported(again, Event("host.answer_sent"))
