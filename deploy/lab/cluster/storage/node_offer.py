"""What a simulated node has for its guests: memory, storages, bridges and snippets."""

import hashlib
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from deploy.lab.cluster.state import ClusterState, Guest, Storage
from deploy.lab.cluster.storage import contents


def memory(state: ClusterState, node: str) -> tuple[int, int]:
    """All bytes, and those that its guests use."""
    file = _file(state, node, "/proc/meminfo")
    total = int(file.read_text().split()[1]) << 10 if file else 32 << 30
    return total, sum(
        _memory_of(guest) for guest in state.guests if guest.node == node and guest.status != "stopped"
    )


def path_of(storage: str) -> str:
    return "/var/lib/vz" if storage == "local" else f"/mnt/pve/{storage}"


def sent_definition(state: ClusterState, storage: Storage) -> dict[str, Any]:
    """Return `definition` as the API sends it: each byte of storage.cfg is one character."""
    options = {
        key: str(text).encode(storage.encoding).decode("latin-1") for key, text in storage.options.items()
    }
    return definition(storage) | options | {"digest": digest(state)}


def digest(state: ClusterState) -> str:
    """Return the checksum of storage.cfg, which is the same for all its storages."""
    text = repr([definition(storage) for storage in state.storages])
    return hashlib.sha1(text.encode(), usedforsecurity=False).hexdigest()


def definition(storage: Storage) -> dict[str, Any]:
    """An entry of GET /storage. Pools and volume groups are named after their storage."""
    row = {"storage": storage.storage, "type": storage.type, "content": storage.content}
    if storage.type in ("lvm", "lvmthin"):
        row["vgname"] = "pve" if storage.storage == "local-lvm" else storage.storage
        row |= {"thinpool": "data"} if storage.type == "lvmthin" else {}
    elif storage.type == "zfspool":
        row["pool"] = "rpool/data" if storage.storage == "local-zfs" else storage.storage
    elif contents.has_files(storage):
        row["path"] = path_of(storage.storage)
    row |= storage.options
    row |= {"nodes": ",".join(storage.nodes)} if storage.nodes else {}
    return {**row, **({"shared": 1} if storage.shared else {})}


def start_problems(state: ClusterState, guest: Guest, node: str) -> Iterator[str]:
    """A live migration also starts the guest on its target."""
    for volume in (volid for key, volid in contents.named(guest).items() if not key.startswith("unused")):
        if volume in guest.lost:
            yield f"volume '{volume}' does not exist"
        for listed_storage in state.storages:
            if volume.startswith(f"{listed_storage.storage}:") and state.is_silent(
                listed_storage.options.get("server", "")
            ):
                yield f"storage '{listed_storage.storage}' is not online"
    storage, _, script = guest.config.get("hookscript", "").partition(":")
    if script and not _file(state, node, f"{path_of(storage)}/{script}"):
        yield f"hookscript error for {guest.vmid} on pre-start: script '{storage}:{script}' does not exist"
    for bridge in re.findall(r"bridge=([^,]+)", ",".join(guest.config.values())):
        if not _file(state, node, f"/sys/class/net/{bridge}"):
            yield f"bridge '{bridge}' does not exist"
    for key, line in guest.config.items():  # pve-container, LXC.pm
        source = line.partition(",")[0]
        if re.fullmatch(r"mp\d+", key) and source.startswith("/") and not _file(state, node, source):
            yield f"directory '{source}' does not exist"
    total, used = memory(state, node)
    if used + _memory_of(guest) > total:
        yield "cannot set up guest memory 'pc.ram': Cannot allocate memory"


def _memory_of(guest: Guest) -> int:
    return int(guest.config.get("memory", 2048)) << 20


def _file(state: ClusterState, node: str, path: str) -> Path | None:
    root = state.nodes[node].root
    return Path(root + path) if root and Path(root + path).exists() else None
