"""Whether the name, addresses and node ID of the host are unique, and whether its machine is confirmed."""

from provd.domain.baremetal.identity import HostIdentity
from provd.domain.checks import Check, blocked, impossible, ok, unknown, warning
from provd.domain.text.wording import listed
from provd.provisioning.preflight.checks.networking.network import chosen_address, node_address
from provd.provisioning.preflight.facts import RebuildFacts


def name(facts: RebuildFacts) -> Check:
    """Check that no other host has this host's name, and that a node with that name is the same machine."""
    if namesakes := [other for other in facts.addressing.others if facts.is_this_host(other.hostname)]:
        return impossible("name", f"{len(namesakes) + 1} registered hosts are named {facts.name}.")
    if facts.cluster is None:
        return ok("name", f"No other registered host is named {facts.name}.")
    node = facts.cluster_node
    if node is None:
        return ok("name", f"The name {facts.name} is unique.")
    listed_as = f"node ID {node.nodeid}, address {node.address or 'unknown'}"
    machine = facts.machine if facts.machine is not None and facts.machine.links else facts.lookup.namesake
    # New hardware can replace a node that is offline.
    if machine.has(facts.host.mac) or (machine.links and node.online):
        cards = f"network cards: {listed([str(link.mac) for link in machine.links])}"
        if machine.has(facts.host.mac):
            return ok("name", f"The node {node.name} is this host.", f"{listed_as}, {cards}")
        return blocked(
            "name",
            f"The node {node.name} has no network card with the MAC address {facts.host.mac}. "
            f"The rebuild would remove {node.name} from the cluster and erase another machine.",
            cards,
            "Correct the MAC address or the name of this host.",
        )
    own = {str(address) for address in (facts.host.ip, *facts.wanted_addresses) if address is not None}
    theirs = {str(node.address), *node.links.values()}
    if own & theirs:
        return ok("name", f"The node {node.name} is this host.", listed_as)
    state = "online" if node.online else "offline"
    if facts.host.ip is not None and node.online:
        return unknown(
            "name",
            f"The node {node.name} may be another machine: it is online at "
            f"{node.address or 'an unknown address'}, but {facts.name} was last seen at {facts.host.ip}.",
            listed_as,
            "If it is another machine, register this host under another name.",
        )
    return warning(
        "name",
        f"provd cannot verify that the {state} cluster node {node.name} is this host. The rebuild "
        "replaces it.",
        listed_as,
        f"Verify that {facts.host.mac} is a network card of that machine.",
    )


def confirmation(facts: RebuildFacts) -> Check | None:
    """Announce that the operation will wait until the owner confirms the machine, and how to avoid that."""
    choices = facts.choices
    joins = facts.survey is not None or bool(choices.new_cluster)
    gets_secrets = joins or facts.profile.has_secrets
    if (
        not (facts.confirms_new_machines and gets_secrets)
        or choices.vouches_for_machine
        or facts.manual_install
    ):
        return None
    stored = HostIdentity(known=facts.known_machine, confirmed=facts.is_machine_confirmed)
    running = facts.machine if facts.machine is not None and facts.machine.has(facts.host.mac) else None
    if stored.before_rebuild(running).confirmed and not choices.is_other_machine:
        return None
    if choices.is_other_machine:
        ways = f"name its serial number (`serial`): `provd host replace {facts.name} --serial NUMBER`"
    else:
        ways = f"register its serial number (`serial`): `provd host edit {facts.name} --serial NUMBER`"
    trust = ". Or, on a network that you trust, accept the first machine that answers (`trust_first_machine`)"
    if choices.is_replacement:
        ways += f"{trust}: `provd host replace {facts.name} --trust-first-machine`"
    elif not choices.new_cluster:
        ways += f"{trust}: `provd host rebuild {facts.name} --trust-first-machine`"
    return warning(
        "confirmation",
        f"provd does not know the machine of {facts.name}. It installs the one with the MAC address "
        f"{facts.host.mac}, and then waits until you confirm it, before it "
        f"{'joins the cluster' if joins else 'gets the script or key of its profile'}.",
        advice=f"Confirm it as soon as `provd machine list` shows it. To avoid that wait, {ways}.",
    )


