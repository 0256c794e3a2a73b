"""Whether the name, addresses and node ID of the host are unique."""

from provd.domain.checks import Check, blocked, impossible, ok, unknown, warning
from provd.provisioning.preflight.checks.network import chosen_address, node_address
from provd.provisioning.preflight.facts import Facts, listed


def name(facts: Facts) -> Check:
    if namesakes := [other for other in facts.others if facts.is_this_host(other.hostname)]:
        return impossible("name", f"{len(namesakes) + 1} registered hosts are named {facts.name}.")
    if facts.cluster is None:
        return ok("name", f"No other registered host is named {facts.name}.")
    member = facts.member
    if member is None:
        return ok("name", f"The name {facts.name} is unique.")
    listed_as = f"node ID {member.nodeid}, address {member.address or 'unknown'}"
    machine = facts.machine if facts.machine is not None and facts.machine.links else facts.lookup.namesake
    # New hardware can replace a member that is offline.
    if machine.has(facts.host.mac) or (machine.links and member.online):
        cards = f"network cards: {listed([str(link.mac) for link in machine.links])}"
        if machine.has(facts.host.mac):
            return ok("name", f"The node {member.name} is this host.", f"{listed_as}, {cards}")
        return blocked(
            "name",
            f"The node {member.name} has no network card with the MAC address {facts.host.mac}. "
            f"The rebuild would remove {member.name} from the cluster and erase another machine.",
            cards,
            "Correct the MAC address or the name of this host.",
        )
    own = {str(address) for address in (facts.host.ip, *facts.wanted_addresses) if address is not None}
    theirs = {str(member.address), *member.links.values()}
    if own & theirs:
        return ok("name", f"The node {member.name} is this host.", listed_as)
    state = "online" if member.online else "offline"
    if facts.host.ip is not None and member.online:
        return unknown(
            "name",
            f"The node {member.name} may be another machine: it is online at "
            f"{member.address or 'an unknown address'}, but {facts.name} was last seen at {facts.host.ip}.",
            listed_as,
            "If it is another machine, register this host under another name.",
        )
    return warning(
        "name",
        f"provd cannot verify that the {state} cluster node {member.name} is this host. The rebuild "
        "replaces it.",
        listed_as,
        f"Verify that {facts.host.mac} is a network card of that machine.",
    )


def address(facts: Facts) -> Check:
    members = facts.rest.nodes if facts.rest is not None else ()
    used = {
        text: node.name
        for node in members
        for text in (*([str(node.address)] if node.address is not None else []), *node.links.values())
    }
    wanted = [str(one) for one in facts.wanted_addresses]
    compared = len(used) + sum(len(one.addresses) for one in facts.others)
    evidence = f"compared with {compared} addresses of nodes and hosts"
    if taken := [f"{one} is the address of node {used[one]}" for one in wanted if one in used]:
        return impossible(
            "address",
            f"{listed(taken)}. A duplicate address can stop the whole cluster.",
            evidence,
            "Set another address in the host's options.",
        )
    if len(set(wanted)) < len(wanted):
        return impossible("address", f"The host's options contain an address twice: {listed(wanted)}.")
    theirs = {str(one): other.hostname for other in facts.others for one in other.addresses}
    if taken := [f"{one} is the address of host {theirs[one]}" for one in wanted if one in theirs]:
        return blocked("address", f"{listed(taken)}.", evidence, "Change the address of one of them.")
    if (of_member := chosen_address(facts) or node_address(facts)) is not None:
        return of_member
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


def address_in_use(facts: Facts) -> Check | None:
    if taken := [one for one in facts.address_conflicts if one.who]:
        message = f"{listed([f'{one.address} is the address of {one.who}' for one in taken])}."
        advice = f"Give {facts.name} another address. If that one has become free, run `provd cluster check`."
        refuse = impossible if any(one.is_certain for one in taken) else blocked
        return refuse("address in use", message, advice=advice)
    if unseen := [str(one.address) for one in facts.address_conflicts]:
        return warning(
            "address in use",
            f"provd could not look whether another machine has {listed(unseen)}.",
            advice="Make sure that no machine has it, and that the DHCP server does not hand it out.",
        )
    return None


def nodeid(facts: Facts) -> Check | None:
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
