"""Whether the disks that a rebuild erases hold other data than the old system."""

from collections.abc import Iterator

from attrs import evolve

from provd.domain.baremetal.hardware import Disk
from provd.domain.checks import Check
from provd.domain.data_loss import Loss, Nature, check_losses
from provd.domain.disks.clearance import Clearance
from provd.domain.disks.contents import in_words
from provd.domain.disks.names import stable_names
from provd.domain.disks.recognition import stable_name
from provd.domain.disks.selection import DiskSelection
from provd.domain.failures import NoPlan
from provd.domain.text.wording import capitalized, listed
from provd.provisioning.preflight.checks.data.disks import BY_SERIAL
from provd.provisioning.preflight.checks.data.old_system import has_unread_system
from provd.provisioning.preflight.facts import RebuildFacts


def disk_data(facts: RebuildFacts) -> Check | None:
    """Block the rebuild if it is known to erase data beside the old system, or a disk that nobody reads."""
    if isinstance(facts.plan, NoPlan) or facts.installer.image is None:
        return None  # Other checks block.
    return check_losses("data", [*_known_losses(facts), *_unread_losses(facts)])


def guarded_selection(facts: RebuildFacts) -> DiskSelection:
    """Return the disks for a rebuild whose checks have passed or are overridden.

    It makes the rebuild wait if the live system finds anything on them that these checks have not settled.
    """
    return evolve(facts.disk_selection, clearance=_clearance(facts))


def _clearance(facts: RebuildFacts) -> Clearance:
    """Return what may be erased without a question, if the checks pass or are overridden."""
    old = facts.old_system
    selection = facts.disk_selection
    read = tuple(uuid for disk in selection.chosen for uuid in disk.uuids) if facts.contents else ()
    # Without an SSH key, the checks list the files of a node, but not its disks.
    is_unrecognized = facts.is_running_node or (old.awaits_old_system and not facts.credentials.ssh_key)
    discards_system = (
        has_unread_system(facts)
        or bool(old.unknown_system_address)
        or (is_unrecognized and not facts.contents)
    )
    if selection.chosen and any(disk.system for disk in selection.latest.disks):
        discards_system &= any(disk.system for disk in selection.chosen)
    is_system = bool(selection.chosen) and all(disk.system for disk in selection.chosen)
    return evolve(
        old.known.clearance,
        saved=read or old.known.clearance.saved,
        serials=_written_serials(facts),
        discards_system=discards_system,
        takes_unread=not facts.boots_live_system
        or (is_system and (discards_system or old.awaits_old_system)),
    )


def _written_serials(facts: RebuildFacts) -> tuple[str, ...]:
    """Return the plan's serial numbers and links that come from the request, the host or its type."""
    kind = facts.server_type
    of_type = (*(kind.disks or ()), kind.boot_disk) if kind is not None else ()
    written = {*facts.choices.disks, *(facts.host.declared.disks or ()), *of_type}
    return stable_names(name for name in facts.disk_selection.names if name in written)


def _known_losses(facts: RebuildFacts) -> Iterator[Loss]:
    """Yield what provd has seen on the disks to erase. Other checks cover the system's disks."""
    clearance = _clearance(facts)
    for disk in facts.disk_selection.chosen:
        if disk.system or not disk.contents:
            continue
        # The running node uses it.
        holds = f"{disk.described} holds {in_words(disk.contents)}"
        if objection := holds if facts.contents else clearance.objection(disk):
            advice = f"To keep it, install on another disk. To erase it, {_how_to_erase(facts, disk)}."
            yield Loss(f"{capitalized(objection)}. It would be erased.", Nature.OWN, advice)


def _how_to_erase(facts: RebuildFacts, disk: Disk) -> str:
    serial = stable_name(disk, facts.disk_selection.latest.disks)
    if serial and not facts.contents and not evolve(_clearance(facts), serials=(serial,)).objection(disk):
        verb = "edit" if facts.choices.new_cluster else "rebuild"
        return f"name it by its serial number: `provd host {verb} {facts.host.hostname} --disk {serial}`"
    return _override(facts)


def _override(facts: RebuildFacts) -> str:
    if facts.choices.new_cluster:  # The creation of a cluster has no override.
        name = facts.host.hostname
        return f"run `provd host erase {name}`, and then `provd host inspect {name}`"
    return "override this check"


def _unread_losses(facts: RebuildFacts) -> Iterator[Loss]:
    """Yield the disks that are erased unread, because the machine boots without the live system."""
    selection = facts.disk_selection
    is_read = bool(selection.chosen) and all(
        disk.system or disk.contents is not None for disk in selection.chosen
    )
    if facts.boots_live_system or is_read:
        return
    clearance = _clearance(facts)
    if clearance.knows_system and not clearance.discards_system:
        yield Loss(
            f"provd cannot read the disks of {facts.name}, which have had the system of another host.",
            Nature.UNREAD,
            f"To erase that system, copy what you need, and {_override(facts)}.",
        )
    elif not selection.boots_original:  # Another check requires serial numbers there.
        serials = stable_names(selection.names)
        if unseen := [name for name in selection.names if name not in serials]:
            message = f"provd cannot read the disks of {facts.name}, so {listed(unseen)} may hold anything."
            yield Loss(message, Nature.UNREAD, BY_SERIAL)
