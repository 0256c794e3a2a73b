"""The content of storages, and restores from backups (qemu-server 9.2, pve-container 6.1)."""

import re
import sys
from typing import Any

from attrs import evolve

from deploy.lab.cluster import guest_files, node_offer
from deploy.lab.cluster.machine import Machine
from deploy.lab.cluster.pvecm import DIED
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import ClusterState, Guest, Storage


def definition(storage: Storage) -> dict[str, Any]:
    """An entry of GET /storage. Pools and volume groups are named after their storage."""
    row = {"storage": storage.storage, "type": storage.type, "content": storage.content}
    if storage.type in ("lvm", "lvmthin"):
        row["vgname"] = "pve" if storage.storage == "local-lvm" else storage.storage
    elif storage.type == "zfspool":
        row["pool"] = "rpool/data" if storage.storage == "local-zfs" else storage.storage
    row |= {"path": node_offer.path_of(storage.storage), **storage.options}
    row |= {"nodes": ",".join(storage.nodes)} if storage.nodes else {}
    return {**row, **({"shared": 1} if storage.shared else {})}


def content(state: ClusterState, node: str, storage: Storage) -> list[dict[str, Any]]:
    """The response of GET /nodes/NODE/storage/STORAGE/content."""
    is_shared = storage.shared and storage.type != "dir"  # Marking a directory does not share it.
    disks = {
        volume
        for guest in state.guests
        if is_shared or guest.node == node
        for volume in guest_files.volumes_of(guest)
        if volume not in guest.lost
    } | {volume for guest in state.guests for volume in guest.replicas.get(node, ())}
    return [
        *(
            {"content": "images", "volid": one}
            for one in sorted(disks)
            if one.startswith(f"{storage.storage}:")
        ),
        *(
            _backup_row(volume, at, storage.backup_details.get(volume, {}))
            for volume, at in storage.backups.items()
        ),
    ]


def _backup_row(volume: str, at: float, details: dict[str, Any]) -> dict[str, Any]:
    verified = {"verification": {"state": details["state"]}} if "state" in details else {}
    return {
        "content": "backup",
        "ctime": int(at),
        "size": details.get("size", 1 << 30),
        **verified,
        "volid": volume,
    }


def backup_config(state: ClusterState, volume: str) -> str | None:
    """The response of GET /nodes/NODE/vzdump/extractconfig."""
    if (guest := _saved_guest(state, volume)) is None:
        return None
    held = [key for key in _disks(guest) if guest.type == "qemu" and "backup=0" not in guest.config[key]]
    return guest_files.text_of(guest) + "".join(f"#qmdump#map:{key}:drive-{key}:::\n" for key in held)


def _saved_guest(state: ClusterState, volume: str) -> Guest | None:
    storage = next((one for one in state.storages if volume in one.backups), None)
    guest = next((one for one in state.guests if re.search(f"[-/]{one.vmid}[-/]", volume)), None)
    if storage is None or guest is None:
        return None
    return evolve(
        guest, snapshots=[], config=storage.backup_details.get(volume, {}).get("config", guest.config)
    )


def _disks(guest: Guest) -> list[str]:
    keys = filter(re.compile(r"(scsi|virtio|sata|ide|efidisk|tpmstate)\d+").fullmatch, guest.config)
    return [key for key in keys if "media=cdrom" not in guest.config[key]]


def zfs_snapshots(machine: Machine, words: list[str]) -> int:
    """`zfs list -H -t snapshot -o name`."""
    state = cluster_of(machine).read()
    pools = {one.storage: definition(one).get("pool") for one in state.storages}
    for guest in state.guests:
        for volume, at in guest.replicas.get(machine.read().hostname, {}).items():
            storage, _, name = volume.partition(":")
            print(f"{pools[storage]}/{name}@__replicate_{guest.vmid}-0_{int(at)}__")
    return 0


def qmrestore(machine: Machine, words: list[str]) -> int:
    backup, vmid = words
    return restore(machine, "qemu", int(vmid), backup)


def restore(machine: Machine, kind: str, vmid: int, backup: str) -> int:
    """Without --force, so the ID must be unused. A failure leaves no configuration.

    A mount point that the backup lacks is created empty, and such a disk is left out.
    """
    node = machine.read().hostname
    file = machine.pve / "nodes" / node / ("lxc" if kind == "lxc" else "qemu-server") / f"{vmid}.conf"
    with cluster_of(machine).edit() as state:
        if file.exists():
            problem = f"{'CT' if kind == 'lxc' else 'VM'} {vmid} already exists on node '{node}'"
        elif (saved := _saved_guest(state, backup)) is None:
            problem = f"volume '{backup}' does not exist"
        else:
            guest = next(one for one in state.guests if one.vmid == vmid)
            guest.lost, guest.status = [], "stopped"
            guest.config = {key: value for key, value in saved.config.items() if "backup=0" not in value}
            file.write_text(guest_files.text_of(guest))
            return 0
    sys.stderr.write(f"unable to restore {vmid} - {problem}\n")
    return DIED
