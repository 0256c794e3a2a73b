"""Whether the machine can be installed: memory, plan, answer file, disks."""

from attrs import evolve

from provd.baremetal.images.installer_mode import version_of
from provd.baremetal.installer import memory
from provd.baremetal.installer.answer import ASSUMED_RELEASE
from provd.baremetal.installer.answer_preview import preview_answer
from provd.config.first_start import no_root_password, unconfirmed_network
from provd.domain.baremetal.power import WakeOnLan
from provd.domain.checks import Check, Result, blocked, impossible, ok, warning
from provd.domain.cluster.untested import Untested
from provd.domain.failures import NoAnswer, NoPlan
from provd.domain.provisioning import kernel_workarounds
from provd.domain.provisioning.products import installer_release
from provd.domain.text import wording
from provd.domain.text.wording import listed
from provd.host_os.restore import software
from provd.provisioning.manual_install.sheet.offer import usb_stick_advice
from provd.provisioning.preflight.checks.leaving.only_node import routers_shut_down
from provd.provisioning.preflight.checks.networking.network import kept_address
from provd.provisioning.preflight.checks.networking.reachability import switch_needs
from provd.provisioning.preflight.facts import RebuildFacts, accept

NEVER_SEEN = "has not reported its hardware yet"
COSTS_A_REBOOT = "A failed PXE boot costs a reboot."


def not_busy(facts: RebuildFacts) -> Check | None:
    """Block the rebuild if the host is busy with another operation, or provd changes no machine at all."""
    return impossible("host", f"{facts.guards.busy}.") if facts.guards.busy is not None else None


def protection(facts: RebuildFacts) -> Check | None:
    """Block the rebuild if the host is protected from being erased."""
    if not facts.guards.protected:
        return None
    advice = (
        "Remove the protection on the host's page, or with `provd host unprotect HOST`."
        if facts.host.protected
        else "Move provd to another machine first."
    )
    return impossible("protection", f"{facts.guards.protected}.", advice=advice)


def power(facts: RebuildFacts) -> Check | None:
    """Report whether provd can power the machine on. None without a power driver, or with Wake-on-LAN."""
    match facts.pxe.power:
        case None | WakeOnLan():
            return None
        case NoAnswer(problem):
            advice = "Be ready to power it on by hand."
            return warning("power", "provd cannot start the machine.", problem, advice)
        case driver:
            return ok("power", "provd can start the machine.", driver.name)


def memory_size(facts: RebuildFacts) -> Check:
    """Check that the machine has enough memory to load the installer over the network."""
    release = facts.installer.image if isinstance(facts.installer.image, str) else _last_release(facts)
    installer = installer_release(facts.product, version_of(release))
    needed = memory.memory_needed(wording.release(installer))
    memory_mib = facts.host.memory_mib
    if memory_mib is not None:
        evidence = f"{memory_mib} MiB; the {release} installer needs {needed} MiB"
        if memory.fits(wording.release(installer), memory_mib):
            return ok("memory", "The machine has enough memory for the installer.", evidence)
        return blocked(
            "memory",
            f"The machine has too little memory to load the {release} installer over the network.",
            evidence,
            "Add memory, or install it from a USB drive.",
        )
    last = wording.release(facts.hardware.installer) if facts.hardware is not None else None
    if last is not None and needed <= memory.memory_needed(last):
        return ok(
            "memory",
            "An installer that needs as much memory has run on this machine.",
            f"last installation: {last}",
        )
    return warning(
        "memory",
        f"The memory size is unknown. The {release} installer needs {needed} MiB.",
        f"{facts.name} {NEVER_SEEN}" if facts.hardware is None else "",
    )


def network_boot(facts: RebuildFacts) -> Check | None:
    """Block the rebuild while PXE boot is off, because no administrator has confirmed the network."""
    return None if facts.pxe.network_confirmed else unconfirmed_network("network boot")


def kernel_arguments(facts: RebuildFacts) -> Check | None:
    """Report the kernel arguments that the installer gets, and the node's workarounds that it cannot get."""
    old = facts.machine_system
    found = facts.needs.kernel_arguments
    configured = facts.server_type.installer_arguments if facts.server_type is not None else ()
    passed = kernel_workarounds.merged(found, configured)
    own = software.running_arguments(old) if old is not None else ()
    left_out = [word for word in own if word not in passed]
    missing = [word for word in left_out if kernel_workarounds.is_workaround(word) and word not in found]
    unwanted = kernel_workarounds.for_installer(missing)
    unsafe = [word for word in missing if word not in unwanted]
    sentences = []
    if passed:
        sentences.append(f"The installer boots with {' '.join(passed)}, which a new system keeps.")
    if unwanted:
        sentences.append(
            f"The profile leaves out {listed(unwanted)}. Add what the machine needs to its kernel_arguments."
        )
    if unsafe:
        sentences.append(
            f"provd cannot pass {listed(unsafe)} to the installer, because of special characters."
        )
    if not sentences:
        return None
    message = " ".join(sentences)
    evidence = f"not passed: {listed(left_out)}" if left_out else ""
    if not found and not missing:
        return ok("kernel arguments", message, evidence)
    return warning("kernel arguments", message, evidence, _advice(facts) if missing else "")


