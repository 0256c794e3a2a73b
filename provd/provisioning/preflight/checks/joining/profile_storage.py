"""Whether the host can get the storages of its profile after the installation.

The step uses the same rules. What they rule out is a warning, because the node works without the storage.
"""

import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve

from provd.domain.baremetal.hardware import Disk
from provd.domain.checks import Check, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.disks.contents import LVM, ZFS, Content, may_have_zfs
from provd.domain.disks.data_pools import PoolPlan, is_certain, not_again, plan_pools
from provd.domain.disks.pool_member import ROOT_POOL
from provd.domain.disks.selection import DiskSelection, Listing
from provd.domain.provisioning.disk_options import options_key
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.storage_definitions import (
    conflict,
    definition_of,
    kept_differences,
    why_unguarded,
)
from provd.host_os.profile.mount_points import nearest_mount_point
from provd.host_os.restore import mounts
from provd.provisioning.preflight.facts import RebuildFacts

_OF_INSTALLER = {"lvm": Content(LVM, "pve"), "zfs": Content(ZFS, ROOT_POOL)}


def new_pools(facts: RebuildFacts) -> Mapping[str, PoolPlan] | None:
    """Return the pools to create, by storage. None if provd does not know what the disks will have."""
    if (disks := _disks_afterwards(facts)) is None:
        return None
    had = f"{facts.name} has had it"
    return {
        name: not_again(plan.storage, had) if plan.storage.on_disk in facts.had_pools else plan
        for name, plan in plan_pools(facts.profile.storage or (), disks).items()
    }


def can_confirm(key: str) -> bool:
    """Whether the key means the same disk after the installation. A device can then be another one."""
    return not key.startswith("/")


def pool_disks(facts: RebuildFacts) -> list[str]:
    """Return the blank disks of new pools that the owner confirms with this plan."""
    plans = (new_pools(facts) or {}).values() if _is_new(facts) else ()
    return [key for plan in plans for key in plan.to_confirm if can_confirm(key)]


def _is_new(facts: RebuildFacts) -> bool:
    return facts.choices.chooses_system or facts.is_first_installation


def pools(facts: RebuildFacts) -> Check | None:
    """Warn of each pool that the installation will leave as an unfinished step."""
    sentences = [*_missing_places(facts), *_uncreated_pools(facts)]
    return warning("data pool", " ".join(sentences)) if sentences else None


def definitions(facts: RebuildFacts) -> Check | None:
    """Warn of each storage that conflicts with the cluster's definitions, or will stay different."""
    storages = facts.survey.storages if isinstance(facts.survey, Survey) else None
    defined = {storage.id: storage for storage in storages or ()}
    old = facts.restoration.newest
    mounted = mounts.mounted(old) if old is not None else {}
    sentences = []
    for storage in facts.profile.storage or ():
        entry = defined.get(storage.id)
        obstacle = conflict(storage, facts.name, defined)
        if entry is not None and entry.is_directory:
            obstacle = obstacle or why_unguarded(entry, nearest_mount_point(entry.path, mounted))
        if obstacle:
            sentences.append(f"{facts.name} cannot get the storage {storage.id}: {obstacle}.")
        elif entry is None:
            defined[storage.id] = definition_of(storage)
        elif kept := list(kept_differences(storage, entry)):
            sentences += [f"The {each.setting} stays {each.old or 'empty'}, not {each.new}." for each in kept]
            sentences.append(f"{kept[0].obstacle}.")
    return warning("storage definition", " ".join(dict.fromkeys(sentences))) if sentences else None


def _uncreated_pools(facts: RebuildFacts) -> Iterator[str]:
    """Yield a sentence for each new pool that has an obstacle, or whose disks nobody confirms."""
    plans = new_pools(facts)
    later = f"After the installation, run `provd host apply-profile {facts.name}`, and confirm them."
    for storage in facts.profile.storage or ():
        if plans is None:
            is_open = storage.on_disk not in facts.had_pools and not all(map(is_certain, storage.disks or ()))
        elif (plan := plans.get(storage.id)) is None:
            continue
        elif plan.obstacle:
            yield f"provd cannot create the pool of the storage {storage.id}: {plan.obstacle}."
            continue
        elif not all(map(can_confirm, plan.to_confirm)):
            yield f"The disks for the storage {storage.id} do not all have a serial number. {later}"
            continue
        else:
            is_open = bool(plan.to_confirm) and not _is_new(facts)
        if is_open:
            yield f"Nobody has confirmed the disks for the pool of the storage {storage.id}. {later}"


def _missing_places(facts: RebuildFacts) -> Iterator[str]:
    """Yield a sentence for each storage whose pool or directory has to exist, and will not."""
    disks = _disks_afterwards(facts)
    storages = facts.profile.storage or ()
    # A script can create them.
    if disks is None or not isinstance(facts.plan, InstallPlan) or facts.profile.script:
        return
    kept = {content for disk in disks for content in disk.contents or ()}
    of_system = _OF_INSTALLER.get(options_key(facts.plan.filesystem))
    present = {of_system, *kept, *(storage.on_disk for storage in storages if storage.disks)}
    is_bare = facts.restoration.newest is None and not may_have_zfs(kept)
    for storage in storages:
        if (pool := storage.on_disk) and pool not in present:
            yield f"The storage {storage.id} needs the {pool}, which provd found on no disk that stays."
        elif storage.path and is_bare and re.match("/(mnt|media|srv)/", storage.path):
            yield f"The storage {storage.id} needs {storage.path}, which only a script could mount."


def _disks_afterwards(facts: RebuildFacts) -> Sequence[Disk] | None:
    """Return the disks with what the installation leaves on them, from the node or the last inspection."""
    inspection = facts.new_node.inspection
    disks = facts.disks if facts.contents else inspection.disks if inspection is not None else None
    if not disks or not isinstance(facts.plan, InstallPlan) or facts.choices.is_move or facts.manual_install:
        return None
    erased = DiskSelection.shown(facts.plan.disks, disks, Listing.of(facts.installer.boot_mode)).chosen
    devices = {disk.device for disk in erased}
    if not devices:
        return None
    return [
        evolve(disk, system=True, contents=()) if disk.device in devices else evolve(disk, system=False)
        for disk in disks
    ]
