"""Whether provd could read the system of a node, and what would be erased with it."""

from provd.domain.baremetal.identity import Identity
from provd.domain.checks import Check, blocked, ok, unknown, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.failures import NoAnswer
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.wording import listed
from provd.provisioning.preflight.facts import RebuildFacts
from provd.proxmox.read.node.machine import RUNNING_SYSTEM
from provd.proxmox.read.node.risks import Risks


def system(facts: RebuildFacts) -> Check | None:
    """Check that provd could read from the running node what a rebuild would erase."""
    if facts.cluster_node is None:
        return None
    if not facts.cluster_node.online:
        message = f"{facts.name} is offline, so provd cannot look for backups and key files on its disks."
        advice = f"If it still starts, start it and check again. If it is dead, replace it. {MAY_STAY_OFF}."
        return warning("system", message, advice=advice)
    if not facts.credentials.ssh_key:
        message = f"Without an SSH key, provd cannot look for key files of encrypted disks on {facts.name}."
        return warning("system", message, advice="Run `provd cluster connect`.")
    if facts.old_system.risks is None:
        return None
    if problem := _why_incomplete(facts, facts.old_system.risks):
        return unknown(
            "system",
            f"provd could not read what a rebuild of {facts.name} would erase: {problem}.",
            "disks, backups, key files and Ceph services are read over SSH",
            "Run `provd cluster check`, and check again.",
        )
    return ok("system", f"provd has read the running system of {facts.name}.")


def unknown_system(facts: RebuildFacts) -> Check | None:
    """Block the rebuild if the host runs a Proxmox system that provd does not know."""
    if not facts.old_system.unknown_system_address:
        return None
    return blocked(
        "unknown system",
        f"{facts.name} runs a Proxmox system that provd does not know. It would be erased with its guests.",
        f"its web interface answers at {facts.old_system.unknown_system_address}",
        "To keep it, remove this host. If provd has no cluster yet, run `provd cluster connect` with its "
        "address. To erase it, back up its guests to another machine, and override this check.",
    )


def _why_incomplete(facts: RebuildFacts, risks: Risks | NoAnswer) -> str:
    """Return why provd's view of the node's disks and guests is incomplete, or an empty text."""
    if isinstance(risks, NoAnswer):
        return risks.reason
    if facts.machine in (None, Identity()):
        return "it did not describe its hardware and disks in time"
    if not any(RUNNING_SYSTEM in contents for contents in facts.contents.values()):
        return facts.old_system.disks_unread or "it reported no disk with its running system"
    guests = facts.survey.guests if isinstance(facts.survey, Survey) else None
    if guests is not None and (hidden := risks.guests - {guest.vmid for guest in guests}):
        return f"the cluster does not list its guests {listed([str(vmid) for vmid in sorted(hidden)])}"
    return ""


def keys(facts: RebuildFacts) -> Check | None:
    """Block the rebuild if it would erase key files of encrypted volumes that provd does not restore."""
    if not isinstance(facts.old_system.risks, Risks):
        return None
    if not facts.old_system.risks.keys:
        return ok("keys", "ZFS and /etc/crypttab name no key file on the system disk.")
    files = [
        f"{file} (for {volume})"
        for volume, file in facts.old_system.risks.keys.items()
        if not facts.restoration.restores(file)
    ]
    if not files:
        return ok(
            "keys",
            f"provd saves and restores the key files {listed(list(facts.old_system.risks.keys.values()))}.",
        )
    return blocked(
        "keys",
        f"These keys of encrypted data would be erased: {listed(files)}. Without them, the data is lost.",
        listed(files, 50),
        "Copy them to another machine before you confirm, and back after the rebuild.",
    )
