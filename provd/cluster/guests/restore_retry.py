"""Runs a restore, and repeats it in another way if it has run out of room."""

import re
from collections.abc import Awaitable, Callable

from attrs import evolve

from provd.cluster.dead_node.free_space import with_free_space
from provd.cluster.guests.restore_volumes.capacity import RestoreCandidate
from provd.cluster.guests.restore_volumes.recipe import Recipe
from provd.cluster.guests.restore_volumes.sizes import is_subvolume
from provd.domain.errors import ClusterFailed
from provd.proxmox.read import guests
from provd.proxmox.read.guests import Run
from provd.proxmox.read.probe import NoAnswer, Probe

MOST_ENLARGEMENTS = 4

Attempt = Callable[[Recipe], Awaitable[str]]


class RestoreFailed(ClusterFailed):
    """With the causes that restore.sh reports. It reports none unless the guest is as before."""

    def __init__(self, message: str, output: str) -> None:
        super().__init__(message)
        self.causes = frozenset(re.findall(r"(?m)^cause (\S+)", output))
        self.paths: list[str] = re.findall(r"(?m)^cause full tar: \.(/.*?): ", output)

    @property
    def lacked_room(self) -> bool:
        return bool(self.causes & {"full", "stopped"})

    def with_advice(self, advice: str) -> ClusterFailed:
        return ClusterFailed(f"{str(self).rstrip('.')}. {advice.rstrip('.')}")


async def run_fitted(run: Run, fitting: RestoreCandidate, attempt: Attempt) -> str:
    """Return the output of the attempt that has succeeded. Raises `ClusterFailed` and `SshFailed`."""
    probe = Probe(lambda _, command: run(command))
    if fitting.guest.kind == "lxc" and _depends_on_storage_types(fitting):
        if isinstance(defined := await probe.ask([fitting.node], guests.read_storages), NoAnswer):
            raise ClusterFailed(f"provd could not read the storages: {defined.reason}")
        fitting = evolve(fitting, defined=defined)
    if fitting.ordinary().temporary:
        fitting = await with_free_space(fitting, probe, [fitting.node])
    if fitting.guest.kind == "lxc":
        return await _restore_container(fitting, attempt, probe)
    return await _restore_machine(fitting, attempt)


def _depends_on_storage_types(fitting: RestoreCandidate) -> bool:
    return bool(fitting.ordinary().temporary) or any(
        not disk.size or (is_subvolume(disk) and fitting.storages[disk.key] != disk.storage)
        for disk in fitting.guest.disks
        if disk.key in fitting.storages
    )


async def _restore_machine(fitting: RestoreCandidate, attempt: Attempt) -> str:
    """Another restore can take the room. And a thin disk can fit although its full size does not."""
    first, single_disks = fitting.best(), fitting.single_disks()
    try:
        return await attempt(first)
    except RestoreFailed as exc:
        failure = exc
    if first == single_disks and "incompatible" in failure.causes:
        second = fitting.ordinary()
    elif single_disks is not None and first != single_disks and failure.lacked_room:
        second = single_disks
    else:
        raise failure
    try:
        return await attempt(second)
    except RestoreFailed as exc:
        raise exc.with_advice(f"At the first attempt, {failure}") from exc


async def _restore_container(
    fitting: RestoreCandidate, attempt: Attempt, probe: Probe, enlargements: int = 0
) -> str:
    recipe = fitting.best()
    try:
        return await attempt(recipe)
    except RestoreFailed as exc:
        if not exc.lacked_room:
            raise
        failure = exc
    fitting = await with_free_space(fitting, probe, [fitting.node])
    # After a stop, the storage is full, so a larger volume would only fill it again.
    may_grow = "stopped" not in failure.causes and enlargements < MOST_ENLARGEMENTS
    if not (sizes := fitting.larger_sizes(recipe, failure.paths) if may_grow else {}):
        advice = "Its files need more space. Make room, or choose another storage, and repeat the restore"
        missing = fitting.missing_room()
        raise failure.with_advice(str(missing) if missing and missing.is_known else advice) from failure
    larger = evolve(fitting, enlarged={**fitting.enlarged, **sizes})
    return await _restore_container(larger, attempt, probe, enlargements + 1)
