"""What becomes of guests while their node is away, and what an override gives up."""

import json

from deploy.lab.cluster.state import Guest, HaResource, HaRule, Storage, Task
from deploy.lab.machine import data_disks
from deploy.lab.machine.packages import KERNEL, offer_updates
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with
from scenarios.steps.scenarios import DISKS
from scenarios.updates.update_results import blockers, places
from support.daemon.command import provd
from support.daemon.world import open_world
from support.fake_root import FakeRoot


async def run(world, method, path, body=None):
    over = await world.until_over(await world.call(method, path, body, expect=202))
    assert over["outcome"] == "done", await world.messages(over)
    assert over["detail"] == "", await world.messages(over)
    return over


async def moved(world, operation):
    return [line.split()[2] for line in await world.messages(operation) if line.startswith("migrating")]


async def test_an_override_gives_up_only_the_guest_that_cannot_move(tmp_path):
    """A stopped guest on a kept disk stays, and needs no override."""
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        await world.start()
        machine = world.node_machine(3, disks=DISKS)
        data = data_disks.write_data(machine, "sda", data_disks.Kind.ZFS, "tank")
        host = await world.register_node(machine)
        await world.power_on_node(machine)
        path = f"/api/hosts/{host['id']}/rebuild"
        with world.cluster.edit() as state:
            state.storages.append(Storage(storage="tank", type="zfspool", nodes=["pve3"]))
            state.guests += [
                Guest(vmid=100, node="pve3", status="stopped", config={"scsi0": "tank:vm-100-disk-0"}),
                Guest(vmid=101, node="pve3"),
            ]
        assert (await world.call("POST", f"{path}?dry_run=true", {"drain": True}))["verdict"] == "warning"

        with world.cluster.edit() as state:
            state.storages.append(Storage(storage="local-lvm", type="lvmthin"))
            config = {"hostpci0": "0000:01:00", "scsi0": "local-lvm:vm-102-disk-0"}
            state.guests.append(Guest(vmid=102, node="pve3", name="gpu", config=config))
        command = ("host", "rebuild", "pve3", "--migrate-guests", "--force")
        question = await provd(*command, config=world.lab.configuration)
        assert "discards the guests VM 102 (gpu). Continue?" in question.err
        assert "Lost Guests that an override discards: VM 102 (gpu)" in " ".join(question.err.split())
        await world.call("POST", path, {"drain": True, "force": "pve3", "give_up": [101]}, expect=409)
        world.judge.data.accept_loss(102)
        started = await provd(*command, "-y", "-o", "json", config=world.lab.configuration)
        over = await world.until_over(json.loads(started.out))
        assert over["outcome"] == "done"
        assert await moved(world, over) == ["101", "101"]
        assert data_disks.read_data(machine, "sda") == data
        assert data_disks.is_in_use(machine, "sda") is True
        assert (world.cluster.pve / "nodes/pve3/qemu-server/100.conf").exists()
        assert world.rows("SELECT outcome FROM steps WHERE name = 'restore_guests'") == [("done",)]
        listed = (await world.call("GET", f"/api/hosts/{host['id']}/guests"))["guests"]
        assert [(guest["vmid"], guest["fate"]) for guest in listed] == [(102, "lost")]


async def test_an_override_of_an_unreadable_cluster_names_the_last_known_guests(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, [host]):
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=100, node="pve3", name="db"), Guest(vmid=101, node="pve1")]
        await world.call("POST", "/api/cluster")
        await world.stop()
        world.set_faults(peer_down=["pve1", "pve2", "pve3"])
        await world.start()
        path = f"/api/hosts/{host['id']}"
        dialog = await world.client.post(f"{path}/rebuild?dry_run=true", headers={"X-Fragment": "form"})
        assert "Discard them, losing local disks" in dialog.text
        assert not (await world.call("POST", f"{path}/rebuild?dry_run=true"))["overridable"]
        reports = [
            await world.call("POST", f"{path}/rebuild?dry_run=true", {"drain": False}),
            await world.call("GET", f"{path}/wipe"),
        ]
        assert [[item["text"] for item in report["given_up"]] for report in reports] == [
            ["VM 100 (db)"],
            ["VM 100 (db)"],
        ]
        assert "guests" in await blockers(
            world, f"{path}/rebuild", {"drain": False, "force": "pve3", "force_only": ["cluster"]}
        )
        for command in (["rebuild", "--no-migrate-guests"], ["erase"]):
            question = await provd("host", *command, "pve3", "--force", config=world.lab.configuration)
            assert "discards the guests VM 100 (db)" in question.err