def address(facts: RebuildFacts) -> Check:
    """Check that no other node or host has the host's IP addresses, and report if its address changes."""
    nodes = facts.rest.nodes if facts.rest is not None else ()
    used = {
        text: node.name
        for node in nodes
        for text in (*([str(node.address)] if node.address is not None else []), *node.links.values())
    }
    wanted = [str(ip) for ip in facts.wanted_addresses]
    compared = len(used) + sum(len(other.addresses) for other in facts.addressing.others)
    evidence = f"compared with {compared} addresses of nodes and hosts"
    if taken := [f"{ip} is the address of node {used[ip]}" for ip in wanted if ip in used]:
        return impossible(
            "address",
            f"{listed(taken)}. A duplicate address can stop the whole cluster.",
            evidence,
            "Set another address in the host's options.",
        )
    if len(set(wanted)) < len(wanted):
        return impossible("address", f"The host's options contain an address twice: {listed(wanted)}.")
    theirs = {str(ip): other.hostname for other in facts.addressing.others for ip in other.addresses}
    if taken := [f"{ip} is the address of host {theirs[ip]}" for ip in wanted if ip in theirs]:
        return blocked("address", f"{listed(taken)}.", evidence, "Change the address of one of them.")
    if (check := chosen_address(facts) or node_address(facts)) is not None:
        return check
    last = str(facts.host.ip) if facts.host.ip is not None else ""
    if not wanted and (owner := used.get(last) or theirs.get(last)):
        return warning(
            "address",
            f"{facts.name} uses DHCP, and its last address {last} now belongs to {owner}.",
            evidence,
            "Check the reservations of the DHCP server.",
        )
    if facts.host.options.address is not None:
        return ok("address", f"No other known machine uses {listed(wanted)}.", evidence)
    return ok("address", f"{facts.name} uses DHCP.", f"last: {last or 'none'}; {evidence}")


def address_in_use(facts: RebuildFacts) -> Check | None:
    """Block if another machine has a new address of the host, and warn if provd could not probe it."""
    if taken := [conflict for conflict in facts.addressing.address_conflicts if conflict.who]:
        message = f"{listed([f'{conflict.address} is the address of {conflict.who}' for conflict in taken])}."
        advice = f"Give {facts.name} another address. If that one has become free, run `provd cluster check`."
        refuse = impossible if any(conflict.is_certain for conflict in taken) else blocked
        return refuse("address in use", message, advice=advice)
    if unseen := [str(conflict.address) for conflict in facts.addressing.address_conflicts]:
        return warning(
            "address in use",
            f"provd could not look whether another machine has {listed(unseen)}.",
            advice="Make sure that no machine has it, and that the DHCP server does not hand it out.",
        )
    if facts.new_addresses and (guests := facts.new_node.guests) is not None and guests.unread:
        return warning(
            "address in use",
            f"provd could not read the configuration of {listed(guests.unread)}, which may have "
            f"{listed([str(address) for address in facts.new_addresses])}.",
            advice="Check again when all nodes answer, or compare the addresses in Proxmox VE.",
        )
    return None


def nodeid(facts: RebuildFacts) -> Check | None:
    """Check that no other node has the corosync node ID in the host's options."""
    wanted = facts.host.options.nodeid
    if facts.rest is None or wanted is None:
        return None
    if owner := next((node.name for node in facts.rest.nodes if node.nodeid == wanted), None):
        return impossible(
            "nodeid",
            f"Node ID {wanted} belongs to {owner}.",
            advice="Set the host's option `nodeid` to a free number, or remove it.",
        )
    return ok("nodeid", f"Node ID {wanted} is available.")
