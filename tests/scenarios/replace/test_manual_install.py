"""A node comes back onto a system that the owner has installed, without an image or the internet."""

import json

import trio

from deploy.lab.cluster import versions
from deploy.lab.cluster.guests.infrastructure_guests import server
from deploy.lab.homelab import free_port
from deploy.lab.machine.clients import FAILED_FETCHES
from deploy.lab.machine.root_directory import write_file
from scenarios.cluster.clusters import cluster_with
from scenarios.cluster.connecting import CONNECTION, hosts_of
from scenarios.cluster.connecting import unconnected as unconnected
from scenarios.replace.dead_servers import NAMES, NEWER, post
from scenarios.replace.lost_nodes import add_container, destroy
from scenarios.self_backup.provd_backups import lose_provd, turn_on
from scenarios.steps import faults
from scenarios.updates.small_clusters import running
from support.daemon.command import provd
from support.daemon.world import patch_daemons
from support.timeouts import TIMEOUT

KEYS = "root/.ssh/authorized_keys2"


async def test_a_node_of_three_gets_its_guest_at_once_and_its_packages_later(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        path = f"/api/hosts/{host['id']}"
        write_file(machine.root / "etc/resolv.conf", f"search home.arpa\nnameserver {NAMES}\n")
        versions.set_installed(world.cluster.machine_root("pve1"), NEWER)
        versions.publish(world.cluster.directory, NEWER)
        add_container(world, 101, "pve3")
        write_file(world.lab.directory / "scripts/setup.sh", "#!/bin/sh\necho started\n")
        profile = {"packages": ["htop"], "script": "setup.sh"}
        await world.call("PATCH", path, {"options": host["options"] | {"profile": profile}})
        await world.call("POST", f"{path}/snapshots")
        await destroy(world, machine)
        with world.cluster.edit() as state:
            state.guests.append(server(153, "blocker", "pve1", NAMES))
            state.guests[-1].status = "stopped"
        manual_install = await world.install_by_hand(machine, "pve3")
        wanted = {
            "onto": manual_install,
            "old_system_is_off": True,
            "restore_guests": [101],
            "start_restored": True,
        }

        for field, value in (("password", "a typo"), ("fingerprint", "AB" * 32)):
            answer = await world.client.post(
                f"{path}/replace", json=wanted | {"onto": manual_install | {field: value}}
            )
            assert answer.is_client_error
            assert f"onto.{field}" in answer.text
        write_file(guest := machine.root / "etc/pve/nodes/pve3/lxc/200.conf", "")
        refusal = await world.call(
            "POST", f"{path}/replace", wanted | {"force": ["fresh system"]}, expect=409
        )
        assert "guests (200)" in str(refusal)
        assert not (machine.root / KEYS).exists()
        guest.unlink()

        operation = await post(world, host, "replace", **wanted)
        await world.restart_killed()
        over = await world.until_over(operation)
        assert over["outcome"] == "done", over["detail"]
        assert running(world) == {101}
        assert set(world.node_states().values()) == {True}
        taken = [name for (name,) in world.rows("SELECT name FROM steps WHERE planned ORDER BY position")]
        assert taken.index("restore_guests") < taken.index("restore_packages")
        left = {step for (step,) in world.rows("SELECT step FROM leftovers")}
        assert left == {"match_versions", "profile", "await_internet"}
        assert "host.rebuild_started" not in await world.events(operation)
        assert not (machine.root / KEYS).exists()
        [disk] = (await world.host(host))["options"]["disks"]
        assert "NEWPVE3" in disk

        with world.cluster.edit() as state:
            state.guests[-1].status = "running"
        await world.restart_killed()  # It looks at its start, and then each minute.
        listed = await world.when(
            lambda: world.call("GET", "/api/operations"), lambda current: len(current["operations"]) == 2
        )
        assert (await world.until_over(listed["operations"][0]))["outcome"] == "done"
        assert versions.installed(machine.root) == NEWER
        assert (machine.root / "var/log/provd-script.log").read_text() == "started\n"
        assert world.rows("SELECT step FROM leftovers") == []
        for file in (world.log, *world.database.parent.glob(f"{world.database.name}*")):
            assert manual_install["password"].encode() not in file.read_bytes()


async def test_a_spare_provd_brings_back_the_only_node_and_its_name_server(unconnected, tmp_path):
    world = unconnected
    config = unconnected.lab.configuration
    old = world.node_machine(2)
    await world.power_on_node(old)
    await world.node_down("pve1")
    write_file(old.root / "etc/resolv.conf", f"search home.arpa\nnameserver {NAMES}\n")
    # The simulated dpkg-query lists no versions.
    row = f"pve-manager\tall\tinstalled\tinstall\t{NEWER['pve-manager']}"
    query = old.root / "usr/local/bin/dpkg-query"
    query.write_text(query.read_text().replace("*Package*)", f"*Package*) echo '{row}';"))
    add_container(world, 153, "pve2")
    with world.cluster.edit() as state:
        del state.nodes["pve1"]
        state.name = None
        state.guests = [server(153, "wiki", "pve2", NAMES, **state.guests[0].config)]
    (world.cluster.pve / "corosync.conf").unlink()
    login = {"address": old.ip, "fingerprint": world.cluster.fingerprint("pve2"), "password": world.password}
    await world.call("POST", CONNECTION, {**login, "create_cluster": "home"}, expect=201)
    host = (await hosts_of(world))["pve2"]
    await world.call("POST", f"/api/hosts/{host['id']}/snapshots")
    (tmp_path / "key").write_text(await turn_on(world))
    assert (await provd("recovery", "download", str(tmp_path / "copy"), config=config)).status == 0

    await destroy(world, old)
    await lose_provd(world, with_image=False)
    files = ("--key-file", str(tmp_path / "key"), "--file", str(tmp_path / "copy"))
    done = await provd("recovery", "restore", *files, config=config)
    assert done.status == 0, done
    assert "provd host sheet" in (await provd("cluster", "check", config=config)).out
    assert "stay connected" in (await provd("cluster", "disconnect", "-y", config=config)).err
    new = world.machine(4)
    manual_install = await world.install_by_hand(new, ssh_port=free_port())
    write_file(tmp_path / "password", manual_install["password"], 0o600)
    done = await provd(
        "host",
        "replace",
        "pve2",
        "--onto",
        new.ip,
        "--fingerprint",
        manual_install["fingerprint"],
        "--password-file",
        str(tmp_path / "password"),
        "--all-nodes-are-off",
        "--restore-guest",
        "153",
        "--yes",
        "-o",
        "json",
        config=config,
    )
    assert done.status == 0, done
    over = await world.until_over(json.loads(done.out))
    assert over["outcome"] == "done", over["detail"]
    assert world.node_states() == {"pve2": True}
    assert running(world) == {153}
    assert world.hostname(new) == "pve2"
    assert world.rows("SELECT mac, ip FROM hosts") == [(new.mac, old.ip)]
    assert not (new.root / FAILED_FETCHES).exists()

    assert world.rows("SELECT step FROM leftovers") == [("match_versions",)]
    versions.publish(world.cluster.directory, NEWER)
    assert (await world.until_over(await post(world, host, "repair")))["outcome"] == "done"
    assert versions.installed(new.root) == NEWER


async def test_a_broken_attempt_is_no_dead_end(tmp_path, monkeypatch):
    (orders := tmp_path / "faults").mkdir()
    patch_daemons(monkeypatch, faults.install, orders)
    async with cluster_with(tmp_path, 2, nodes=1) as (world, [old], [host]):
        await world.call("POST", f"/api/hosts/{host['id']}/snapshots")
        await world.power_off(old)
        new = world.machine(4)
        record = "SELECT mac, host_keys, layout FROM hosts"
        manual_install = await world.install_by_hand(new, "pve2", ip=old.ip)
        before = world.rows(record)
        wanted = {"old_system_is_off": True, "lower_expected_votes": True}
        wanted["cards"] = {old.hardware.nics[0].name: new.mac}

        async def attempt(step, fault):
            (orders / step).write_text(fault)
            operation = await post(
                world, host, "replace", onto=await world.with_fingerprint(manual_install), **wanted
            )
            with trio.fail_after(TIMEOUT):
                while (orders / step).exists():
                    await trio.sleep(0.1)
            if fault.startswith("cancel"):
                await world.call("POST", f"/api/operations/{operation['id']}/cancel")
            await world.until_over(operation)
            return bool((await world.host(host))["retry_until"]), (new.root / KEYS).exists()

        known = new.root / "etc/ssh/ssh_host_old_key.pub"
        known.write_text((old.root / "etc/ssh/ssh_host_ed25519_key.pub").read_text())
        refusal = await world.call(
            "POST", f"/api/hosts/{host['id']}/replace", wanted | {"onto": manual_install}, expect=409
        )
        assert "SSH host key of pve2" in str(refusal)
        known.unlink()

        assert await attempt("renew_key", "fail before") == (False, False)
        assert world.rows(record) == before
        assert await attempt("adapt_name", "cancel after") == (False, False)
        assert await attempt("adapt_cards", "fail before") == (True, True)
        over = await world.until_over(await post(world, host, "rejoin"))
        assert over["outcome"] == "done"
        assert over["detail"] == ""
        assert world.node_states() == {"pve1": True, "pve2": True}
        assert new.wipes() == 1
