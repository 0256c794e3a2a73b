"""Rolling updates and maintenance: no guest stops, quorum holds, and dpkg is never interrupted."""

from functools import partial

import pytest

from deploy.lab.cluster.state import Guest, HaResource
from deploy.lab.machine import packages
from deploy.lab.machine.packages import (
    FIRST_KERNEL,
    KERNEL,
    NEW_KERNEL,
    OFFER,
    TOOLS,
    offer_updates,
    running_kernel,
)
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with, never_below_quorum
from scenarios.cluster.rollouts import ROLLOUT, until
from scenarios.updates.update_results import UPDATE, blockers, calls, places, result_of, returned
from support.daemon.long_waits import skipping_waits


async def operation_of(world, host):
    found = await world.when(partial(world.host, host), lambda now: now["operation_id"])
    return {"id": found["operation_id"]}


@pytest.mark.real
async def test_a_cluster_is_updated_one_node_at_a_time(tmp_path):
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, [two, three], hosts):
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=vmid, node="pve2") for vmid in (100, 101)]
            state.guests += [Guest(vmid=102, node="pve2", status="stopped"), Guest(vmid=103, node="pve3")]
            state.ha_resources.append(HaResource(sid="vm:100", node="pve2"))
        before = places(world)
        boots = [two.boots, three.boots]
        offer_updates(two.root, [*TOOLS, *KERNEL])
        offer_updates(three.root, [("proxmox-ve", "9.1.0", "")])
        assert await blockers(world, UPDATE) == ["packages"]
        packages.lose_subscription(three.root)
        listed = (await world.call("POST", "/api/cluster/updates"))["hosts"]
        assert [(pending["summary"], pending["restart_due"]) for pending in listed] == [
            ("4 updates", False),
            ("1 update", False),
        ]
        assert "401" in listed[1]["problem"]

        offer_updates(three.root, TOOLS)
        for machine in (two, three):
            (machine.root / OFFER / "hold").touch()
        await world.call("POST", UPDATE, {}, expect=202)
        first = await operation_of(world, hosts[0])
        await world.reported(first, Event.UPDATE_OUTPUT, "Unpacking libssl3t64")
        await world.kill()
        (two.root / OFFER / "hold").unlink()
        await world.start()

        # A cancellation pauses the rest, and apt runs on.
        second = await operation_of(world, hosts[1])
        await world.reported(second, Event.UPDATE_OUTPUT, "Unpacking libssl3t64")
        await world.call("POST", f"/api/operations/{second['id']}/cancel")
        assert (await until(world, "paused"))["paused"] == "the update of pve3 was cancelled"
        assert (three.root / "run/dpkg-runs").exists()
        assert (await result_of(world, second))["partial"]
        await world.call("POST", f"{ROLLOUT}/resume")
        await world.reported(await operation_of(world, hosts[1]), Event.OPERATION_WAITS, "apt is busy")
        (three.root / OFFER / "hold").unlink()
        assert [host["state"] for host in (await until(world, "ended_at"))["hosts"]] == ["done", "done"]

        [run] = (await world.call("GET", "/api/cluster/updates/history"))["runs"]
        assert [attempt["summary"] for attempt in run["attempts"]] == [
            f"3 packages updated, 1 installed; rebooted, kernel {FIRST_KERNEL} → {NEW_KERNEL}; "
            "2 guests migrated live",
            "cancelled; 2 packages updated; no reboot; no guest interrupted",
            "no package changed; no reboot; no guest interrupted",
        ]
        assert run["state"] == "done"
        assert world.rows("SELECT count(looks) FROM update_results") == [(0,)]

        said = await world.messages(first)
        assert [line for line in said if line.startswith("Setting up")] == [
            f"Setting up {name.removesuffix('-signed')} ..." for name, _, _ in (*TOOLS, *KERNEL)
        ]
        assert [line.split()[2] for line in said if line.startswith("migrating")] == ["101", "101"]
        assert [len(calls(machine, "--force-confold dist-upgrade")) for machine in (two, three)] == [1, 1]
        assert two.boots == boots[0] + 1
        assert three.boots == boots[1]
        assert running_kernel(two.root) == NEW_KERNEL
        listed = (await world.call("GET", "/api/cluster/updates"))["hosts"]
        assert {(pending["summary"], pending["restart_due"]) for pending in listed} == {("Up to date", False)}
        assert places(world) == before
        assert never_below_quorum(world)
        assert not any(moment.down for moment in world.cluster.history()[world.begun :])
        assert world.rows("SELECT * FROM leftovers") == []


