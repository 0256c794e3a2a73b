"""`pvesh create /nodes/NODE/disks/zfs` and `…/lvmthin` (pve-storage 9.1), on the disks of `data_disks`.

Like Proxmox VE, it refuses a disk with a signature, and overwrites any other data.
"""

import re
import secrets
import shutil
from itertools import batched
from pathlib import Path

from deploy.lab.cluster.commands.guest_command import Refused, split
from deploy.lab.cluster.node.machine import Machine

_PATH = re.compile(r"/nodes/[^/]+/disks/(zfs|lvmthin)")
_FEWEST = {"single": 1, "mirror": 2, "raid10": 4, "raidz": 3, "raidz2": 4, "raidz3": 5}
_FUZZ_SECTORS = (16 << 20) // 512


def is_asked(words: list[str]) -> bool:
    return words[0] == "create" and _PATH.fullmatch(words[1]) is not None


def create(machine: Machine, words: list[str]) -> int:
    (_, path), options = split(words)
    is_zfs = path.endswith("/zfs")
    devices = options["devices" if is_zfs else "device"].split(",")
    disks = [_unused(machine, device) for device in devices]
    level = options["raidlevel"] if is_zfs else "single"
    if len(disks) < _FEWEST[level] or (level == "single" and len(disks) > 1):
        raise Refused(f"{level} needs another number of disks")
    sizes = [
        int(machine.path(f"/sys/class/block/{Path(device).name}/size").read_text()) for device in devices
    ]
    vdevs = batched(sizes, 2 if level == "raid10" else len(sizes), strict=True)
    if any(max(vdev) - min(vdev) > _FUZZ_SECTORS for vdev in vdevs):
        raise Refused(
            f"use '-f' to override the following errors: {level} contains devices of different sizes"
        )
    data = secrets.token_bytes(64)
    for disk in disks:
        shutil.rmtree(disk, ignore_errors=True)
        disk.mkdir(parents=True)
        (disk / "kind").write_text("zfs_member" if is_zfs else "LVM2_member")
        (disk / "name").write_text(options["name"])
        (disk / "data").write_bytes(data)
        if is_zfs:
            (disk / "datasets").write_text(f"{options['name']}\n")
            shutil.copy(machine.path("/etc/hostname"), disk / "host")
            shutil.copy(machine.path("/etc/machine-id"), disk / "machine")
            imported = machine.path("/var/lib/zfs/imported")
            imported.mkdir(parents=True, exist_ok=True)
            (imported / disk.name).touch()
    print(f"UPID:{machine.read().hostname}:00000001:00000000:00000000:create:{options['name']}:root@pam:")
    return 0


def _unused(machine: Machine, device: str) -> Path:
    """Return the directory of the disk with this device."""
    slot = machine.path(f"/run/slots/{device.removeprefix('/dev/')}")
    if not slot.exists():
        raise Refused(f"failed to get absolute path to {device}")
    name = slot.read_text().strip()
    directory = machine.root.parent / "disks" / name
    if (directory / "kind").exists() or f'"{name}"' in (machine.root.parent / "system.json").read_text():
        raise Refused(f"device '{device}' is already in use")
    return directory
