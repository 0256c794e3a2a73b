"""When no node is left, one comes back with the cluster's configuration."""

import json
import re

from deploy.lab.machine.root_directory import write_file
from scenarios.cluster.clusters import cluster_with
from scenarios.cluster.connecting import CONNECTION, hosts_of
from scenarios.cluster.connecting import unconnected as unconnected
from scenarios.replace.lost_nodes import add_container, destroy, install
from scenarios.replace.replacements import blockers
from scenarios.updates.small_clusters import cluster_of, running
from support.daemon.command import provd

WORD = {"all_nodes_are_off": True}
FORMER_KEY = f"ssh-ed25519 {'A' * 68} provd-0123abcd@pve"


async def test_the_container_of_a_single_node_runs_again_on_a_blank_machine(unconnected):
    world = unconnected
    config = unconnected.lab.configuration
    old = world.node_machine(2)
    await world.power_on_node(old)
    await world.node_down("pve1")
    with world.cluster.edit() as state:
        del state.nodes["pve1"]
        state.name = None
        state.profile = "pve93"
    (world.cluster.pve / "corosync.conf").unlink()
    add_container(world, 101, "pve2")
    login = {"address": old.ip, "fingerprint": world.cluster.fingerprint("pve2"), "password": world.password}
    await world.call("POST", CONNECTION, {**login, "create_cluster": "home"}, expect=201)
    host = (await hosts_of(world))["pve2"]
    path = f"/api/hosts/{host['id']}"
    write_file(world.cluster.pve / "priv/storage/nas.pw", "the password of the share")
    world.cluster.authorize(FORMER_KEY)
    await world.call("POST", f"{path}/snapshots")
    old_keys = set(world.cluster.authorized_keys())
    old_id = (world.cluster.pve / "cluster-id").read_text()
    old_corosync_key = (world.cluster.directory / "authkey").read_bytes()
    assert not (await world.call("POST", f"{path}/replace?dry_run=true", WORD))["last_node"]

    world.set_faults(peer_down=["pve2"])
    plan = await world.call("POST", f"{path}/replace?dry_run=true", WORD)
    assert blockers(plan) == {"old system"}
    assert plan["overridable"] is False
    world.set_faults(peer_down=[])

    await destroy(world, old)
    typo = await provd("host", "replace", "pve2", "--restore-guest", "110", "--dry-run", config=config)
    assert typo.status == 2
    assert "no guest 110" in typo.err
    cancelled = await world.call("POST", f"{path}/replace", WORD, expect=202)
    await world.until(host, "pxe_ready")
    await world.call("POST", f"/api/operations/{cancelled['id']}/cancel")
    await world.until_over(cancelled)
    first, *_ = (await world.call("GET", "/api/health"))["attention"]
    assert first["action"]["command"] == "provd host recover pve2"
    plan = await world.call("POST", f"{path}/replace?dry_run=true", {"force": ["last node"]})
    assert plan["last_node"] is True
    assert blockers(plan) == {"last node"}
    assert plan["overridable"] is False
    assert [(guest["vmid"], guest["fate"], guest["restorable"]) for guest in plan["guests"]] == [
        (101, "unknown", True)
    ]

    new = world.machine(4)
    options = ["--mac", new.mac, "--serial", new.serial, "--restore-guest", "101", "--start-restored"]
    started = await provd(
        "host", "replace", "pve2", *options, "--all-nodes-are-off", "-y", "-o", "json", config=config
    )
    assert started.status == 0, started.err
    over = await install(world, host, new, json.loads(started.out))
    assert over["outcome"] == "done", await world.messages(over)
    assert over["detail"] == "", await world.messages(over)

    state = world.cluster.read()
    assert state.name == "home"
    assert world.node_states() == {"pve2": True}
    assert running(world) == {101}
    assert (world.cluster.pve / "priv/storage/nas.pw").read_text() == "the password of the share"
    assert (world.cluster.directory / "authkey").read_bytes() != old_corosync_key
    assert (world.cluster.pve / "cluster-id").read_text() != old_id
    assert "gets a new ID" in str(plan["checks"])
    assert "gets a new ID" in str(await world.messages(over))
    gone = old_keys - set(world.cluster.authorized_keys())
    assert {FORMER_KEY, *(key for key in old_keys if key.endswith("root@pve2"))} <= gone
    assert (await world.call("POST", "/api/cluster"))["quorate"]
    assert (await world.host(host))["health"]["status"] == "well"
    await world.call("POST", f"{path}/snapshots")


