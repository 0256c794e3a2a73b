"""The rules for the values of a host, whether it is registered, edited, installed or defined in a file."""

from collections.abc import Iterator, Mapping

from attrs import Factory, frozen

from provd.baremetal.installer.plan import check_options
from provd.config.provisioning import Config
from provd.config.server_types import ServerType, ServerTypes
from provd.domain.baremetal.identity import Identity
from provd.domain.cluster.recognition import recognize
from provd.domain.errors import Invalid
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.hosts import Host, IPAddress, Mac, StaticAddress
from provd.domain.provisioning.install_plan import check_address
from provd.domain.versions import version_of
from provd.provisioning.preflight.address_conflicts import recorded_conflicts
from provd.store import hosts
from provd.store.baremetal import identities
from provd.store.cluster import node_machines
from provd.store.database import Db
from provd.store.guests import infrastructure_guests
from provd.store.host_options import options_to_json


class Taken(Invalid):
    """The name or MAC address is that of another machine."""


@frozen
class HostCheck:
    """Compares a host with the stored hosts, nodes and guests. It asks no machine."""

    db: Db
    config: Config
    server_types: ServerTypes
    planned: Mapping[Mac, StaticAddress] = Factory(dict)
    """The addresses that hosts get in this transaction, in place of their stored ones."""
    guests: InfrastructureGuests | None = None
    """Default: the stored ones."""

    def server_type(self, key: str) -> ServerType:
        """Return the server type with this key. Raises `Invalid` if there is none."""
        if key not in self.server_types.current:
            known = ", ".join(sorted(self.server_types.current)) or "none"
            raise Invalid(f"there is no server type {key!r}. Known types: {known}", "server_type")
        return self.server_types.current[key]

    def check(self, new: Host, old: Host | None = None, serial: Identity | None = None) -> None:
        """Raise `Invalid` with the field if `new` clashes with another machine or could not be installed.

        With `old`, only what differs from it counts, so a stored host that breaks a rule can still be edited.
        """
        if old is None or (new.hostname, new.mac) != (old.hostname, old.mac):
            self._check_name_and_mac(new, old)
        if serial is not None:
            self._check_serial(new, serial)
        address = new.options.address
        before = old.options.address if old is not None else None
        if address is not None and address != before:
            check_address(address, was_node=new.layout is not None)
            ip = address.cidr.ip
            if (before is None or before.cidr.ip != ip) and (owner := next(self._owners(ip, new), "")):
                raise Invalid(f"{ip} is the address of {owner}: choose another one", "address.cidr")
        if (server_type := self.server_types.of(new)) is not None:
            is_same_type = old is not None and old.server_type == new.server_type
            check_options(self.config, server_type, new, old if is_same_type else None)

    def _check_name_and_mac(self, new: Host, old: Host | None) -> None:
        """Raise `Invalid` unless both are free, and mean one machine.

        Otherwise provd would check one machine and erase another.
        """
        name, mac = new.hostname, new.mac
        has_new_name = old is None or old.hostname != name
        has_new_mac = old is None or old.mac != mac
        for other in hosts.find_by_mac(self.db, [mac]):
            if other.id != new.id:
                raise Taken(f"{mac} belongs to the host {other.hostname}", "mac")
        nodes = node_machines.current(self.db)
        if (found := recognize(nodes, name, mac, None, ())) is not None:
            node = found.cluster_node
            twins = hosts.find_by_mac(self.db, [link.mac for link in node.machine.links])
            field = "mac" if has_new_mac else "hostname"
            if twin := next((other for other in twins if other.id != new.id and has_new_mac), None):
                raise Taken(
                    f"{mac} is another network card of the host {twin.hostname}. To boot from it, edit the "
                    "MAC address of that host",
                    field,
                )
            if not node.is_called(name):
                raise Taken(f"{mac} is a network card of {node}: use the name {node.name}", field)
        namesake = next((node for node in nodes if node.is_called(name)), None)
        if has_new_name and name == "localhost" and namesake is None:
            raise Invalid("each machine calls itself localhost: choose another name", "hostname")
        is_other_node = namesake is not None and namesake.machine.links and not namesake.machine.has(mac)
        if is_other_node and not has_new_name:
            raise Invalid(f"{namesake} has no network card {mac}", "mac")
        if is_other_node or (has_new_name and hosts.is_name_taken(self.db, name, new.id)):
            raise name_taken(name)

    def _check_serial(self, host: Host, serial: Identity) -> None:
        """Raise `Invalid` if the serial number or UUID is new to the host, and confirmed for another one."""
        known = identities.everyone(self.db)
        owners = [host_id for host_id, identity in known.items() if identity.is_confirmed_as(serial)]
        if owners and host.id not in owners:
            owner = hosts.get(self.db, owners[0]).hostname
            label = serial.uuid or serial.serials[0]
            advice = "" if serial.uuid else ". If both machines have this number, enter the UUID"
            raise Invalid(f"{label} belongs to the host {owner}{advice}", "serial")

    def _owners(self, ip: IPAddress, host: Host) -> Iterator[str]:
        """Yield the other hosts, nodes and guests that certainly have the address, and provd if it has it.

        An address that the host is running with has no other owner.
        """
        nodes = [node for node in node_machines.current(self.db) if str(ip) in node.addresses]
        if any(node.is_called(host.hostname) for node in nodes):
            return
        yield from map(str, nodes)
        if ip == host.ip:
            return
        for other in hosts.everyone(self.db):
            static = self.planned.get(other.mac, other.options.address)
            used = (other.ip, static.cidr.ip if static else None, *(other.options.links or ()))
            if other.id != host.id and ip in used:
                yield other.hostname
        guests = self.guests or infrastructure_guests.get(self.db)
        conflicts = recorded_conflicts(ip, [host.mac], guests, self.config.server.public_url)
        yield from (conflict.who for conflict in conflicts if conflict.is_certain)


def name_taken(name: str) -> Taken:
    """Return the refusal of a name that another host or node has."""
    return Taken(f"another machine is called {name}: choose another name", "hostname")


def host_version(db: Db, host: Host) -> str:
    """Return the version of what an owner can set for the host. Its state and health are no part of it."""
    identity = identities.get(db, host.id)
    label = (identity.known.uuid, identity.known.serials) if identity.confirmed and identity.known else None
    options = options_to_json(host.options)
    return version_of([host.hostname, str(host.mac), host.server_type, options, host.protected, label])
