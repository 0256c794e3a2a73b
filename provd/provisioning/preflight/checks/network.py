"""Whether the new system will have its network cards, its address, and one in each corosync network."""

from collections.abc import Sequence
from ipaddress import ip_interface

from attrs import evolve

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
from provd.domain.hosts import IPAddress, StaticAddress
from provd.domain.provisioning.install_plan import InstallPlan, check_plan
from provd.domain.provisioning.network import (
    IPInterface,
    Management,
    address_in,
    is_network,
    is_virtual,
)
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.restore import network as old_network
from provd.host_os.restore.nics import PhysicalNic
from provd.provisioning.preflight.facts import Facts, listed

# --- network cards ---


def nic(facts: Facts) -> Check | None:
    if isinstance(facts.plan, str):
        return None
    if facts.install_facts.unread:
        return _unread("nic", facts)
    wanted = facts.plan.management_nic or f"the network card {facts.host.mac}"
    cards, card = _cards(facts), _management_card(facts)
    if cards is None:
        message = f"The management interface is {wanted}. Only the installer can confirm that."
        return warning("nic", message, _reported(facts))
    if card is None:
        return blocked(
            "nic",
            f"The management interface is {wanted}, which {_lacks(facts)}.",
            _reported(facts),
            "Correct or remove management_nic in its server type."
            if facts.plan.management_nic
            else "Register the host with its current MAC address.",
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


def profile(facts: Facts) -> Check:
    interfaces, cards = facts.profile.network, _cards(facts)
    old = facts.restoration.plan
    if old is not None and old.has_network:
        return ok("network", "The host gets its network files and the names of its network cards back.")
    if interfaces is None:
        return ok("network", "The host gets the bridge vmbr0 with its management interface.", "no profile")
    if facts.install_facts.unread:
        return _unread("network", facts)
    used = {name.partition(".")[0] for one in interfaces for name in (one.name, *one.lower)}
    needed = {name for name in used if not is_virtual(name)}
    needed -= set(old.card_names.values() if old else ())
    if cards is None and needed:
        message = f"The profile needs {listed(sorted(needed))}, which provd has not seen yet."
        return warning("network", message, _reported(facts))
    if missing := sorted(needed - {card.new_name for card in cards or ()}):
        adopt = f", or run `provd host adopt {facts.name}`" if facts.install_facts.cards else ""
        return (warning if facts.member is None else blocked)(
            "network",
            f"The profile needs {listed(missing)}, which {_lacks(facts)}. The host would get only the "
            "network of the installer.",
            _reported(facts),
            f"Correct `network` in the profile{adopt}.",
        )
    return ok("network", f"The profile sets up {listed([one.name for one in interfaces])}.", _reported(facts))


def _cards(facts: Facts) -> Sequence[PhysicalNic] | None:
    """Those of the running member, else those of the last hardware report."""
    if facts.install_facts.cards or facts.hardware is None:
        return facts.install_facts.cards or None
    has_names = facts.profile.network or (not isinstance(facts.plan, str) and facts.plan.management_nic)
    if has_names and not facts.hardware.identity and facts.host.ip is None:
        return None  # An inspection has only the names of the kernel, like eth0.
    return [PhysicalNic(name=link.name, mac=link.mac, new_name=link.name) for link in facts.hardware.links]


def _management_card(facts: Facts) -> PhysicalNic | None:
    name = None if isinstance(facts.plan, str) else facts.plan.management_nic
    cards = _cards(facts) or ()
    return next((one for one in cards if (one.new_name == name if name else one.mac == facts.host.mac)), None)


def _lacks(facts: Facts) -> str:
    if facts.install_facts.cards:
        return "the new system will not have"
    return "the machine did not report at its last installation"


def _reported(facts: Facts) -> str:
    cards = _cards(facts)
    if cards is None:
        return f"no installer has reported the network cards of {facts.name} yet"
    return f"reported: {listed([str(card) for card in cards], 12)}"


def _unread(name: str, facts: Facts) -> Check:
    return unknown(
        name,
        f"provd could not read the network cards of {facts.name}.",
        facts.install_facts.unread,
        "Check provd's SSH access with `provd cluster check`.",
    )


# --- the management address ---


def kept_address(facts: Facts) -> StaticAddress | None:
    """What a rebuild saves as the option `address`.

    That is a newer one, or that of a member that was set up by hand, if the installer can set it up again.
    """
    if facts.address_choice.sources:
        return facts.address_choice.address
    address, first = facts.install_facts.address, facts.first_network
    has_tag = first is not None and first.tag is not None  # The installer's lease is from another VLAN.
    if (
        address is None
        or isinstance(facts.plan, str)
        or facts.plan.address
        or (address.cidr.ip == _installed_ip(facts) and not has_tag)
    ):
        return None
    if first is None and not _has_management_port(facts):
        return None
    try:
        check_plan(evolve(facts.plan, address=address))
    except Invalid:
        return None
    return address


def _installed_ip(facts: Facts) -> IPAddress | None:
    """The address that the host got from its last installation. An imported member has had none."""
    is_imported = facts.hardware is not None and not facts.hardware.identity
    return None if is_imported and facts.host.hardware_id is None else facts.host.ip


def _has_management_port(facts: Facts) -> bool:
    """Whether the card that the installer uses carries the member's address now."""
    card, present = _management_card(facts), facts.restoration.present
    if card is not None and (card.new_name or card.name) in facts.install_facts.management_ports:
        return True
    return present is not None and installer_card(facts, present) in old_network.management_ports(present)


def installer_card(facts: Facts, system: Settings) -> str | None:
    """The name that `system` has for the card that the installer uses."""
    names, configured = (
        old_network.cards(system),
        isinstance(facts.plan, InstallPlan) and facts.plan.management_nic,
    )
    if configured and configured in names.values():
        return configured
    return names.get(str((_management_card(facts) or facts.host).mac))


def chosen_address(facts: Facts) -> Check | None:
    """The check `address` if its sources disagree."""
    choice = facts.address_choice
    if choice.address is None or not choice.sources:
        return None
    values = "; ".join(f"{name}: {_described(value)}" for name, value in choice.sources)
    edit = f"provd host edit {facts.name}"
    if choice.is_outdated:
        message = f"{facts.name} has moved to another network since provd saved its settings ({values})."
        advice = f"Name its address with `{edit} --address CIDR --gateway IP --dns IP`."
        return blocked("address", message, advice=advice)
    if choice.is_wish:
        message = f"{facts.name} moves to {choice.address.cidr}, as you have set it ({values})."
        return warning("address", message, advice=f"To keep the former one, run `{edit} --dhcp`.")
    return warning(
        "address",
        f"The address of {facts.name} has changed ({values}). It gets the newest, {choice.address.cidr}.",
        advice="To choose one yourself, remove its option `address`, and set it again.",
    )


def _described(value: StaticAddress | IPAddress) -> str:
    return (
        f"{value.cidr}, gateway {value.gateway}, DNS {value.dns}"
        if isinstance(value, StaticAddress)
        else str(value)
    )


def node_address(facts: Facts) -> Check | None:
    """The check `address` for a member whose address is neither configured nor from its last rebuild."""
    static, wanted = facts.install_facts.address, facts.host.options.address
    if facts.member is None:
        return None
    present = static.cidr.ip if static else facts.member.address if facts.member.online else None
    if present is None or present == (wanted.cidr.ip if wanted else _installed_ip(facts)):
        return None
    if wanted is not None:
        return warning("address", f"{facts.name} moves from {present} to {wanted.cidr.ip}.")
    if kept_address(facts) is not None:
        return ok("address", f"{facts.name} keeps {present}. The rebuild saves it as the option `address`.")
    if facts.uplinks and all(one.tag for one in facts.uplinks):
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


def links(facts: Facts) -> Check | None:
    """A member needs one address for each corosync link, from which it reaches the others on that link."""
    if facts.rest is None or not facts.rest.nodes:
        return None
    names = facts.install_facts.names
    if isinstance(names, str):
        return unknown(
            "links",
            "provd could not resolve the host names in corosync.conf, which the new system needs.",
            names,
            "Add them to /etc/hosts on all nodes, or replace them with addresses.",
        )
    if not any(node.links for node in facts.rest.nodes):
        return unknown("links", "provd could not read the corosync links of the cluster.")
    wanted = corosync_links(facts.rest, names)
    try:
        planned, addresses = _planned_addresses(facts)
    except Invalid as exc:
        return blocked("links", f"The network of the profile does not fit: {exc}.", advice="Correct it.")
    chosen = assign(wanted, addresses)
    has = listed([str(one.interface or "one from DHCP") for one in addresses])
    evidence = f"links {', '.join(str(link.number) for link in wanted)}; addresses of the host: {has}"
    adopt = f", or run `provd host adopt {facts.name}`" if facts.install_facts.cards else ""
    advice = f"Give it an address there with `network` in its profile{adopt}."
    if missing := [str(link) for link in wanted if link.number not in chosen]:
        message = f"{facts.name} will have no address in the network of corosync {' and '.join(missing)}."
        # Only the operator knows in which network the address from DHCP will be.
        may_fit = (
            len(missing) == 1 and facts.host.options.address is None and addresses[0] not in chosen.values()
        )
        routed = " Name a routed address in its option `links` too."
        return (blocked if may_fit else impossible)("links", message, evidence, advice + routed)
    used = {one.interface.ip for one in chosen.values() if one.interface}
    if extra := [str(one) for one in facts.host.options.links or () if one not in used]:
        message = f"The cluster has no corosync link for {listed(extra)}."
        return impossible("links", message, evidence, "Remove it from the host's option `links`.")
    for link in wanted:
        if doubt := _doubt(facts, link, chosen[link.number], planned):
            return (warning if facts.member is None else blocked)("links", doubt, evidence, advice)
    hosts = f" provd adds {listed(names)} to its /etc/hosts if it cannot resolve them." if names else ""
    return ok("links", f"The host has an address for each corosync link.{hosts}", evidence)


def _planned_addresses(facts: Facts) -> tuple[Sequence[IPInterface], Sequence[HostAddress]]:
    """The addresses that the new system sets up, and its choices for corosync. Raises `Invalid`."""
    static = facts.host.options.address or facts.install_facts.address
    planned, declared = [static.cidr] if static else [], []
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
            ip_interface((ip, one.network.prefixlen)) if is_network(one) and ip in one.network else one
            for one in planned
        ]
    management = static.cidr.ip if static else None
    return planned, host_addresses(planned, management, declared if options is None else options)


def _doubt(facts: Facts, link: CorosyncLink, address: HostAddress, planned: Sequence[IPInterface]) -> str:
    if address.interface is None or fit(link, address) is not Fit.DECLARED:
        return ""
    if (old := facts.restoration.plan) and address.interface.ip in old.links(facts.restoration.links):
        return ""  # Its routes come back with it.
    if address.interface not in planned:
        return f"No interface of the new system gets {address.interface.ip}, its address for corosync {link}."
    return f"{address.interface} is not in the network of corosync {link}, and provd sets up no route there."
