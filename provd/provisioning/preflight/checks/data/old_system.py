"""Whether provd could read the system of a node, and what would be erased with it."""

from provd.domain.baremetal.identity import Identity
from provd.domain.checks import Check, blocked, ok
from provd.domain.cluster.cluster import Survey
from provd.domain.data_loss import Loss, Nature, check_losses
from provd.domain.failures import NoAnswer
from provd.domain.provisioning.products import Product
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.wording import listed
from provd.provisioning.preflight.facts import RebuildFacts
from provd.proxmox.read.node.machine import RUNNING_SYSTEM
from provd.proxmox.read.node.risks import Risks

CONNECT = "Run `provd cluster connect`, so that provd can save and restore it."
ERASE_ANYWAY = "To erase it unread, copy what you need, and override this check."


def has_unread_system(facts: RebuildFacts) -> bool:
    """Whether the host is no running node, and has a system that may hold data of which provd has no copy.

    A rebuild has saved a system that it has disabled, and the live system looks at that of an unfinished one.
    """
    old = facts.old_system
    if facts.is_running_node or old.awaits_old_system or facts.manual_install is not None:
        return False
    return old.known.may_have_been_used or (facts.cluster_node is not None and not old.known.is_unfinished)


def system(facts: RebuildFacts) -> Check | None:
    """Check that provd could read the system that a rebuild would erase."""
    if has_unread_system(facts):
        return check_losses("system", [_unread(facts)])
    if not facts.is_running_node:
        return None
    if not facts.credentials.ssh_key:
        return _without_key(facts)
    if facts.old_system.risks is None:
        return None
    if problem := _why_incomplete(facts, facts.old_system.risks):
        loss = Loss(
            f"provd could not read what a rebuild of {facts.name} would erase: {problem}.",
            Nature.UNREAD,
            "Run `provd cluster check`, and check again.",
            "disks, backups, key files and Ceph services are read over SSH",
        )
        return check_losses("system", [loss])
    return ok("system", f"provd has read the running system of {facts.name}.")


def _unread(facts: RebuildFacts) -> Loss:
    """Describe the system of a host that provd cannot reach, and how provd could read it."""
    name = facts.name
    if facts.cluster_node is not None:
        connect = "" if facts.credentials.ssh_key else ", run `provd cluster connect`,"
        return Loss(
            f"{name} is offline, so provd cannot see what a rebuild would erase.",
            Nature.UNREAD,
            f"If it still starts, start it{connect} and check again. If it is dead, run "
            f"`provd host replace {facts.host.hostname}`, which restores its settings. {MAY_STAY_OFF}.",
        )
    if isinstance(facts.survey, NoAnswer):
        advice = "Run `provd cluster check`, and check again."
    elif facts.choices.new_cluster:  # The creation of a cluster has no override.
        advice = f"Copy what you need, and erase it first: `provd host erase {facts.host.hostname}`."
    elif facts.lookup.survey is None and facts.product is Product.PVE and not facts.credentials.ssh_key:
        advice = f"To let provd read it, run `provd cluster connect` with its address. {ERASE_ANYWAY}"
    else:
        advice = f"provd reads only the nodes of its cluster. {ERASE_ANYWAY}"
    message = f"provd cannot read the system of {name}. A rebuild would erase its guests, backups and files."
    return Loss(message, Nature.UNREAD, advice)


def _without_key(facts: RebuildFacts) -> Check | None:
    """Check that a node has none of the owner's data, because provd cannot save that without an SSH key."""
    unsaved = facts.old_system.unsaved
    if isinstance(unsaved, NoAnswer):
        message = f"Without an SSH key, provd could not list the files of {facts.name}."
        return check_losses("system", [Loss(message, Nature.UNREAD, CONNECT, unsaved.reason)])
    losses = [
        Loss(f"Without an SSH key, this would be lost. {item}.", item.nature, CONNECT) for item in unsaved
    ]
    return check_losses("system", losses) or ok("system", f"provd found none of your data on {facts.name}.")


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
