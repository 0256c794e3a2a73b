"""What remains to be done for the guests of a dead node, before and after its replacement."""

from functools import partial

import pytest

from deploy.lab.cluster.state import Guest, HaResource, ReplicationJob, Storage
from deploy.lab.runtime import true_time
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.guest_tasks import CONFIGS, PATH, actions, guest, order, replace_steps
from support.daemon.command import Answer, at_terminal, provd
from support.simulator.daemon import SimulatedDaemon


async def enabled_jobs(world):
    return [job.id for job in world.cluster.read().replication if not job.disable]


async def test_a_replica_starts_before_the_replacement_only_if_that_is_safe(tmp_path):
    async with replace_steps(tmp_path) as (world, machine, _):
        assert await actions(world, "?listed_only=true") == {}
        offered = await actions(world)
        assert [vmid for vmid in CONFIGS if "replica" in offered[vmid]] == [101, 103]
        assert [vmid for vmid in CONFIGS if "rescue" not in offered[vmid]] == [104, 106]
        await world.call("POST", PATH, {"guests": [{"vmid": 102, "action": "restore"}]}, expect=409)
        [lost] = (guest for guest in (await world.call("GET", PATH))["guests"] if guest["vmid"] == 104)
        refusal = await world.call("POST", PATH, {"guests": [{"vmid": 104, "action": "replica"}]}, expect=409)
        assert lost["message"] in refusal["detail"]
        await world.call("POST", "/api/cluster")
        page = (await world.client.get("/hosts/1")).text
        assert 'id="open-rescue"' in page
        assert "from DHCP" not in page
        for words in ((), ("--restore", "102", "-y"), ("--restore-guest", "102", "-y")):
            said = await provd("host", "guests", "pve3", *words, config=world.lab.configuration)
            assert "provd host rescue pve3" in " ".join(said.err.split())
        assert "may still run guests" in (await order(world, 103, "replica", word=False))["cause"]
        assert "without the data of scsi1" in (await order(world, 101, "replica"))["cause"]
        with world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:101", node="pve3", state="fence"))
        assert "HA is about to recover it" in (await order(world, 101, "replica", without=["scsi1"]))["cause"]
        with world.cluster.edit() as state:
            state.ha_resources.clear()
        file = world.cluster.pve / "nodes/pve3/qemu-server/101.conf"
        before = file.read_text()
        file.write_text(f"{before}net0: virtio=BC:24:11:00:00:01,bridge=vmbr7\n")
        assert (
            "pve2 lacks the bridge vmbr7" in (await order(world, 101, "replica", without=["scsi1"]))["cause"]
        )
        file.write_text(before)
        await world.node_down("pve1")
        assert "quorum" in (await order(world, 101, "replica", without=["scsi1"]))["cause"]
        await world.node_up("pve1")
        assert {guest.node for guest in world.cluster.read().guests} == {"pve3"}

        command = ("host", "guests", "pve3", "--from-replica", "101")
        offers = await provd("host", "guests", "pve3", config=world.lab.configuration)
        assert f"provd {' '.join(command)}\n" in offers.out
        refused = await provd(*command, config=world.lab.configuration)
        assert refused.status == 1
        assert "--accept-missing" in refused.err
        done = await at_terminal(
            *command,
            "--accept-missing",
            "--wait",
            answers=[
                Answer("Is the old system off", "y"),
                Answer("continue from the state of their backup", "y"),
            ],
            config=world.lab.configuration,
        )
        assert done.status == 0, done.out
        assert "Is the old system off" in done.out, done.out
        moved = guest(world, 101)
        assert moved.node == "pve2"
        assert moved.status == "running"
        assert list(moved.config) == ["scsi0"]
        assert (world.cluster.pve / "nodes/pve2/qemu-server/101.conf.before-replica").read_text() == before
        # The pool may have survived with newer data.
        assert [(job.id, job.disable) for job in world.cluster.read().replication] == [("103-0", False)]
        [left] = (await world.call("GET", "/api/hosts/1/leftovers"))["leftovers"]
        assert "101-0" in left["message"]

        await world.power_on_node(machine)
        assert await actions(world) == {102: ["restore"], 103: ["replica"], 104: [], 106: []}


