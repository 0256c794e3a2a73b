"""Keeping old data costs only the space, the replicas and the time without HA that the plan has named."""

import re
from functools import partial
from unittest.mock import patch

import pytest
import trio

from deploy.lab.cluster.commands import replication
from deploy.lab.cluster.guests import ha, ha_rounds
from deploy.lab.cluster.state import Guest, HaResource, HaRule, ReplicationJob
from deploy.lab.cluster.storage import contents, space, transfers
from deploy.lab.runtime import true_time, wait_for_change
from provd.cluster.guests.actions import GuestActions
from scenarios.old_volumes.replicated_lab import DISK, HOST, replicated
from scenarios.recovery.faulty_programs import faulty

pytestmark = pytest.mark.simulated

GIB = 1 << 30


def ha_state(lab):
    return lab.world.cluster.read().ha_resources[0].state


def volumes_on(lab, node):
    return {volume.volid: volume.data for volume in contents.owned_by(lab.world.cluster.read(), node, 100)}


def prefer_home(lab):
    with lab.world.cluster.edit() as state:
        state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        state.ha_rules.append(HaRule(rule="home", resources=["vm:100"], nodes=["pve3:2", "pve2:1"]))
        state.guests[0].snapshots = ["before-update"]


def run_ha(lab):
    with lab.world.cluster.edit() as state:
        return ha_rounds.run_round(state, true_time())


def resize_pool(lab, gibibytes):
    with lab.world.cluster.edit() as state:
        contents.storage_of(state, DISK).size = int(gibibytes * GIB)


async def gaps_of(lab, node):
    forecast = await lab.world.call("POST", "/api/recovery/check", {"host": node})
    return [gap["name"] for gap in forecast["gaps"]]


async def test_ha_fails_back_only_when_the_new_replica_is_complete(tmp_path):
    async with replicated(tmp_path) as lab:
        prefer_home(lab)
        await lab.die()
        await lab.keep()
        with patch.object(transfers, "replicate", return_value="it is still copying"):
            await lab.world.power_on_node(lab.machine)
            assert run_ha(lab) == {}
            await lab.until_unfinished("first run has not completed")
            await lab.world.restart_killed()
            assert ha_state(lab) == "ignored"
            assert "no current replica on pve3" in await lab.provd("status")
        lab.run_jobs()
        await lab.until_nothing_is_left()
        assert run_ha(lab) == {}
        assert lab.guest.node == "pve3"
        assert lab.targets == {"pve1": True, "pve2": True}
        assert volumes_on(lab, "pve2") == {DISK: "after the rescue"}
        [old] = volumes_on(lab, "pve3").keys() - {DISK}
        with lab.world.cluster.edit() as state:
            state.guests[0].config["scsi1"] = old
        await lab.world.call("POST", f"{HOST}/return/give-up", {"volumes": [old], "delete": True}, expect=409)
        with lab.world.cluster.edit() as state:
            del state.guests[0].config["scsi1"]
        lab.world.judge.data.accept_loss(100)
        await lab.provd("host volumes pve3 --give-up 100 --delete -y")
        assert volumes_on(lab, "pve3") == {DISK: "after the rescue"}


async def test_the_job_ends_a_failback_that_ha_repeats_in_vain(tmp_path):
    """HA manages the guest although its job is gone, as after a pause by 0.8.0."""
    async with replicated(tmp_path) as lab:
        prefer_home(lab)
        await lab.die()
        await lab.keep()
        await lab.world.stop()
        assert lab.type("ha-manager set vm:100 --state started") == 0
        await lab.world.power_on_node(lab.machine)
        assert "vm:100" in run_ha(lab)
        await lab.world.start()
        await lab.until_nothing_is_left()
        assert run_ha(lab) == {}
        assert sorted(volumes_on(lab, "pve3").values()) == ["after the rescue", "newest"]


async def test_ha_starts_no_stale_volume_while_provd_is_down(tmp_path):
    """pve1 has no replica, so provd has to move the guest from there."""
    async with replicated(tmp_path) as lab:
        assert lab.type("pvesr delete 100-0") == 0
        lab.add_to_ha()
        await lab.die()
        with lab.world.cluster.edit() as state:
            state.ha_rules.append(HaRule(rule="home", resources=["vm:100"], nodes=["pve3:2", "pve1"]))
            ha.recover(state, "pve3")
        await lab.rescue()
        assert lab.guest.status == "running"
        await lab.world.kill()
        await lab.world.power_on_node(lab.machine)
        await lab.world.node_down("pve2")
        with lab.world.cluster.edit() as state:
            ha.recover(state, "pve2")
        assert lab.guest.node == "pve2"
        await lab.world.node_up("pve2")
        lab.type("qm stop 100")
        await lab.world.start()
        await lab.until_nothing_is_left()
        assert lab.targets == {"pve3": True}
        assert ha_state(lab) == "started"


