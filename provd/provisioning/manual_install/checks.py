"""The preflight checks of whether a manually installed system may become the host."""

from collections.abc import Callable

from provd.domain.checks import Check, blocked, impossible, ok, warning
from provd.domain.disks.contents import installer_pools
from provd.domain.text import wording
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed
from provd.provisioning.manual_install import installer_choices
from provd.provisioning.manual_install.releases import Releases
from provd.provisioning.manual_install.target import ManualSystem
from provd.provisioning.preflight.facts import RebuildFacts

FRESH = "fresh system"


def check_unused(facts: RebuildFacts, target: ManualSystem) -> Check:
    """Check that the target is an unused new installation, or the system of the last, failed attempt.

    A used system, or one with the SSH host key of a known node, blocks without an override.
    """
    system = target.system
    subject = f"The system at {system.address} ({one_line(target.fresh.name)})"
    why = target.fresh.why_used(continues_revival=system.is_resumed and facts.choices.revives)
    if target.known_as:
        why = f"it has the SSH host key of {target.known_as}"
    if system.is_resumed and (node := facts.lookup.node(facts.name)) is not None and node.online and why:
        advice = f"Do not install it again. Mark {facts.name} as ready, and then repair it."
        return impossible(FRESH, f"{subject} is in the cluster since the last attempt.", advice=advice)
    if why:
        return impossible(
            FRESH,
            f"{subject} is not a new installation: {why}. provd has not changed it.",
            advice="Check the address, and that the machine has not started an old system disk. If you need "
            "nothing of that system, install Proxmox VE there again.",
        )
    state = "is that of the last attempt, which provd continues" if system.is_resumed else "is unused"
    return ok(FRESH, f"{subject} {state}.", system.machine.described)


def release(facts: RebuildFacts, target: ManualSystem) -> Check:
    """Check that the new system's Proxmox VE release fits the cluster and the node's old system.

    The join itself compares no releases.
    """
    installed = target.fresh.release
    known = Releases.of(facts.restoration.newest, facts.survey)
    summary = f"The new system has Proxmox VE {target.release}"
    if (best := known.best) is None:
        return warning("release", f"{summary}. provd does not know the release of the cluster.")
    newest = max(known.cluster)
    message = f"{summary}, but the cluster has {wording.release(newest)}."
    advice = f"Install it again with Proxmox VE {wording.release(best)}."
    if installed[0] < min(known.cluster)[0]:
        return impossible("release", message, advice=advice)
    if installed[0] > max(newest, best)[0]:
        advice += " If you override this check, settings that belong to the old release do not come back."
        return blocked("release", message, advice=advice)
    if installed[0] < newest[0]:
        return warning("release", message, advice="Upgrade it to that major release yourself afterwards.")
    if installed < newest:
        advice = "provd updates it when it reaches a repository. Newer guests and ZFS pools may need that."
        return warning("release", message, advice=advice)
    if installed < best:
        message = (
            f"{summary}, but {facts.name} had {wording.release(best)}, "
            "which its guests and ZFS pools may need."
        )
        return warning("release", message, advice=advice)
    if installed > newest and facts.cluster is not None:
        return warning("release", message, advice="Update the other nodes before you migrate guests to them.")
    return ok("release", f"{summary}, which provd can use.")


def old_disk(facts: RebuildFacts, target: ManualSystem) -> Check | None:
    """Warn if another disk of the machine still holds an old Proxmox VE system.

    Otherwise return None. The installer renames the volume group or pool of such a system.
    """
    disks = [disk.described for disk in target.other_disks if installer_pools(disk.contents)]
    if not disks:
        return None
    return warning(
        "old system disk",
        f"{listed(disks)} has an old system, perhaps with disks of guests. provd neither uses nor erases it.",
        advice="Make sure that the machine never starts from it.",
    )


CHECKS: tuple[Callable[[RebuildFacts, ManualSystem], Check | None], ...] = (
    check_unused,
    release,
    old_disk,
    installer_choices.local_storage,
    installer_choices.switch_port,
    installer_choices.ssh_port,
)


def check_target(facts: RebuildFacts) -> list[Check | None]:
    """Run all checks of the manually installed system. The list is empty if there is no such system."""
    return [] if facts.manual_install is None else [check(facts, facts.manual_install) for check in CHECKS]
