"""Finds containers whose files fit on ZFS only because it compresses them.

A backup file does not tell how large its files are, so the plan of a rescue cannot know that. The running
node can.
"""

from collections import Counter

from attrs import Factory, frozen

from provd.cluster.guests.restore_volumes import sizes
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import MissingRoom
from provd.domain.recovery.rescue import PlannedGuest
from provd.domain.text.wording import listed, size
from provd.proxmox.read.guests import StoredGuest, read_logical_sizes
from provd.proxmox.read.probe import Probe
from provd.recovery.rescue.facts import RescueFacts


@frozen(eq=False)
class UncompressedRoom:
    """Tracks the space that the containers of one rescue would need without ZFS compression.

    They share the free space in the order in which they are queried.
    """

    probe: Probe
    facts: RescueFacts
    _taken: Counter[tuple[str, str]] = Factory(Counter)

    async def missing(self, guest: StoredGuest, row: PlannedGuest) -> MissingRoom | None:
        """Return the space that a container's restored volumes would lack once they leave ZFS compression.

        None means that they fit or stay on ZFS. Their size is added to the space that is taken.
        """
        defined = self.facts.storages
        datasets = {
            disk.key: source.dataset_of(disk.name)
            for disk in guest.disks
            if disk.key in row.storages and sizes.is_subvolume(disk)
            if (source := defined.get(disk.storage)) is not None and source.type == "zfspool"
            if not sizes.stays_subvolume(disk, defined[row.storages[disk.key]])
        }
        if not datasets:
            return None
        logical = await self.probe.ask([guest.node], read_logical_sizes)
        if isinstance(logical, NoAnswer) or not logical.keys() >= set(datasets.values()):
            message = f"provd could not read how large {listed(list(datasets))} would be without compression."
            return MissingRoom(message, "", is_known=False)
        for key, dataset in datasets.items():
            self._taken[row.target, row.storages[key]] += sizes.image_for(logical[dataset])
        room = self.facts.offers.migrations.room
        lacking = {
            storage: self._taken[row.target, storage] - room.get((row.target, storage), 0)
            for storage in sorted({row.storages[key] for key in datasets})
        }
        if not (short := {storage: count for storage, count in lacking.items() if count > 0}):
            return None
        amounts = listed([f"{size(count)} on {storage}" for storage, count in short.items()])
        return MissingRoom(
            f"Without the compression of ZFS, its restore on {row.target} lacks up to {amounts}.",
            f"Make that room on {listed(list(short))}.",
            is_known=True,
        )
