"""Which disks a rebuild erases, and what is on them."""

from collections.abc import Iterable, Iterator

from attrs import evolve

from provd.baremetal.installer.disk_setup import InexpressibleDisks, disk_selector
from provd.domain.baremetal.hardware import Disk
from provd.domain.checks import Check, blocked, impossible, ok, warning
from provd.domain.disks.names import NameForm, form_of, is_emmc_or_sd
from provd.domain.disks.recognition import stable_name
from provd.domain.disks.resolution import (
    MissingDisk,
    UnclearDisk,
    UnusableDisk,
    ambiguously_named,
    check_usable,
    resolve,
)
from provd.domain.disks.selection import DiskSelection
from provd.domain.failures import NoPlan
from provd.domain.provisioning.boot_mode import BootChoice, edit_command
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.text.wording import capitalized, listed
from provd.provisioning.preflight.checks.data.boot import new_system
from provd.provisioning.preflight.facts import RebuildFacts

BY_SERIAL = (
    "Name the disk by its serial number: in `boot_disk` of the server type, in the host's option `disks`, "
    "or with `provd host rebuild --disk`."
)
ASKS = "If it is unclear which disk is meant, provd asks before anything is erased."


def disks(facts: RebuildFacts) -> Check | None:
    """Check that it is clear and safe which disks the rebuild erases. The evidence lists the known disks."""
    plan = facts.plan
    selection = facts.disk_selection
    known = facts.disks
    if isinstance(plan, NoPlan):
        return None
    evidence = f"{facts.name} has not reported its disks yet"
    if known is not None:
        evidence = f"reported disks: {_listed(known) or 'none'}"
    return evolve(
        _unselectable(facts, selection) or _check_selection(facts, plan, selection), evidence=evidence
    )


def _unselectable(facts: RebuildFacts, selection: DiskSelection) -> Check | None:
    """Return a blocking check if the answer file cannot select exactly these disks, and else None.

    It does not apply if provd gets a list of the disks when the machine boots.
    """
    if selection.boots_original:
        return original_disks(facts)
    try:
        if not selection.expects_list:
            disk_selector(selection)
    except UnclearDisk as exc:
        advice = "Let provd serve the installer itself, so that it can inspect the machine."
        return impossible("disks", f"{capitalized(str(exc))}.", advice=advice)
    return None


def original_disks(facts: RebuildFacts) -> Check | None:
    """Block the boot mode `original` unless serial numbers select the disks. None in any other mode."""
    selection = facts.disk_selection
    if not selection.boots_original or isinstance(facts.plan, NoPlan):
        return None
    return unfit_for_original(facts.host.hostname, selection, _name_serials(facts, selection))


def unfit_for_original(hostname: str, selection: DiskSelection, by_serial: str) -> Check | None:
    """Return a blocking check if the boot mode `original` cannot select these disks, and else None.

    `by_serial` is the advice on how to name them by their serial numbers.
    """
    try:
        disk_selector(selection)
    except UnclearDisk as exc:
        advice = _leave_original(hostname) if isinstance(exc, InexpressibleDisks) else by_serial
        return impossible("disks", f"{capitalized(str(exc))}.", advice=advice)
    return None


def _leave_original(hostname: str) -> str:
    return f"Install on another disk, or let provd inspect them: {edit_command(hostname, BootChoice.AUTO)}."


def _name_serials(facts: RebuildFacts, selection: DiskSelection) -> str:
    """Return the advice with the command that names the disks, and with the system's serial numbers if known.

    It never proposes another disk, because a kernel name or a rule may mean that only by chance.
    """
    serials = [stable_name(disk, selection.latest.disks) if disk.system else "" for disk in selection.chosen]
    values = " --disk ".join(serial or "SERIAL" for serial in serials or [""] * len(selection.names))
    name = facts.host.hostname
    advice = f"Run `provd host edit {name} --disk {values}`."
    if serials and all(serials):
        return advice
    return f"{advice} A disk without a serial number needs {edit_command(name, BootChoice.AUTO)}."


