"""A provd whose record of a rebuild is older than the cluster."""

import re
import shlex
from functools import partial
from shutil import copytree, rmtree

import pytest
import trio

from deploy.lab.cluster.programs import main as run_program
from deploy.lab.cluster.state import Guest
from deploy.lab.machine.root_directory import write_file
from provd.domain.lifecycle import State
from scenarios.cluster.connecting import connect, hosts_of
from scenarios.cluster.connecting import unconnected as unconnected
from scenarios.cluster.handmade_nodes import SNIPPET
from scenarios.cluster.rollouts import ROLLOUT
from scenarios.cluster.rollouts import until as until_rollout
from scenarios.self_backup.provd_backups import login, lose_provd, restore, turn_on, until
from scenarios.steps.faults import install
from support.daemon.command import provd
from support.daemon.world import open_world, patch_daemons
from support.timeouts import TIMEOUT

FIRST = {"id": 1}
RESUME = "/api/operations/1/resume"


@pytest.fixture(autouse=True)
def faults(tmp_path_factory, monkeypatch):
    directory = tmp_path_factory.mktemp("faults")
    patch_daemons(monkeypatch, install, directory)
    return directory


def stop_before(faults, step):
    order = faults / step
    write_file(order, "hang before")
    return order


async def reached(order):
    with trio.fail_after(TIMEOUT):
        while order.exists():
            await trio.sleep(0.05)


async def keep_state(world, name):
    await world.kill()
    return copytree(world.database.parent, world.lab.directory / name)


async def start_with(world, state):
    """As after the restore of provd's container."""
    rmtree(world.database.parent)
    rmtree(world.lab.directory / "run")
    copytree(state, world.database.parent)
    await world.start()
    await world.when(partial(world.operation, FIRST), lambda current: current["paused"])


async def refusal(world):
    return (await world.call("POST", RESUME, expect=409))["detail"]


async def follow(world, advice, *words):
    """Run the command of `advice` that has the first of `words`, with the others as options."""
    [command] = [text for text in re.findall("`provd (.*?)`", advice) if words[0] in text]
    done = await provd(*shlex.split(command), *words[1:], config=world.lab.configuration)
    assert done.status == 0, done


async def test_each_old_state_of_a_rebuild_is_compared_with_the_cluster(tmp_path, faults):
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        orders = [stop_before(faults, step) for step in ("snapshot", "release", "boot")]
        await world.start()
        machine = world.node_machine(3)
        write_file(machine.root / SNIPPET, "mine")
        host = await world.register_node(machine)
        path = f"/api/hosts/{host['id']}"
        await world.power_on_node(machine)
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=101, node="pve3"))
        await world.call("POST", f"{path}/snapshots")
        await world.call("POST", ROLLOUT, {"hosts": [host["id"]]}, expect=202)
        await reached(orders[0])
        early = await keep_state(world, "early")
        await world.start()
        await reached(orders[1])
        await world.kill()

        # The guest has moved since.
        await start_with(world, early)
        await world.call("POST", RESUME)
        assert world.rows("SELECT subject FROM holds WHERE kind = 'guest_away'") == [("101",)]
        await world.hold_at(machine, host, State.PXE_READY)
        await reached(orders[2])
        await world.power_off(machine)
        waiting = await keep_state(world, "waiting")
        world.release()

        # The node has gone down since.
        await start_with(world, early)
        await world.call("POST", RESUME)
        assert (await world.until_over(FIRST))["outcome"] == "failed"
        await world.kill()

        # The node has left since.
        assert run_program(world.cluster.machine_root("pve1"), "pvecm", "delnode", "pve3") == 0
        await start_with(world, early)
        advice = await refusal(world)
        assert "has left the cluster" in advice
        checks = (await world.call("POST", f"{path}/rebuild?dry_run=true"))["checks"]
        [settings] = [check for check in checks if check["name"] == "settings"]
        assert settings["result"] == "warning"
        assert "101" in settings["message"]
        await follow(world, advice, "cancel", "--yes")
        instead = await world.call("POST", f"{path}/replace?dry_run=true", {"old_system_is_off": True})
        assert [check for check in instead["checks"] if check["result"] not in ("ok", "warning")] == []
        operation = await world.rebuild(host, force="pve3")  # provd cannot read a system that is off.
        world.power_on(machine)
        over = await world.until_over(operation)
        assert over["outcome"] == "done"
        assert over["detail"] == ""
        assert (machine.root / SNIPPET).read_text() == "mine"
        assert [guest.node for guest in world.cluster.read().guests] == ["pve3"]
        assert world.rows("SELECT step FROM leftovers") == []

        # The node has joined since.
        for old in (early, waiting):
            await world.kill()
            await start_with(world, old)
            advice = await refusal(world)
            assert "has joined the cluster since" in advice
            assert "kernel" not in (await world.request_script(machine.mac)).text
        await follow(world, advice, "cancel", "--yes")
        await world.call("POST", f"{path}/ready")
        await follow(world, advice, "forget")
        await world.call("POST", f"{ROLLOUT}/resume")
        advice = (await until_rollout(world, "paused"))["paused"]
        assert "was reinstalled since" in advice
        await follow(world, advice, "--leave-out")
        await until_rollout(world, "ended_at")
        await world.call("POST", f"{path}/snapshots")
        assert machine.wipes() == 1
        assert world.node_states()["pve3"] is True


async def test_the_recovered_provd_knows_each_step_and_the_former_one_changes_nothing(unconnected, faults):
    world = unconnected
    order = stop_before(faults, "boot")
    await world.more_nodes(2)
    machine = world.node_machine(3)
    await world.power_on_node(machine)
    await connect(world)
    host = (await hosts_of(world))["pve3"]
    path = f"/api/hosts/{host['id']}"
    await world.call("POST", "/api/cluster")
    key = await turn_on(world)
    await world.rebuild(host)
    await world.hold_at(machine, host, State.PXE_READY)
    await reached(order)
    await world.power_off(machine)
    world.release()

    await world.call("POST", "/api/cluster")
    former = await lose_provd(world)
    await restore(world, key, login=login(world))
    assert world.rows("SELECT stage FROM departures") == [("released",)]
    await world.call("POST", "/api/cluster")
    assert (await world.host(host))["health"]["status"] == "offline"
    await until(world, lambda now: not now["handover_owed"])
    await world.call("POST", RESUME)
    assert "kernel" in (await world.request_script(machine.mac)).text
    await world.call("POST", "/api/recovery/copies")

    await world.kill()
    await start_with(world, former)
    advice = await refusal(world)
    assert "another provd has taken over" in advice
    assert "kernel" not in (await world.request_script(machine.mac)).text
    assert (await world.call("POST", f"{path}/power", {"action": "on"}, expect=409))["detail"] == advice
    await world.call("POST", "/api/operations/1/cancel")
    await follow(world, advice, "disconnect", "--yes")
    await connect(world)
    await world.call("DELETE", "/api/recovery/others")
    assert "system: pve3 is offline" in (await world.call("POST", f"{path}/rebuild", expect=409))["detail"]
    advice = (await world.call("POST", f"{path}/rebuild", {"force": "pve3"}, expect=409))["detail"]
    await follow(world, advice, "keep", "--yes")
    await world.call("POST", f"{path}/rebuild", {"force": "pve3"}, expect=202)
