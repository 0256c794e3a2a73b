"""Infrastructure guests: the routers, DNS servers and other servers that the nodes need.

No API says which guests these are, and `InfrastructureGuests.guests_at` is the only rule for it. provd stores
what it has seen, and not the result. So the same rule applies to the record, to what the last checks before a
node leaves see, and to the static addresses of guests that were never recorded.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from datetime import datetime
from enum import StrEnum
from functools import cached_property, lru_cache
from ipaddress import ip_address
from pathlib import PurePosixPath
from typing import Self

from attrs import Factory, evolve, field, frozen

from provd.domain.text.wording import guest_label


class InfrastructureRole(StrEnum):
    """What an infrastructure guest serves as, in the order in which they should start."""

    GATEWAY = "gateway"
    NAME_SERVER = "name_server"
    QDEVICE = "qdevice"
    STORAGE = "storage"
    BACKUP_SERVER = "backup_server"

    @property
    def noun(self) -> str:
        """The role as people read it, like `storage server`."""
        return {"name_server": "DNS server", "qdevice": "QDevice", "storage": "storage server"}.get(
            self, self.replace("_", " ")
        )


NETWORK = (InfrastructureRole.GATEWAY, InfrastructureRole.NAME_SERVER)
HOLD_DATA = (InfrastructureRole.STORAGE, InfrastructureRole.BACKUP_SERVER)

_TELLING_NAMES = {
    InfrastructureRole.GATEWAY: re.compile(
        r"(?i)opnsense|pfsense|openwrt|vyos|ipfire|router|firewall|gateway|\bdhcp"
    ),
    InfrastructureRole.NAME_SERVER: re.compile(r"(?i)pi-?hole|adguard|\bdns"),
}
"""Guest names that suggest a role.

A router that has its own NICs shows their addresses in no configuration, so only its name tells.
"""


class RoleEvidence(StrEnum):
    """The evidence that a guest provides a service. The strongest comes first."""

    OWNER = "owner"
    MAC = "mac"
    ADDRESS = "address"
    NAME = "name"
    """It is only a guess."""


@frozen(kw_only=True)
class Service:
    """Something on the network that a node uses. It is stored as JSON, so a new field needs a default."""

    role: InfrastructureRole | None
    """None: any machine, like another node."""
    host: str = ""
    """A name or an address, as it is configured."""
    storage: str = ""
    path: str = ""
    """The mount point, if the node mounts it without Proxmox VE."""
    source: str = ""
    """What it mounts there, like `nas:/films`, without a user."""
    node: str = ""
    """The node that has seen it. Empty: provd itself, or the configuration of the cluster."""
    resolved: frozenset[str] = frozenset()
    macs: frozenset[str] = frozenset()
    """Its MAC addresses, which are only known within a subnet of the node."""
    via: str = ""
    """The first router on the way there."""
    needs_dns: bool = False

    @property
    def addresses(self) -> frozenset[str]:
        """Its IP addresses: the resolved ones, and `host` if that is an address."""
        return (self.resolved | {canonical_ip(self.host)}) - {""}

    @property
    def names(self) -> frozenset[str]:
        """Its IP addresses, and its configured host in lower case."""
        return (self.addresses | {self.host.lower()}) - {""}

    @property
    def label(self) -> str:
        """The first DNS label of its host name. Empty if the host is an IP address."""
        return "" if canonical_ip(self.host) else self.host.lower().partition(".")[0]

    def is_machine(self, name: str, addresses: Collection[str]) -> bool:
        """Whether the service is on the machine with this short name, or with one of these addresses."""
        return not self.names.isdisjoint(addresses) or self.label == name.lower()

    def has_path(self, path: str) -> bool:
        """Whether `path` is the service's mount point, or below it."""
        return bool(self.path) and PurePosixPath(path).is_relative_to(self.path)


@frozen(kw_only=True)
class KnownGuest:
    """A guest, with the MAC and IP addresses by which it can be recognized."""

    vmid: int
    kind: str = ""
    name: str = ""
    configured: frozenset[str] = frozenset()
    reported: frozenset[str] = frozenset()
    """The addresses that its running system reports."""
    is_off: bool = False
    backups_on: frozenset[str] = frozenset()
    """The storages that have a backup of it. They are only read for servers."""

    @property
    def label(self) -> str:
        return guest_label(self.kind, self.vmid, self.name)

    def proof_for(self, service: Service) -> RoleEvidence | None:
        """Return the evidence that this guest provides the service: MAC, IP address or name.

        None: there is none.
        """
        if service.macs & (self.configured | self.reported):
            return RoleEvidence.MAC
        if service.macs:
            # A guest that is off does not answer, so another machine has taken over its address.
            return RoleEvidence.ADDRESS if service.addresses & self.configured and not self.is_off else None
        if service.addresses & (self.configured | self.reported):
            return RoleEvidence.ADDRESS
        return RoleEvidence.NAME if service.label and service.label == self.name.lower() else None


