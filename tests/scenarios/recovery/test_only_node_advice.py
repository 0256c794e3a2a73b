"""Follows what provd advises the owner of a single node."""

import json
import re
from functools import partial

from deploy.lab.cluster.state import HaResource
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.boot.firmware import DISK, BootOrder
from deploy.lab.machine.machine import Phase
from deploy.lab.machine.root_directory import write_file
from scenarios.cluster.connecting import CONNECTION, hosts_of
from scenarios.cluster.connecting import unconnected as unconnected
from scenarios.recovery.following_advice import VOLUME, check_whole, commands, follow, until, write
from scenarios.replace.lost_nodes import add_container, destroy
from scenarios.steps import faults
from scenarios.updates.small_clusters import cluster_of, dry_run
from support.daemon.command import provd
from support.daemon.world import patch_daemons


async def test_it_goes_back_and_moves_with_its_guest_even_with_the_option_cluster_none(tmp_path):
    async with cluster_of(tmp_path, 2) as (world, [machine], [host]):
        path = f"/api/hosts/{host['id']}"
        add_container(world, 101, "pve2")
        _, move = commands((await dry_run(world, f"{path}/replace"))[1]["old system"])
        await follow(world, *move, "-y", "--wait")
        await until(lambda: machine.phase is Phase.OFF)

        await world.power_on_node(machine)
        write(world, "newer than the backup")
        await world.call("POST", "/api/cluster")
        await until(lambda: world.rows("SELECT 1 FROM activity WHERE event = 'move.outdated'"))
        status = partial(provd, "status", config=world.lab.configuration)
        assert "move is outdated" in " ".join((await status()).out.split())
        await world.power_off(machine)
        for _ in range(2):
            await world.call("POST", "/api/cluster")
        assert "pve2 does not answer" in (await status()).out
        [back] = commands((await dry_run(world, f"{path}/replace"))[1]["move"])
        await world.power_on_node(machine)
        await follow(world, *back, "--wait")
        await check_whole(world, path, "newer than the backup")

        await follow(world, *move, "-y", "--wait")
        await world.call("PATCH", path, {"options": {**host["options"], "cluster": "none"}})
        await destroy(world, machine)
        assert contents.read(world.cluster.read(), "pve2", VOLUME) is None
        manual_install = await world.install_by_hand(machine)
        over = await world.until_over(
            await world.call("POST", f"{path}/replace", {"onto": manual_install}, expect=202)
        )

        assert over["outcome"] == "done", await world.messages(over)
        assert over["detail"] == "", await world.messages(over)
        await check_whole(world, path, "newer than the backup")
        assert (await world.host(host))["options"].get("cluster") is None


async def test_it_is_rebuilt_with_its_guest_after_a_failed_network_boot(tmp_path, monkeypatch):
    broken = tmp_path / "faults" / "save_cluster"
    patch_daemons(monkeypatch, faults.install, broken.parent)
    async with cluster_of(tmp_path, 2) as (world, [machine], [host]):
        path = f"/api/hosts/{host['id']}"
        add_container(world, 101, "pve2")
        write(world, "first")
        rebuild, _ = commands((await dry_run(world, f"{path}/replace"))[1]["old system"])
        with monkeypatch.context() as firmware:
            firmware.setattr(BootOrder, "take_next", lambda _: machine.power_off() or DISK)
            started = json.loads(await follow(world, *rebuild, "-y", "-o", "json"))
            await until(lambda: world.rows("SELECT 1 FROM steps WHERE name = 'boot' AND started_at NOTNULL"))
            await until(lambda: machine.phase is Phase.OFF)
            firmware.setattr(BootOrder, "take_next", lambda _: DISK)
            await world.power_on_node(machine)
        await until(lambda: world.rows("SELECT 1 FROM activity WHERE event = 'host.old_system_booted'"))
        await follow(world, "operation", "cancel", str(started["id"]), "--yes")
        await until(lambda: world.rows("SELECT 1 FROM operations WHERE kind = 'repair' AND outcome NOTNULL"))
        assert (await world.host(host))["state"] == "failed"
        assert machine.wipes() == 0
        await world.call("POST", f"{path}/ready")
        await check_whole(world, path, "first")

        with world.cluster.edit() as state:
            state.storages[-1].type = "pbs"
            state.ha_resources.append(HaResource(sid="ct:101", node="pve2"))
        write_file(broken.with_name("restart_only_node"), "fail before")
        over = await world.until_over(json.loads(await follow(world, *rebuild, "-y", "-o", "json")))
        assert faults.CAUSE in over["cause"], await world.messages(over)
        assert machine.wipes() == 0, await world.messages(over)
        await check_whole(world, path, "first")
        assert [resource.state for resource in world.cluster.read().ha_resources] == ["started"]

        write(world, "second")
        write_file(world.cluster.pve / "priv/storage/nas.pw", "a new password")
        write_file(broken, "kill after")
        started = json.loads(await follow(world, *rebuild, "-y", "-o", "json"))
        await until(lambda: not broken.exists())
        await world.kill()
        await world.start()
        over = await world.until_over(started)

        assert over["outcome"] == "done", await world.messages(over)
        assert over["detail"] == "", await world.messages(over)
        assert machine.wipes() == 1, await world.messages(over)
        await check_whole(world, path, "second")
        assert (world.cluster.pve / "priv/storage/nas.pw").read_text() == "a new password"


