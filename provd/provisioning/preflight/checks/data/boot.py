"""Whether the new system can boot beside the disks that stay."""

from provd.domain.checks import Check, blocked, ok, warning
from provd.domain.disks.kept import NewSystem
from provd.domain.failures import NoPlan
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.text.wording import listed
from provd.provisioning.preflight.facts import RebuildFacts

OFFERS = "provd asks before it erases anything, and offers to erase that disk too."
REMOVE = "Remove that disk, erase it, or install on it too."


def boot(facts: RebuildFacts) -> Check | None:
    """Check that no pool or volume group on the disks that stay keeps the new system from booting."""
    erased = facts.disk_selection.chosen
    kept = [disk for disk in facts.disks or () if disk not in erased]
    if isinstance(facts.plan, NoPlan) or not erased or not kept:
        return None
    system = new_system(facts, facts.plan)
    # If the live system gets stuck again, the next boot asks nothing.
    asks = facts.boots_live_system and not facts.installer.is_live_stuck
    if obstacles := system.obstacles(erased, kept):
        message = " ".join(f"{obstacle.reason}." for obstacle in obstacles)
        if asks and facts.cluster_node is None:
            return warning("boot", message, advice=f"When the machine boots, {OFFERS}")
        anyway = f" If you start anyway, {facts.name} reboots. Then {OFFERS}" if asks else ""
        return blocked("boot", message, advice=REMOVE + anyway)
    if unread := [disk.described for disk in kept if disk.contents is None]:
        if facts.machine is not None or (system.same_disks and facts.cluster_node is None):
            return None
        message = (
            f"provd has not read {listed(unread)}. An old system there can keep the new one from booting."
        )
        return warning("boot", message + (" provd looks before it erases anything." if asks else ""))
    if any(system.changes(erased, kept)):
        return None  # The check `disks` has these warnings.
    return ok("boot", "The disks that stay hold no pool or volume group of an old system.")


def new_system(facts: RebuildFacts, plan: InstallPlan) -> NewSystem:
    """Describe the system that `plan` installs, with the machine's firmware mode and its selected disks."""
    layout = facts.host.layout
    hardware = facts.hardware
    reported_bios = hardware.bios if hardware else None
    bios = layout.bios if facts.contents and layout is not None else reported_bios
    return NewSystem.of(plan, bios, facts.disk_selection.chosen, facts.disks or ())
