"""The steps after the death of a node, in their order for this cluster."""

from collections.abc import Sequence
from typing import TypedDict

from provd import __version__
from provd.domain.guests.infrastructure_guests import NETWORK
from provd.domain.recovery.paused_replication import WITHOUT_PROVD
from provd.domain.text.wording import listed
from provd.recovery.forecast.side_effects.own_service import OWN_REPLICA
from provd.recovery.runbook.facts import ClusterFacts
from provd.store.admin.self_backup import DestinationKind


class RecoveryStep(TypedDict):
    name: str
    """off, provd, rescue, install, replace, guests or return."""
    title: str
    text: str
    commands: Sequence[str]
    """For root on provd's machine. Words in capitals stand for values."""


def steps_for(facts: ClusterFacts) -> list[RecoveryStep]:
    """Return the ordered runbook steps for a dead node, with texts and commands that fit this cluster.

    A single node has no rescue and no return. Without any node, the list is empty.
    """
    if not facts.nodes:
        return []
    is_alone = facts.size == 1
    node, address = (facts.nodes[0].name, facts.nodes[0].ip) if is_alone else ("NODE", "ADDRESS")
    # Where only some nodes need this consent, the commands ask for it.
    needs = {node.forecast.lowers_votes for node in facts.nodes if node.forecast.scenarios}
    votes = " --lower-expected-votes" if needs == {True} else ""
    flags = "--all-nodes-are-off" if is_alone else f"--old-system-is-off{votes}"
    steps = [
        _step("off", "Switch the dead node off", _switch_off_text(facts)),
        _restore_provd_step(facts),
        _step(
            "rescue",
            "Rescue the node's guests",
            _rescue_text(facts),
            f"provd host rescue {node} {flags} --wait",
        ),
        _step(
            "install",
            "Install Proxmox VE from a USB stick",
            "Take the old system disk out, unplug the data disks, and install on a new disk. For ZFS and "
            "btrfs, the installer selects ALL disks. This shows what to enter"
            + (", also for the VLAN or bond:" if _needs_console(facts) else ":"),
            f"provd host sheet {node}",
        ),
        _step(
            "replace",
            "Replace the node",
            "Connect the data disks again first. `pvenode cert info` at its console shows the fingerprint.",
            f"provd host replace {node} --onto {address} {flags} --wait",
        ),
        _step(
            "guests",
            "Restore and start the guests" + ("" if is_alone else " that are left"),
            (
                "Begin with the infrastructure guests, in the order below. "
                if facts.infrastructure_guests
                else ""
            )
            + "This shows what you can do for each guest:",
            f"provd host guests {node}",
        ),
        _step("return", "Return the rescued guests", "They may restart.", f"provd host return {node} --wait"),
    ]
    return [step for step in steps if not (is_alone and step["name"] in ("rescue", "return"))]


def _step(name: str, title: str, text: str, *commands: str) -> RecoveryStep:
    return RecoveryStep(name=name, title=title, text=text, commands=commands)


def _needs_console(facts: ClusterFacts) -> bool:
    """Whether any node uses a VLAN or an LACP bond, which has to be set up at its console."""
    return any(node.installer.tag or node.installer.lacp for node in facts.nodes)


def _switch_off_text(facts: ClusterFacts) -> str:
    """Return the text of the step that switches the dead node off.

    It has extra precautions for nodes after whose death HA would start provd from a replica.
    """
    if names := [node.name for node in facts.nodes if node.stops(OWN_REPLICA)]:
        return (
            f"Keep all its disks. If {' or '.join(names)} has died, pull its plug, and run a rescue before "
            f"you start it. If provd cannot come back, protect the node yourself. {WITHOUT_PROVD} "
            "For another node, check its power, cable and screen first, and pull its plug if it stays dead."
        )
    return "Check its power, cable and screen first. If it stays dead, pull its plug. Keep all its disks."


def _restore_provd_step(facts: ClusterFacts) -> RecoveryStep:
    """Return the runbook step that restores provd itself, from another node or else from a backup file.

    If no backup of provd would survive, the step warns of that and has no command.
    """
    homes = [node.name for node in facts.nodes if node.stops("provd")]
    title = "If provd is gone too, get it back"
    text = f"It stops with {listed(homes)}. " if homes else ""
    text += f"Use another machine with provd {__version__} or later. "
    if any(server.role in NETWORK for server in facts.infrastructure_guests):
        text += "DHCP and DNS may be down, so give it a free address in the network of the nodes. "
    kept = [copy for copy in facts.copies if copy.is_elsewhere]
    holders = {copy.name.lower() for copy in kept if copy.kind is DestinationKind.NODE}.difference(homes)
    if facts.size > 1 and (holder := next((node for node in facts.nodes if node.name in holders), None)):
        text += "You need the recovery key, the cluster's root password, and any node that runs:"
        return _step("provd", title, text, f"provd recovery restore {holder.ip}")
    if any(copy.kind is not DestinationKind.NODE for copy in kept):
        text += "You need the recovery key, and your newest backup:"
        return _step("provd", title, text, "provd recovery restore --file FILE")
    text += (
        "No backup of provd is known to survive its machine, "
        "so the node's configuration backup would be lost. "
        "Prevent it today, as in `provd manual backups`, and print this sheet again."
    )
    return _step("provd", title, text)


def _rescue_text(facts: ClusterFacts) -> str:
    """Return the text of the step that rescues the guests, with advice on quorum where it is needed."""
    text = "They start on the other nodes" + (
        ", infrastructure guests first. " if facts.infrastructure_guests else ". "
    )
    if any(node.forecast.lowers_votes for node in facts.nodes):
        text += (
            "The surviving node needs lowered votes. If it reboots while the dead one is off, run "
            "`pvecm expected 1` at its console. "
        )
    if stuck := [
        node.name for node in facts.nodes if node.stops("quorum") and not node.forecast.lowers_votes
    ]:
        text += f"Quorum ends with {listed(stuck)}: run the command that the plan names, and repeat this. "
    return text + "If no node is left, see `provd manual dead-node`."