async def test_a_parked_guest_has_one_home(tmp_path):
    async with cluster_with(tmp_path, 2, 3, nodes=1) as (world, _, hosts):
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=vmid, node="pve2") for vmid in (100, 101, 102)]
        before = places(world)
        (two, three) = (f"/api/hosts/{host['id']}/maintenance" for host in hosts)
        over = await run(world, "POST", two)
        page = (await world.client.get(f"/ops/{over['id']}")).text
        assert 'id="end-maintenance-form"' in page
        assert 'id="leftovers"' not in page
        assert "pve3" in places(world).values()
        for method, path in (("POST", three), ("DELETE", two), ("DELETE", three)):
            await run(world, method, path)
        assert places(world) == before
        assert world.rows("SELECT * FROM leftovers") == []


async def test_a_restart_waits_for_the_backup_that_locks_a_guest(tmp_path):
    """Then the guest moves to a node that its negative HA rule allows."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.guests += [
                Guest(vmid=100, node="pve3", config={"lock": "backup"}),
                Guest(vmid=101, node="pve3"),
            ]
            state.ha_resources.append(HaResource(sid="vm:101", node="pve3"))
            state.ha_rules.append(
                HaRule(rule="away", nodes=["pve1"], resources=["vm:101"], strict=True, affinity="negative")
            )
        offer_updates(machine.root, KERNEL)
        path = f"/api/hosts/{host['id']}/update"
        assert await blockers(world, path) == ["guests"]
        with world.cluster.edit() as state:
            state.tasks.append(Task(node="pve3"))
        report = await world.call("POST", f"{path}?dry_run=true", {})
        assert "VM 101 (guest101, running) migrates to pve2" in {
            check["evidence"] for check in report["checks"]
        }
        operation = await world.call("POST", path, {}, expect=202)
        await world.reported(operation, Event.OPERATION_WAITS, "vzdump")
        assert set(places(world).values()) == {"pve3"}
        (world.cluster.pve / "nodes/pve3/qemu-server/100.conf").write_text("memory: 2048\n")
        with world.cluster.edit() as state:
            state.guests[0].config = {}
            state.tasks = []
        over = await world.until_over(operation)
        assert over["outcome"] == "done"
        assert await moved(world, over) == ["100", "100"]


async def test_a_container_moves_only_to_a_node_with_its_devices(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        raw = "/dev/ttyUSB0 dev/ttyUSB0 none bind,optional,create=file"
        with world.cluster.edit() as state:
            config = {"dev0": "/dev/dri/renderD128", "lxc.mount.entry": raw}
            state.guests.append(Guest(vmid=100, node="pve3", type="lxc", config=config))
        FakeRoot(machine.root).put("dev/dri/renderD128", "")
        path = f"/api/hosts/{host['id']}/maintenance"
        request = {"restart_guests": True}
        assert "lacks /dev/dri/renderD128" in (await world.call("POST", path, request, expect=409))["detail"]
        FakeRoot(world.nodes["pve2"].root).put("dev/dri/renderD128", "")
        await run(world, "POST", path, request)
        assert places(world) == {100: "pve2"}


async def test_ceph_cannot_do_without_two_of_three_nodes(tmp_path):
    """Five nodes keep their quorum, and Ceph agrees to each one alone."""
    async with cluster_with(tmp_path, 4, 5, nodes=3) as (world, machines, hosts):
        (world.cluster.pve / "ceph.conf").touch()
        with world.cluster.edit() as state:
            state.ceph_nodes = ["pve1", "pve4", "pve5"]
        for machine, host in zip(machines, hosts, strict=True):
            (machine.root / f"var/lib/ceph/mon/ceph-{host['hostname']}").mkdir(parents=True)
        first, second = (f"/api/hosts/{host['id']}" for host in hosts)
        assert (await world.call("POST", f"{second}/maintenance?dry_run=true", {}))["verdict"] != "blocked"
        await run(world, "POST", f"{first}/maintenance")
        offer_updates(machines[1].root, KERNEL)
        assert [await blockers(world, f"{second}/{kind}") for kind in ("maintenance", "update")] == [
            ["ceph"]
        ] * 2
        assert "ceph redundancy" in await blockers(world, f"{second}/rebuild")


async def test_a_new_host_waits_to_join_while_a_node_may_be_off(tmp_path):
    async with open_world(tmp_path, nodes=3, trusted=True) as world:
        await world.start()
        machine = world.machine(4)
        operation = await world.rebuild(await world.register(machine))
        with world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve1"))
            state.ha_maintenance = ["pve2"]
        world.power_on(machine)
        await world.reported(operation, Event.OPERATION_WAITS, "end the maintenance of pve2")
        assert len(world.node_states()) == 3
        with world.cluster.edit() as state:
            state.ha_maintenance = []
        assert (await world.until_over(operation))["outcome"] == "done"


async def test_nobody_is_asked_to_give_up_a_guest_that_only_has_to_restart(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3", type="lxc"))
        said = await provd(
            "host", "rebuild", "pve3", "--migrate-guests", "--force", config=world.lab.configuration
        )
        assert said.status == 3
        assert "To go on, add: --restart-guests" in " ".join(said.err.split())
