"""Reads and grows the volumes on a node's system disk, and says how to use the space that is left."""

import re
from collections.abc import Iterator, Sequence
from shlex import quote

from attrs import frozen

from provd.domain.cluster.cluster import Storage
from provd.domain.disks.contents import RUNNING_SYSTEM
from provd.domain.disks.names import BY_ID
from provd.domain.disks.recognition import stable_name
from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.disk_options import options_key
from provd.domain.provisioning.disk_sizes import GIB, LARGEST_RESERVE, ROUNDING
from provd.domain.provisioning.layout import Layout
from provd.domain.text import wording
from provd.host_os.scripts import Run, run_script
from provd.proxmox.read.node.machine import Machine

_VOLUME_GROUP = "lvs --noheadings --nosuffix --units b -o lv_size,vg_size,vg_free pve/root"
_GROW_ROOT = 'lvextend --resizefs --size "+$1m" pve/root >&2'


@frozen
class VolumeGroup:
    """The sizes of the volume group `pve` in GiB."""

    root: float
    size: float
    free: float


async def read_volume_group(run: Run) -> VolumeGroup:
    """Read the volume group of a system with ext4 or xfs. Raises `ProfileFailed`."""
    numbers = re.findall(r"\d{1,18}", await run_script(run, _VOLUME_GROUP))
    if len(numbers) != 3:
        raise ProfileFailed("lvs does not show the size of pve/root")
    return VolumeGroup(*(int(number) / GIB for number in numbers))


async def grow_root(run: Run, group: VolumeGroup, wanted: float) -> float:
    """Grow the root volume towards `wanted` GiB, and return what it has gained. Raises `ProfileFailed`."""
    more = min(wanted - group.root, group.free)
    if more < ROUNDING:
        return 0
    await run_script(run, _GROW_ROOT, str(int(more * 256) * 4))  # LVM would round up to its extents of 4 MiB.
    return more


def size(gib: float) -> str:
    return wording.size(int(gib * GIB))


def unused_space(name: str, machine: Machine, free: float, storages: Sequence[Storage]) -> Iterator[str]:
    """Yield a sentence with a command if much of the system disk of the node `name` is unused.

    `free` is the GiB left in its volume group, and `storages` are those that apply to the node.
    """
    layout = machine.layout
    if layout is None or layout.filesystem is None:
        return
    kind = options_key(layout.filesystem)
    disk = layout.disk_size / GIB
    end = getattr(layout, kind).hdsize
    tail = disk - end if end and not layout.other_partitions else 0
    on_group = [storage for storage in storages if storage.pool == "pve" and storage.kind.startswith("lvm")]
    if any(storage.kind == "lvm" for storage in on_group):
        free = 0  # Its guests get that space.
    if tail + free < max(LARGEST_RESERVE + 4, disk / 10):
        return
    devices = [device for device, held in machine.contents.items() if RUNNING_SYSTEM in held]
    disks = machine.identity.disks
    links = {disk.device: disk.links[0] for disk in disks if disk.links and stable_name(disk, disks)}
    commands = [_grow_partition(links.get(device, device), kind) for device in devices if tail]
    commands += _use_space(layout, on_group)
    yield (
        f"{size(tail + free)} of the {size(disk)} on the system disk of {name} are unused. "
        f"To use them, run `{' && '.join(commands)}` on it."
    )


def _grow_partition(device: str, kind: str) -> str:
    """Return the command that extends the system partition to the end of its disk.

    A link from /dev/disk/by-id means the same disk after a reboot.
    """
    command = (
        f"echo ,+ | sfdisk --no-reread --no-tell-kernel -N 3 {quote(device)} && partx -u {quote(device)}"
    )
    partition = device + ("-part3" if device.startswith(BY_ID) else "p3" if device[-1].isdigit() else "3")
    return f"{command} && pvresize {quote(partition)}" if kind == "lvm" else command


def _use_space(layout: Layout, on_group: Sequence[Storage]) -> list[str]:
    """Return the commands that give the free space to the guests, or else to the root file system."""
    if layout.filesystem == "zfs":
        return ["zpool online -e rpool $(zpool list -vHP rpool | grep -o '/dev/[^[:space:]]*')"]
    if layout.filesystem == "btrfs":
        return [f"btrfs filesystem resize {number}:max /" for number in range(1, len(layout.disks) + 1)]
    # The rest is for the metadata of the thin pool.
    if pool := next((storage.thinpool for storage in on_group if storage.thinpool not in ("", "data")), ""):
        return [f"lvcreate --type thin-pool --extents 95%FREE --name {quote(pool)} pve"]
    if layout.lvm.maxvz:
        return ["lvextend --extents +95%FREE pve/data"]
    return ["lvextend --resizefs --extents +100%FREE pve/root"]
