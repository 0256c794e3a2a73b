"""A dead node comes back as itself, and its old system stays out."""

import json
import sqlite3
from contextlib import closing

from attrs import evolve

from deploy.lab.cluster.state import Guest, HaResource, Storage
from deploy.lab.machine import data_disks
from deploy.lab.machine.hardware import gpu_node, nuc
from deploy.lab.machine.root_directory import write_file
from deploy.lab.runtime import true_time
from scenarios.cluster.handmade_nodes import changed, handmade
from scenarios.replace.replacements import NICS, blockers
from support.daemon.command import provd
from support.daemon.world import open_world
from support.timeouts import TIMEOUT

BACKUP = "nas:backup/vzdump-qemu-102-2026_01_01-03_00_00.vma.zst"


def add_guests(world):
    disks = {100: "nas", 101: "nas", 102: "local-lvm", 103: "local-lvm"}
    with world.cluster.edit() as state:
        state.storages += [
            Storage(storage="local-lvm", type="lvmthin"),
            Storage(storage="nas", type="nfs", content="images,backup", shared=True),
        ]
        state.storages[-1].backups = {BACKUP: true_time() - 5 * 3600}
        for vmid, storage in disks.items():
            state.guests.append(
                Guest(vmid=vmid, node="pve3", config={"scsi0": f"{storage}:vm-{vmid}-disk-0"})
            )
        state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))


async def test_a_removed_dead_node_comes_back_once_it_is_registered_again(tmp_path):
    async with handmade(tmp_path) as (world, machine, removed, files):
        await world.call("POST", f"/api/hosts/{removed['id']}/snapshots")
        await world.power_off(machine)
        await world.call("DELETE", f"/api/hosts/{removed['id']}?cluster=keep", expect=204)

        host = await world.register_node(machine)
        path = f"/api/hosts/{host['id']}/replace"
        request = {"old_system_is_off": True, "disks": [machine.hardware.disks[0].serial], "force": ["disks"]}
        operation = await world.call("POST", path, request, expect=202)
        await world.until(host, "pxe_ready")
        world.power_on(machine)

        assert (await world.until_over(operation))["outcome"] == "done"
        assert machine.wipes() == 1
        assert changed(machine, files) == set()


async def test_another_machine_takes_the_place_of_a_dead_node(tmp_path):
    async with handmade(tmp_path) as (world, old, host, files):
        path = f"/api/hosts/{host['id']}"
        config = world.lab.configuration
        add_guests(world)
        before = world.cluster.read().nodes["pve3"]
        old_key = (old.root / "root/.ssh/id_rsa.pub").read_text().split()[1]
        world.cluster.authorize(f"ssh-rsa {old_key} another-comment")

        # A snapshot is stored only if it differs.
        write_file(old.root / "etc/modprobe.d/gone.conf", "")
        write_file(old.root / "opt/app/data", "text")
        for _ in range(2):
            assert len((await world.call("POST", f"{path}/snapshots"))["snapshots"]) == 1
        files["etc/cron.d/backup"] = "@hourly root backup\n"
        (old.root / "etc/cron.d/backup").write_text(files["etc/cron.d/backup"])
        (old.root / "etc/modprobe.d/gone.conf").unlink()
        listed = await provd("host", "saved-settings", "pve3", "--take", config=config)
        assert "has lost essential files: /etc/modprobe.d/gone.conf" in listed.err
        assert "changed files: /etc/cron.d/backup" in listed.out
        assert b"root backup" not in world.database.read_bytes()

        word = {"old_system_is_off": True}
        assert "old system" in blockers(await world.call("POST", f"{path}/replace?dry_run=true", word))
        await world.power_off(old)
        assert blockers(await world.call("POST", f"{path}/replace?dry_run=true")) == {"old system", "ha"}
        with world.cluster.edit() as state:
            state.guests[0].node = state.ha_resources[0].node = "pve1"
            for guest in state.guests[2:]:
                guest.status = "stopped"
                guest.lost = [guest.config["scsi0"]]

        new = world.machine(4, hardware=evolve(nuc(NICS[0].mac, "127.77.1.4"), nics=NICS))
        request = {**word, "mac": new.mac, "serial": new.serial}
        report = await world.call("POST", f"{path}/replace?dry_run=true", request)
        assert {card["name"]: card["mac"] for card in report["cards"]} == {"nic0": new.mac, "nic1": None}
        assert blockers(report) == {"cards"}
        assert "/opt/app/data" in json.dumps(report["forecast"]["lost"])
        assert any(
            "/opt/app/data" in check["message"] for check in report["checks"] if check["result"] == "warning"
        )
        recoveries = {guest["vmid"]: guest["fate"] for guest in report["guests"]}
        assert recoveries == {100: "recovered", 101: "shared", 102: "backup", 103: "lost"}
        request["cards"] = {f"nic{number}": nic.mac for number, nic in enumerate(NICS)}
        await world.call("POST", f"{path}/replace", {**request, "restore_guests": [101]}, expect=422)

        cards = [f"--card={name}={mac}" for name, mac in request["cards"].items()]
        options = ["--mac", new.mac, "--serial", new.serial, "--restore-guest", "102", "--old-system-is-off"]
        started = await provd("host", "replace", "pve3", *options, *cards, "-y", "-o", "json", config=config)
        assert started.status == 0, started.err
        await world.until(host, "pxe_ready")
        world.power_on(new)
        over = await world.until_over(json.loads(started.out))
        assert over["outcome"] == "done"
        assert over["detail"] == ""
        assert any("/opt/app/data" in line for line in await world.messages(over))

        cluster = world.cluster.read()
        node = cluster.nodes["pve3"]
        assert node.online is True
        assert node.nodeid == before.nodeid
        assert node.links == before.links
        assert node.root == str(new.root)
        assert (await world.host(host))["mac"] == new.mac
        links = {name for name in files if name.endswith(".link")}
        assert changed(new, files) == links
        assert NICS[1].mac in (new.root / "usr/local/lib/systemd/network/50-pmx-nic1.link").read_text()
        assert {guest.vmid for guest in cluster.guests if guest.lost} == {103}
        configurations = (world.cluster.pve / "nodes/pve3/qemu-server").glob("*.conf")
        assert {file.stem for file in configurations} == {"101", "102", "103"}
        assert old_key not in "".join(world.cluster.authorized_keys())
        keys = {
            (world.cluster.machine_root(name) / "etc/corosync/authkey").read_bytes() for name in cluster.nodes
        }
        assert keys == {(world.cluster.directory / "authkey").read_bytes()}
        assert (old.root / "etc/corosync/authkey").read_bytes() not in keys
        [newest, *_] = (await world.call("POST", f"{path}/snapshots"))["snapshots"]
        assert any("new network cards" in line for line in newest["changes"])


