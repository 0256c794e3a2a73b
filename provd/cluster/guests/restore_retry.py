"""Runs a restore, and repeats it in another way if it has run out of room."""

import re
from collections.abc import Awaitable, Callable

from attrs import evolve

from provd.cluster.dead_node.free_space import with_free_space
from provd.cluster.guests.restore_volumes.capacity import RestoreCandidate
from provd.cluster.guests.restore_volumes.recipe import Recipe
from provd.cluster.guests.restore_volumes.sizes import is_subvolume
from provd.domain.errors import ClusterFailed
from provd.domain.failures import NoAnswer
from provd.proxmox.read.guests import Run
from provd.proxmox.read.probe import Probe
from provd.proxmox.read.storage_definitions import read_storages

MOST_ENLARGEMENTS = 4

Attempt = Callable[[Recipe], Awaitable[str]]


class RestoreFailed(ClusterFailed):
    """A failed restore, with the causes that restore.sh reports.

    It reports none unless the guest is as before.
    """

    def __init__(self, message: str, output: str) -> None:
        super().__init__(message)
        self.causes = frozenset(re.findall(r"(?m)^cause (\S+)", output))
        self.paths: list[str] = re.findall(r"(?m)^cause full tar: \.(/.*?): ", output)

    @property
    def lacked_room(self) -> bool:
        """Whether the restore has filled a volume, or was stopped because its storage was full."""
        return bool(self.causes & {"full", "stopped"})

    def with_advice(self, advice: str) -> ClusterFailed:
        return ClusterFailed(f"{str(self).rstrip('.')}. {advice.rstrip('.')}")


async def restore_with_retries(run: Run, candidate: RestoreCandidate, attempt: Attempt) -> str:
    """Run a restore with a recipe that fits the storages, and repeat it with another one if it lacks space.

    Returns the output of the attempt that has succeeded. Raises `ClusterFailed` and `SshFailed`.
    """
    probe = Probe(lambda _, command: run(command))
    if candidate.guest.kind == "lxc" and _depends_on_storage_types(candidate):
        if isinstance(defined := await probe.ask([candidate.node], read_storages), NoAnswer):
            raise ClusterFailed(f"provd could not read the storages: {defined.reason}")
        candidate = evolve(candidate, defined=defined)
    if candidate.ordinary().temporary:
        candidate = await with_free_space(candidate, probe, [candidate.node])
    if candidate.guest.kind == "lxc":
        return await _restore_container(candidate, attempt, probe)
    return await _restore_machine(candidate, attempt)


def _depends_on_storage_types(candidate: RestoreCandidate) -> bool:
    """Whether a container's restore needs the storage definitions to choose its sizes and places.

    That is so with a temporary copy, a volume without a size limit, or a subvolume that changes its storage.
    """
    return bool(candidate.ordinary().temporary) or any(
        not disk.size or (is_subvolume(disk) and candidate.storages[disk.key] != disk.storage)
        for disk in candidate.guest.disks
        if disk.key in candidate.storages
    )


async def _restore_machine(candidate: RestoreCandidate, attempt: Attempt) -> str:
    """Restore a VM with the best recipe, and once more with the other one if that can avoid the failure.

    The recipes restore all disks or only the lost ones. Another restore can take the space, and a thin disk
    can fit although its full size does not.
    """
    first = candidate.best()
    single_disks = candidate.single_disks()
    try:
        return await attempt(first)
    except RestoreFailed as exc:
        failure = exc
    if first == single_disks and "incompatible" in failure.causes:
        second = candidate.ordinary()
    elif single_disks is not None and first != single_disks and failure.lacked_room:
        second = single_disks
    else:
        raise failure
    try:
        return await attempt(second)
    except RestoreFailed as exc:
        raise exc.with_advice(f"At the first attempt, {failure}") from exc


async def _restore_container(
    candidate: RestoreCandidate, attempt: Attempt, probe: Probe, enlargements: int = 0
) -> str:
    """Restore a container, and repeat that with larger volumes, a few times, while its files do not fit."""
    recipe = candidate.best()
    try:
        return await attempt(recipe)
    except RestoreFailed as exc:
        if not exc.lacked_room:
            raise
        failure = exc
    candidate = await with_free_space(candidate, probe, [candidate.node])
    # After a stop, the storage is full, so a larger volume would only fill it again.
    may_grow = "stopped" not in failure.causes and enlargements < MOST_ENLARGEMENTS
    if not (sizes := candidate.larger_sizes(recipe, failure.paths) if may_grow else {}):
        advice = "Its files need more space. Make room, or choose another storage, and repeat the restore"
        missing = candidate.missing_room()
        raise failure.with_advice(str(missing) if missing and missing.is_known else advice) from failure
    larger = evolve(candidate, enlarged={**candidate.enlarged, **sizes})
    return await _restore_container(larger, attempt, probe, enlargements + 1)
