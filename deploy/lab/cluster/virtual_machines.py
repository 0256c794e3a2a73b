"""`qm create`, `set`, `stop` and `destroy`, and `pvesm list` (qemu-server 9.2, pve-storage 9.1)."""

import re
import shutil
import sys
from pathlib import Path

from deploy.lab.cluster import guest_files
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.locked_file import replace_file
from deploy.lab.cluster.machine import Machine
from deploy.lab.cluster.pvecm import DIED
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import ClusterState, Guest

VERBS = ("create", "set", "stop", "destroy")

_DISK = re.compile(r"(sata|scsi|virtio|ide|efidisk)\d+")


def directory_of(cluster: Cluster, vmid: int) -> Path:
    """It has the content of each imported disk, under the key of that disk."""
    return cluster.directory / "vms" / str(vmid)


def qm(machine: Machine, words: list[str]) -> int:
    verb, vmid, *rest = words
    options = {name.removeprefix("--"): value for name, value in zip(rest[::2], rest[1::2], strict=True)}
    cluster, node = cluster_of(machine), machine.read().hostname
    with cluster.edit() as state:
        guest = next((one for one in state.guests if one.vmid == int(vmid)), None)
        if problem := _problem(state, guest, node, verb, options):
            sys.stderr.write(f"{problem}\n")
            return DIED
        if guest is None:
            name = options.pop("name")
            state.guests.append(Guest(vmid=int(vmid), node=node, name=name, status="stopped", config=options))
        elif verb == "set":
            guest.config |= {key: _allocated(cluster, guest, key, value) for key, value in options.items()}
            replace_file(
                cluster.pve / "nodes" / guest_files.path_of(guest), guest_files.text_of(guest).encode()
            )
        elif verb == "stop":
            guest.status = "stopped"
        else:
            assert "destroy-unreferenced-disks" not in options, "provd destroys only what it has created"
            state.guests.remove(guest)
            state.orphans += _volumes(guest) if state.faults.volumes_busy else []
            shutil.rmtree(directory_of(cluster, guest.vmid), ignore_errors=True)
    return 0


def _problem(state: ClusterState, guest: Guest | None, node: str, verb: str, options: dict[str, str]) -> str:
    if not state.quorate:
        return "cluster not ready - no quorum?"
    if verb == "create":
        return "" if guest is None else f"VM {guest.vmid} already exists on node '{guest.node}'"
    if guest is None or guest.node != node:
        return f"Configuration file 'nodes/{node}/qemu-server/….conf' does not exist"
    if "lock" in guest.config:
        return f"VM is locked ({guest.config['lock']})"
    if verb == "destroy" and guest.status == "running":
        return f"VM {guest.vmid} is running - destroy failed"
    for storage in (value.partition(":")[0] for key, value in options.items() if _DISK.fullmatch(key)):
        if not any(one.storage == storage and "images" in one.content for one in state.storages):
            return f"storage '{storage}' does not support vm images"
    return ""


def _allocated(cluster: Cluster, guest: Guest, key: str, value: str) -> str:
    """`STORAGE:GIB` becomes a volume."""
    if not _DISK.fullmatch(key):
        return value
    volume, *options = value.split(",")
    storage, _, gib = volume.partition(":")
    size = int(gib) << 30
    for source in [one for one in options if one.startswith("import-from=")]:
        options.remove(source)
        directory_of(cluster, guest.vmid).mkdir(parents=True, exist_ok=True)
        size = (
            Path(shutil.copy(source.partition("=")[2], directory_of(cluster, guest.vmid) / key))
            .stat()
            .st_size
        )
    return ",".join([f"{storage}:vm-{guest.vmid}-disk-{key}", *options, f"size={size}"])


def _volumes(guest: Guest) -> list[str]:
    return [value.partition(",")[0] for key, value in guest.config.items() if _DISK.fullmatch(key)]


def pvesm(machine: Machine, words: list[str]) -> int:
    """`pvesm list STORAGE --vmid ID`. Everything else prints nothing."""
    if words[0] != "list" or "--vmid" not in words:
        return 0
    state, storage, vmid = cluster_of(machine).read(), words[1], words[-1]
    if all(one.storage != storage for one in state.storages):
        sys.stderr.write(f"storage '{storage}' does not exist\n")
        return DIED
    print("Volid Format Type Size VMID")
    for volume in (*state.orphans, *(volume for guest in state.guests for volume in _volumes(guest))):
        if volume.startswith(f"{storage}:vm-{vmid}-"):
            print(volume, "raw images 1073741824", vmid)
    return 0
