"""Reads the cluster's storage definitions, with the keys that a survey leaves out."""

from collections.abc import Mapping

from provd.proxmox.read.guests import Run, StorageDefinition
from provd.proxmox.read.paths import STORAGES, ApiReader, read_paths


async def read_storages(run: Run, api: ApiReader | None = None) -> Mapping[str, StorageDefinition]:
    """Return the cluster's storage definitions by their IDs. Raises `ClusterFailed`."""
    answers = await read_paths(run, [STORAGES], api)
    return {row.storage: row for row in answers.table(StorageDefinition, STORAGES)}
