"""A node leaves only if it can come back, also after provd was restored on a new machine."""

import shutil

from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with
from support.daemon.command import provd


async def blockers(world, host):
    report = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true")
    return [check["name"] for check in report["checks"] if check["result"] in ("blocked", "unknown")]


async def problems(world):
    return {
        problem["name"]: problem["message"]
        for problem in (await world.call("GET", "/api/status"))["problems"]
    }


async def test_a_download_that_fails_after_the_checks_keeps_the_node(tmp_path):
    """An operator can override the check. The node then keeps its address."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        # Saving the settings comes between the checks and the departure.
        pvesm = machine.root / "usr/local/bin/pvesm"
        block = (
            f'echo "connect-to = 127.0.0.1::127.0.0.1:{world.lab.ports.files}" >>"$PROVD_ROOT/root/.curlrc"'
        )
        pvesm.write_text(f"#!/bin/sh\n{block}\n")
        over = await world.until_over(await world.rebuild(host))
        assert over["outcome"] == "failed"
        assert "pve3 stays in the cluster" in over["detail"]
        assert Event.CLUSTER_RELEASED not in await world.events(over)
        assert world.node_states()["pve3"]
        assert await blockers(world, host) == ["download"]

        over = await world.until_over(await world.rebuild(host, force="pve3"))
        assert over["outcome"] == "done", await world.messages(over)
        assert (await world.host(host))["options"]["address"]["cidr"] == f"{machine.ip}/24"
        assert "Database key" not in await problems(world)
        await world.stop()
        (world.database.parent / "sealing.key").unlink()
        await world.start()
        assert "configuration backups of pve3" in (await problems(world))["Database key"]


async def test_a_restore_on_a_new_machine_names_what_is_missing(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, [host]):
        config = world.lab.configuration
        state = world.database.parent
        backup = str(tmp_path / "backup.db")
        power = {"driver": "ipmi", "address": "127.0.0.1", "username": "provd", "password": "a-password"}
        await world.register(world.machine(9), options={"power": [power]})
        assert (await provd("backup", backup, config=config)).status == 0
        await world.stop()
        old = state.rename(tmp_path / "old-state")

        wrong = await provd("restore", str(config), "--yes", config=config)
        assert wrong.err == f"Error: cannot restore {config}: it is not a database of provd\n"
        restored = await provd("restore", backup, "--yes", config=config)
        assert restored.status == 0, restored.err
        assert "previous database" not in restored.err
        assert "Missing: the files of the image lab" in restored.err
        assert "Missing: the database key" in restored.err
        await world.start()
        found = await problems(world)
        assert "lab is incomplete" in found["Image"]
        assert "power passwords of nuc1" in found["Database key"]
        assert await blockers(world, host) == ["image"]
        await world.call("POST", f"/api/hosts/{host['id']}/rebuild", {"force": "pve3"}, expect=409)
        assert (await provd("image", "import", str(world.lab.iso), config=config)).status == 0
        assert await blockers(world, host) == []

        await world.stop()
        assert "power passwords of nuc1" in (await provd("restore", backup, "--yes", config=config)).err
        shutil.copy(old / "sealing.key", state)
        assert "Missing" not in (await provd("restore", backup, "--yes", config=config)).err