NAME_THE_SERVER = (
    "If a guest serves it, run `provd cluster servers add VMID storage --storage {storage}`. Otherwise run "
    "`provd cluster servers deny VMID storage --storage {storage}` for each."
)
"""The advice for a storage of an unknown type."""


@frozen(kw_only=True)
class Correction:
    """The owner's statement that a guest has a role or, with `is_denied`, does not have it."""

    vmid: int
    role: InfrastructureRole
    is_denied: bool = False
    storage: str = ""
    address: str = ""


@frozen(kw_only=True)
class GuestRole:
    """One role of an infrastructure guest."""

    role: InfrastructureRole
    vmid: int
    kind: str = field(default="", eq=False)
    """`qemu` or `lxc`. Empty: it is unknown."""
    name: str = ""
    address: str = ""
    """Empty: it is unknown."""
    storage: str = ""
    path: str = ""
    """The mount point, if the nodes mount it without Proxmox VE."""
    proof: RoleEvidence = RoleEvidence.ADDRESS

    @property
    def label(self) -> str:
        return guest_label(self.kind, self.vmid, self.name)

    @property
    def can_be_probed(self) -> bool:
        """Whether provd has an address, storage or mount point through which to probe the server."""
        return bool(self.address or self.storage or self.path)

    @property
    def job(self) -> str:
        """The role and what it serves, like `the backup server of pbs`."""
        served = self.storage or self.path
        return f"the {self.role.noun}" + (f" of {served}" if served else "")

    def __str__(self) -> str:
        return guest_label(self.kind, self.vmid, f"{self.name}, {self.job}".removeprefix(", "))


