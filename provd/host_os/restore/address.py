"""Which address a node gets back, if its option, its settings and the cluster disagree.

An option that no system of the node has had yet is the operator's wish. Any other is only remembered.
"""

from collections.abc import Iterable
from contextlib import suppress
from ipaddress import ip_address, ip_interface

from attrs import evolve, frozen

from provd.domain.cluster.cluster import Node
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.hosts import Host, IPAddress, StaticAddress
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.restore import network


@frozen
class AddressChoice:
    address: StaticAddress | None = None
    sources: tuple[tuple[str, StaticAddress | IPAddress], ...] = ()
    """Each with its value, the deciding one last. Empty: they agree."""
    is_wish: bool = False
    is_outdated: bool = False
    """The cluster has a newer one in another network, whose gateway provd does not know."""

    def given_to(self, host: Host) -> Host:
        return evolve(host, options=evolve(host.options, address=self.address))


def choose_address(
    host: Host, system: Settings | None, snapshot: ConfigBackup | None, member: Node | None
) -> AddressChoice:
    """`system` is from `snapshot`, or runs now. `member` is the node's present entry in the cluster."""
    option, used_at = host.options.address, host.address_used_at
    own = address_of(system, option) if system is not None else None
    known = [("the option `address`", option), ("the saved settings" if snapshot else "the node", own)]
    is_wish = option is not None and used_at is None and own != option
    now = _addresses([str(member.address), *member.links.values()]) if member is not None else []
    is_older = snapshot is not None and used_at is not None and snapshot.taken_at < used_at
    is_confirmed = own and option and own.cidr.ip in now and option.cidr.ip not in now
    if is_wish or (is_older and not is_confirmed):
        known.reverse()
    values = [(name, one) for name, one in known if one is not None]
    if not values:
        return AddressChoice()
    newest = values[-1][1]
    choice = AddressChoice(newest, tuple(values) if newest != values[0][1] else (), is_wish)
    if member is None or member.online or is_wish:
        return choice
    then = _addresses(snapshot.facts.membership.links.values()) if snapshot is not None else []
    others = {one.ip for one in network.addresses(system)} if system is not None else set()
    new = [one for one in now if one not in then and one not in others]
    if not new or newest.cidr.ip in now:
        return choice
    if near := [one for one in new if one in newest.cidr.network]:
        moved = evolve(newest, cidr=ip_interface((near[0], newest.cidr.network.prefixlen)))
        return AddressChoice(moved, (*values, ("corosync.conf", near[0])))
    if newest.cidr.ip in then:
        return AddressChoice(newest, (*values, ("corosync.conf", new[0])), is_outdated=True)
    return choice


def address_of(system: Settings, option: StaticAddress | None) -> StaticAddress | None:
    """Its management address. The option stands as far as the system still has its values."""
    own = network.static_address(system)
    if own is None or option is None:
        return own
    if own.cidr != option.cidr and option.cidr in network.addresses(system):
        return option
    has_dns = not network.first_name_servers(system) or str(option.dns) in network.name_servers(system)
    return evolve(own, dns=option.dns) if has_dns else own


def _addresses(texts: Iterable[str]) -> list[IPAddress]:
    """A link can also be a host name."""
    found = []
    for text in texts:
        with suppress(ValueError):
            found.append(ip_address(text))
    return found