async def test_no_job_goes_before_ha_ignores_its_guest(tmp_path):
    async with replicated(tmp_path) as lab:
        lab.add_to_ha()
        await lab.die()
        lab.take_over("pve2")
        first, second = (lab.world.nodes[name].root for name in ("pve1", "pve2"))
        with faulty(first, "ha-manager", "set*", "exit 1"), faulty(second, "ha-manager", "set*", "exit 1"):
            await lab.provd("host rescue pve3 -y --wait", status=1)
            assert lab.targets == {"pve1": True, "pve3": True}
        await lab.until_targets(pve1=True)
        assert ha_state(lab) == "ignored"


async def test_a_rescue_that_waits_for_ha_keeps_the_old_data_even_if_its_first_attempt_is_lost(tmp_path):
    async with replicated(tmp_path) as lab:
        lab.add_to_ha()
        await lab.die()
        with patch.object(GuestActions, "keep_old_data"):
            await lab.provd("host rescue pve3 --old-system-is-off -y")
            lab.take_over("pve2")
            operation = partial(lab.world.call, "GET", "/api/operations/1")
            ended = await lab.world.when(operation, lambda found: found["outcome"])
        assert ended["outcome"] == "done"
        assert lab.targets == {"pve1": True}
        assert ha_state(lab) == "ignored"


async def test_ha_also_ignores_a_guest_that_stays_off_and_gets_its_state_back(tmp_path):
    async with replicated(tmp_path) as lab:
        with lab.world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3", state="disabled"))
            state.guests[0].status = "stopped"
            del state.guests[0].config["onboot"]
        await lab.provd("cluster check")
        await lab.die()
        await lab.rescue()
        assert ha_state(lab) == "ignored"
        await lab.world.power_on_node(lab.machine)
        await lab.until_nothing_is_left()
        assert ha_state(lab) == "disabled"


async def test_a_guest_that_ha_has_moved_while_it_was_off_is_not_started(tmp_path):
    async with replicated(tmp_path) as lab:
        with lab.world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3", state="request_stop"))
            state.guests[0].status = "stopped"
            del state.guests[0].config["onboot"]
        await lab.provd("cluster check")
        await lab.die()
        await lab.keep()
        assert ha_state(lab) == "ignored"
        await lab.world.power_on_node(lab.machine)
        await lab.until_nothing_is_left()
        assert ha_state(lab) == "stopped"


async def test_an_order_to_keep_old_data_fails_if_the_guest_is_back_on_its_node(tmp_path):
    async with replicated(tmp_path) as lab:
        order = {"guests": [], "keep_old_data": [100]}
        ended = await lab.world.until_over(await lab.world.call("POST", f"{HOST}/guests", order, expect=202))
        assert re.search(r"has not kept the old data of (guest|VM|CT) 100\b", ended["cause"])


async def test_a_second_replica_stays_in_use_although_it_is_newer(tmp_path):
    async with replicated(tmp_path) as lab:
        lab.add_to_ha()
        await lab.die()
        await lab.keep("pve1")
        assert lab.targets == {"pve2": True}
        await lab.world.power_on_node(lab.machine)
        await lab.until_nothing_is_left()
        assert list(volumes_on(lab, "pve2")) == [DISK]


async def test_all_guests_together_leave_the_reserve_of_a_pool_free(tmp_path):
    async with replicated(tmp_path) as lab:
        resize_pool(lab, 5)
        with lab.world.cluster.edit() as state:
            for vmid in (101, 102):
                disk = f"tank:vm-{vmid}-disk-0,size=1G"
                state.guests.append(Guest(vmid=vmid, node="pve3", config={"scsi0": disk}))
                state.replication.append(
                    ReplicationJob(id=f"{vmid}-0", guest=vmid, source="pve3", target="pve2")
                )
        with lab.world.cluster.edit() as state:
            replication.run_jobs(state, true_time())
            for vmid in (101, 102):
                contents.write(state, "pve3", f"tank:vm-{vmid}-disk-0", "newest")
        await lab.die()
        assert "3 GiB more in tank on pve3" in str(
            await lab.world.call("POST", f"{HOST}/rescue?dry_run=true", {})
        )
        await lab.rescue()
        with patch.object(transfers, "replicate", return_value="it is still copying"):
            await lab.world.power_on_node(lab.machine)
            await lab.until_unfinished("(other replicas still need 1 GiB.*){2}")
        with lab.world.cluster.edit() as state:
            assert replication.run_jobs(state, true_time()) == {}
        await lab.provd("host return pve3 -y --wait", status=1)
        state = lab.world.cluster.read()
        assert space.free(state, "pve3", contents.storage_of(state, DISK)) == GIB