@frozen(kw_only=True, slots=False)
class InfrastructureGuests:
    """The record of services, guests and corrections from which the infrastructure guests follow."""

    services: tuple[Service, ...] = ()
    candidates: Mapping[int, KnownGuest] = Factory(dict)
    """All guests but the templates."""
    corrections: tuple[Correction, ...] = ()
    read_at: datetime | None = None

    @cached_property
    def all(self) -> tuple[GuestRole, ...]:
        """Every role of every infrastructure guest, in the order of the roles."""
        found = [server for service in self.services for server in self.of_service(service)]
        for extra in self._without_service():
            alike = [server for server in found if (server.vmid, server.role) == (extra.vmid, extra.role)]
            if not any(extra.storage in ("", server.storage) for server in alike):
                found.append(extra)
        return _ordered(found)

    def of_guest(self, vmid: int) -> tuple[GuestRole, ...]:
        """Return the roles that this guest has."""
        return tuple(server for server in self.all if server.vmid == vmid)

    def of_storage(self, storage: str, node: str = "") -> tuple[GuestRole, ...]:
        """Return the guests that serve this storage, optionally only as `node` mounts it.

        A directory can be on a share on one node, and on a disk on another.
        """
        found = (server for server in self.all if storage and server.storage == storage)
        return tuple(
            server for server in found if not (node and server.path) or self.of_path(server.path, node)
        )

    def of_path(self, path: str, node: str) -> tuple[GuestRole, ...]:
        """Return the guests that serve a directory of that node, like the source of a bind mount."""
        mounts = [
            service for service in self.services if service.node == node.lower() and not service.storage
        ]
        inner = max(
            (mount for mount in mounts if mount.has_path(path)), key=lambda mount: mount.path, default=None
        )
        if inner is not None:
            return self.of_service(inner)
        managed = re.match(r"/mnt/pve/([^/]+)", path)
        return self.of_storage(managed[1]) if managed else ()

    def on_the_way_to(self, storage: str) -> tuple[GuestRole, ...]:
        """Return the router guests in front of the storage's server, and the DNS server guests that it needs.

        DNS servers only count if all of them are guests.
        """
        found: list[GuestRole] = []
        for service in (service for service in self.services if service.storage == storage):
            if service.via:
                found += self.of_service(Service(role=InfrastructureRole.GATEWAY, host=service.via))
            resolvers = (
                other
                for other in self.services
                if (other.role, other.node) == (InfrastructureRole.NAME_SERVER, service.node)
            )
            if service.needs_dns and all(
                alternatives := [self.of_service(resolver) for resolver in resolvers]
            ):
                found += [server for servers in alternatives for server in servers]
        return _ordered(found)

    def of_service(self, service: Service) -> tuple[GuestRole, ...]:
        """Return the guests that provide this service, each as a `GuestRole` with the service's role."""
        assert service.role is not None, "a server has a role"
        # An IPv4 address comes first.
        address = min(self.completed(service).addresses, key=lambda ip: (":" in ip, ip), default="")
        return tuple(
            GuestRole(
                role=service.role,
                vmid=vmid,
                kind=self.candidates[vmid].kind,
                name=self.candidates[vmid].name,
                address=address,
                storage=service.storage,
                path=service.path,
                proof=proof,
            )
            for vmid, proof in self.guests_at(service).items()
        )

    def guests_at(self, service: Service) -> dict[int, RoleEvidence]:
        """Return the IDs of the guests that provide the service, each with its evidence.

        The owner's correction counts most, then the strongest proof, and then a guest that runs.
        """
        service = self.completed(service)
        if added := [correction.vmid for correction in self._added if self._is_about(correction, service)]:
            return dict.fromkeys(added, RoleEvidence.OWNER)
        if not service.host:
            return {}
        found = [
            ((list(RoleEvidence).index(proof), guest.is_off), guest.vmid, proof)
            for guest in self._candidates_for(service)
            if (proof := guest.proof_for(service))
            and not self._is_denied(guest.vmid, service.role, service.storage)
        ]
        return {vmid: proof for rank, vmid, proof in found if rank == min(found)[0]}

    def without_address(self, role: InfrastructureRole) -> set[int]:
        """Return the guests of which only MAC addresses are known, and that are not denied this role.

        They could have the role behind a router, where only an IP address would tell.
        """
        return {
            vmid
            for vmid, guest in self.candidates.items()
            if (known := guest.configured | guest.reported)
            and not any(map(canonical_ip, known))
            and not self._is_denied(vmid, role)
        }

    def may_serve(self, storage: str, vmids: Iterable[int]) -> set[int]:
        """Return those of the guests of which the owner has not denied that they serve this storage."""
        return {vmid for vmid in vmids if not self._is_denied(vmid, InfrastructureRole.STORAGE, storage)}

    def completed(self, service: Service) -> Service:
        """Return the service with missing IP and MAC addresses filled in from earlier observations.

        That helps if its name does not resolve, or its machine does not answer now.
        """
        if not service.addresses:
            same = [other for other in self.services if other.names & service.names]
            via = service.via or next((other.via for other in same if other.node == service.node), "")
            service = evolve(
                service, resolved=frozenset(ip for other in same for ip in other.resolved), via=via
            )
        if service.macs:
            return service
        macs = (mac for address in service.addresses for mac in self._macs.get(address, ()))
        return evolve(service, macs=frozenset(macs))

    def seeing(self, candidates: Iterable[KnownGuest] = (), services: Iterable[Service] = ()) -> Self:
        """Return the record updated with the guests and services that provd sees now.

        A guest keeps what only the record knows about it.
        """
        merged = dict(self.candidates)
        for guest in candidates:
            old = merged.get(guest.vmid, guest)
            is_same = not old.configured or not guest.configured or old.configured & guest.configured
            merged[guest.vmid] = evolve(
                old if is_same else guest,
                name=guest.name or old.name,
                configured=guest.configured or old.configured,
                is_off=guest.is_off,
            )
        new = tuple(services)
        hosts = {service.storage: service.host for service in new if service.storage and not service.path}
        kept = tuple(
            service for service in self.services if hosts.get(service.storage, service.host) == service.host
        )
        return evolve(self, candidates=merged, services=kept + tuple(map(self.completed, new)))

    def only(self, vmids: Collection[int]) -> Self:
        """Return the record with only the guests in `vmids`, which drops those that no longer exist."""
        return evolve(
            self, candidates={vmid: guest for vmid, guest in self.candidates.items() if vmid in vmids}
        )

    @cached_property
    def locked_in(self) -> tuple[KnownGuest, ...]:
        """The guests of which no backup can be read without the guest itself, even indirectly."""
        needs = {
            vmid: [self.needed_for(storage) for storage in guest.backups_on]
            for vmid, guest in self.candidates.items()
            if guest.backups_on
        }
        # Drop each guest that has a backup which none of the remaining guests has to serve.
        while free := [
            vmid
            for vmid, alternatives in needs.items()
            if any(needed.isdisjoint(needs) for needed in alternatives)
        ]:
            del needs[free[0]]
        # Drop each guest that only waits for others, and that no remaining backup needs.
        while idle := needs.keys() - {
            vmid for alternatives in needs.values() for needed in alternatives for vmid in needed
        }:
            del needs[idle.pop()]
        return tuple(self.candidates[vmid] for vmid in sorted(needs))

    def needed_for(self, storage: str) -> frozenset[int]:
        """Return the guests without which the storage cannot be read. Redundant DNS servers do not count."""
        servers = (*self.of_storage(storage), *self.on_the_way_to(storage))
        has_spare = (
            len({server.vmid for server in servers if server.role is InfrastructureRole.NAME_SERVER}) > 1
        )
        return frozenset(
            server.vmid
            for server in servers
            if not (has_spare and server.role is InfrastructureRole.NAME_SERVER)
        )

    @cached_property
    def _macs(self) -> Mapping[str, set[str]]:
        """The recorded MAC addresses for each IP address of a service."""
        macs: dict[str, set[str]] = {}
        for service in self.services:
            for address in service.addresses:
                macs.setdefault(address, set()).update(service.macs)
        return macs

    @cached_property
    def _candidate_index(self) -> Mapping[str, Mapping[int, KnownGuest]]:
        """The guests for each MAC address, IP address and lower-case name, by position in `candidates`."""
        index: dict[str, dict[int, KnownGuest]] = {}
        for position, guest in enumerate(self.candidates.values()):
            for key in {*guest.configured, *guest.reported, guest.name.lower()}:
                index.setdefault(key, {})[position] = guest
        return index

    def _candidates_for(self, service: Service) -> list[KnownGuest]:
        """Return the guests that share an address or a name with the service, in the order of `candidates`.

        `KnownGuest.proof_for` finds no evidence for any other guest.
        """
        matches: dict[int, KnownGuest] = {}
        for key in {*service.macs, *service.addresses, service.label} - {""}:
            matches.update(self._candidate_index.get(key, {}))
        return [matches[position] for position in sorted(matches)]

    @property
    def _added(self) -> list[Correction]:
        """The owner's corrections that give an existing guest a role."""
        return [entry for entry in self.corrections if not entry.is_denied and entry.vmid in self.candidates]

    def _is_denied(self, vmid: int, role: InfrastructureRole | None, storage: str = "") -> bool:
        """Whether the owner has said that the guest does not have this role, at all or for this storage."""
        denials = (entry for entry in self.corrections if entry.is_denied and entry.storage in ("", storage))
        return any((entry.vmid, entry.role) == (vmid, role) for entry in denials)

    def _is_about(self, added: Correction, service: Service) -> bool:
        """Whether the owner's correction refers to this service, by its role and its storage or address.

        A DNS server without an address matches none, because it can be behind the one that the nodes ask.
        """
        if added.role is not service.role:
            return False
        if added.storage:
            same = (other for other in self.services if other.storage == added.storage)
            return added.storage == service.storage or any(other.names & service.names for other in same)
        return (
            added.address in service.names
            if added.address
            else added.role is not InfrastructureRole.NAME_SERVER
        )

    def _without_service(self) -> Iterator[GuestRole]:
        """Yield the roles that need no observed service: set by the owner, or guessed from a guest's name."""
        for correction in self._added:
            yield GuestRole(
                role=correction.role,
                vmid=correction.vmid,
                kind=self.candidates[correction.vmid].kind,
                name=self.candidates[correction.vmid].name,
                address=correction.address,
                storage=correction.storage,
                proof=RoleEvidence.OWNER,
            )
        for vmid, guest in self.candidates.items():
            for role, names in _TELLING_NAMES.items():
                if names.search(guest.name) and not self._is_denied(vmid, role):
                    yield GuestRole(
                        role=role, vmid=vmid, kind=guest.kind, name=guest.name, proof=RoleEvidence.NAME
                    )


def _ordered(servers: Iterable[GuestRole]) -> tuple[GuestRole, ...]:
    """Sort the servers by role and ID, and remove duplicates.

    Several nodes see the same server, and the entry with the strongest proof stays.
    """

    def rank(server: GuestRole) -> tuple[int, int, int]:
        """Return the sort key: the order of the role, the guest's ID, and the strength of the proof."""
        return (
            list(InfrastructureRole).index(server.role),
            server.vmid,
            list(RoleEvidence).index(server.proof),
        )

    unique: dict[GuestRole, GuestRole] = {}
    for server in sorted(servers, key=rank):
        unique.setdefault(evolve(server, proof=RoleEvidence.NAME), server)
    return tuple(unique.values())


@lru_cache(maxsize=1024)
def canonical_ip(text: str) -> str:
    """Return an IP address in its canonical form, without brackets and zone. Empty: the text is a name."""
    with suppress(ValueError):
        return str(ip_address(text.strip("[]").partition("%")[0]))
    return ""
