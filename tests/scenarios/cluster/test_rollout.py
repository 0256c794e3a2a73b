"""The rollout of a whole cluster: its nodes are rebuilt one at a time, and no guest stops."""

import os
import sqlite3
from contextlib import closing
from datetime import timedelta
from pathlib import Path

from deploy.lab.cluster.state import Guest, HaResource
from deploy.lab.machine.root_directory import write_file
from provd.system import clock
from scenarios.cluster.clusters import cluster_with, never_below_quorum
from scenarios.cluster.rollouts import ROLLOUT, until
from support.daemon.world import open_world
from support.timeouts import TIMEOUT


async def test_three_nodes_are_renewed(tmp_path: Path) -> None:
    """Their guests run all the time, also if provd is killed. A failed rebuild pauses the rollout."""
    async with cluster_with(tmp_path, 2, 3, 4, nodes=1) as (world, machines, hosts):
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100 + number, node=f"pve{number}") for number in range(1, 5)]
            state.guests.append(Guest(vmid=110, node="pve3"))
            state.ha_resources.append(HaResource(sid="vm:110", node="pve3"))
        before = {guest.vmid: guest.node for guest in world.cluster.read().guests}
        await world.call("POST", ROLLOUT, {"hosts": []}, expect=422)
        checked = await world.call("POST", f"{ROLLOUT}?dry_run=true", {})
        assert [host["hostname"] for host in checked["hosts"]] == ["pve2", "pve3", "pve4"]
        await world.call("POST", ROLLOUT, {}, expect=202)
        await world.until(hosts[0], "installing", "installed", "first_boot")
        await world.restart_killed()

        # The second one fails, because an operator cancels it.
        await world.until(hosts[1], "pxe_ready", "pxe_booted", "installing")
        second = (await world.host(hosts[1]))["operation_id"]
        await world.call("POST", f"/api/operations/{second}/cancel")
        paused = await until(world, "paused")
        assert paused["paused"] == "the rebuild of pve3 was cancelled"
        assert [host["state"] for host in paused["hosts"]] == ["done", "cancelled", "waiting"]
        await world.call("POST", f"{ROLLOUT}/resume")
        await until(world, "ended_at")
        assert {guest.vmid: guest.node for guest in world.cluster.read().guests} == before
        assert not any(moment.down for moment in world.cluster.history()[world.begun :])
        assert never_below_quorum(world)
        assert all(machine.wipes() for machine in machines)


async def test_nothing_is_erased_that_has_outgrown_its_promised_archive(tmp_path):
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        world.configure(lambda document: document["proxmox"].update(archive_limit="1MiB"))
        await world.start()
        machine = world.node_machine(3)
        host = await world.register_node(machine)
        await world.power_on_node(machine)
        data = machine.root / "srv/data"
        write_file(data, "small")

        later = clock.now().astimezone() + timedelta(hours=3)
        await world.call("POST", ROLLOUT, {"window": f"{later:%H}:00-{later:%H}:30"}, expect=202)
        await world.call("POST", f"{ROLLOUT}/pause")
        os.truncate(data, 2 << 20)
        with closing(sqlite3.connect(world.database, timeout=TIMEOUT)) as db, db:
            db.execute("UPDATE renewals SET window = ''")  # The window opens.
        await world.call("POST", f"{ROLLOUT}/resume")
        paused = (await until(world, "paused"))["paused"]
        assert "erased without a copy" in paused
        assert "/srv/data" in paused

        os.truncate(data, 1)
        rebuild = await world.rebuild(host)
        os.truncate(data, 2 << 20)
        assert "/srv/data no longer fits" in (await world.until_over(rebuild))["cause"]
        assert machine.wipes() == 0