@pytest.mark.parametrize("source", ["replica", "backup"])
async def test_without_room_the_owner_is_told_and_the_advice_brings_the_replica_back(tmp_path, source):
    async with replicated(tmp_path) as lab:
        assert lab.type("pvesr delete 100-0") == 0
        if source == "backup":
            assert lab.type("vzdump 100 --storage nas --compress zstd") == 0
        await lab.die()
        await lab.provd("host rescue pve3 --target 100=pve2 --old-system-is-off -y --wait")
        lab.write("after the rescue")
        with lab.world.cluster.edit() as state:
            contents.storage_of(state, DISK).free["pve3"] = GIB // 2
        await lab.world.power_on_node(lab.machine)
        advice = await lab.until_unfinished("`provd (host volumes pve3 --give-up .*?)`")
        assert (DISK in volumes_on(lab, "pve3")) == (source == "replica")
        assert "no room for a new one on pve3" in str(await lab.world.call("GET", "/api/health"))
        assert "no replica" in await gaps_of(lab, "pve2")
        if source == "replica":
            await lab.provd(f"{advice[1]} --delete -y", status=1)
        lab.world.judge.data.accept_loss(100)
        await lab.provd(f"{advice[1]} -y")
        await lab.until_nothing_is_left()
        assert list(volumes_on(lab, "pve3").values()) == ["after the rescue"]
        assert "no replica" not in await gaps_of(lab, "pve2")


@pytest.mark.parametrize("when", ["in the rescue", "after HA", "after keeping it"])
async def test_discarded_old_data_costs_neither_a_job_nor_ha_and_holds_for_one_outage(tmp_path, when):
    async with replicated(tmp_path) as lab:
        if when != "in the rescue":
            lab.add_to_ha()
        await lab.die()
        lab.world.judge.data.accept_loss(100)
        if when == "after HA":
            lab.take_over("pve2")
        if when == "after keeping it":
            await lab.keep()
            advice = await lab.until_unfinished("`provd (host volumes .*?)`")
            await lab.provd(f"{advice[1]} -y")
            await lab.until_nothing_is_left()
        else:
            await lab.provd("host rescue pve3 --discard-old-data --old-system-is-off -y --wait")
        await lab.rescue()
        assert lab.targets == {"pve1": True, "pve3": True}
        assert when == "in the rescue" or ha_state(lab) == "started"
        await lab.world.power_on_node(lab.machine)
        lab.run_jobs()
        assert volumes_on(lab, "pve3") == {DISK: "after the rescue"}
        await lab.world.when(partial(discards, lab), lambda rows: not rows)


async def test_discarded_old_data_can_be_kept_until_the_node_is_back(tmp_path):
    async with replicated(tmp_path) as lab:
        await lab.world.call("POST", "/api/cluster")
        await lab.die()
        await lab.provd("host rescue pve3 --discard-old-data --old-system-is-off -y --wait")
        lab.write("after the rescue")
        command = "host rescue pve3 --keep-old-data"
        await lab.world.when(
            partial(lab.world.call, "GET", "/api/health"), lambda found: command in str(found)
        )
        answer = await lab.world.call("POST", f"{HOST}/recovery/check", {})
        assert answer["step"] == "replace"
        assert answer["message"] in (await lab.world.client.get("/hosts/1")).text
        await lab.provd(f"{command} -y --wait")
        await lab.world.power_on_node(lab.machine)
        await lab.until_nothing_is_left()
        assert sorted(volumes_on(lab, "pve3").values()) == ["after the rescue", "newest"]


async def test_ha_gets_a_restored_guest_back_if_its_node_never_returns(tmp_path):
    async with replicated(tmp_path) as lab:
        assert lab.type("vzdump 100 --storage nas --compress zstd") == 0
        with lab.world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3", state="disabled"))
        await lab.die()
        await lab.rescue()
        lab.world.expected_violations = ["I5"]  # The job to pve3 goes with that node.
        for command, options in (("volumes", "-y"), ("remove", "-y --wait")):
            advice = await lab.until_unfinished(f"`provd (host {command} .*?)`")
            await lab.provd(f"{advice[1]} {options}")
        with trio.fail_after(lab.world.time_limit):
            while lab.world.rows("SELECT 1 FROM paused_replication"):
                await wait_for_change(0.2)
        assert ha_state(lab) == "started"


async def discards(lab):
    await trio.lowlevel.checkpoint()
    return lab.world.rows("SELECT * FROM discarded_old_data")


async def test_the_commands_before_a_disconnect_bring_the_job_and_ha_back_and_provd_accepts_that(tmp_path):
    async with replicated(tmp_path) as lab:
        lab.add_to_ha()
        await lab.die()
        await lab.keep()
        changes = (await lab.world.call("GET", "/api/cluster/connection/unfinished"))["changes"]
        for command in re.findall("`(.*?)`", " ".join(changes)):
            assert lab.type(command) == 0
        await lab.world.restart_killed()
        await lab.until_unfinished("is back")
        assert lab.targets == {"pve1": True, "pve3": True}
        assert ha_state(lab) == "started"
