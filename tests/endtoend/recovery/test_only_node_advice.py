"""Follows what provd advises the owner of a single node."""

import json
import re

from deploy.lab.cluster import contents
from endtoend.cluster.test_connect import CONNECTION, hosts_of, unconnected
from endtoend.command import provd
from endtoend.recovery.test_last_node import add_container, destroy, install
from endtoend.updates.small_clusters import cluster_of, dry_run, running

__all__ = ["unconnected"]

VOLUME = "local-lvm:vm-101-disk-0"


def commands(check):
    return [one.split() for one in re.findall(r"`provd ([^`]+)`", check["advice"])]


async def follow(world, *words):
    done = await provd(*words, config=world.lab.configuration)
    assert done.status == 0, done.err
    return done.out


async def test_it_is_reinstalled_with_its_guest_even_with_the_option_cluster_none(tmp_path):
    async with cluster_of(tmp_path, 2) as (world, [machine], [host]):
        path = f"/api/hosts/{host['id']}"
        add_container(world, 101, "pve2")
        data = contents.read(world.cluster.read(), "pve2", VOLUME)
        _, checks = await dry_run(world, f"{path}/rebuild", {"drain": True})
        save, replace, manual = commands(checks["quorum"])
        _, checks = await dry_run(world, f"{path}/replace")
        assert commands(checks["old system"]) == [save, replace, manual]
        assert "To reinstall your only node" in await follow(world, *manual)

        await world.call("PATCH", path, {"options": {**host["options"], "cluster": "none"}})
        report, checks = await dry_run(world, f"{path}/rebuild")
        assert (report["overridable"], commands(checks["cluster"])[2:]) == (False, [save, replace, manual])
        await follow(world, *save)
        await destroy(world, machine)
        assert contents.read(world.cluster.read(), "pve2", VOLUME) is None
        wishes = ["--restore-guest", "101", "--start-restored", "-y", "-o", "json"]
        over = await install(world, host, machine, json.loads(await follow(world, *replace, *wishes)))

        assert (over["outcome"], over["detail"]) == ("done", ""), await world.messages(over)
        assert (world.member_states(), running(world)) == ({"pve2": True}, {101})
        assert data == contents.read(world.cluster.read(), "pve2", VOLUME) is not None
        assert (await world.host(host))["options"].get("cluster") is None


async def test_the_advised_commands_remove_that_option_and_the_host(tmp_path):
    async with cluster_of(tmp_path, 2) as (world, _, [host]):
        path, file = f"/api/hosts/{host['id']}", tmp_path / "hosts.yaml"
        await world.call("PATCH", path, {"options": {**host["options"], "cluster": "none"}})
        _, checks = await dry_run(world, f"{path}/rebuild")
        (export, _), (apply, _), *_ = commands(checks["cluster"])
        await follow(world, export, str(file))
        file.write_text(re.sub(r" *cluster: none\n", "", file.read_text()))
        await follow(world, apply, str(file), "-y")
        assert "cluster" not in (await dry_run(world, f"{path}/rebuild"))[1]

        refusal = await world.call("POST", f"{path}/removal-check", {})
        [remove] = commands({"advice": refusal["problem"]})
        await follow(world, *remove, "-y")
        assert world.member_states() == {"pve2": True}


async def test_the_advised_commands_allow_its_erasure(unconnected):
    world, machine = unconnected, unconnected.member_machine(2)
    await world.power_on_member(machine)
    await world.member_down("pve1")
    with world.cluster.edit() as state:
        del state.nodes["pve1"]
        state.expected_votes = state.configured_votes
    login = {"fingerprint": world.cluster.fingerprint("pve2"), "password": world.password}
    await world.call("POST", CONNECTION, {**login, "address": machine.ip}, expect=201)
    path = f"/api/hosts/{(await hosts_of(world))['pve2']['id']}/wipe"

    async def check():
        return next(one for one in (await world.call("GET", path))["checks"] if one["name"] == "cluster")

    disconnect, forget = commands(await check())
    await follow(world, *disconnect, "-y")
    await follow(world, *forget)
    assert (await check())["result"] == "ok"
