"""What an installation lacks if its machine does not boot the live system."""

from provd.domain.checks import Check, warning
from provd.domain.provisioning.boot_mode import BootChoice, BootMode, edit_command
from provd.provisioning.preflight.facts import RebuildFacts

NAME = "boot mode"


def boot_mode(facts: RebuildFacts) -> Check | None:
    """List what the boot mode `original` lacks, or what follows from a stuck live system. Else None."""
    name = facts.host.hostname
    if facts.installer.boot_mode is BootMode.ORIGINAL:
        return warning(
            NAME,
            f"{name} boots Proxmox's unchanged installer. provd cannot check the disks in that boot, gets "
            "neither the installer's log nor its progress, and cannot keep the network first in the UEFI "
            "boot order. The installer waits only 10 s for DHCP, not two minutes.",
            "boot_mode: original",
            "Make its switch port an edge port. If the installer fails or you cancel, provd cannot reboot "
            "the machine from there: be ready to read its screen, and to reset it.",
        )
    if not facts.installer.is_live_stuck:
        return None
    original = f"If the installer does not start either, run {edit_command(name, BootChoice.ORIGINAL)}."
    if facts.boots_live_system:
        return warning(
            NAME,
            f"The live system got stuck on {name}. provd tries it once more, because only that can find an "
            "old system on the other disks.",
            advice="If it hangs, reset the machine: the next boot starts the installer directly, and does "
            f"not look at those disks. {original}",
        )
    return warning(
        NAME,
        f"The live system got stuck on {name}, so the installer boots directly, unless you order a hardware "
        "test. provd does not read the disks again in that boot.",
        advice=f"To try the live system again, run {edit_command(name, BootChoice.AUTO)}. {original}",
    )
