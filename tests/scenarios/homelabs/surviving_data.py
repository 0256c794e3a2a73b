"""Finds all data in a simulated cluster, without any code of provd."""

from collections.abc import Iterable

from attrs import frozen

from deploy.lab.cluster.state import ClusterState, Storage
from deploy.lab.cluster.storage import served_data
from scenarios.homelabs.data import Mark, mark_in, pool_of


@frozen
class SurvivingData:
    volumes: frozenset[Mark] = frozenset()
    """Also replicas and directories."""
    backups: frozenset[Mark] = frozenset()

    def __or__(self, other: SurvivingData) -> SurvivingData:
        return SurvivingData(self.volumes | other.volumes, self.backups | other.backups)

    def of(self, vmid: int, key: str) -> list[Mark]:
        return sorted(volume for volume in self.volumes | self.backups if volume[:2] == (vmid, key))


def on_disks(state: ClusterState) -> SurvivingData:
    """With what is inside the volumes of servers, whether or not those run."""
    found = _outside_of_servers(state)
    for storage in (storage for storage in state.storages if storage.kept_in):
        found |= _inside(state, storage, found.volumes)
    return found


def within_reach(state: ClusterState) -> SurvivingData:
    """What a server holds counts if the server can boot again, also from a backup."""
    found = _outside_of_servers(state)
    before = None
    while found != before:
        before = found
        for storage in (storage for storage in state.storages if storage.kept_in):
            vmid = int(storage.kept_in.split()[0])
            if found.of(vmid, "rootfs") or found.of(vmid, "scsi0"):
                found |= _inside(state, storage, found.volumes | found.backups)
    return found


def _outside_of_servers(state: ClusterState) -> SurvivingData:
    files = [file for node in state.nodes for file in pool_of(state, node).glob("*/data")]
    found = SurvivingData(_marks(file.read_text() for file in files))
    for storage in (storage for storage in state.storages if not storage.kept_in):
        found |= _of(served_data.present(state, storage))
    return found


def _inside(state: ClusterState, storage: Storage, holders: frozenset[Mark]) -> SurvivingData:
    found = SurvivingData()
    for data, content in served_data.versions(state, storage).items():
        if mark_in(data) in holders:
            found |= _of(content)
    return found


def _of(content: served_data.Content) -> SurvivingData:
    saved = (data for detail in content["details"].values() for data in detail["data"].values())
    return SurvivingData(_marks(volume["data"] for volume in content["volumes"].values()), _marks(saved))


def _marks(texts: Iterable[str]) -> frozenset[Mark]:
    return frozenset(filter(None, map(mark_in, texts)))
