"""Reads the ZFS datasets of a guest, and renames their replication snapshots."""

import re
from importlib.resources import files

from provd.domain.errors import ClusterFailed
from provd.domain.recovery.paused_replication import Dataset, ZfsSnapshot
from provd.proxmox.read.guests import Run, StorageDefinition, output_of
from provd.proxmox.ssh.shell import shell

_LIST = files(__package__).joinpath("datasets.sh").read_text()
_RENAME = 'dataset="$1"; shift; for name; do zfs rename "$dataset@$name" "$dataset@provd$name" || exit; done'


async def read_datasets(run: Run, storage: StorageDefinition, vmid: int | None = None) -> dict[str, Dataset]:
    """Return a guest's ZFS datasets on a storage by volume ID, with their snapshots. Raises `ClusterFailed`.

    Without `vmid`, those of all guests. The ID of a linked clone is given without its base.
    """
    owner = "[0-9]+" if vmid is None else str(vmid)
    output = await output_of(run, shell(_LIST, owner, storage.pool))
    volume = rf"(?:vm|subvol|base|basevol)-{owner}-[^/@\t]+"
    rows = re.findall(rf"(?m)^{re.escape(storage.pool)}/({volume})(?:@([^\t]+))?\t(.*)\t(.*)\t(.*)$", output)
    if not all(number.isdecimal() for row in rows for number in row[2:]):
        raise ClusterFailed(f"ZFS does not say what was written to the volumes on {storage.storage}")
    snapshots: dict[str, list[ZfsSnapshot]] = {name: [] for name, *_ in rows}
    for name, snapshot, guid, written, _ in rows:
        if snapshot:
            snapshots[name].append(ZfsSnapshot(snapshot, guid, int(written)))
    return {
        f"{storage.storage}:{name}": Dataset(
            f"{storage.pool}/{name}", int(used), int(written), tuple(snapshots[name])
        )
        for name, snapshot, _, written, used in rows
        if not snapshot
    }


def rename_snapshots_command(dataset: Dataset) -> str:
    """Return the command that renames a dataset's replication snapshots, so that it is no job's replica."""
    return shell(_RENAME, dataset.name, *dataset.replication_snapshots)
