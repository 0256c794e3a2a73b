"""Whether the new system will have its NICs, its address, and an address in each corosync network."""

from collections.abc import Sequence
from ipaddress import ip_interface

from attrs import evolve

from provd.baremetal.installer.answer import NO_MANAGEMENT_NIC
from provd.domain.baremetal.hardware import Link, management_link
from provd.domain.checks import Check, blocked, impossible, ok, unknown, warning
from provd.domain.cluster.links import (
    CorosyncLink,
    Fit,
    HostAddress,
    assign,
    corosync_links,
    fit,
    host_addresses,
)
from provd.domain.errors import Invalid
from provd.domain.failures import NoAnswer, NoPlan
from provd.domain.hosts import IPAddress, StaticAddress
from provd.domain.provisioning.install_plan import InstallPlan, check_plan
from provd.domain.provisioning.network import (
    IPInterface,
    Management,
    address_in,
    is_network,
    is_virtual,
)
from provd.domain.text.wording import listed
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore import network as old_network
from provd.host_os.restore.nics import PhysicalNic
from provd.provisioning.preflight.facts import RebuildFacts

# --- NICs ---


def nic(facts: RebuildFacts) -> Check | None:
    """Check that the machine has the NIC that is to be its management interface."""
    if isinstance(facts.plan, NoPlan):
        return None
    if facts.install_facts.unread:
        return _unread("nic", facts)
    wanted = facts.plan.management_nic or f"the network card {facts.management_mac}"
    cards = _known_nics(facts)
    card = _management_nic(facts)
    if cards is None:
        message = f"The management interface is {wanted}. provd verifies that before the installation."
        # For a new machine it is only a note: a wrong name stops no guest, and the refusal explains it.
        advice = _nic_advice(facts) if facts.plan.management_nic and facts.cluster_node is not None else ""
        return warning("nic", message, _reported(facts), advice)
    if card is None:
        is_remembered = facts.installer.refusal is not None and not facts.install_facts.cards
        changed = (
            " If you have changed its network cards since, override this check." if is_remembered else ""
        )
        return blocked(
            "nic",
            f"The management interface is {wanted}, which {_lacks(facts)}.",
            _reported(facts),
            f"{_nic_advice(facts)}{changed}",
        )
    name = card.new_name or card.name
    if facts.plan.address is None and kept_address(facts) is None and card.mac != facts.host.mac:
        return warning(
            "nic",
            f"The management interface is {name}, but the machine boots from {facts.host.mac}. With "
            f"DHCP, the installer uses the interface with the default route. If that is not {name}, the "
            "rebuild fails after the disks were erased.",
            _reported(facts),
            f"Set a static address, or connect only {name} to a network with a gateway.",
        )
    return ok("nic", f"The management interface is {name} ({card.mac}).", _reported(facts))


def last_refusal(facts: RebuildFacts) -> Check | None:
    """Warn that the machine's last installer got no answer file. For a missing NIC, `nic` says more."""
    refusal = facts.installer.refusal
    if refusal is None or refusal.reason.startswith(NO_MANAGEMENT_NIC):
        return None
    return warning(
        "last attempt",
        f"The last installer of {facts.name} got no answer file: {refusal.reason.removesuffix('.')}.",
        advice="Unless you have fixed that, this one gets none either.",
    )


def _nic_advice(facts: RebuildFacts) -> str:
    """Return what to do if the machine may not have its management NIC."""
    if isinstance(facts.plan, InstallPlan) and facts.plan.management_nic:
        return (
            "Check management_nic in its server type, or remove it. The key is optional: without it, provd "
            f"uses the network card {facts.management_mac}."
        )
    if facts.management_mac != facts.host.mac:
        return "Connect that network card, or name another one as management_nic in its server type."
    return "Register the host with its current MAC address."


