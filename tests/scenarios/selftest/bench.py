"""A cluster for test installations."""

import sqlite3
from contextlib import closing
from functools import partial

from attrs import define, evolve

from deploy.lab.hypervisor import Hypervisor
from deploy.lab.machine.hardware import gpu_node
from deploy.lab.machine.machine import Machine
from support.daemon.command import provd
from support.daemon.world import World
from support.timeouts import TIMEOUT

MIRROR = {"filesystem": "zfs", "raid": "raid1", "disks": ["/dev/sda", "/dev/sdb"]}


@define
class Bench:
    world: World
    hypervisor: Hypervisor
    node: Machine | None = None

    async def start(self, options=None, **firmware):
        """`options` are those of pve3, and `firmware` changes its hardware."""
        hardware = evolve(gpu_node("02:00:00:00:01:03", "127.77.1.3"), **firmware)
        await self.world.start()
        self.node = self.world.node_machine(3, hardware=hardware)
        await self.world.register_node(self.node, options=options or {})
        await self.world.power_on_node(self.node)

    async def begin(self, **request):
        return await self.world.call("POST", "/api/selftests", request, expect=202)

    async def run(self, **request):
        """The operation when it is over, and its result."""
        over = await self.world.until_over(await self.begin(**request))
        return over, await self.result(over)

    async def result(self, operation):
        return await self.world.call("GET", f"/api/selftests/{operation['id']}")

    async def until_gone(self, operation):
        return await self.world.when(partial(self.result, operation), lambda now: not now["machine_exists"])

    async def check(self, **request):
        """The checks by name."""
        found = await self.world.call("POST", "/api/selftests?dry_run=true", request)
        return {check["name"]: check for check in found["checks"]}

    async def command(self, *words):
        return await provd(*words, config=self.world.lab.configuration)

    async def image(self):
        [image] = (await self.world.call("GET", "/api/images"))["images"]
        return image

    def with_fault(self, **faults):
        self.hypervisor.prepare = lambda machine: setattr(machine, "faults", evolve(machine.faults, **faults))

    def change_database(self, statement):
        with closing(sqlite3.connect(self.world.database, timeout=TIMEOUT)) as db, db:
            db.execute(statement)

    @property
    def guests(self):
        return self.world.cluster.read().guests

    def config_file(self, result):
        return self.world.cluster.pve / f"nodes/{result['node']}/qemu-server/{result['vmid']}.conf"
