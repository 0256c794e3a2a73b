"""A running cluster whose nodes are real shells with stand-ins for their programs. pve3 is the one to die."""

import json
from contextlib import asynccontextmanager
from functools import partial
from types import SimpleNamespace
from unittest.mock import AsyncMock, patch

from attrs import evolve

from package.cluster.dead_node.dead_node_lab import NOW, PVESH
from package.provisioning.preflight.rebuild_facts import SURVEY, cluster, host
from package.recovery.replace.replacement_facts import OLD, dead
from provd.cluster.dead_node.disks import DeadNode
from provd.domain.cluster.cluster import Guest, ReplicationJob
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.proxmox.read.own_guest import OwnGuest
from provd.recovery.forecast import forecaster, obstacles
from provd.recovery.forecast.side_effects.own_facts import Destination, OwnFacts
from provd.recovery.rescue.collect import RescueReader
from provd.store.guests.future_dates import FutureDates
from support import backup_headers
from support.fake_root import FakeRoot

SERVER = "10.0.0.60"
SERVES = f"net0: name=eth0,hwaddr=BC:24:11:00:00:60,ip={SERVER}/24"


def share(server, **more):
    return {"type": "nfs", "shared": 1, "server": server, "content": "rootdir,images,backup"} | more


class ScriptedCluster:
    def __init__(self, directory, store):
        self.nodes = {name: FakeRoot(directory / name) for name in ("pve1", "pve2", "pve3")}
        self.storages = {
            "local": {"type": "dir", "path": "/var/lib/vz", "content": "backup"},
            "local-lvm": {"type": "lvmthin", "vgname": "pve", "content": "rootdir,images"},
            "tank": {"type": "zfspool", "pool": "tank", "content": "rootdir,images"},
            "nas": share("10.0.0.50"),
        }
        self.survey = evolve(SURVEY, cluster=cluster(3), guests=(), ha_services=(), replication=())
        self.configs = {}
        self.backups = []
        self.jobs = []
        self.commands = []
        self.silent = set()
        self.settings = OLD
        self.replicas = {}
        for name, node in self.nodes.items():
            programs = {"hostname": f"echo {name}", "pvesh": PVESH, "perl": backup_headers.PERL, "zfs": ""}
            for program, body in (
                programs | {"findmnt": "echo ext4", "free": f"echo Mem: {8 << 30}"}
            ).items():
                node.program(program, body)
            for path in ("var/lib/vz/file", "mnt/data/file", "srv/file", "etc/pve/nodes/file"):
                node.put(path, "")
        admin = SimpleNamespace(open_node=self._open, paused_replication={}, future_dates=FutureDates())
        admin.api_reader_among = lambda _: None
        connection = SimpleNamespace(survey=self._survey)
        self.own_guest = connection.own_guest = OwnGuest(lambda: {"bc:24:11:00:00:99"})
        old_system = SimpleNamespace(admin=admin, connection=connection, store=store)
        replacements = SimpleNamespace(foresee=self._foresee)
        self.forecaster = forecaster.Forecaster(replacements, RescueReader(old_system, None), None)
        self.own = OwnFacts(targets={"phone": Destination()}, heartbeat=Destination())

    def shrink(self, size, **more):
        self.survey = evolve(self.survey, cluster=evolve(cluster(3), nodes=cluster(3).nodes[-size:], **more))

    def uses(self, *services):
        self.survey = evolve(self.survey, infrastructure_guests=InfrastructureGuests(services=services))

    def guest(self, vmid, *lines, on="local-lvm", node="pve3", status="running"):
        """A container."""
        text = "\n".join([f"hostname: ct{vmid}", f"rootfs: {on}:vm-{vmid}-disk-0,size=1G", *lines, ""])
        self._add(Guest(vmid=vmid, kind="lxc", node=node, name=f"ct{vmid}", status=status), text)

    def machine(self, vmid, *lines, on="local-lvm"):
        """A virtual machine. Its backups have its first disk."""
        disk = [f"scsi0: {on}:vm-{vmid}-disk-0,size=1G", f"#qmdump#map:scsi0:drive-scsi0:{on}:raw:"]
        listed = Guest(vmid=vmid, kind="qemu", node="pve3", name=f"vm{vmid}", status="running")
        self._add(listed, "\n".join([f"name: vm{vmid}", *disk, *lines, ""]))

    def _add(self, guest, text):
        self.configs[guest.vmid] = text
        directory = "lxc" if guest.kind == "lxc" else "qemu-server"
        for node in self.nodes.values():
            node.put(f"etc/pve/nodes/{guest.node}/{directory}/{guest.vmid}.conf", text)
        self.survey = evolve(self.survey, guests=(*self.survey.guests, guest))

    def back_up(self, vmid, storage, hours, node="pve3"):
        kind = "lxc" if "rootfs" in self.configs[vmid] else "qemu"
        volume = f"{storage}:backup/vzdump-{kind}-{vmid}-{hours}.tar.zst"
        self.backups.append((storage, node, {"ctime": NOW - hours * 3600, "size": 9, "volid": volume}))
        self._answer(f"vzdump/extractconfig{volume}", self.configs[vmid])

    def replicate(self, vmid, hours, disks=1):
        job = ReplicationJob(id=f"{vmid}-0", guest=vmid, source="pve3", target="pve2")
        name = f"__replicate_{vmid}-0_{NOW - hours * 3600}__"
        self.replicas[job] = "; ".join(f"echo tank/vm-{vmid}-disk-{number}@{name}" for number in range(disks))
        self.survey = evolve(self.survey, replication=tuple(self.replicas))
        self.nodes["pve2"].program("zfs", "; ".join(self.replicas.values()))

    async def observe(self):
        self._publish()
        with (
            patch.object(forecaster, "dead_node", self._dead),
            patch.object(forecaster, "read_own_facts", AsyncMock(return_value=self.own)),
            patch.object(obstacles, "of_replacement", lambda _, **__: ()),
        ):
            [found] = await self.forecaster.observe([host()])
        return found

    def _publish(self):
        self._answer(
            "/storagejson", [{"storage": name, **storage} for name, storage in self.storages.items()]
        )
        self._answer("/cluster/backupjson", self.jobs)
        for path in (
            "ha/status/current",
            "replication",
            "ha/rules",
            "ha/groups",
            "mapping/pci",
            "mapping/usb",
            "mapping/dir",
        ):
            self._answer(f"/cluster/{path}json", [])
        room = {"type": "storage", "status": "available", "maxdisk": 1 << 40, "disk": 0}
        rows = [room | {"node": node, "storage": name} for node in self.nodes for name in self.storages]
        self._answer("/cluster/resourcesjson", rows)
        volumes = [
            line.split()[-1].split(",")[0] for text in self.configs.values() for line in text.splitlines()
        ]
        for node in self.nodes.values():
            backup_headers.put_times(node, [row for *_, row in self.backups])
        for name in self.storages.keys() - self.silent:
            self._answer(f"storage/{name}/contentjson", [{"volid": volume} for volume in volumes])
            for node in self.nodes:
                is_shared = self.storages[name].get("shared")
                rows = [row for on, at, row in self.backups if on == name and (is_shared or at == node)]
                self._answer(f"storage/{name}/contentbackup", rows, [node])

    def _answer(self, name, data, nodes=None):
        for node in nodes or self.nodes:
            self.nodes[node].put(f"api/{name.replace('/', '_')}", json.dumps(data, separators=(",", ":")))

    async def _run(self, node, command):
        self.commands.append(command)
        return await self.nodes[node].run(command)

    @asynccontextmanager
    async def _open(self, node):
        yield SimpleNamespace(run=partial(self._run, node))

    async def _survey(self):
        return self.survey

    async def _dead(self, *_):
        return DeadNode(self.settings, None, frozenset({"10.0.0.3"}))

    async def _foresee(self, *_):
        return dead()