def profile(facts: RebuildFacts) -> Check:
    """Check that the machine has all NICs that the network in its profile needs.

    It passes if the old network files are restored, or the profile has no network.
    """
    interfaces = facts.profile.network
    cards = _known_nics(facts)
    old = facts.restoration.plan
    if old is not None and old.has_network:
        return ok("network", "The host gets its network files and the names of its network cards back.")
    if interfaces is None:
        return ok("network", "The host gets the bridge vmbr0 with its management interface.", "no profile")
    if facts.install_facts.unread:
        return _unread("network", facts)
    used = {name.partition(".")[0] for interface in interfaces for name in (interface.name, *interface.lower)}
    needed = {name for name in used if not is_virtual(name)}
    needed -= set(old.nic_mapping.values() if old else ())
    if cards is None and needed:
        message = f"The profile needs {listed(sorted(needed))}, which provd has not seen yet."
        return warning("network", message, _reported(facts))
    if missing := sorted(needed - {card.new_name for card in cards or ()}):
        adopt = f", or run `provd host adopt {facts.name}`" if facts.install_facts.cards else ""
        return (warning if facts.cluster_node is None else blocked)(
            "network",
            f"The profile needs {listed(missing)}, which {_lacks(facts)}. The host would get only the "
            "network of the installer.",
            _reported(facts),
            f"Correct `network` in the profile{adopt}.",
        )
    return ok(
        "network",
        f"The profile sets up {listed([interface.name for interface in interfaces])}.",
        _reported(facts),
    )


def _known_nics(facts: RebuildFacts) -> Sequence[PhysicalNic] | None:
    """Return the NICs of the running node, else those that an installer or inspection has reported last.

    None if they are unknown.
    """
    if not facts.install_facts.cards and (refusal := facts.installer.refusal) is not None:
        return _as_nics(refusal.links)
    if facts.install_facts.cards or facts.hardware is None:
        return facts.install_facts.cards or None
    has_names = facts.profile.network or (not isinstance(facts.plan, NoPlan) and facts.plan.management_nic)
    if has_names and not facts.hardware.identity and facts.host.ip is None:
        return None  # An inspection has only the names of the kernel, like eth0.
    return _as_nics(facts.hardware.links)


def _as_nics(links: Sequence[Link]) -> list[PhysicalNic]:
    return [PhysicalNic(name=link.name, mac=link.mac, new_name=link.name) for link in links]


def _management_nic(facts: RebuildFacts) -> PhysicalNic | None:
    """Return the known NIC that `management_nic` names or, if that is unset, the default one."""
    name = None if isinstance(facts.plan, NoPlan) else facts.plan.management_nic
    cards = {Link(card.new_name, card.mac): card for card in _known_nics(facts) or ()}
    link = management_link(list(cards), name, facts.management_mac)
    return cards[link] if link is not None else None


def _lacks(facts: RebuildFacts) -> str:
    """Return the end of a sentence about a missing NIC. It depends on where the list of NICs comes from."""
    if facts.install_facts.cards:
        return "the new system will not have"
    return "its last installer did not report"


def _reported(facts: RebuildFacts) -> str:
    """Return the evidence for a check: the list of the reported NICs, or that none were reported yet."""
    cards = _known_nics(facts)
    if cards is None:
        return f"no installer has reported the network cards of {facts.name} yet"
    return f"reported: {listed([str(card) for card in cards], 12)}"


def _unread(name: str, facts: RebuildFacts) -> Check:
    """Return the check `name` with an unknown result, because provd could not read the node's NICs."""
    return unknown(
        name,
        f"provd could not read the network cards of {facts.name}.",
        facts.install_facts.unread,
        "Check provd's SSH access with `provd cluster check`.",
    )


# --- the management address ---


def kept_address(facts: RebuildFacts) -> StaticAddress | None:
    """Return the static address that a rebuild saves as the host's option `address`, or None.

    That is a newer one, or the node's present one, if the installer can set it up again.
    """
    if facts.addressing.address_choice.sources:
        return facts.addressing.address_choice.address
    address = facts.install_facts.address
    first = facts.first_network
    if address is None or isinstance(facts.plan, NoPlan) or facts.plan.address or facts.host.options.dhcp:
        return None
    if first is None and not _has_management_port(facts):
        return None
    try:
        check_plan(evolve(facts.plan, address=address))
    except Invalid:
        return None
    return address