def _check_selection(facts: RebuildFacts, plan: InstallPlan, selection: DiskSelection) -> Check:
    """Match the plan's disks against the known ones, and return a check that says which are erased.

    It blocks if a disk is unusable, missing or ambiguous, or if the running system is on other disks.
    """
    known = facts.disks
    has_rule = any(form_of(name) is NameForm.RULE for name in plan.disks)
    try:
        check_usable(plan.disks)
        if known is None or (has_rule and not all(disk.size for disk in known)):
            advice = "" if selection.expects_list or selection.boots_original else _how_to_select(facts)
            return warning("disks", _unverified_message(facts, selection), advice=advice)
        erased = resolve(plan.disks, known)
    except UnusableDisk as exc:
        advice = _needs_ssd(facts) or f"Select another disk. {_how_to_select(facts)}"
        return impossible("disks", f"{capitalized(str(exc))}.", advice=advice)
    except UnclearDisk as exc:
        if selection.boots_original and not isinstance(exc, MissingDisk):
            # The installer would take the first disk that matches.
            advice = _leave_original(facts.host.hostname)
            return impossible("disks", f"{capitalized(str(exc))}.", advice=advice)
        outdated = isinstance(exc, MissingDisk) and not facts.contents
        return blocked(
            "disks",
            capitalized(str(exc)) + (", according to its last report." if outdated else "."),
            advice=f"{_needs_ssd(facts) or _how_to_select(facts)} "
            f"If you go on anyway: {_unverified_message(facts, selection)}",
        )
    system = [disk for disk in known if disk.system]
    if facts.contents and system and not set(system) & set(erased):
        devices = listed([disk.device for disk in system])
        message = f"The running system is on {devices}, but {_listed(erased)} would be erased."
        return blocked("disks", message, advice=_how_to_select(facts))
    by_chance = ambiguously_named(plan.disks, erased, known)
    # A report that provd 0.4.7 stored marks no system disk, but has the names that the installer has used.
    as_installed = not system and not facts.contents and all(disk.serial_id for disk in erased)
    if by_chance and not as_installed:
        message = f"{_listed(by_chance)} would be erased. It may hold data, and has this name by chance."
        return blocked("disks", message, advice=_how_to_select(facts))
    kept = [disk for disk in known if disk not in erased]
    message = f"{_listed(erased)} will be erased" + (f"; {_listed(kept)} will be kept." if kept else ".")
    if doubts := [*_doubts(selection), *new_system(facts, plan).changes(erased, kept)]:
        return warning(
            "disks", " ".join([message, *doubts]), advice="Make sure that these are the right disks."
        )
    return ok("disks", message)


def _how_to_select(facts: RebuildFacts) -> str:
    """Return the advice on how to name a disk in this kind of request."""
    return "Name the disk by its key in the inspection." if facts.choices.chooses_system else BY_SERIAL


def _needs_ssd(facts: RebuildFacts) -> str:
    """Return the advice for a machine with only disks that the installer cannot use, or an empty text."""
    has_only_cards = facts.disks and all(is_emmc_or_sd(disk.device) for disk in facts.disks)
    return "The machine has only an eMMC or SD card, so it needs an SSD." if has_only_cards else ""


def _unverified_message(facts: RebuildFacts, selection: DiskSelection) -> str:
    """Return the sentences that say what is erased if provd cannot identify the selected disks beforehand."""
    names = listed(selection.names, 12)
    if facts.boots_live_system:
        return f"provd inspects the machine, then erases {names}. {ASKS}"
    if facts.installer.boot_mode.has_relay:
        return f"provd looks for {names} in the installer's list of disks, then erases it. {ASKS}"
    if any(form_of(name) is NameForm.KERNEL for name in selection.names):
        return (
            f"{names} will be erased, whatever is on it. provd cannot inspect the machine first, and "
            "any disk may get this name."
        )
    # The filter for the second disk of a mirror cannot mark the beginning of its serial number.
    longer = ", or one that contains it" if len(selection.names) > 1 else ""
    return (
        f"{names} will be erased, whatever is on it. provd cannot inspect the machine first, so unplug any "
        f"other disk that may report the same serial number{longer}, as those in one USB enclosure can."
    )


def _doubts(selection: DiskSelection) -> Iterator[str]:
    """Yield a warning for each selected disk whose name may mean another disk at the next boot."""
    known = selection.latest.disks
    devices = [disk.device for disk in selection.chosen]
    for name in selection.names:
        if form_of(name) is NameForm.KERNEL and name not in devices:
            yield (
                f"Disk names change at each boot, so provd takes {name} to mean the system disk. To erase "
                "another disk, name it by its serial number."
            )
    for disk in selection.chosen:
        if selection.boots_original and not disk.as_in_udev:
            yield f"The installer may read another serial number for {disk.device}. It then erases nothing."
        elif not stable_name(disk, known) and not selection.expects_list:
            yield f"{disk.device} has no serial number of its own, and any disk may get this name."
        elif not stable_name(disk, known) and len(known) > 1:
            yield f"{disk.device} has no serial number of its own. provd asks again when the machine boots."


def _listed(devices: Iterable[Disk]) -> str:
    return listed([disk.detailed for disk in devices], 12)
