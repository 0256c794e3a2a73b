"""What a failed or cancelled restart leaves behind does no harm later."""

import pytest
import trio

from deploy.lab.cluster import services
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.state import Guest, HaResource
from deploy.lab.machine import packages
from deploy.lab.machine.machine import Phase
from provd.cluster.drain.migrate import GuestMigration
from provd.domain.activity import Event
from provd.domain.errors import ClusterFailed
from provd.updates.steps import reboot
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.faulty_programs import faulty
from scenarios.steps.faults import install
from scenarios.updates.small_clusters import SHUT_DOWN, cluster_of, moments, run, running, with_gpu
from scenarios.updates.update_results import places, result_of
from support.daemon.long_waits import skipping_waits
from support.daemon.world import patch_daemons
from support.timeouts import TIMEOUT


def hook(directory, patch):
    """While the file `hold` exists, a restart waits behind the gate."""
    install(directory, patch)

    async def arm(context, real=reboot._arm):
        if (directory / "hold").exists():
            await context.report(Event.UPDATE_NOTE, "held")
        while (directory / "hold").exists():
            await trio.sleep(0.05)
        await real(context)

    async def refuse(*_):
        raise ClusterFailed("vm:100 cannot run there")

    patch.setattr(reboot, "_arm", arm)
    if (directory / "unfit").exists():
        patch.setattr(GuestMigration, "require_fit_for_ha", refuse)


def hooked(monkeypatch, directory):
    directory.mkdir()
    patch_daemons(monkeypatch, hook, directory)
    return directory


async def test_a_repair_arms_ha_only_after_the_restart_of_the_other_node(tmp_path, monkeypatch):
    faults = hooked(monkeypatch, tmp_path / "faults")
    async with cluster_of(tmp_path / "lab", 2, 3) as (world, _, [two, three]):
        with world.cluster.edit() as state:
            state.guests.append(with_gpu(100, "pve2"))
            state.ha_resources.append(HaResource(sid="vm:100", node="pve2"))
        (faults / "wait_for_boot").write_text("fail after")
        await run(world, f"/api/hosts/{two['id']}/restart", SHUT_DOWN, outcome="failed")
        assert world.cluster.read().ha_disarmed
        (faults / "hold").touch()
        restart = await world.call("POST", f"/api/hosts/{three['id']}/restart", SHUT_DOWN, expect=202)
        await world.reported(restart, Event.UPDATE_NOTE, "held")
        repair = await world.call("POST", f"/api/hosts/{two['id']}/repair", expect=202)
        await world.reported(repair, Event.OPERATION_WAITS, "waiting to change the cluster")
        (faults / "hold").unlink()
        assert [(await world.until_over(operation))["outcome"] for operation in (restart, repair)] == [
            "done",
            "done",
        ]
        assert not any(moment.watched for moment in moments(world) if not moment.quorate)
        assert not world.cluster.read().ha_disarmed


async def test_a_guest_that_the_owner_has_shut_down_since_stays_off(tmp_path, monkeypatch):
    faults = hooked(monkeypatch, tmp_path / "faults")
    async with cluster_with(tmp_path / "lab", 3, nodes=2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.guests += [with_gpu(vmid, "pve3") for vmid in (100, 101, 102)]
            state.ha_resources += [HaResource(sid=f"vm:{vmid}", node="pve3") for vmid in (101, 102)]
        (faults / "check_kernel").write_text("fail before")
        await run(world, f"/api/hosts/{host['id']}/restart", SHUT_DOWN, outcome="failed")
        with trio.fail_after(TIMEOUT):
            await machine.wait_phase(Phase.IDLE)
        assert running(world) == {100, 101, 102}
        with world.cluster.edit() as state:
            state.guests[0].status = state.guests[1].status = "stopped"
        await run(world, f"/api/hosts/{host['id']}/repair")
        assert running(world) == {102}
        assert [resource.state for resource in world.cluster.read().ha_resources] == ["stopped", "started"]


async def test_a_node_that_cannot_run_its_services_stays_in_maintenance(tmp_path, monkeypatch):
    (hooked(monkeypatch, tmp_path / "faults") / "unfit").touch()
    async with cluster_with(tmp_path / "lab", 3, nodes=2) as (world, _, [host]):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3"))
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        over = await run(world, f"/api/hosts/{host['id']}/restart", outcome="failed")
        assert "stays in HA maintenance" in over["cause"]
        assert world.cluster.read().ha_maintenance == ["pve3"]
        assert ("end_maintenance",) in world.rows("SELECT step FROM leftovers")


@pytest.mark.simulated
async def test_a_repair_returns_no_guest_to_a_node_that_its_update_has_broken(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        world.time_limit = 900
        path = f"/api/hosts/{host['id']}"
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3"))
        changes = [("proxmox-kernel-7.0.99-1-pve-signed", "", "7.0.99-1"), ("broken-tool", "1", "2")]
        packages.offer_updates(machine.root, changes)
        await run(world, f"{path}/update", outcome="failed")

        services.stop(Machine(machine.root), "pvedaemon")
        async with skipping_waits(world):
            assert "pvedaemon" in (await run(world, f"{path}/repair", outcome="failed"))["cause"]
        services.start(Machine(machine.root), "pvedaemon")
        with faulty(machine.root, "dpkg", "--audit", "echo ' broken-tool  a tool'; exit"):
            assert "broken-tool" in (await run(world, f"{path}/repair", outcome="failed"))["cause"]
        assert world.cluster.read().guests[0].node != "pve3"

        await run(world, f"{path}/repair")
        assert world.cluster.read().guests[0].node == "pve3"


async def test_a_guest_that_a_second_attempt_returns_live_was_not_interrupted(tmp_path, monkeypatch):
    faults = hooked(monkeypatch, tmp_path / "faults")
    async with cluster_with(tmp_path / "lab", 3, nodes=2) as (world, _, _):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3"))
        (faults / "wait_for_boot").write_text("fail after")
        await run(world, "/api/hosts/1/restart", {"restart_guests": True}, outcome="failed")
        assert places(world) != {100: "pve3"}
        (faults / "wait_for_boot").unlink(missing_ok=True)
        second = await world.call("POST", "/api/hosts/1/restart", {"restart_guests": True}, expect=202)
        assert (await world.until_over(second))["outcome"] == "done"
        assert [guest["interruption"] for guest in (await result_of(world, second))["guests"]] == ["migrated"]
