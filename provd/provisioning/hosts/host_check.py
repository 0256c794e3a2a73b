"""The rules for the values of a host, whether it is registered, edited, installed or defined in a file."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from functools import cached_property

from attrs import frozen

from provd.baremetal.installer.plan import check_options
from provd.config.provisioning import Config
from provd.config.server_types import ServerType, ServerTypes
from provd.domain.baremetal.identity import Identity
from provd.domain.cluster.recognition import recognize
from provd.domain.errors import Invalid
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.hosts import Host, IPAddress, Mac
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


@frozen(slots=False)
class HostCheck:
    """Compares hosts with the stored hosts, nodes and guests, which it reads once. It asks no machine."""

    db: Db
    config: Config
    server_types: ServerTypes
    checks_unique: bool = True
    """False: the caller runs `check_unique` when all hosts of a file are written, so their order is free."""
    guests: InfrastructureGuests | None = None
    """Default: the stored ones."""

    @cached_property
    def _guests(self) -> InfrastructureGuests:
        return self.guests or infrastructure_guests.get(self.db)

    @cached_property
    def _users(self) -> Mapping[IPAddress | str, Mapping[Mac, str]]:
        """The names of the hosts, by their MAC address, for each IP address and each label of a machine."""
        users = defaultdict[IPAddress | str, dict[Mac, str]](dict)
        machines = identities.everyone(self.db)
        for host in hosts.everyone(self.db):
            static = host.options.address.cidr.ip if host.options.address is not None else None
            identity = machines.get(host.id)
            labels = identity.known.labels if identity and identity.confirmed and identity.known else ()
            for value in (host.ip, static, *(host.options.links or ()), *labels):
                if value is not None:
                    users[value][host.mac] = host.hostname
        return users

    def _other_users(self, value: IPAddress | str, own: Collection[Mac]) -> Iterator[str]:
        return (name for mac, name in self._users.get(value, {}).items() if mac not in own)

    def is_free(self, ip: IPAddress) -> bool:
        """Whether no host or guest is known to have this address, and provd does not have it."""
        return not any(self._non_nodes(ip, ()))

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
        self.check_identity(new, old, serial)
        if (server_type := self.server_types.of(new)) is not None:
            is_same_type = old is not None and old.server_type == new.server_type
            check_options(self.config, server_type, new, old if is_same_type else None)

    def check_identity(self, new: Host, old: Host | None = None, serial: Identity | None = None) -> None:
        """The part of `check` for the name, the MAC address, the serial number and the address."""
        if old is None or (new.hostname, new.mac) != (old.hostname, old.mac):
            self._check_name_and_mac(new, old)
        address = new.options.address
        if address is not None and (old is None or address != old.options.address):
            check_address(address, was_node=new.layout is not None)
        if self.checks_unique:
            self.check_unique(new, old, new_serial(self.db, old, serial))

    def check_unique(self, new: Host, old: Host | None, serial: Identity | None) -> None:
        """Raise `Invalid` if another machine has the host's new static address, or this new serial number."""
        own = {host.mac for host in (new, old) if host is not None}
        if serial is not None:
            self._check_serial(own, serial)
        address = new.options.address
        before = old.options.address if old is not None else None
        if address is not None and (before is None or before.cidr.ip != address.cidr.ip):
            for owner in self._owners(ip := address.cidr.ip, new, own):
                raise Invalid(f"{ip} is the address of {owner}: choose another one", "address.cidr")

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
        if has_new_name and hosts.is_name_taken(self.db, name, new.id):
            raise name_taken(name)
        if namesake is not None and is_other_node:
            raise name_taken(
                name,
                f". To replace that node, register it with its old MAC address "
                f"{namesake.machine.links[0].mac}, and run `provd host replace {name}`",
            )

    def _check_serial(self, own: Collection[Mac], serial: Identity) -> None:
        for owner in (owner for label in serial.labels for owner in self._other_users(label, own)):
            same = "" if serial.uuid else ". If both machines have this number, enter the UUID"
            label = serial.uuid or serial.serials[0]
            raise Invalid(f"{label} belongs to the host {owner}{same}. A hosts file can swap two", "serial")

    def _owners(self, ip: IPAddress, host: Host, own: Collection[Mac]) -> Iterator[str]:
        """Yield the other hosts, nodes and guests that certainly have the address, and provd if it has it.

        An address that the host is running with has no other owner.
        """
        nodes = [node for node in node_machines.current(self.db) if str(ip) in node.addresses]
        if any(node.is_called(host.hostname) for node in nodes):
            return
        yield from map(str, nodes)
        if ip != host.ip:
            yield from self._non_nodes(ip, own)

    def _non_nodes(self, ip: IPAddress, own: Collection[Mac]) -> Iterator[str]:
        yield from self._other_users(ip, own)
        conflicts = recorded_conflicts(ip, own, self._guests, self.config.server.public_url)
        yield from (conflict.who for conflict in conflicts if conflict.is_certain)


def new_serial(db: Db, host: Host | None, serial: Identity | None) -> Identity | None:
    """Return the serial number or UUID, or None if it is already confirmed for the stored host."""
    return None if host and serial and identities.get(db, host.id).is_confirmed_as(serial) else serial


def name_taken(name: str, advice: str = "") -> Taken:
    """Return the refusal of a name that another host or node has."""
    return Taken(f"another machine is called {name}: choose another name{advice}", "hostname")


def host_version(db: Db, host: Host) -> str:
    """Return the version of what an owner can set for the host. Its state and health are no part of it."""
    identity = identities.get(db, host.id)
    label = (identity.known.uuid, identity.known.serials) if identity.confirmed and identity.known else None
    options = options_to_json(host.options)
    return version_of([host.hostname, str(host.mac), host.server_type, options, host.protected, label])
