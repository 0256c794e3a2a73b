"""Nothing touches the copy that provd has set aside, until the owner gives it up."""

import re
import shlex
from functools import partial

from deploy.lab.cluster.programs import main as run_program
from deploy.lab.cluster.state import HaResource, HaRule, Task
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.data_disks import Kind, read_data, write_data
from deploy.lab.machine.packages import KERNEL, offer_updates
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with
from scenarios.rebuild.disk_setups import select
from scenarios.recovery.faulty_programs import held
from scenarios.recovery.guest_tasks import actions, add_guests, guest, order
from scenarios.replace.lost_nodes import install
from scenarios.updates.small_clusters import SHUT_DOWN, dry_run, run
from support.daemon.command import provd

THREE = "/api/hosts/1"
TWO = "/api/hosts/2"
DISK = "pool:vm-103-disk-0"


def only_103(world):
    add_guests(world.cluster)
    with world.cluster.edit() as state:
        state.guests = [state.guests[3]]
        state.replication = [state.replication[1]]
        state.guests[0].lost = []


def write(world, node, data):
    with world.cluster.edit() as state:
        contents.write(state, node, DISK, data)


def data_on(world, node):
    return contents.read(world.cluster.read(), node, DISK)


def discard(world, machine, advice):
    world.judge.data.accept_loss(103)
    program, *words = shlex.split(re.search(r"`(pvesr .*?)`", advice)[1])
    assert run_program(machine.root, program, *words) == 0


async def test_the_newer_data_of_a_node_that_was_dead_outlives_each_operation(tmp_path):
    async with cluster_with(tmp_path, 3, 2, nodes=1) as (world, [three, _], _):
        only_103(world)
        write(world, "pve3", "newer")
        await world.call("POST", f"{THREE}/snapshots")
        await world.power_off(three)
        await actions(world)
        assert (await order(world, 103, "replica"))["outcome"] == "done"
        _, checks = await dry_run(world, f"{THREE}/replace", {"old_system_is_off": True})
        assert "set aside" not in checks
        old_disk = {"old_system_is_off": True, "disks": [three.hardware.disks[0].serial]}
        for method, path, body in (
            ("POST", "/replace", old_disk | {"force": ["disks", "set aside"]}),
            ("POST", "/rebuild", {"force": "pve3"}),
            ("DELETE", "?cluster=remove&wipe=pve3", None),
        ):
            refusal = await world.call(method, THREE + path, body, expect=409)
            assert "the volumes of VM 103 (guest103) on pve3" in refusal["detail"]

        await world.power_on_node(three)
        await world.when(
            partial(world.call, "GET", f"{THREE}/leftovers"), lambda found: not found["leftovers"]
        )
        await run(world, f"{TWO}/maintenance")
        assert guest(world, 103).node == "pve3"
        assert data_on(world, "pve3") == f"data of {DISK}"
        assert "newer" in [volume.data for volume in world.cluster.read().volumes.values()]


async def test_the_replica_of_a_job_that_the_owner_has_disabled_outlives_each_operation(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [three], _):
        only_103(world)
        write(world, "pve2", "kept")
        with world.cluster.edit() as state:
            state.guests[0].status = "running"
            state.replication[0].disable = True
        offer_updates(three.root, KERNEL)
        refusal = await world.call("POST", f"{THREE}/update", {}, expect=409)
        with world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:103", node="pve3"))
        forced = await world.call("POST", f"{THREE}/rebuild", {"force": "pve3", "drain": True}, expect=409)
        assert "if HA migrated the guest there" in forced["detail"]
        await run(world, f"{THREE}/update", SHUT_DOWN)
        assert data_on(world, "pve2") == "kept"
        assert guest(world, 103).status == "running"

        with world.cluster.edit() as state:
            state.ha_resources.clear()
        discard(world, three, refusal["detail"])
        await run(world, f"{THREE}/maintenance")
        assert guest(world, 103).node == "pve2"
        assert data_on(world, "pve2") == f"data of {DISK}"


