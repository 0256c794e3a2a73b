"""Whether the disks that a rebuild erases hold other data than the old system."""

from attrs import evolve

from provd.domain.baremetal.hardware import Disk
from provd.domain.checks import Check
from provd.domain.data_loss import Loss, Nature, check_losses
from provd.domain.disks.contents import GUEST_VOLUMES, Content
from provd.domain.disks.owner_data import OWN_ROOT_POOL, UNREAD, holds, owner_data
from provd.domain.disks.recognition import is_called
from provd.domain.disks.selection import DiskSelection
from provd.domain.failures import NoPlan
from provd.domain.text.wording import capitalized, listed
from provd.provisioning.preflight.checks.data.disks import BY_SERIAL
from provd.provisioning.preflight.facts import RebuildFacts


def disk_data(facts: RebuildFacts) -> Check | None:
    """Block the rebuild if it would erase data beside the old system, or a disk that provd cannot read."""
    selection = facts.disk_selection
    if isinstance(facts.plan, NoPlan) or facts.installer.image is None or selection.boots_original:
        return None  # Other checks block, or require serial numbers.
    keep = "To keep it, install on another disk."
    losses = [
        Loss(
            f"{capitalized(holds(disk, data))}. It would be erased.",
            Nature.UNREAD if UNREAD in data else Nature.OWN,
            f"{keep} To erase it, {_how_to_erase(facts, disk)}.",
        )
        for disk in selection.chosen
        if (data := _data_on(facts, disk))
    ]
    unseen = [name for name in selection.names if name not in selection.stable_names]
    if unseen and not selection.chosen and not facts.boots_live_system:
        message = f"provd cannot read the disks of {facts.name}, so {listed(unseen)} may hold anything."
        losses.append(Loss(message, Nature.UNREAD, BY_SERIAL))
    return check_losses("data", losses)


def _how_to_erase(facts: RebuildFacts, disk: Disk) -> str:
    if facts.contents or not disk.serial_number:
        return "override this check"
    command = f"provd host rebuild {facts.host.hostname} --disk {disk.serial_number}"
    return f"name it by its serial number: `{command}`"


def _data_on(facts: RebuildFacts, disk: Disk) -> tuple[Content, ...]:
    """Return what the owner has yet to give up on a disk to erase. Other checks cover the system's disks."""
    if disk.system:
        return ()
    if facts.contents:  # The running node uses it.
        return disk.contents or ()
    is_named = any(is_called(disk, name) for name in facts.disk_selection.stable_names)
    if is_named or (disk.contents is None and facts.boots_live_system):
        return ()
    return tuple(item for item in owner_data(disk) if item not in _of_old_system(facts))


def _of_old_system(facts: RebuildFacts) -> tuple[Content, ...]:
    """Return what an inspection may find of the host's known system, which other checks cover."""
    if facts.old_system.known.is_unused and not facts.is_running_node:
        return (OWN_ROOT_POOL,)
    is_known = facts.cluster_node is not None or facts.old_system.known.may_have_been_used
    return (OWN_ROOT_POOL, GUEST_VOLUMES) if is_known or facts.old_system.unknown_system_address else ()


def guarded_selection(facts: RebuildFacts) -> DiskSelection:
    """Return the disks for a rebuild whose checks have passed or are overridden.

    It makes the rebuild wait if the inspection finds data on them that these checks have not seen.
    """
    selection = facts.disk_selection
    accepted = _of_old_system(facts)
    is_system = bool(selection.chosen) and all(disk.system for disk in selection.chosen)
    if is_system and GUEST_VOLUMES in accepted:
        return selection
    if is_system or not facts.boots_live_system:
        accepted += (UNREAD,)
    return evolve(selection, accepted=accepted).accepting(
        [disk for disk in selection.chosen if disk.contents is not None]
    )