@pytest.mark.simulated
async def test_a_node_that_does_not_come_back_pauses_the_rest(tmp_path):
    """Before that, a restart that would cost the quorum is refused."""
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, [two, three], [host, _]):
        world.time_limit = 3600
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve2"), Guest(vmid=101, node="pve2")]
            state.ha_resources.append(HaResource(sid="vm:100", node="pve2"))
        for machine in (two, three):
            offer_updates(machine.root, KERNEL)
        path = f"/api/hosts/{host['id']}"
        await world.power_off(three)
        assert await blockers(world, f"{path}/update") == ["quorum"]
        installed = await world.call("POST", f"{path}/update", {"restart_hosts": False}, expect=202)
        assert (await world.until_over(installed))["outcome"] == "done"
        assert (await world.call("GET", f"{path}/updates"))["restart_due"]
        await world.power_on_node(three)

        reboot = two.root / "usr/local/bin/reboot"
        reboot.write_text(reboot.read_text().replace("what=reboot", "what=poweroff"))
        await world.call("POST", UPDATE, {}, expect=202)
        async with skipping_waits(world):
            paused = await until(world, "paused")
        assert [host["state"] for host in paused["hosts"]] == ["failed", "waiting"]
        failed = await world.operation({"id": paused["hosts"][0]["operation_id"]})
        assert "pve2 did not come back" in failed["cause"]
        result = await result_of(world, failed)
        assert result["packages"] == []
        assert result["restarted"] is None
        assert result["partial"] is True
        assert ("end_maintenance",) in world.rows("SELECT step FROM leftovers")
        assert not calls(three, "--force-confold")

        await world.power_on_node(two)
        await world.call("DELETE", f"{ROLLOUT}/hosts/{paused['hosts'][1]['host_id']}", expect=204)
        await world.call("POST", f"{ROLLOUT}/resume")
        await until(world, "ended_at")
        await returned(world, {100: "pve2", 101: "pve2"})
        assert (await result_of(world, failed))["new_kernel"] == NEW_KERNEL
        assert never_below_quorum(world)


async def test_a_node_in_maintenance_takes_no_guests_and_counts_as_off(tmp_path):
    """Without an HA service, the cluster itself does not know about the maintenance."""
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, [two, three], hosts):
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve2"), Guest(vmid=101, node="pve2", status="stopped")]
        before = places(world)
        own, other = (f"/api/hosts/{host['id']}" for host in hosts)

        async def run(method, path):
            over = await world.until_over(await world.call(method, path, expect=202))
            assert over["outcome"] == "done", await world.messages(over)
            assert over["detail"] == "", await world.messages(over)
            assert over["unfinished_steps"] == []  # What a maintenance changes is intended.

        await world.call("DELETE", f"{own}/maintenance", expect=409)
        await run("POST", f"{own}/maintenance")
        assert (await world.call("GET", own))["attention"] == "maintenance"
        assert "pve2" not in places(world).values()
        assert await blockers(world, f"{own}/maintenance") == ["maintenance"]
        offer_updates(three.root, KERNEL)
        assert await blockers(world, f"{other}/update") == ["quorum"]
        await run("POST", f"{other}/maintenance")
        assert set(places(world).values()) == {"pve1"}
        await run("DELETE", f"{other}/maintenance")

        offer_updates(two.root, KERNEL)
        await run("POST", f"{own}/update")
        assert running_kernel(two.root) == NEW_KERNEL
        assert (await world.call("GET", f"{own}/updates"))["maintenance"]
        assert "pve2" not in places(world).values()

        await world.power_off(two)
        await world.call("DELETE", f"{own}/maintenance", expect=409)
        await world.power_on_node(two)
        await run("DELETE", f"{own}/maintenance")
        assert places(world) == before
        assert world.rows("SELECT * FROM leftovers") == []
