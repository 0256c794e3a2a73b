"""What a guest serves lives in one of its volumes, which `Storage.kept_in` names.

If the guest runs with other data in that volume, the storage has what it had when that data was written.
"""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, TypedDict

from attrs import asdict

from deploy.lab.cluster.state import ClusterState, Storage, Volume
from deploy.lab.cluster.storage import contents


class Content(TypedDict):
    volumes: dict[str, dict[str, Any]]
    backups: dict[str, float]
    details: dict[str, dict[str, Any]]


def present(state: ClusterState, storage: Storage) -> Content:
    volumes = {key: asdict(volume) for key, volume in state.volumes.items() if f" {storage.storage}:" in key}
    return Content(volumes=volumes, backups=storage.backups, details=storage.backup_details)


def versions(state: ClusterState, storage: Storage) -> dict[str, Content]:
    """Return the storage's earlier and present contents, keyed by the data of its server's volume."""
    earlier = {data: json.loads(text) for data, text in storage.earlier.items()}
    return earlier | {storage.shown: present(state, storage)}


@contextmanager
def writing(state: ClusterState) -> Iterator[None]:
    """In this block, new data in the volume of a server is its own work, so its storage loses nothing."""
    served = [storage for storage in state.storages if storage.kept_in]
    for storage in served:
        storage.earlier[storage.shown] = json.dumps(present(state, storage))
    yield
    for storage in served:
        storage.shown = _data(state, storage) or storage.shown


def follow(state: ClusterState) -> None:
    for storage in (storage for storage in state.storages if storage.kept_in):
        if (data := _data(state, storage)) is None or data == storage.shown:
            continue
        old = present(state, storage)
        new = versions(state, storage).get(data, Content(volumes={}, backups={}, details={}))
        storage.earlier[storage.shown] = json.dumps(old)
        storage.shown = data
        storage.backups = new["backups"]
        storage.backup_details = new["details"]
        state.volumes = {key: volume for key, volume in state.volumes.items() if key not in old["volumes"]}
        state.volumes |= {key: Volume(**volume) for key, volume in new["volumes"].items()}
        contents.describe(state)
        for guest in (
            guest for guest in state.guests if any(f" {item}" in old["volumes"] for item in guest.lost)
        ):
            guest.status = "stopped"


def _data(state: ClusterState, storage: Storage) -> str | None:
    """None: its server is off."""
    vmid, key = storage.kept_in.split()
    for guest in (guest for guest in state.guests if guest.vmid == int(vmid) and guest.status == "running"):
        return contents.read(state, guest.node, contents.named(guest).get(key, "")) or ""
    return None
