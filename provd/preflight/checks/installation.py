"""Whether the machine can be installed: image, memory, plan, answer file, disks, network card."""

from provd.domain.checks import Check, blocked, impossible, ok, warning
from provd.domain.installation.network import is_virtual
from provd.domain.installation.products import installer_release
from provd.domain.machines.power import WakeOnLan
from provd.domain.text import wording
from provd.images.installer_mode import version_of
from provd.installer import memory
from provd.installer.answer import ASSUMED_RELEASE
from provd.installer.answer_preview import preview_answer
from provd.preflight.facts import ExternalInstaller, Facts, listed

NEVER_SEEN = "has not reported its hardware yet"


def free(facts: Facts) -> Check | None:
    return impossible("host", f"{facts.busy}.") if facts.busy is not None else None


def protection(facts: Facts) -> Check | None:
    if not facts.protected:
        return None
    advice = (
        "Remove the protection on the host's page, or with `provd host unprotect HOST`."
        if facts.host.protected
        else "Move provd to another machine first."
    )
    return impossible("protection", f"{facts.protected}.", advice=advice)


def image(facts: Facts) -> Check:
    match facts.image:
        case None:
            return impossible(
                "image",
                "No installer image yet.",
                advice=f"Import an ISO of {facts.product.label} with `provd image import FILE.iso`, or"
                " on the page Images.",
            )
        case ExternalInstaller(url):
            return warning(
                "image", "The installer comes from another web server, which provd did not check.", url
            )
        case release:
            return ok("image", f"{facts.product.label} {release} will be installed.")


def power(facts: Facts) -> Check | None:
    match facts.power:
        case None | WakeOnLan():
            return None
        case str(problem):
            advice = "Be ready to power it on by hand."
            return warning("power", "provd cannot start the machine.", problem, advice)
        case driver:
            return ok("power", "provd can start the machine.", driver.name)


def memory_size(facts: Facts) -> Check:
    release = facts.image if isinstance(facts.image, str) else _last_release(facts)
    installer = installer_release(facts.product, version_of(release))
    needed = memory.memory_needed(wording.release(installer))
    has = facts.host.memory_mib
    if has is not None:
        evidence = f"{has} MiB; the {release} installer needs {needed} MiB"
        if memory.fits(wording.release(installer), has):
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


def plan(facts: Facts) -> Check:
    if isinstance(facts.plan, str):
        return impossible("plan", f"The configuration is not valid: {facts.plan}.")
    return ok(
        "plan",
        f"Installs {facts.plan.fqdn} on {' '.join(filter(None, [facts.plan.filesystem, facts.plan.raid]))}.",
        f"disks {', '.join(facts.plan.disks)}; "
        + (f"address {facts.plan.address.cidr}" if facts.plan.address is not None else "address from DHCP"),
    )


def answer(facts: Facts) -> Check | None:
    """Validates the complete answer file."""
    if isinstance(facts.plan, str):
        return None
    release = version_of(facts.image if isinstance(facts.image, str) else _last_release(facts))
    wrong = preview_answer(facts.host, facts.plan, facts.hardware, release, facts.public_url).wrong
    for_release = f"for the {wording.release(release)} installer"
    if wrong:
        return impossible(
            "answer",
            f"The installer would reject the answer file: {listed(wrong, 3)}.",
            for_release,
            "Correct the options of the host or its server type.",
        )
    return ok("answer", "The answer file is valid.", for_release)


def nic(facts: Facts) -> Check | None:
    if isinstance(facts.plan, str):
        return None
    wanted = facts.plan.management_nic or f"the network card {facts.host.mac}"
    if facts.hardware is None:
        return warning(
            "nic",
            f"The management interface is {wanted}, which provd has not seen yet.",
            f"{facts.name} {NEVER_SEEN}",
        )
    evidence = "reported: " + listed([f"{link.name} ({link.mac})" for link in facts.hardware.links], 12)
    link = facts.hardware.link_of(facts.plan.management_nic, facts.host.mac)
    if link is None:
        return blocked(
            "nic",
            f"The management interface is {wanted}, which the machine did not report at its last "
            "installation.",
            evidence,
            "Correct management_nic in its server type, or register the host with its current MAC address.",
        )
    if facts.plan.address is None and link.mac != facts.host.mac:
        return warning(
            "nic",
            f"The management interface is {link.name}, but the machine boots from {facts.host.mac}. With "
            f"DHCP, the installer uses the interface with the default route. If that is not {link.name}, the "
            "rebuild fails after the disks were erased.",
            evidence,
            f"Set a static address, or connect only {link.name} to a network with a gateway.",
        )
    return ok("nic", f"The management interface is {link.name} ({link.mac}).", evidence)


def network(facts: Facts) -> Check:
    """Never blocks: if the network of the profile fails, the host keeps that of the installer."""
    interfaces = facts.profile.network
    if interfaces is None:
        return ok("network", "The host gets the bridge vmbr0 with its management interface.", "no profile")
    names = [interface.name for interface in interfaces]
    sentence = f"The profile sets up {listed(names)}."
    if facts.hardware is None:
        return ok("network", sentence, f"{facts.name} {NEVER_SEEN}")
    reported = [link.name for link in facts.hardware.links]
    evidence = f"reported: {listed(reported, 12)}"
    cards = {name for interface in interfaces for name in (interface.name, *interface.lower)}
    missing = sorted(cards - set(reported) - {name for name in names if is_virtual(name)})
    if missing:
        return warning(
            "network",
            f"The profile needs {listed(missing)}, which the machine did not report at its last "
            "installation. Without it, the host keeps the network of the installer.",
            evidence,
            "Correct `network` in the profile.",
        )
    return ok("network", sentence, evidence)


def _last_release(facts: Facts) -> str:
    return wording.release(facts.hardware.installer if facts.hardware is not None else ASSUMED_RELEASE)