async def test_the_advised_commands_remove_that_option_and_the_host(tmp_path):
    async with cluster_of(tmp_path, 2) as (world, _, [host]):
        path = f"/api/hosts/{host['id']}"
        file = tmp_path / "hosts.yaml"
        await world.call("PATCH", path, {"options": {**host["options"], "cluster": "none"}})
        _, checks = await dry_run(world, f"{path}/rebuild")
        assert not checks["cluster"]["overridable"]
        await follow(world, "host", "saved-settings", "pve2", "--take")
        (export, _), (apply, _), *_ = commands(checks["cluster"])
        await follow(world, export, str(file))
        file.write_text(re.sub(r" *cluster: none\n", "", file.read_text()))
        await follow(world, apply, str(file), "-y")
        assert "cluster" not in (await dry_run(world, f"{path}/rebuild"))[1]

        refusal = await world.call("POST", f"{path}/removal-check", {})
        [remove] = commands({"advice": refusal["problem"]})
        await follow(world, *remove, "-y")
        assert world.node_states() == {"pve2": True}


async def test_the_advised_commands_allow_its_erasure(unconnected):
    world = unconnected
    machine = unconnected.node_machine(2)
    await world.power_on_node(machine)
    await world.node_down("pve1")
    with world.cluster.edit() as state:
        del state.nodes["pve1"]
        state.expected_votes = state.configured_votes
    login = {"fingerprint": world.cluster.fingerprint("pve2"), "password": world.password}
    await world.call("POST", CONNECTION, {**login, "address": machine.ip}, expect=201)
    path = f"/api/hosts/{(await hosts_of(world))['pve2']['id']}/wipe"

    async def check():
        return next(
            check for check in (await world.call("GET", path))["checks"] if check["name"] == "cluster"
        )

    disconnect, forget, erase = commands(await check())
    removal = "host remove pve2 --cluster remove --erase -y"
    said = " ".join((await provd(*removal.split(), config=world.lab.configuration)).err.split())
    assert (await check())["advice"] in said, said
    assert "lose its quorum" not in said, said
    await follow(world, *disconnect, "-y")
    await follow(world, *forget)
    assert (await check())["result"] == "ok"
    await follow(world, *erase, "--dry-run")


async def test_maintenance_and_schedule_speak_of_guests_and_not_of_quorum(tmp_path):
    async with cluster_of(tmp_path, 2) as (world, _, [host]):
        plan = await world.call("POST", f"/api/hosts/{host['id']}/maintenance?dry_run=true", {})
        refusals = {check["name"]: check for check in plan["checks"] if check["result"] != "ok"}
        assert "quorum" not in refusals
        assert "Shut it down in Proxmox VE" in refusals["only node"]["advice"]

        line = "cluster schedule set every sunday --between 02:00-05:00 --restart-guests"
        saved = await provd(*line.split(), config=world.lab.configuration)
        assert saved.status == 0
        assert "guests cannot migrate" in (await world.client.get("/updates")).text
        shut_down, no_restart = commands({"advice": saved.err})
        for command in (shut_down, no_restart):
            assert json.loads(await follow(world, *command, "-o", "json"))["warning"] is None