def _installed_ip(facts: RebuildFacts) -> IPAddress | None:
    """Return the address that the host got from its last installation, or None for an imported node."""
    is_imported = facts.hardware is not None and not facts.hardware.identity
    return None if is_imported and facts.host.hardware_id is None else facts.host.ip


def _has_management_port(facts: RebuildFacts) -> bool:
    """Whether the NIC that the installer uses carries the node's management address now."""
    card = _management_nic(facts)
    present = facts.restoration.present
    if card is not None and (card.new_name or card.name) in facts.install_facts.management_ports:
        return True
    return present is not None and installer_nic(facts, present) in old_network.management_ports(present)


def installer_nic(facts: RebuildFacts, system: SystemFiles) -> str | None:
    """Return the name that the old `system` has for the NIC that the installer uses, or None if unknown."""
    names = old_network.nic_names(system)
    configured = isinstance(facts.plan, InstallPlan) and facts.plan.management_nic
    if configured and configured in names.values():
        return configured
    card = _management_nic(facts)
    return names.get(str(card.mac if card is not None else facts.management_mac))


def chosen_address(facts: RebuildFacts) -> Check | None:
    """Return the check `address` if the sources of the host's address disagree, and else None."""
    choice = facts.addressing.address_choice
    if choice.address is None or not choice.sources:
        return None
    values = "; ".join(f"{name}: {_described(value)}" for name, value in choice.sources)
    edit = f"provd host edit {facts.name}"
    if choice.is_outdated:
        message = f"{facts.name} has moved to another network since its configuration backup ({values})."
        advice = f"Name its address with `{edit} --address CIDR --gateway IP --dns IP`."
        return blocked("address", message, advice=advice)
    if choice.is_wish:
        message = f"{facts.name} moves to {choice.address.cidr}, as you have set it ({values})."
        former = choice.sources[0][1]
        assert isinstance(former, StaticAddress)
        back = f"{edit} --address {former.cidr} --gateway {former.gateway} --dns {former.dns}"
        return warning("address", message, advice=f"To keep the former one, run `{back}`.")
    return warning(
        "address",
        f"The address of {facts.name} has changed ({values}). It gets the newest, {choice.address.cidr}.",
        advice=f"To choose one yourself, run `{edit} --dhcp`, and then set its address.",
    )


def _described(value: StaticAddress | IPAddress) -> str:
    """Return an address as text, with its gateway and DNS server if it is a static one."""
    return (
        f"{value.cidr}, gateway {value.gateway}, DNS {value.dns}"
        if isinstance(value, StaticAddress)
        else str(value)
    )


def node_address(facts: RebuildFacts) -> Check | None:
    """Return the check `address` for a node whose address is neither configured nor from its last rebuild.

    It says whether the node keeps that address, moves to another, or falls back to DHCP.
    """
    static = facts.install_facts.address
    wanted = facts.host.options.address
    if facts.cluster_node is None:
        return None
    in_cluster = facts.cluster_node.address if facts.cluster_node.online else None
    present = static.cidr.ip if static else in_cluster
    if present is not None and facts.host.options.dhcp:
        return warning("address", f"{facts.name} gives {present} up, and takes the address that DHCP offers.")
    if present is None or present == (wanted.cidr.ip if wanted else _installed_ip(facts)):
        return None
    if wanted is not None:
        return warning("address", f"{facts.name} moves from {present} to {wanted.cidr.ip}.")
    if kept_address(facts) is not None:
        return ok("address", f"{facts.name} keeps {present}. The rebuild saves it as the option `address`.")
    if facts.uplinks and all(uplink.tag for uplink in facts.uplinks):
        return warning("address", f"provd cannot set up {present}: see the check vlan.")
    return (warning if static is None else blocked)(
        "address",
        f"{facts.name} has the address {present}, but the new system takes the one that DHCP offers.",
        "provd could not read a static address on it"
        if static is None
        else f"the installer cannot set it up on {listed(sorted(facts.install_facts.management_ports))}",
        "Set the host's option `address`, and name the network card that has it as management_nic in its "
        "server type.",
    )


# --- corosync ---