async def test_ha_does_not_move_a_guest_along_a_job_that_is_disabled_after_the_checks(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=1) as (world, [three], _):
        only_103(world)
        with world.cluster.edit() as state:
            state.guests[0].status = "running"
            state.replication[0].target = "pve1"
            state.guests[0].replicas = {"pve1": state.guests[0].replicas["pve2"]}
            state.ha_resources.append(HaResource(sid="vm:103", node="pve3"))
            state.tasks.append(Task(node="pve3"))
        operation = await world.call("POST", f"{THREE}/maintenance", {}, expect=202)
        await world.reported(operation, Event.OPERATION_WAITS, "vzdump")
        write(world, "pve1", "kept")
        with world.cluster.edit() as state:
            state.replication[0].disable = True
            state.tasks = []
        over = await world.until_over(operation)
        assert over["outcome"] == "failed"
        assert data_on(world, "pve1") == "kept"

        discard(world, three, " ".join(over["advice"]))
        async with held(
            [world.cluster.machine_root("pve1")], "ha-manager", "*node-maintenance?enable*"
        ) as reached:
            operation = await world.call("POST", f"{THREE}/maintenance", {}, expect=202)
            await reached()
            with world.cluster.edit() as state:  # So provd finds it disabled, and never enables it.
                state.replication[0].disable = True
        assert (await world.until_over(operation))["outcome"] == "done"
        write(world, "pve3", "kept")
        over = await world.until_over(await world.call("DELETE", f"{THREE}/maintenance", expect=202))
        assert over["outcome"] == "failed"
        assert world.cluster.read().ha_maintenance == ["pve3"]
        assert guest(world, 103).node == "pve1"
        assert data_on(world, "pve3") == "kept"
        discard(world, three, over["detail"])
        await world.until_over(await world.call("DELETE", f"{THREE}/maintenance", expect=202))
        assert guest(world, 103).node == "pve3"


def prefer_pve3(world, state, *, failback):
    with world.cluster.edit() as cluster:
        node = cluster.guests[0].node
        cluster.ha_resources = [HaResource(sid="vm:103", node=node, state=state, failback=failback)]
        cluster.ha_rules = [HaRule(rule="home", nodes=["pve3:2", "pve2:1"], resources=["vm:103"])]


async def test_ha_may_prefer_the_dead_node_because_no_job_points_there(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [three], [host]):
        only_103(world)
        await world.call("POST", f"{THREE}/snapshots")
        await world.power_off(three)
        three.replace_disk("nvme0n1", serial="NEWDISK1")
        prefer_pve3(world, "disabled", failback=True)
        await actions(world)
        assert (await order(world, 103, "replica"))["outcome"] == "done"
        assert guest(world, 103).status == "running"
        assert world.cluster.read().replication == []
        operation = await world.call("POST", f"{THREE}/replace", {"old_system_is_off": True}, expect=202)
        assert (await install(world, host, three, operation))["outcome"] == "done"
        assert [(job.target, job.disable) for job in world.cluster.read().replication] == [("pve3", False)]


async def test_an_answer_about_disks_does_not_erase_a_pool_that_may_have_the_copy(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [three], [host]):
        only_103(world)
        await world.call("POST", f"{THREE}/snapshots")
        await world.power_off(three)
        three.replace_disk("nvme0n1", serial="USEDDISK")
        data = write_data(three, "nvme0n1", Kind.ZFS, "tank")
        await actions(world)
        assert (await order(world, 103, "replica"))["outcome"] == "done"
        operation = await world.call("POST", f"{THREE}/replace", {"old_system_is_off": True}, expect=202)
        await world.until(host, "pxe_ready")
        world.power_on(three)
        await world.reported(operation, Event.DISKS_UNDECIDED)
        refusal = await select(world, operation, "USEDDISK", expect=409)
        assert read_data(three, "nvme0n1") == data

        for command in re.findall(r"`provd (.*?)`", refusal["detail"]):
            confirmed = ["--yes"] if "--give-up" in command else []
            done = await provd(*shlex.split(command), *confirmed, config=world.lab.configuration)
            assert done.status == 0, done
        await select(world, operation, "USEDDISK")
        assert (await world.until_over(operation))["outcome"] == "done"
