"""Chooses the address that a node gets back, if its option, its settings and the cluster disagree.

An option that no system of the node has had yet is the operator's request. Any other is only remembered.
"""

from collections.abc import Iterable
from contextlib import suppress
from ipaddress import ip_address, ip_interface

from attrs import evolve, frozen

from provd.domain.cluster.cluster import Node
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.hosts import Host, IPAddress, StaticAddress
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore import network


@frozen
class AddressChoice:
    """The management address that a node gets, and where it comes from."""

    address: StaticAddress | None = None
    sources: tuple[tuple[str, StaticAddress | IPAddress], ...] = ()
    """The sources that disagree, each with its value, the deciding one last. Empty if they agree."""
    is_wish: bool = False
    """Whether the operator has asked for this address, which the node has not had yet."""
    is_outdated: bool = False
    """Whether the cluster has a newer address in another network, whose gateway provd does not know."""

    def given_to(self, host: Host) -> Host:
        """Return a copy of the host with this address as its `address` option."""
        return evolve(host, options=evolve(host.options, address=self.address))


def choose_address(
    host: Host, system: SystemFiles | None, saved_config: ConfigBackup | None, node: Node | None
) -> AddressChoice:
    """Choose a node's management address from its `address` option, its settings and corosync.conf.

    An option that was never used wins. Otherwise the newer of option and settings does, unless the cluster
    has a newer address for an offline node. `system` is from the configuration backup, or runs now if there
    is none. `node` is its present entry in the cluster.
    """
    option = host.options.address
    used_at = host.address_used_at
    own = address_of(system, option) if system is not None else None
    known = [
        ("the option `address`", option),
        ("the configuration backup" if saved_config else "the node", own),
    ]
    is_wish = option is not None and used_at is None and own != option
    current = _addresses([str(node.address), *node.links.values()]) if node is not None else []
    is_older = saved_config is not None and used_at is not None and saved_config.taken_at < used_at
    is_confirmed = own and option and own.cidr.ip in current and option.cidr.ip not in current
    if is_wish or (is_older and not is_confirmed):
        known.reverse()
    values = [(name, value) for name, value in known if value is not None]
    if not values:
        return AddressChoice()
    newest = values[-1][1]
    choice = AddressChoice(newest, tuple(values) if newest != values[0][1] else (), is_wish)
    if node is None or node.online or is_wish:
        return choice
    former = _addresses(saved_config.facts.membership.links.values()) if saved_config is not None else []
    others = {address.ip for address in network.addresses(system)} if system is not None else set()
    new = [ip for ip in current if ip not in former and ip not in others]
    if not new or newest.cidr.ip in current:
        return choice
    if near := [ip for ip in new if ip in newest.cidr.network]:
        moved = evolve(newest, cidr=ip_interface((near[0], newest.cidr.network.prefixlen)))
        return AddressChoice(moved, (*values, ("corosync.conf", near[0])))
    if newest.cidr.ip in former:
        return AddressChoice(newest, (*values, ("corosync.conf", new[0])), is_outdated=True)
    return choice


def address_of(system: SystemFiles, option: StaticAddress | None) -> StaticAddress | None:
    """Return a system's management address, with the values of `option` as far as the system still has them.

    Returns None if the system has no static address with a gateway.
    """
    own = network.static_address(system)
    if own is None or option is None:
        return own
    if own.cidr != option.cidr and option.cidr in network.addresses(system):
        return option
    has_dns = not network.early_dns_servers(system) or str(option.dns) in network.dns_servers(system)
    return evolve(own, dns=option.dns) if has_dns else own


def _addresses(texts: Iterable[str]) -> list[IPAddress]:
    """Parse the IP addresses among `texts`, and skip the rest: a corosync link can also be a host name."""
    addresses = []
    for text in texts:
        with suppress(ValueError):
            addresses.append(ip_address(text))
    return addresses
