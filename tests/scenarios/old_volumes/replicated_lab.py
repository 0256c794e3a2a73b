"""A cluster with a replicated guest."""

import re
from contextlib import asynccontextmanager
from functools import partial

import trio

from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.programs import main as run_program
from deploy.lab.cluster.state import Guest, HaResource, ReplicationJob, Storage
from deploy.lab.cluster.storage import contents, transfers
from deploy.lab.machine.data_disks import Kind, write_data
from deploy.lab.machine.hardware import gpu_node
from deploy.lab.runtime import true_time, wait_for_change
from support.daemon.command import provd
from support.daemon.world import open_world

HOST = "/api/hosts/1"
DISK = "tank:vm-100-disk-0"


class Replicated:
    """VM 100 runs on pve3, and is replicated to pve1 and then to pve2."""

    def __init__(self, world, machine):
        self.world = world
        self.machine = machine

    @property
    def guest(self):
        return self.world.cluster.read().guests[0]

    @property
    def data(self):
        return contents.read(self.world.cluster.read(), self.guest.node, contents.named(self.guest)["scsi0"])

    @property
    def targets(self):
        """Whether the job to each node is enabled."""
        return {job.target: not job.disable for job in self.world.cluster.read().replication}

    def write(self, data):
        with self.world.cluster.edit() as state:
            contents.write(state, self.guest.node, contents.named(self.guest)["scsi0"], data)

    def type(self, line, node=""):
        """Run a command on a node, by default that of the guest, and return its exit status."""
        return run_program(self.world.cluster.machine_root(node or self.guest.node), *line.split())

    def run_jobs(self):
        """The owner enables and runs each job."""
        for job in self.world.cluster.read().replication:
            self.type(f"pvesr enable {job.id}")
            self.type(f"pvesr schedule-now {job.id}")

    def migrate(self, node):
        for line in ("qm shutdown 100", f"qm migrate 100 {node}", "qm start 100"):
            assert self.type(line) == 0
        self.run_jobs()

    async def provd(self, line, status=0):
        done = await provd(*line.split(), config=self.world.lab.configuration)
        assert done.status == status, done.out + done.err
        return done.out

    async def die(self):
        await self.world.call("POST", f"{HOST}/snapshots")
        self.write("newest")
        await self.world.power_off(self.machine)

    async def rescue(self):
        await self.provd("host rescue pve3 --old-system-is-off -y --wait")
        self.write("after the rescue")

    def take_over(self, node):
        """Move the guest, and start it if it ran, as HA does, or the owner with `mv`."""
        with self.world.cluster.edit() as state:
            ha.move_guest(state, 100, node)
            if 100 in state.halted:
                state.guests[0].status = "running"
        self.write("after the rescue")

    def add_to_ha(self):
        with self.world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))

    async def keep(self, node="pve2"):
        """The guest starts on this node without provd, and the owner then has its old data kept."""
        self.take_over(node)
        await self.provd("host rescue pve3 -y --wait")

    async def until_targets(self, **targets):
        with trio.fail_after(self.world.time_limit):
            while self.targets != targets:
                await wait_for_change(0.2)

    async def until_notified(self):
        """Return the notification that a node is offline."""
        with trio.fail_after(self.world.time_limit):
            while not (rows := self.world.rows("SELECT message FROM activity WHERE event = 'node.offline'")):
                await wait_for_change(0.2)
        return rows[0][0]

    async def until_nothing_is_left(self):
        unfinished = partial(self.world.call, "GET", f"{HOST}/leftovers")
        await self.world.when(unfinished, lambda found: not found["leftovers"])

    async def until_unfinished(self, pattern):
        unfinished = partial(self.world.call, "GET", f"{HOST}/leftovers")
        found = await self.world.when(unfinished, lambda found: re.search(pattern, str(found)))
        return re.search(pattern, str(found))

    async def use_old(self):
        await self.provd("host volumes pve3 --use-old 100 -y --wait")
        assert self.data == "newest"
        assert self.guest.status == "running"
        self.migrate("pve1")
        assert self.data == "newest"


@asynccontextmanager
async def replicated(directory, *, others=(1, 2)):
    async with open_world(directory, nodes=2, trusted=True) as world:
        lab = Replicated(world, world.node_machine(3, disks=gpu_node("02:00:00:00:01:03", "127.0.0.1").disks))
        write_data(lab.machine, "sda", Kind.ZFS, "tank")
        with world.cluster.edit() as state:
            state.storages += [
                Storage(storage="tank", type="zfspool"),
                Storage(storage="nas", type="nfs", content="backup", shared=True),
            ]
            state.guests.append(
                Guest(vmid=100, node="pve3", config={"scsi0": f"{DISK},size=1G", "onboot": "1"})
            )
            state.replication += [
                ReplicationJob(id=f"100-{number}", guest=100, source="pve3", target=f"pve{number + 1}")
                for number in (0, 1)
            ]
        for number, age in enumerate((600, 300)):
            lab.write(f"replicated to pve{number + 1}")
            with world.cluster.edit() as state:
                transfers.replicate(state, state.guests[0], state.replication[number], true_time() - age)
                contents.describe(state)
        await world.start()
        await world.register_node(lab.machine)
        for number in others:
            await world.register_bare_node(f"pve{number}")
        await world.power_on_node(lab.machine)
        yield lab
