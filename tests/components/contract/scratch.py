"""Guests and volumes of one case, made and removed with the commands of Proxmox VE."""

from contextlib import AsyncExitStack, asynccontextmanager

import trio
from attrs import frozen

from components.contract.backends import MARKER, ROOT, Pve
from provd.domain.cluster.cluster import Guest
from provd.proxmox.read.backups import read_backups
from provd.proxmox.read.guests import read_guests
from provd.proxmox.ssh.shell import shell
from support.timeouts import TIMEOUT

SIZE = "0.0625"
"""Of a new disk, in GiB."""

_DATA = 'file="$1"; [ -e "$file" ] || exit; [ ! -d "$file" ] || file="$file/data"\n'


async def until(is_there, seconds=TIMEOUT):
    """Wait for a daemon of Proxmox VE."""
    pause = 0.05
    with trio.fail_after(seconds):
        while not await is_there():
            await trio.sleep(pause := min(pause * 1.5, 3))


@frozen
class Scratch:
    """Guests, volumes, backups, jobs and HA services with the IDs `vmid` and `vmid + 1` end with the case."""

    pve: Pve
    vmid: int
    _undo: AsyncExitStack

    def afterwards(self, function, *arguments):
        """Undo any other change. These calls run in reverse order, before the guests are removed."""
        self._undo.push_async_callback(function, *arguments)

    async def machine(self, options="", vmid=None):
        """Create a virtual machine on the first node. Returns its volume IDs by their keys."""
        command = f"qm create {vmid or self.vmid} --name contract --memory 64 --kvm 0 {options}"
        await self.pve.nodes[0].output(command)
        return await self.disks(vmid)

    async def container(self, options):
        command = (
            f"pct create {self.vmid} {self.pve.template} --hostname contract --ostype unmanaged {options}"
        )
        await self.pve.nodes[0].output(command)
        return await self.disks()

    async def stored(self, vmid=None):
        [guest] = await read_guests(self.pve.nodes[0].run, "", [vmid or self.vmid])
        return guest

    async def guest(self, status="stopped"):
        stored = await self.stored()
        return Guest(vmid=self.vmid, kind=stored.kind, node=stored.node, name=stored.name, status=status)

    async def disks(self, vmid=None):
        return {volume.key: volume.name for volume in (await self.stored(vmid)).config.volumes()}

    async def backup(self, storage=None):
        node = self.pve.nodes[0]
        storage = storage or self.pve.shared
        await node.output(f"vzdump {self.vmid} --storage {storage} --mode stop")
        return max(await read_backups(node.run, storage, [self.vmid]), key=lambda backup: backup.at)

    async def replicate(self):
        """To the second node, with a job that the scheduler leaves alone. Returns its ID."""
        (one, two, _) = self.pve.nodes
        job = f"{self.vmid}-0"
        await one.output(f"pvesr create-local-job {job} {two.name} --schedule '2099-01-01 00:00'")
        await one.output(f"pvesr run --id {job}")
        return job

    async def write(self, node, volid, text):
        """To the start of a disk, or to a file in a subvolume."""
        script = f'{_DATA}printf %-32s "$2" | dd of="$file" conv=notrunc,fsync'
        await node.output(shell(script, await self._path(node, volid), text))

    async def read(self, node, volid):
        """None: the node does not have the volume."""
        path = await self._path(node, volid)
        return path and await node.output(shell(f'{_DATA}head -c 32 "$file" | tr -d "\\0"', path))

    async def _path(self, node, volid):
        """The API answers much sooner than `pvesm path`."""
        content = f"/nodes/{node.name}/storage/{volid.partition(':')[0]}/content"
        if all(row["volid"] != volid for row in await self.pve.api.get(content)):
            return None
        return (await self.pve.api.get(f"{content}/{volid}"))["path"]


@asynccontextmanager
async def open_scratch(pve):
    for node in pve.nodes:
        is_marked = (await node.run(f"test -e {ROOT}{MARKER}")).exit_status == 0
        assert is_marked, f"{node.name} lacks {MARKER}, so the contract changes nothing in this cluster"
    vmids = (pve.first_id, pve.first_id + 1)
    used = await read_guests(pve.nodes[0].run, "", vmids) or [
        volid for _, volid in await _volumes(pve, vmids)
    ]
    assert not used, f"the IDs {vmids} are in use: choose another first_id"
    undo = AsyncExitStack()
    undo.push_async_callback(_remove, pve, vmids)
    try:
        yield Scratch(pve, pve.first_id, undo)
    finally:
        with trio.fail_after(2 * TIMEOUT, shield=True):
            await undo.aclose()


async def _volumes(pve, vmids):
    places = [(node, storage) for node in pve.nodes for storage in (pve.local, pve.pool)]
    return [
        (node, row["volid"])
        for node, storage in [*places, (pve.nodes[0], pve.shared)]
        for row in await pve.api.get(f"/nodes/{node.name}/storage/{storage}/content")
        if int(row.get("vmid", 0)) in vmids
    ]


async def _remove(pve, vmids):
    first = pve.nodes[0]
    sids = [f"{kind}:{vmid}" for kind in ("vm", "ct") for vmid in vmids]

    async def ha_has_let_go():
        return all(row.get("sid") not in sids for row in await pve.api.get("/cluster/ha/status/current"))

    for row in await pve.api.get("/cluster/ha/resources"):
        if row["sid"] in sids:
            await first.output(f"ha-manager remove {row['sid']}")
    await until(ha_has_let_go)
    for guest in await read_guests(first.run, "", vmids):
        program = "pct" if guest.kind == "lxc" else "qm"
        vmid = guest.vmid
        destroy = f"{program} destroy {vmid} --purge 1"
        release = f"{program} unlock {vmid}; {program} set {vmid} --protection 0; {program} stop {vmid}"
        async with pve.open_node(guest.node) as node:
            await node.output(f"{destroy} || {{ {release}; {destroy}; }}")
    for node, volid in await _volumes(pve, vmids):
        await node.output(f"pvesm free {volid}")
    for vmid in vmids:
        await first.output(f"rm -f {ROOT}/etc/pve/nodes/*/*/{vmid}.conf.*")
