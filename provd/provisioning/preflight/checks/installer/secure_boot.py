"""Whether Secure Boot lets the machine start the boot loader that provd has for it."""

from provd.domain.checks import Check, blocked, ok, unknown, warning
from provd.provisioning.preflight.facts import RebuildFacts
from provd.proxmox.read.node.firmware import FirmwareState

NAME = "secure boot"


def secure_boot(facts: RebuildFacts) -> Check | None:
    """Block if a running node has Secure Boot on, and provd has no signed loader for it.

    A machine that provd cannot ask gets a warning: its owner may have changed the setting.
    """
    known = facts.install_facts.secure_boot
    name = facts.name
    if known is None or known.firmware in (FirmwareState.BIOS, FirmwareState.UEFI):
        return None
    is_on = known.firmware is FirmwareState.SECURE_BOOT
    if known.unsigned_option:
        reason = f"its boot option `loader` names the unsigned {known.unsigned_option}"
    elif not (reason := known.problem):
        return ok(NAME, "Secure Boot is on, and provd has a signed boot loader.") if is_on else None
    advice = f"Disable Secure Boot in the firmware of {name}"
    advice += "." if known.problem else ", or remove that option."
    if is_on:
        advice += " Then check again."
        return blocked(NAME, f"{name} has Secure Boot on, and cannot PXE boot: {reason}.", advice=advice)
    if _has_bios(facts):
        return None
    message = f"Secure Boot must be off on {name}: {reason}."
    evidence = "it was on when provd last saw it" if known.was_on else "provd cannot read whether it is"
    if facts.is_online and (facts.credentials.ssh_key or known.was_on):
        if facts.choices.is_rehearsal:
            return warning(NAME, message, evidence, advice)
        return unknown(NAME, message, evidence, f"{advice} If it is off, override this check.")
    if known.was_on is False:
        return ok(NAME, message, "it was off when provd last saw it")
    return warning(NAME, message, evidence, advice)


def _has_bios(facts: RebuildFacts) -> bool:
    """Whether the machine has last booted by BIOS, which has no Secure Boot."""
    reported = facts.hardware if facts.hardware and facts.hardware.may_have(facts.host.mac) else None
    last = facts.host.layout or reported
    return last is not None and bool(last.bios)