def boot_entry(facts: RebuildFacts) -> Check | None:
    """Warn if nothing shows that the host's NIC can PXE boot, and name the node's other NICs that can."""
    node = facts.install_facts
    never = f"{facts.name} has never booted from provd with {facts.host.mac}"
    booted = [card for card in node.cards if card.mac in facts.pxe.booted_nics - {facts.host.mac}]
    if facts.pxe.has_network_booted or not (node.unread or node.lacks_boot_entry or booted):
        return None
    if node.unread:
        message = f"{never}, and provd could not read its UEFI entries. {COSTS_A_REBOOT}"
        return warning("boot entry", message, node.unread, _advice(facts, "Check again."))
    no_entry = ", and shows no UEFI entry for a PXE boot with that network card"
    message = f"{never}{no_entry if node.lacks_boot_entry else ''}. {COSTS_A_REBOOT}"
    able = booted or [card for card in node.cards if card.mac in node.other_boot_entries]
    if not able:
        advice = f"{_advice(facts, 'Turn PXE boot on in its firmware.')} {usb_stick_advice(facts)}"
        return warning("boot entry", message, advice=advice.strip())
    # provd does not switch by itself: it cannot see where a cable leads, and files of hosts go by the MAC.
    proof = "has booted from provd" if booted else "has such an entry"
    ways = (
        f"{card.name} {proof}. If it is connected to provd's network, run "
        f"`provd host edit {facts.name} --mac {card.mac}`."
        for card in able
    )
    stays = "A static address stays on the network card that has it."
    return warning("boot entry", message, advice=_advice(facts, *ways, stays))


def boot_servers(facts: RebuildFacts) -> Check | None:
    """Warn if another server also answers PXE boots, or if provd could not search for one."""
    if not (findings := facts.pxe.other_boot_servers):
        return None
    details = " ".join(finding.message for finding in findings)
    if all(finding.result is Result.UNKNOWN for finding in findings):
        message = f"provd could not search for other boot servers. {details}"
        return warning("boot servers", message, advice=_advice(facts))
    remedies = dict.fromkeys(finding.advice for finding in findings)
    return warning(
        "boot servers",
        f"{facts.name} may boot from another server. {details}",
        "a test DISCOVER within the last minute",
        _advice(facts, *remedies),
    )


def _advice(facts: RebuildFacts, *sentences: str) -> str:
    """Join the sentences, and add the advice to rehearse the PXE boot unless this is a rehearsal."""
    rehearse = f"`provd host rebuild {facts.name} --rehearse` tries the boot, and erases nothing."
    return " ".join(sentences if facts.choices.is_rehearsal else [*sentences, rehearse])


def _boot_doubts(facts: RebuildFacts) -> dict[str, str]:
    """Return each doubt about the switch or the router that needs the owner's consent, with its advice.

    A consent is stored as the text of its doubt.
    """
    doubts = {}
    # An earlier PXE boot proves nothing here: the port often gets its tag or bond after the installation.
    if facts.is_online and (needs := switch_needs(facts)):
        doubts[needs] = f"Look at the settings of that port. {COSTS_A_REBOOT}"
    if routers := routers_shut_down(facts):
        doubts[f"{facts.name} has to boot from the network without {routers[0]}."] = "See the check `dhcp`."
    return doubts


def accepted_boot_doubts(facts: RebuildFacts) -> frozenset[str]:
    """Return the present doubts about the PXE boot that the owner accepts, now or in an earlier request."""
    doubts = frozenset(_boot_doubts(facts))
    return (
        doubts
        if Untested.NETWORK_BOOT in facts.choices.accept_untested
        else doubts & facts.pxe.accepted_boot_doubts
    )


def boot_evidence(facts: RebuildFacts) -> Check | None:
    """Require the owner's confirmation if the switch or the router may keep the host from a PXE boot."""
    if not (doubts := _boot_doubts(facts)):
        return None
    part = Untested.NETWORK_BOOT
    if facts.pxe.accepted_boot_doubts.issuperset(doubts):
        return warning(
            part.value, " ".join(doubts), "you have confirmed for an earlier rebuild that it works"
        )
    how_to_accept = f"If you know that it works, {accept(part)} to say so."
    check = facts.untested(part, " ".join(doubts), "")
    return evolve(check, advice=" ".join([*doubts.values(), how_to_accept])) if check.blocks else check


def plan(facts: RebuildFacts) -> Check:
    """Check that the host's configuration gives a valid install plan, and summarize that plan."""
    if isinstance(facts.plan, NoPlan):
        return impossible("plan", f"The configuration is not valid: {facts.plan}.")
    if facts.manual_install is not None:
        now = facts.manual_install.system.address
        address = facts.plan.address.cidr if facts.plan.address is not None else now
        return ok("plan", f"The system at {now} becomes {facts.plan.fqdn} at {address}. No disk is erased.")
    static = kept_address(facts) or facts.plan.address
    return ok(
        "plan",
        f"Installs {facts.plan.fqdn} on {' '.join(filter(None, [facts.plan.filesystem, facts.plan.raid]))}.",
        f"disks {', '.join(facts.plan.disks)}; address {static.cidr if static else 'from DHCP'}",
    )


def answer(facts: RebuildFacts) -> Check | None:
    """Check that there is a root password, and that the installer would accept the complete answer file."""
    if isinstance(facts.plan, NoPlan):
        return None
    if not facts.plan.root_password_hash:
        return no_root_password("root password")
    release = version_of(
        facts.installer.image if isinstance(facts.installer.image, str) else _last_release(facts)
    )
    wrong = preview_answer(facts.host, facts.plan, facts.hardware, release, facts.installer.public_url).wrong
    for_release = f"for the {wording.release(release)} installer"
    if wrong:
        return impossible(
            "answer",
            f"The installer would reject the answer file: {listed(wrong, 3)}.",
            for_release,
            "Correct the options of the host or its server type.",
        )
    return ok("answer", "The answer file is valid.", for_release)


def _last_release(facts: RebuildFacts) -> str:
    """Return the release of the installer that last ran on the machine, or else the assumed release."""
    return wording.release(facts.hardware.installer if facts.hardware is not None else ASSUMED_RELEASE)
