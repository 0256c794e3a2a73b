"""Chooses a recipe that fits the storages of a node. The restore, both plans and the forecast use it."""

from collections.abc import Collection, Mapping
from pathlib import PurePosixPath

from attrs import field, frozen

from provd.cluster.guests.restore_volumes import recipe as recipes
from provd.cluster.guests.restore_volumes.recipe import Allocation, Recipe
from provd.cluster.guests.restore_volumes.sizes import MIB, most_data
from provd.domain.cluster.storage_content import takes_disks_of
from provd.domain.guests.condition import Backup, MissingRoom
from provd.domain.text.wording import listed, size
from provd.proxmox.read.guests import StorageDefinition, StoredGuest

SPARE_PERCENT = 5
"""The share of a storage's free space that is reserved for the guests that it has."""


def usable(free: int) -> int:
    """Return the bytes of this free space that a restore may use, which is all but `SPARE_PERCENT`."""
    return free * (100 - SPARE_PERCENT) // 100


@frozen(kw_only=True)
class RestoreCandidate:
    """The restore of one guest on one node."""

    guest: StoredGuest
    backup: Backup
    storages: Mapping[str, str]
    """The storage for each of today's keys that is restored."""
    node: str
    present: Collection[str] = ()
    defined: Mapping[str, StorageDefinition] = field(factory=dict)
    free: Mapping[str, int] = field(factory=dict)
    """The usable bytes of each storage that has answered."""
    enlarged: Mapping[str, int] = field(factory=dict)
    """Larger sizes for volumes that were too small, by their key in the backup."""

    def ordinary(self) -> Recipe:
        """Return the recipe for the standard restore of Proxmox VE, which restores all volumes of the backup.

        Volumes that have survived get a temporary copy beside them. Raises `ClusterFailed`.
        """
        if self.guest.kind == "lxc":
            return self._for_container({})
        return recipes.for_machine(self.guest, self.backup, self.storages, self.present)

    def single_disks(self) -> Recipe | None:
        """Return the restore of only the lost disks, if that is possible and saves room."""
        if self.guest.kind == "lxc" or not self.ordinary().temporary:
            return None
        return recipes.for_single_disks(self.guest, self.backup, self.storages, self.present)

    def best(self) -> Recipe:
        """Return the ordinary recipe, unless one of its temporary copies is known to lack space.

        Then a VM restores only its lost disks, and a container puts the copy on another storage, if possible.
        """
        recipe = self.ordinary()
        if self.guest.kind != "lxc":
            fits = not any(self._is_short(recipe, copy.storage) for copy in recipe.temporary)
            return recipe if fits else self.single_disks() or recipe
        places: dict[str, str] = {}
        for copy in sorted(recipe.temporary, key=lambda copy: -copy.needs):
            for storage in self.other_storages() if self._is_short(recipe, copy.storage) else ():
                moved = self._for_container(places | {copy.key: storage})
                if storage in self.free and not self._is_short(moved, storage):
                    recipe = moved
                    places[copy.key] = storage
                    break
        return recipe

    def other_storages(self) -> list[str]:
        """Return the node's storages that can take a container's temporary copy. It is empty for a VM.

        Directories come last, because they are often on the root disk.
        """
        storages = sorted(self.defined.values(), key=lambda storage: (storage.is_directory, storage.storage))
        return [
            storage.storage
            for storage in storages
            if self.guest.kind == "lxc" and takes_disks_of("lxc", storage.content)
            if storage.is_on(self.node) and not storage.disable
        ]

    def missing_room(self) -> MissingRoom | None:
        """Describe the temporary copies that cannot be avoided, and are not known to fit."""
        if not any(volume.slot in self.storages for volume in self.backup.volumes) or self.single_disks():
            return None
        recipe = self.best()
        sentences = []
        advice = []
        is_known = False
        for storage in sorted({copy.storage for copy in recipe.temporary}):
            keys = listed([copy.key for copy in recipe.temporary if copy.storage == storage])
            needs = recipe.needs(storage)
            start = f"With a temporary copy of {keys}, its restore needs up to {size(needs)} on {storage}"
            if storage not in self.free:
                sentences.append(f"{start}, whose free space is unknown.")
            elif self._is_short(recipe, storage):
                sentences.append(f"{start}, which lacks {size(needs - self.free[storage])} of that.")
                is_known = True
            else:
                continue
            advice.append(storage)
        if not sentences:
            return None
        is_container = self.guest.kind == "lxc"
        other = f", or give {self.node} another storage for containers that has it" if is_container else ""
        return MissingRoom(" ".join(sentences), f"Make that room on {listed(advice)}{other}.", is_known)

    def larger_sizes(self, recipe: Recipe, paths: Collection[str]) -> dict[str, int]:
        """Return larger sizes for the former subvolumes that were too small for the files at `paths`.

        The client of a backup server names no path. Then each one counts that cannot hold the whole backup.
        """
        full = [volume for volume in recipe.allocations if volume.may_grow]
        if paths:
            full = [volume for volume in full if volume in [_holder(recipe, path) for path in paths]]
        elif (most := most_data(self.backup)) is not None:
            full = [volume for volume in full if volume.size < most] or full
        remaining = {storage: free - recipe.needs(storage) for storage, free in self.free.items()}
        sizes = {}
        for volume in sorted(full, key=lambda volume: volume.size):
            wanted = volume.size * (4 if volume.is_guessed else 2)
            more = min(wanted - volume.size, remaining.get(volume.storage, 0)) // MIB * MIB
            if volume.most_data and volume.size < volume.most_data <= self.free.get(volume.storage, 0):
                sizes[volume.key] = wanted  # The whole backup fits, whatever the sizes are.
            elif more > volume.size // 20:
                sizes[volume.key] = volume.size + more
                remaining[volume.storage] -= more
        return sizes

    def _for_container(self, places: Mapping[str, str]) -> Recipe:
        """Return the container's recipe, with temporary copies on the storages that `places` has by key."""
        return recipes.for_container(
            self.guest,
            self.backup,
            self.storages,
            defined=self.defined,
            free=self.free,
            spare_on=places,
            enlarged=self.enlarged,
        )

    def _is_short(self, recipe: Recipe, storage: str) -> bool:
        """Whether the recipe is known to need more space on this storage than is free."""
        return storage in self.free and recipe.needs(storage) > self.free[storage]


def _holder(recipe: Recipe, path: str) -> Allocation:
    """Return the volume that gets the file at this path of a container."""
    above = (
        volume
        for volume in recipe.allocations
        if PurePosixPath(path).is_relative_to(PurePosixPath("/", volume.path))
    )
    return max(above, key=lambda volume: len(volume.path))
