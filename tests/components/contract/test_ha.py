"""What HA does with its services, and when it would reset a node."""

from components.contract.scratch import SIZE, until
from provd.proxmox.commands.leave import ignore_command, maintenance_command, manage_command
from provd.proxmox.read.cluster.fencing import Fencing, read_fencing
from provd.proxmox.read.cluster.survey import survey
from provd.proxmox.read.guests import is_running
from provd.updates.steps.fencing import ARM, DISARM


async def until_service(pve, sid, is_place, state):
    async def is_there():
        services = (await survey(pve.api)).ha_services
        return any(
            (service.sid, service.state) == (sid, state) and is_place(service.node) for service in services
        )

    await until(is_there)


async def until_fencing(pve, wanted):
    async def is_there():
        return await read_fencing(pve.api, "") is wanted

    await until(is_there)


async def test_maintenance_moves_a_running_service_away_and_back_but_no_stopped_one(pve, scratch):
    node = pve.nodes[0]
    runs = f"vm:{scratch.vmid}"
    rests = f"vm:{scratch.vmid + 1}"
    await scratch.machine(f"--scsi0 {pve.shared}:{SIZE}")
    await scratch.machine(vmid=scratch.vmid + 1)
    await node.output(f"ha-manager add {runs} && ha-manager add {rests} --state stopped")
    await until_service(pve, runs, lambda name: name == node.name, "started")
    await until_service(pve, rests, lambda name: name == node.name, "stopped")

    scratch.afterwards(node.output, maintenance_command(node.name, on=False))
    await node.output(maintenance_command(node.name, on=True))
    await until_service(pve, runs, lambda name: name != node.name, "started")
    assert (await survey(pve.api)).ha_maintenance == {node.name}
    assert (await scratch.stored(scratch.vmid + 1)).node == node.name

    await node.output(maintenance_command(node.name, on=False))
    await until_service(pve, runs, lambda name: name == node.name, "started")
    await node.output(ignore_command(runs))
    assert await is_running(node.run, "qemu", scratch.vmid)

    await node.output(f"qm stop {scratch.vmid}")
    await node.output(manage_command(runs, started=True))
    await until(lambda: is_running(node.run, "qemu", scratch.vmid))
    await node.output(f"ha-manager set {runs} --state disabled")
    await until_service(pve, runs, lambda name: name == node.name, "disabled")
    assert not await is_running(node.run, "qemu", scratch.vmid)


async def test_a_container_keeps_running_when_its_service_is_removed(pve, scratch):
    node = pve.nodes[0]
    sid = f"ct:{scratch.vmid}"
    await scratch.container(f"--rootfs {pve.shared}:{SIZE}")
    await node.output(f"ha-manager add {sid} --state started --comment provd")
    await until(lambda: is_running(node.run, "lxc", scratch.vmid))
    [service] = (row for row in await pve.api.get("/cluster/ha/resources") if row["sid"] == sid)
    assert service["comment"] == "provd"

    async def has_let_go():
        return all(service.sid != sid for service in (await survey(pve.api)).ha_services)

    await node.output(f"ha-manager remove {sid}")
    await until(has_let_go)
    assert await is_running(node.run, "lxc", scratch.vmid)
    await node.refusal(f"ha-manager remove {sid}")


async def test_a_service_arms_the_watchdogs_and_only_newer_releases_disarm_them(pve, scratch, each_release):
    node = pve.nodes[0]
    sid = f"vm:{scratch.vmid}"
    await scratch.machine()
    await node.refusal(manage_command(sid, started=False))
    await node.output(f"ha-manager add {sid} --state stopped")
    await until_service(pve, sid, lambda name: name == node.name, "stopped")
    assert "used in HA resources" in await node.refusal(f"qm destroy {scratch.vmid}")
    if pve.release < (9, 2):
        await node.refusal(DISARM)
        assert await read_fencing(pve.api, "") is Fencing.ALWAYS_ARMED
        return
    assert await read_fencing(pve.api, "") is Fencing.ARMED
    scratch.afterwards(until_fencing, pve, Fencing.ARMED)
    scratch.afterwards(node.output, ARM)
    await node.output(DISARM)
    await until_fencing(pve, Fencing.DISARMED)