async def test_one_of_two_nodes_gets_a_new_disk_and_keeps_its_pool(tmp_path):
    """It also keeps the spelling of its name, and starts no guest."""
    async with open_world(tmp_path, nodes=1, trusted=True) as world:
        await world.start()
        machine = world.node_machine(2, "Pve2", disks=gpu_node("02:00:00:00:01:02", "127.0.0.1").disks)
        data = data_disks.write_data(machine, "sda", data_disks.Kind.ZFS, "tank")
        host = await world.register_node(machine)
        path = f"/api/hosts/{host['id']}"
        await world.power_on_node(machine)
        await world.call("POST", f"{path}/snapshots")
        await world.power_off(machine)
        machine.replace_disk("nvme0n1", serial="NEWDISK1")
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="Pve2", status="stopped", config={"onboot": "1"}))

        request = {"old_system_is_off": True, "force": ["quorum"]}
        refused = await world.call("POST", f"{path}/replace", request, expect=409)
        assert blockers(refused) == {"quorum"}
        assert not world.cluster.read().quorate
        request |= {"lower_expected_votes": True}
        pool = {**request, "disks": [machine.hardware.disks[1].serial]}
        assert "disks" in blockers(await world.call("POST", f"{path}/replace", pool, expect=409))

        operation = await world.call("POST", f"{path}/replace", request, expect=202)
        await world.until(host, "pxe_ready")
        world.power_on(machine)
        over = await world.until_over(operation)
        assert over["outcome"] == "done"
        assert over["detail"] == ""
        assert world.node_states() == {"pve1": True, "Pve2": True}
        assert world.cluster.read().guests[0].status == "stopped"
        assert data_disks.read_data(machine, "sda") == data
        assert data_disks.is_in_use(machine, "sda") is True


def pin_host_keys(world, name, keys):
    with closing(sqlite3.connect(world.database, timeout=TIMEOUT)) as db, db:
        db.execute("UPDATE cluster_members SET ssh_host_keys = ? WHERE name = ?", (keys, name))


async def test_a_node_that_was_offline_gets_the_new_key_in_a_repair(tmp_path):
    """But not while provd does not know its SSH host key."""
    async with open_world(tmp_path, nodes=4, trusted=True) as world:
        await world.start()
        machine = world.node_machine(5)
        host = await world.register_node(machine)
        path = f"/api/hosts/{host['id']}"
        await world.power_on_node(machine)
        await world.call("POST", f"{path}/snapshots")
        await world.power_off(machine)
        await world.node_down("pve4")
        machine.replace_disk("nvme0n1", serial="NEWDISK1")

        request = {"old_system_is_off": True}
        assert blockers(await world.call("POST", f"{path}/replace", request, expect=409)) == {"corosync key"}
        operation = await world.call(
            "POST", f"{path}/replace", {**request, "force": ["corosync key"]}, expect=202
        )
        await world.until(host, "pxe_ready")
        world.power_on(machine)
        assert (await world.until_over(operation))["outcome"] == "done"
        left = (await world.call("GET", f"{path}/leftovers"))["leftovers"]
        assert "pve4" in {step["step"]: step["message"] for step in left}["share_key"]

        [(host_keys,)] = world.rows("SELECT ssh_host_keys FROM cluster_members WHERE name = 'pve4'")
        pin_host_keys(world, "pve4", "[]")
        key = world.nodes["pve4"].root / "etc/corosync/authkey"
        before = key.read_bytes()
        await world.node_up("pve4")
        over = await world.until_over(await world.call("POST", f"{path}/repair", expect=202))
        assert "does not know its SSH host key" in " ".join(await world.messages(over))
        assert key.read_bytes() == before
        assert not world.node_states()["pve4"]

        pin_host_keys(world, "pve4", host_keys)
        over = await world.until_over(await world.call("POST", f"{path}/repair", expect=202))
        assert over["outcome"] == "done"
        assert all(world.node_states().values())