async def test_after_the_replacement_each_guest_has_its_action(tmp_path):
    async with replace_steps(tmp_path) as (world, machine, host):
        machine.replace_disk("nvme0n1", serial="NEWDISK1")
        await world.call("PATCH", "/api/hosts/1", {"options": {"disks": ["DEADDISK1"]}})
        plan = await world.call("POST", "/api/hosts/1/replace?dry_run=true", {"old_system_is_off": True})
        dialog = await world.client.post(
            "/api/hosts/1/replace?dry_run=true", json={}, headers={"X-Fragment": "1"}
        )
        assert "with configuration backup" in dialog.text
        assert "DEADDISK1" not in str(plan["checks"])
        assert [volume["in_backup"] for volume in plan["guests"][2]["volumes"]] == [True, False]
        operation = await world.call("POST", "/api/hosts/1/replace", {"old_system_is_off": True}, expect=202)
        await world.until(host, "pxe_ready")
        world.power_on(machine)
        assert (await world.until_over(operation))["outcome"] == "done"
        assert (await world.host(host))["options"]["disks"] == ["NEWDISK1"]
        await world.kill()
        await world.start()
        assert [guest["vmid"] for guest in (await world.call("GET", PATH))["guests"]] == list(CONFIGS)
        assert (await world.call("POST", "/api/hosts/1/snapshots"))["paused"] is None
        for page in ("/hosts/1", f"/ops/{operation['id']}"):
            assert "Start from its replica on pve2 without scsi1" in (await world.client.get(page)).text

        with world.cluster.edit() as state:
            state.guests[5].status = "running"
            del state.guests[6]
            state.ha_resources.append(HaResource(sid="vm:103", node="pve3", state="error"))
        await world.call("DELETE", f"{PATH}/104", expect=204)
        assert await actions(world) == {100: ["start"], 101: ["replica"], 102: ["restore"], 103: ["replica"]}

        with world.cluster.edit() as state:
            state.guests[0].lost = ["nas:vm-100-disk-0"]
        assert "has not found all its disks" in (await order(world, 100, "start"))["cause"]

        restore = await order(world, 102, "restore", start=True)
        assert "without the data of mp0" in restore["cause"]
        assert any("mp0 is empty" in line for line in await world.messages(restore))
        listed = await provd("host", "guests", "pve3", config=world.lab.configuration)
        assert "without the data of mp0.\n  provd host guests pve3 --start 102" in listed.out
        assert "without the data of mp0" in (await order(world, 102, "start"))["cause"]
        assert (await order(world, 102, "start", without=["mp0"]))["outcome"] == "done"

        assert (await order(world, 103, "replica", word=False))["outcome"] == "done"
        cluster = world.cluster.read()
        assert [(guest.vmid, guest.node) for guest in cluster.guests[2:4] if guest.status == "running"] == [
            (102, "pve3"),
            (103, "pve2"),
        ]
        assert cluster.ha_resources[0].state == "started"
        if not isinstance(world.daemon, SimulatedDaemon):
            # In real time, the first check after provd's start can pause the job that has just turned around.
            await world.when(partial(enabled_jobs, world), lambda jobs: "103-0" in jobs)
        assert "103-0" in await enabled_jobs(world)
        assert list(await actions(world)) == [100, 101]


async def test_a_restore_does_not_let_replication_delete_the_replica(tmp_path):
    async with replace_steps(tmp_path) as (world, machine, _):
        await actions(world)
        await world.power_on_node(machine)
        with world.cluster.edit() as state:
            state.storages[-1].backups["nas:backup/vzdump-qemu-103-2026_01_01-03_00_00.vma"] = true_time()
        assert (await actions(world))[103] == ["replica", "restore"]
        assert (await order(world, 103, "restore", start=True))["outcome"] == "done"
        assert guest(world, 103).status == "running"
        assert [job.id for job in world.cluster.read().replication] == ["101-0"]


async def test_a_removal_is_checked_first_and_names_what_provd_forgets(tmp_path):
    async with replace_steps(tmp_path) as (world, _, _):
        await world.call("POST", "/api/cluster")
        await actions(world)
        unclear = await provd("host", "remove", "pve3", config=world.lab.configuration)
        assert unclear.status == 1
        assert "--cluster keep" in unclear.err
        done = await provd(
            "host", "remove", "pve3", "--cluster", "keep", "-y", config=world.lab.configuration
        )
        assert done.status == 0
        assert "deletes its configuration backups after 30 days" in done.err
        assert "need attention: 100, 101" in done.err


async def test_a_half_restored_guest_does_not_start(tmp_path):
    async with replace_steps(tmp_path) as (world, machine, _):
        await actions(world)
        await world.power_on_node(machine)
        await actions(world)
        with world.cluster.edit() as state:
            lost = state.guests[2].lost
            state.guests[2].lost = []
        file = world.cluster.pve / "nodes/pve3/lxc/102.conf"
        file.rename(file.with_name("102.conf.before-restore"))
        file.write_text("lock: create\n")
        assert guest(world, 102).status == "stopped"
        assert (await actions(world))[102] == ["restore"]

        assert (await order(world, 102, "restore", start=True, without=["mp0"]))["outcome"] == "done"
        config = guest(world, 102).config
        assert [config["unused0"], config["unused1"]] == lost
        assert config["rootfs"].partition(",")[0] not in lost


@pytest.mark.parametrize("configured_on", ["pve3", "pve1"])
async def test_replication_does_not_overwrite_a_system_disk_that_may_have_survived(tmp_path, configured_on):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], _):
        findmnt = machine.root / "usr/local/bin/findmnt"
        head, _, rest = findmnt.read_text().partition("\n")
        findmnt.unlink()
        findmnt.write_text(
            f'{head}\ncase "$*" in *TARGET,SOURCE) echo "/ rpool/ROOT/pve-1"; exit;; esac\n{rest}'
        )
        findmnt.chmod(0o755)
        with world.cluster.edit() as state:
            state.storages.append(Storage(storage="local-zfs", type="zfspool"))
            state.guests.append(Guest(vmid=103, node="pve3", config={"scsi0": "local-zfs:vm-103-disk-0"}))
            state.guests[0].status = "stopped"
            state.guests[0].replicas = {"pve2": {"local-zfs:vm-103-disk-0": true_time() - 86400}}
            state.replication.append(ReplicationJob(id="103-0", guest=103, source="pve3", target="pve2"))
        await world.call("POST", "/api/hosts/1/snapshots")
        await world.power_off(machine)
        [task] = (await world.call("POST", f"{PATH}/check"))["guests"]
        assert "old system disk" in task["message"]
        if configured_on != "pve3":
            with world.cluster.edit() as state:  # HA also recovers a guest on a node without its disks.
                state.guests[0].node = configured_on
                state.guests[0].lost = ["local-zfs:vm-103-disk-0"]
        assert (await order(world, 103, "replica"))["outcome"] == "done"
        assert world.cluster.read().replication == []
        [left] = (await world.call("GET", "/api/hosts/1/leftovers"))["leftovers"]
        assert "(103-0)" in left["message"]
