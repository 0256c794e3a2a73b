"""Reads what a backup and a restored guest hold."""

from provd.cluster.guests.restore_volumes.slots import backup_of
from provd.proxmox.read.backups import read_content, why_unfit


async def data(pve, scratch):
    return {key: await scratch.read(pve.nodes[0], volid) for key, volid in (await scratch.disks()).items()}


async def opened(pve, scratch, listed):
    guest = await scratch.stored()
    content = await read_content(pve.nodes[0].run, listed)
    assert listed.kind == guest.kind
    assert listed.defect == ""
    assert why_unfit(content, guest) == ""
    return guest, backup_of(guest, listed, content)