async def test_the_other_nodes_are_replaced_as_usual_afterwards(tmp_path):
    async with cluster_of(tmp_path, 2, 3) as (world, machines, hosts):
        paths = [f"/api/hosts/{host['id']}" for host in hosts]
        ids = {name: node.nodeid for name, node in world.cluster.read().nodes.items()}
        await world.call("POST", f"{paths[0]}/snapshots")
        add_container(world, 102, "pve2")
        add_container(world, 103, "pve3")
        await world.call("POST", f"{paths[1]}/snapshots")
        for machine in machines:
            await destroy(world, machine)

        # The word for one node is not that for all. The newest configuration is that of pve3.
        plan = await world.call("POST", f"{paths[0]}/replace?dry_run=true", {"old_system_is_off": True})
        assert blockers(plan) == {"last node"}
        assert [guest["vmid"] for guest in plan["guests"]] == [102]
        first = await world.call("POST", f"{paths[0]}/replace", WORD, expect=202)
        await world.until(hosts[0], "pxe_ready")
        second = await world.call("POST", f"{paths[1]}/replace", WORD, expect=202)
        over = await install(world, hosts[0], machines[0], first)
        assert over["outcome"] == "done", await world.messages(over)
        assert running(world) == set(), await world.messages(over)
        [task] = (await world.call("GET", f"{paths[0]}/guests"))["guests"]
        assert task["vmid"] == 102
        assert task["actions"] == ["restore"]
        refused = await world.until_over(second)
        assert refused["outcome"] == "failed"
        assert "still answer: pve2" in refused["detail"]

        # If pve2 fails again now, the older configuration of pve3 needs consent.
        await world.call("POST", f"{paths[0]}/snapshots")
        await world.power_off(machines[0])
        older = await world.call("POST", f"{paths[1]}/replace", WORD, expect=409)
        assert "replace pve2 first" in older["detail"]
        await world.power_on_node(machines[0])

        await world.call("POST", "/api/cluster")
        attention = (await world.call("GET", "/api/health"))["attention"]
        assert {"provd host recover pve3", "provd host guests pve2"} <= {
            alert["action"]["command"] for alert in attention
        }
        request = {"old_system_is_off": True, "restore_guests": [103]}
        operation = await world.call("POST", f"{paths[1]}/replace", request, expect=202)
        over = await install(world, hosts[1], machines[1], operation)
        assert over["outcome"] == "done", await world.messages(over)
        assert over["detail"] == "", await world.messages(over)
        state = world.cluster.read()
        assert {name: node.nodeid for name, node in state.nodes.items() if node.online} == ids
        assert [guest.vmid for guest in state.guests if guest.lost] == [102]


async def test_a_node_that_answers_keeps_the_configuration_from_being_written(tmp_path):
    """Before the start, and if it comes back during the installation."""
    async with cluster_with(tmp_path, 2, nodes=1) as (world, [machine], [host]):
        path = f"/api/hosts/{host['id']}"
        await world.call("POST", f"{path}/snapshots")
        await destroy(world, machine)
        world.set_faults(broken_paths=["/cluster/status"])
        refused = await world.call("POST", f"{path}/replace", {**WORD, "force": ["last node"]}, expect=409)
        assert "still answer: pve1" in refused["detail"]

        await world.node_down("pve1")
        operation = await world.call("POST", f"{path}/replace", WORD, expect=202)
        await world.until(host, "pxe_ready")
        await world.node_up("pve1")
        over = await install(world, host, machine, operation)
        assert over["outcome"] == "failed"
        assert "still answer: pve1" in over["detail"]
        assert not (machine.root / "etc/pve/corosync.conf").exists()


async def test_an_old_machine_that_returns_ends_the_replacement_and_can_stay(tmp_path):
    async with cluster_of(tmp_path, 2) as (world, [old], [host]):
        path = f"/api/hosts/{host['id']}"
        new = world.machine(4)
        await world.call("POST", f"{path}/snapshots")
        await world.power_off(old)
        request = {**WORD, "mac": new.mac, "serial": new.serial, "cards": {"enp2s0": new.mac}}
        operation = await world.call("POST", f"{path}/replace", request, expect=202)
        await world.until(host, "pxe_ready")
        world.power_on(old)
        over = await world.until_over(operation)
        assert over["outcome"] == "failed"
        assert "old system of pve2 runs again" in over["cause"]
        assert (await world.request_script(new.mac)).status_code == 404
        stopped = await provd("host", "recover", "pve2", "--yes", "--wait", config=world.lab.configuration)
        for command in re.findall(r"`provd ([^`]+)`", stopped.err):
            assert (await provd(*command.split(), config=world.lab.configuration)).status == 0
        kept = await world.host(host)
        assert kept["state"] == "ready"
        assert kept["mac"] == old.mac
        await world.call("POST", f"{path}/snapshots")


async def test_older_saved_settings_drop_no_guest_unnamed(tmp_path):
    async with cluster_of(tmp_path, 2) as (world, [machine], [host]):
        path = f"/api/hosts/{host['id']}"
        for vmid in (101, 102):
            add_container(world, vmid, "pve2")
        await world.call("POST", f"{path}/snapshots")
        [(older,)] = world.rows("SELECT max(id) FROM snapshots")
        add_container(world, 103, "pve2")
        with world.cluster.edit() as state:
            state.guests[1].config["mp5"] = "local-lvm:vm-102-disk-5,mp=/srv,size=1G"
        await world.call("POST", f"{path}/snapshots")
        await destroy(world, machine)

        plan = await world.call("POST", f"{path}/replace?dry_run=true", {**WORD, "snapshot": older})
        assert blockers(plan) == {"cluster configuration"}
        assert plan["overridable"] is True
        [message] = (check["message"] for check in plan["checks"] if check["result"] == "blocked")
        assert "101" not in message
        assert "vm-102-disk-5" in message
        assert "CT 103" in message
        assert not blockers(await world.call("POST", f"{path}/replace?dry_run=true", WORD))
