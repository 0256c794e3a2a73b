"""A new system joins with the cluster's versions and its own name, and its guests start in due time."""

import re

import trio

from deploy.lab.cluster import versions
from deploy.lab.cluster.state import Guest, HaResource, Storage
from deploy.lab.machine.packages import NEW_KERNEL, OFFER, running_kernel
from scenarios.cluster.clusters import cluster_with
from support.daemon.world import open_world
from support.timeouts import TIMEOUT

NEWER = versions.IMAGE | {"pve-manager": "9.1.9", "pve-qemu-kvm": "11.0.0-1"}


def update_nodes(world):
    for name in world.node_states():
        versions.set_installed(world.cluster.machine_root(name), NEWER)


def running(world):
    return [guest.vmid for guest in world.cluster.read().guests if guest.status == "running"]


async def unfinished(world, host):
    found = await world.call("GET", f"/api/hosts/{host['id']}/leftovers")
    return {step["step"]: step["message"] for step in found["leftovers"]}


async def repair(world, host):
    return await world.until_over(await world.call("POST", f"/api/hosts/{host['id']}/repair", expect=202))


async def test_running_machines_stay_away_from_a_system_that_is_behind_until_a_repair(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        update_nodes(world)
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=vmid, node="pve3") for vmid in (100, 101)]
            state.guests.append(Guest(vmid=102, node="pve3", status="stopped"))
            state.guests.append(
                Guest(vmid=103, node="pve3", status="stopped", config={"machine": "pc-q35-11.0"})
            )
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        assert (await world.until_over(await world.rebuild(host, drain=True)))["outcome"] == "done"
        left = await unfinished(world, host)
        cluster = world.cluster.read()
        assert "pve-manager 9.1.4 instead of 9.1.9" in left["match_versions"]
        for step, vmid in (("end_maintenance", 100), ("return_guests", 101)):
            assert f"{vmid} (guest{vmid}) cannot migrate" in left[step]
            assert "pve3 has pve-qemu-kvm 10.1.2-3 instead of 11.0.0-1" in left[step]
        assert "it has the machine type pc-q35-11.0" in left["return_guests"]
        assert [guest.vmid for guest in cluster.guests if guest.node == "pve3"] == [102]
        assert cluster.ha_maintenance == ["pve3"]

        versions.publish(world.cluster.directory, {"broken-mirror": "1", **NEWER})
        assert (await repair(world, host))["outcome"] == "failed"
        assert "apt failed with exit status 100" in (await unfinished(world, host))["match_versions"]

        (machine.root / OFFER / "plan").unlink()
        versions.publish(world.cluster.directory, NEWER)
        assert (await repair(world, host))["outcome"] == "done"
        assert versions.installed(machine.root) == NEWER
        assert await unfinished(world, host) == {}
        assert world.cluster.read().ha_maintenance == []


async def test_a_node_comes_back_updated_under_its_name_and_then_starts_its_guests(tmp_path):
    """The first attempt fails, so the retry has to remember the name."""
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        await world.start()
        machine = world.node_machine(3, "Pve3")
        host = await world.register_node(machine)
        await world.power_on_node(machine)
        update_nodes(world)
        versions.publish(world.cluster.directory, NEWER | {f"proxmox-kernel-{NEW_KERNEL}-signed": "6.17.4-2"})
        configs = {
            100: {"onboot": "1", "scsi0": "nas:100/vm-100-disk-0.raw,size=1G"},
            101: {"onboot": "1", "net0": "virtio=BC:24:11:00:00:02,bridge=vmbr7"},
            102: {},
        }
        with world.cluster.edit() as state:
            state.storages.append(Storage(storage="nas", type="nfs", shared=True))
            state.guests += [
                Guest(vmid=n, node="Pve3", status="stopped", config=config) for n, config in configs.items()
            ]

        async def boot_slowly():
            """The boot with the new kernel lasts until provd has looked twice, or has joined."""
            log = machine.root / "var/log/programs.log"
            with trio.fail_after(TIMEOUT):
                while running_kernel(machine.root) == NEW_KERNEL and log.read_text().count("list-jobs") < 2:
                    assert "Pve3" not in world.node_states()
                    await trio.sleep(0.05)

        machine.before_pveproxy = boot_slowly
        world.set_faults(corosync_fails=True)
        assert (await world.until_over(await world.rebuild(host, force="pve3", drain=False)))[
            "outcome"
        ] == "failed"
        world.set_faults(corosync_fails=False)
        over = await world.until_over(await world.call("POST", f"/api/hosts/{host['id']}/rejoin", expect=202))
        assert over["outcome"] == "done"
        assert over["hostname"] == "pve3"
        assert world.node_states() == {"pve1": True, "pve2": True, "Pve3": True}
        assert versions.installed(machine.root) == NEWER
        assert running_kernel(machine.root) == NEW_KERNEL
        assert running(world) == [100]
        [(step, message)] = (await unfinished(world, host)).items()
        assert step == "start_guests"
        assert "VM 101 was not started, because Pve3 lacks the bridge vmbr7" in message

        (machine.root / "sys/class/net/vmbr7").mkdir()
        with world.cluster.edit() as state:
            state.guests[0].status = "stopped"  # The owner shuts it down.
        assert (await repair(world, host))["outcome"] == "done"
        assert running(world) == [101]


async def test_guests_that_wait_hold_no_lock_and_start_in_a_repair_after_a_cancellation(tmp_path):
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        config = {"onboot": "1", "net0": "virtio=BC:24:11:00:00:02,bridge=vmbr7"}
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve3", status="stopped", config=config))
        operation = await world.rebuild(host, force="pve3", drain=False)
        with trio.fail_after(TIMEOUT), world.reading():
            while not world.rows("SELECT 1 FROM steps WHERE name = 'join' AND outcome = 'done'"):
                await trio.sleep(0.05)
            assert world.rows("SELECT step FROM leftovers") == [("start_guests",)]
            while not world.rows("SELECT 1 FROM activity WHERE message LIKE '%100 needs the bridge vmbr7'"):
                await trio.sleep(0.05)
        assert world.rows("SELECT * FROM locks WHERE name NOT LIKE 'host/%'") == []
        await world.call("POST", f"/api/operations/{operation['id']}/cancel")
        left = await unfinished(world, host)
        assert list(left) == ["start_guests"]
        assert re.fullmatch(r"These guests still have to start: (guest|VM) 100[^,]*", left["start_guests"])
        await world.call("POST", f"/api/hosts/{host['id']}/ready")
        (machine.root / "sys/class/net/vmbr7").mkdir()
        assert (await repair(world, host))["outcome"] == "done"
        assert running(world) == [100]
        assert await unfinished(world, host) == {}
