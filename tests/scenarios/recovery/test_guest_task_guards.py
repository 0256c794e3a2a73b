"""A guest task looks again before it moves a guest, and does not trust a command that reports success."""

import pytest

from deploy.lab.cluster.state import HaResource
from deploy.lab.runtime import true_time
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.faulty_programs import faulty, held
from scenarios.recovery.guest_tasks import PATH, actions, add_guests, guest, order, replace_steps
from scenarios.updates.small_clusters import run
from support.daemon.long_waits import skipping_waits


async def begin_replica(world, vmid):
    body = {"guests": [{"vmid": vmid, "action": "replica"}], "old_system_is_off": True}
    return await world.call("POST", PATH, body, expect=202)


async def test_a_guest_stays_if_its_node_returns_just_before_the_move(tmp_path):
    async with replace_steps(tmp_path) as (world, machine, _):
        await actions(world)
        async with held([node.root for node in world.nodes.values()], "pvesr", "disable*") as disabling:
            operation = await begin_replica(world, 103)
            await disabling()
            await world.power_on_node(machine)
        assert "pve3 is online in the cluster" in (await world.until_over(operation))["cause"]
        assert (world.cluster.pve / "nodes/pve3/qemu-server/103.conf").exists()


async def test_a_node_that_is_busy_or_in_maintenance_takes_no_guest(tmp_path):
    async with cluster_with(tmp_path, 3, 2, nodes=1) as (world, [dead, target], _):
        await run(world, "/api/hosts/2/maintenance")
        add_guests(world.cluster)
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(dead)
        await actions(world)
        assert "pve2 is in maintenance" in (await order(world, 103, "replica"))["cause"]

        await world.until_over(await world.call("DELETE", "/api/hosts/2/maintenance", expect=202))
        with world.cluster.edit() as state:
            state.guests[2].node = "pve2"
        await world.power_off(target)
        await world.call("POST", "/api/hosts/2/guests/check")
        await world.power_on_node(target)
        await world.call("POST", "/api/hosts/2/guests/check")
        async with held([target.root], "pct", "restore*") as restoring:
            body = {"guests": [{"vmid": 102, "action": "restore"}]}
            await world.call("POST", "/api/hosts/2/guests", body, expect=202)
            await restoring()
            assert "pve2 is busy" in (await order(world, 103, "replica"))["cause"]
        assert guest(world, 103).node == "pve3"


async def test_a_move_counts_only_if_the_guest_is_complete_on_the_other_node(tmp_path):
    async with replace_steps(tmp_path) as (world, _, _):
        await actions(world)
        root = world.nodes["pve2"].root
        with faulty(root, "mv", "*/103.conf", "exit 0"):
            assert "not complete on pve2" in (await order(world, 103, "replica"))["cause"]

        async with held([root], "mv", "*/103.conf") as moving:
            operation = await begin_replica(world, 103)
            await moving()
            with world.cluster.edit() as state:
                state.guests[3].replicas = {"pve2": {}}
        assert "not complete on pve2" in (await world.until_over(operation))["cause"]
        assert guest(world, 103).status == "stopped"


@pytest.mark.simulated
async def test_a_restore_and_a_start_count_only_if_they_had_their_effect(tmp_path):
    async with replace_steps(tmp_path) as (world, machine, _):
        world.time_limit = 3600
        await actions(world)
        await world.power_on_node(machine)
        with world.cluster.edit() as state:
            state.storages[-1].backups["nas:backup/vzdump-qemu-103-2026_01_01-03_00_00.vma"] = true_time()
            state.replication.clear()  # HA would ignore a guest whose job is paused.
        await actions(world)
        file = '"$PROVD_ROOT/etc/pve/nodes/pve3/lxc/102.conf"'
        without_disks = f"cp {file}.restoring {file}; exit"
        freed = '"$real" "$@"; pvesm free local-lvm:vm-102-disk-0; exit'
        for script in (without_disks, freed):
            with faulty(machine.root, "pct", "restore*", script):
                assert "still missing after the restore" in (await order(world, 102, "restore"))["cause"]

        with faulty(machine.root, "qm", "start*", "exit 0"):
            assert "does not run after its start" in (await order(world, 103, "restore", start=True))["cause"]

        with world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:103", node="pve3", state="stopped"))
            next(guest for guest in state.guests if guest.vmid == 103).starts_on = ["pve1"]
        async with skipping_waits(world):
            assert "HA has not started it" in (await order(world, 103, "start"))["cause"]
        assert guest(world, 103).status == "stopped"
        assert 103 in {guest["vmid"] for guest in (await world.call("GET", PATH))["guests"]}
