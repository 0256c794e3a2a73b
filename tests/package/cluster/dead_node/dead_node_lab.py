"""Nodes with scripted storages, on which provd searches for a dead node's guests."""

import json

import pytest
import trio
from attrs import define, evolve

from package.provisioning.preflight.rebuild_facts import SURVEY, cluster
from package.recovery.replace.replacement_facts import OLD
from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.guests import read_recoveries
from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.errors import SshFailed
from provd.proxmox.read.probe import ClusterObservation
from support import backup_headers
from support.fake_root import FakeRoot

NOW = int(SURVEY.at.timestamp())
STORAGES = {
    "local-lvm": {"type": "lvmthin", "vgname": "pve"},
    "fast": {"type": "zfspool", "pool": "fast/data"},
    "tank": {"type": "zfspool", "pool": "tank"},
    "nas": {"type": "nfs", "shared": 1, "server": "10.0.0.50", "content": "images,backup"},
}
PVESH = """\
file="$PROVD_ROOT/api/$(printf %s "${2#/nodes/*/}$4" | tr / _)"
[ -e "$file" ] || { echo "storage is not online" >&2; exit 255; }
cat "$file"
"""
UUID = "smbios1: uuid=aaaa\n"
VM = f"{UUID}scsi0: local-lvm:vm-100-disk-0\n"
SAVED = f"{VM}#qmdump#map:scsi0:drive-scsi0:local-lvm:raw:\n"
JOB = ReplicationJob(id="100-0", guest=100, source="pve3", target="pve2")


@define
class Lab:
    """pve3 is dead."""

    nodes: dict
    view: ClusterObservation
    storages: dict
    backups: list
    hangs: str = "nothing hangs"
    refuses: str = ""

    def answer(self, name, data, nodes=None):
        for node in nodes or self.nodes:
            text = json.dumps(data, separators=(",", ":"), sort_keys=True)
            self.nodes[node].put(f"api/{name.replace('/', '_')}", text)

    def put(self, path, text):
        for node in self.nodes.values():
            node.put(path, text)

    def has(self, storage, *names, nodes=None):
        self.answer(
            f"storage/{storage}/contentjson", [{"volid": f"{storage}:{name}"} for name in names], nodes
        )

    def backup(self, hours, config, kind="qemu", storage="nas", **row):
        volume = f"{storage}:backup/vzdump-{kind}-100-{hours}.zst"
        self.backups.append(
            {"ctime": NOW - hours * 3600, "notes": '"size":0', "size": 9, "volid": volume} | row
        )
        self.answer(f"storage/{storage}/contentbackup", self.backups)
        for node in self.nodes.values():
            backup_headers.put_times(node, self.backups)
        if config:
            self.answer(f"vzdump/extractconfig{volume}", config)
        return volume

    def replicate(self, *datasets):
        self.view = evolve(self.view, jobs=[JOB])
        names = " ".join(f"{dataset}@__replicate_100-0_{NOW - 300}__" for dataset in datasets)
        self.nodes["pve2"].program("zfs", f"printf '%s\\n' {names}")

    async def run(self, node, command):
        if node == self.refuses:
            raise SshFailed("connection refused")
        if command.endswith(f" {self.hangs}"):
            await trio.sleep_forever()
        return await self.nodes[node].run(command)

    async def recoveries(self, *configs, kind="qemu-server", node="pve3", **more):
        self.answer("/storagejson", [{"storage": name, **storage} for name, storage in self.storages.items()])
        for vmid, config in enumerate(configs, 100):
            self.put(f"etc/pve/nodes/{node}/{kind}/{vmid}.conf", config)
        dead = DeadNode(OLD, None, frozenset({"10.0.0.3"}))
        return await read_recoveries(self.run, self.view, "pve3", [100], dead=dead, **more)

    async def recovery(self, config, **more):
        [found] = await self.recoveries(config, **more)
        return found


@pytest.fixture
def lab(tmp_path):
    nodes = {name: FakeRoot(tmp_path / name) for name in ("pve1", "pve2", "pve3")}
    for name, node in nodes.items():
        for program, body in {
            "hostname": f"echo {name}.example.org",
            "pvesh": PVESH,
            "perl": backup_headers.PERL,
            "zfs": "",
            "findmnt": "echo ext4",
        }.items():
            node.program(program, body)
    lab = Lab(nodes, ClusterObservation(at=SURVEY.at, cluster=cluster(3, 3)), dict(STORAGES), [])
    lab.has("nas", "vm-100-disk-0")
    lab.answer("storage/nas/contentbackup", [])
    return lab
