"""Scenarios in which each volume holds data that exists nowhere else."""

from deploy.lab.cluster.commands import backups
from deploy.lab.cluster.state import Guest, ReplicationJob, Storage
from deploy.lab.cluster.storage import contents, transfers
from deploy.lab.runtime import true_time
from scenarios.steps.scenarios import HOST, NAME, Scenario

DISKS = {100: "tank:vm-100-disk-0", 101: "local-lvm:vm-101-disk-0"}


class Rescue(Scenario):
    """The node is off. VM 100 has a replica, and VM 101 a backup and a second disk on a NAS."""

    async def set_up(self):
        await super().set_up()
        with self.world.cluster.edit() as state:
            nas = Storage(storage="nas", type="nfs", content="images,backup", shared=True)
            state.storages += [
                Storage(storage="tank", type="zfspool"),
                Storage(storage="local-lvm", type="lvmthin"),
                nas,
            ]
            state.ha_resources.clear()
            state.guests = [
                Guest(vmid=vmid, node=NAME, config={"scsi0": f"{disk},size=1G", "onboot": "1"})
                for vmid, disk in DISKS.items()
            ]
            state.guests[1].config["scsi1"] = "nas:101/vm-101-disk-0.raw,size=1G"
            state.replication = [ReplicationJob(id="100-0", guest=100, source=NAME, target="pve2")]
            backups.add(nas, state.guests[1], true_time() - 3600, is_compressed=True)
            contents.realize(state)
            transfers.replicate(state, state.guests[0], state.replication[0], true_time() - 300)
            contents.describe(state)
        self.write("before the failure")
        await self.world.call("POST", f"{HOST}/snapshots")
        await self.world.power_off(self.machine)

    def write(self, moment):
        with self.world.cluster.edit() as state:
            for guest in state.guests:
                for key, volume in contents.named(guest).items():
                    contents.write(state, guest.node, volume, f"{key} {moment}")

    async def start(self):
        plan = await self.world.call("POST", f"{HOST}/rescue?dry_run=true", {"old_system_is_off": True})
        if plan["confirmation"]["guests"]:
            await self.post("rescue", plan["confirmation"])

    async def recover(self):
        await Rescue.start(self)
        await self.wait()
        for guest in self.world.cluster.read().guests:
            assert guest.node != NAME
            assert guest.status == "running"
            assert guest.lost == []


class ReturnWithVolumes(Rescue):
    async def prepare(self):
        await super().recover()
        self.write("after the rescue")
        await self.world.power_on_node(self.machine)

    async def start(self):
        await self.post("return", {})

    async def recover(self):
        if self.world.rows("SELECT vmid FROM rescued_guests"):
            await self.start()
            await self.wait()
        await self.world.when(self.unfinished, lambda unfinished: not unfinished)
        state = self.world.cluster.read()
        assert {(guest.node, guest.status) for guest in state.guests} == {(NAME, "running")}
        assert [(job.target, job.disable) for job in state.replication] == [("pve2", False)]
        kept = [name for (name,) in self.world.rows("SELECT name FROM spare_volumes")]
        assert [contents.read(state, NAME, name) for name in kept] == ["scsi0 before the failure"] * 2
