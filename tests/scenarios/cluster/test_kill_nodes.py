"""kill -9 while a node leaves: the operation finishes, and no step runs twice.

Each test stops the operation at a certain step before it kills the daemon: the cluster's lock is busy, HA
does not move a service, or an sshd is stopped (SIGSTOP).
"""

import signal
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import psutil
import pytest
import trio

from deploy.lab.cluster.state import HaResource
from deploy.lab.machine.machine import Machine, Phase
from deploy.lab.runtime import true_time
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with, never_below_quorum
from support.daemon.world import Json, World
from support.timeouts import TIMEOUT

pytestmark = pytest.mark.real

WHOLE = {"pve1": True, "pve2": True, "pve3": True}


@contextmanager
def stopped(*pids: int) -> Iterator[list[psutil.Process]]:
    """Suspend these processes and their descendants. Each can end at any moment."""
    processes = []
    for pid in pids:
        with suppress(psutil.NoSuchProcess):
            parent = psutil.Process(pid)
            parent.suspend()
            processes += [parent, *parent.children(recursive=True)]
    assert processes, "all have ended"
    send(processes, signal.SIGSTOP)
    try:
        yield processes
    finally:
        send(processes, signal.SIGCONT)


def send(processes: list[psutil.Process], number: signal.Signals) -> None:
    for process in processes:
        with suppress(psutil.NoSuchProcess):
            process.send_signal(number)


def sshd_of(world: World, *names: str) -> list[int]:
    pids = [world.nodes[name].ssh_server.pid for name in names]
    assert all(pids), "no sshd of its own"
    return [pid for pid in pids if pid]


async def assert_rebuilt_once(world: World, machine: Machine, operation: Json, version: int) -> None:
    over = await world.until_over(operation)
    messages = await world.messages(over)
    assert over["outcome"] == "done", messages
    assert world.node_states() == WHOLE
    assert world.cluster.read().config_version == version + 2, "one delnode and one addnode"
    assert machine.wipes() == 1
    assert never_below_quorum(world)
    assert (await world.events(over)).count(Event.CLUSTER_NODE_REMOVED) <= 1
    assert sum(line.endswith(" root@pve3") for line in world.cluster.authorized_keys()) == 1
    assert world.rows("SELECT * FROM locks") == []


async def test_killed_after_each_step(tmp_path: Path) -> None:
    """Until the old system of a drained node restarts."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        version = world.cluster.read().config_version
        with world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
            state.timings.ha_move = 3600.0
            state.faults.lock_busy = True
        operation = await world.rebuild(host, drain=True)
        await world.reported(operation, Event.MAINTENANCE_PROGRESS)
        await world.restart_killed()
        assert world.node_states() == WHOLE, "it left before its HA services had moved"

        with world.cluster.edit() as state:
            state.timings.ha_move = 0.0
            state.ha_moves_at = dict.fromkeys(state.ha_moves_at, true_time())
        for event in (Event.HOST_REBUILD_STARTED, Event.CLUSTER_SERVICES_DISABLED):
            await world.reported(operation, event)
            await world.restart_killed()
        await world.reported(operation, Event.CLUSTER_REMOVAL_WAITS, "got lock request timeout")
        assert world.node_states()["pve3"] is False
        await world.restart_killed()

        with stopped(*sshd_of(world, "pve1", "pve2")):
            world.set_faults(lock_busy=False)
            await world.reported(operation, Event.CLUSTER_NODE_REMOVED)
            assert (world.cluster.pve / "nodes" / "pve3").exists(), "its files were removed without SSH"
            await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true")
            await world.kill()
        await world.start()
        await world.reported(operation, Event.HOST_RESTARTED)
        await world.restart_killed()
        assert "cannot be removed" not in " ".join(await world.messages(operation))
        await assert_rebuilt_once(world, machine, operation, version)
        assert world.cluster.read().ha_maintenance == []


HANGS_AT_FIRST_REBOOT = """\
#!/bin/sh
case "$4" in reboot) rm "$0" ;; *) exec /bin/sh "$@" ;; esac
while echo; do sleep 0.1; done
"""


async def test_killed_before_the_reboot_and_after_the_cleanup(tmp_path: Path) -> None:
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        version = world.cluster.read().config_version
        shell = machine.root / "usr/local/sbin/sh"
        shell.write_text(HANGS_AT_FIRST_REBOOT)
        shell.chmod(0o755)
        operation = await world.rebuild(host)
        await world.reported(operation, Event.CLUSTER_SERVICES_DISABLED)
        with trio.fail_after(TIMEOUT):
            while shell.exists():
                await trio.sleep(0.05)
        assert Event.HOST_RESTARTED not in await world.events(operation)
        await world.restart_killed()
        await world.reported(operation, Event.CLUSTER_FILES_REMOVED)
        await world.kill()
        await world.start()
        await assert_rebuilt_once(world, machine, operation, version)


async def test_killed_while_a_rebuild_waits_for_the_lock(tmp_path: Path) -> None:
    """The operation that has the lock keeps it, and the other one follows."""
    async with cluster_with(tmp_path, 4, 5, nodes=3) as (world, machines, hosts):
        version = world.cluster.read().config_version
        world.set_faults(lock_busy=True)
        first = await world.rebuild(hosts[0])
        await world.reported(first, Event.CLUSTER_REMOVAL_WAITS, "got lock request timeout")
        second = await world.rebuild(hosts[1])
        await world.reported(second, Event.OPERATION_WAITS, "pve4")
        await world.kill()
        assert world.rows("SELECT operation_id FROM locks WHERE name = 'cluster'") == [(first["id"],)]
        world.set_faults(lock_busy=False)
        await world.start()
        for operation in (first, second):
            over = await world.until_over(operation)
            assert over["outcome"] == "done", await world.messages(over)
        assert world.node_states() == WHOLE | {"pve4": True, "pve5": True}
        assert world.cluster.read().config_version == version + 4
        assert [machine.wipes() for machine in machines] == [1, 1]
        assert never_below_quorum(world)


async def test_killed_during_a_decommission(tmp_path: Path) -> None:
    """After the node was removed from the cluster, and before it is switched off."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        version = world.cluster.read().config_version
        world.set_faults(lock_busy=True)
        operation = await world.call("DELETE", f"/api/hosts/{host['id']}?cluster=remove", expect=202)
        await world.reported(operation, Event.CLUSTER_REMOVAL_WAITS, "got lock request timeout")
        with stopped(*sshd_of(world, "pve1", "pve2")):
            world.set_faults(lock_busy=False)
            await world.reported(operation, Event.CLUSTER_NODE_REMOVED)
            await world.kill()
        await world.start()
        over = await world.until_over(operation)
        assert over["outcome"] == "done", await world.messages(over)
        with trio.fail_after(TIMEOUT):
            await machine.wait_phase(Phase.OFF)
        assert world.node_states() == {"pve1": True, "pve2": True}
        assert world.cluster.read().config_version == version + 1
        assert not (world.cluster.pve / "nodes" / "pve3").exists()
        assert machine.wipes() == 0
        await world.call("GET", f"/api/hosts/{host['id']}", expect=404)