def links(facts: RebuildFacts) -> Check | None:
    """Check that the new system has an address for each corosync link that reaches the other nodes."""
    if facts.rest is None or not facts.rest.nodes or facts.rest.is_standalone:
        return None
    names = facts.install_facts.names
    if isinstance(names, NoAnswer):
        return unknown(
            "links",
            "provd could not resolve the host names in corosync.conf, which the new system needs.",
            names.reason,
            "Add them to /etc/hosts on all nodes, or replace them with addresses.",
        )
    if not any(node.links for node in facts.rest.nodes):
        return unknown("links", "provd could not read the corosync links of the cluster.")
    wanted = corosync_links(facts.rest, names)
    try:
        planned, addresses = planned_addresses(facts)
    except Invalid as exc:
        return blocked("links", f"The network of the profile does not fit: {exc}.", advice="Correct it.")
    chosen = assign(wanted, addresses)
    has = listed([str(address.interface or "one from DHCP") for address in addresses])
    evidence = f"links {', '.join(str(link.number) for link in wanted)}; addresses of the host: {has}"
    adopt = f", or run `provd host adopt {facts.name}`" if facts.install_facts.cards else ""
    advice = (
        f"Give it an address there with `network` in its profile, as `provd manual profile` shows{adopt}."
    )
    if missing := [str(link) for link in wanted if link.number not in chosen]:
        message = f"{facts.name} will have no address in the network of corosync {' and '.join(missing)}."
        # Only the operator knows in which network the address from DHCP will be.
        may_fit = (
            len(missing) == 1 and facts.host.options.address is None and addresses[0] not in chosen.values()
        )
        routed = " Name a routed address in its option `links` too."
        return (blocked if may_fit else impossible)("links", message, evidence, advice + routed)
    used = {address.interface.ip for address in chosen.values() if address.interface}
    if extra := [str(ip) for ip in facts.host.options.links or () if ip not in used]:
        message = f"The cluster has no corosync link for {listed(extra)}."
        return impossible("links", message, evidence, "Remove it from the host's option `links`.")
    for link in wanted:
        if doubt := _link_problem(facts, link, chosen[link.number], planned):
            return (warning if facts.cluster_node is None else blocked)("links", doubt, evidence, advice)
    hosts = f" provd adds {listed(names)} to its /etc/hosts if it cannot resolve them." if names else ""
    return ok("links", f"The host has an address for each corosync link.{hosts}", evidence)


def planned_addresses(facts: RebuildFacts) -> tuple[Sequence[IPInterface], Sequence[HostAddress]]:
    """Return the addresses that the new system sets up, and its candidates for the corosync links.

    Raises `Invalid` if the network of the profile does not fit.
    """
    static = facts.host.options.address or facts.install_facts.address
    planned = [static.cidr] if static else []
    declared = []
    for interface in facts.profile.network or ():
        if isinstance(address := interface.address, IPInterface):
            planned.append(
                address_in(address, Management(static.cidr, static.gateway)) if static else address
            )
            if interface.corosync_link:
                declared.append(planned[-1].ip)
    if (old := facts.restoration.plan) is not None:
        planned += old.addresses
        declared += old.links(facts.restoration.links)
    options = facts.host.options.links
    # With DHCP, the host's number in a network of the profile is known only from this option.
    for ip in options or ():
        planned = [
            ip_interface((ip, own.network.prefixlen)) if is_network(own) and ip in own.network else own
            for own in planned
        ]
    management = static.cidr.ip if static else None
    return planned, host_addresses(planned, management, declared if options is None else options)


def _link_problem(
    facts: RebuildFacts, link: CorosyncLink, address: HostAddress, planned: Sequence[IPInterface]
) -> str:
    """Return why the address declared for a corosync link may not work there, or an empty text.

    Either no interface gets it, or it is outside the link's network and has no route.
    """
    if address.interface is None or fit(link, address) is not Fit.DECLARED:
        return ""
    if (old := facts.restoration.plan) and address.interface.ip in old.links(facts.restoration.links):
        return ""  # Its routes come back with it.
    if address.interface not in planned:
        return f"No interface of the new system gets {address.interface.ip}, its address for corosync {link}."
    return f"{address.interface} is not in the network of corosync {link}, and provd sets up no route there."
