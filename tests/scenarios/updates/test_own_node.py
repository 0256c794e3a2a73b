"""The update of the node that provd runs on: directly, in a container, or in a virtual machine."""

import shutil
from functools import partial

import pytest
import trio

from deploy.lab.cluster.state import Guest
from deploy.lab.machine.boot.firmware import DISK
from deploy.lab.machine.machine import Phase
from deploy.lab.machine.packages import KERNEL, NEW_KERNEL, offer_updates, running_kernel
from provd.store import run_marker
from provd.system import own_machine
from scenarios.cluster.clusters import cluster_with
from scenarios.steps.faults import install
from scenarios.updates.small_clusters import SHUT_DOWN, dry_run, running, with_gpu
from scenarios.updates.update_results import places
from support.daemon.world import patch_daemons
from support.timeouts import TIMEOUT

GUEST_MAC = "BC:24:11:00:00:77"
NODE_MAC = "02:00:00:00:01:03"


def live_in(directory, patch):
    patch.setattr(own_machine, "SYS_NET", directory / "net")
    patch.setattr(run_marker, "CONTAINER", directory / "container")
    install(directory, patch)


def place_provd(directory, monkeypatch, mac, *, container=False):
    (directory / "net/eth0").mkdir(parents=True)
    (directory / "net/eth0/address").write_text(mac)
    if container:
        (directory / "container").write_text("lxc")
    patch_daemons(monkeypatch, live_in, directory)


async def end_provd_in(world, directory, step, path, body):
    """Start the update. provd's machine shuts down when `step` has acted, before provd has recorded that."""
    (directory / step).write_text("stop after")
    operation = await world.call("POST", path, body, expect=202)
    with trio.fail_after(TIMEOUT):
        while (directory / step).exists():
            await trio.sleep(0.05)
    await world.stop()
    shutil.rmtree(world.lab.directory / "run")
    return operation


async def finish(world, operation, *, needs_operator):
    await world.start()
    if needs_operator:
        await world.when(partial(world.operation, operation), lambda now: now["paused"])
        await world.call("POST", f"/api/operations/{operation['id']}/resume")
    over = await world.until_over(operation)
    assert over["outcome"] == "done", await world.messages(over)
    assert over["detail"] == "", await world.messages(over)
    assert world.rows("SELECT * FROM leftovers") == []


@pytest.mark.parametrize("where", ["member", "qemu", "lxc"])
async def test_the_node_comes_back_with_its_guests_while_provd_is_off(tmp_path, monkeypatch, where):
    own = tmp_path / "own"
    place_provd(own, monkeypatch, NODE_MAC if where == "member" else GUEST_MAC, container=where == "lxc")
    async with cluster_with(tmp_path / "lab", 3, nodes=2) as (world, [machine], [host]):
        held = {"dev0": "/dev/ttyUSB0"} if where == "lxc" else {"hostpci0": "0000:02:00.0"}
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve3"), with_gpu(101, "pve3", name="opnsense")]
            if where != "member":
                state.guests.append(Guest(vmid=102, node="pve3", type=where, mac=GUEST_MAC, config=held))
        before = places(world)
        boots = machine.boots
        path = f"/api/hosts/{host['id']}/update"
        offer_updates(machine.root, KERNEL)
        _, problems = await dry_run(world, path, SHUT_DOWN)
        assert {name: problem["result"] for name, problem in problems.items()} == {
            "provd": "warning",
            "way to provd": "warning",
        }

        machine.boot_order.put_first(DISK)  # Real firmware gets there when nobody answers.
        operation = await end_provd_in(world, own, "restart_member", path, SHUT_DOWN)
        with trio.fail_after(TIMEOUT):
            while machine.boots == boots:
                await trio.sleep(0.05)
            await machine.wait_phase(Phase.IDLE)
        assert running_kernel(machine.root) == NEW_KERNEL
        assert running(world) == set(before)
        await finish(world, operation, needs_operator=where != "lxc")
        assert places(world) == before
        assert machine.boots == boots + 1


@pytest.mark.parametrize("kind", ["qemu", "lxc"])
async def test_the_guest_of_provd_moves_away_and_back(tmp_path, monkeypatch, kind):
    """A container restarts to move, and provd with it."""
    own = tmp_path / "own"
    place_provd(own, monkeypatch, GUEST_MAC, container=kind == "lxc")
    async with cluster_with(tmp_path / "lab", 3, nodes=2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3", type=kind, mac=GUEST_MAC))
        offer_updates(machine.root, KERNEL)
        path = f"/api/hosts/{host['id']}/update"
        body = {"restart_guests": True}
        report, problems = await dry_run(world, path, body)
        assert problems == {}
        assert [check["result"] for check in report["checks"] if check["name"] == "provd"] == ["ok"]
        if kind == "lxc":
            operation = await end_provd_in(world, own, "move_guests", path, body)
            await finish(world, operation, needs_operator=False)
        else:
            over = await world.until_over(await world.call("POST", path, body, expect=202))
            assert over["outcome"] == "done"
        assert places(world) == {100: "pve3"}
        assert running(world) == {100}
        assert running_kernel(machine.root) == NEW_KERNEL
        assert not any(moment.down for moment in world.cluster.history()[world.begun :])
