"""Which guests are servers that the nodes need. No API says so, and `Servers.guests_at` is the one rule.

provd stores what it has seen, and not the result. So the same rule judges the record, what the gate sees
now, and the static addresses of guests that were never recorded.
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

from attrs import Factory, evolve, frozen

from provd.domain.text.wording import guest_label


class Role(StrEnum):
    """In the order in which they should start."""

    GATEWAY = "gateway"
    NAME_SERVER = "name_server"
    QDEVICE = "qdevice"
    STORAGE = "storage"
    BACKUP_SERVER = "backup_server"

    @property
    def noun(self) -> str:
        return {"qdevice": "QDevice", "storage": "storage server"}.get(self, self.replace("_", " "))


NETWORK = (Role.GATEWAY, Role.NAME_SERVER)
HOLD_DATA = (Role.STORAGE, Role.BACKUP_SERVER)

_TELLING_NAMES = {
    Role.GATEWAY: re.compile(r"(?i)opnsense|pfsense|openwrt|vyos|ipfire|router|firewall|gateway|\bdhcp"),
    Role.NAME_SERVER: re.compile(r"(?i)pi-?hole|adguard|\bdns"),
}
"""A router that has its own cards shows their addresses in no configuration, so only its name tells."""


class Proof(StrEnum):
    """The strongest comes first."""

    OWNER = "owner"
    MAC = "mac"
    ADDRESS = "address"
    NAME = "name"
    """It is only a guess."""


@frozen(kw_only=True)
class Service:
    """Something on the network that a node uses. It is stored as JSON, so a new field needs a default."""

    role: Role | None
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
    """Only known within a subnet of the node."""
    via: str = ""
    """The first router on the way there."""
    needs_dns: bool = False

    @property
    def addresses(self) -> frozenset[str]:
        return (self.resolved | {literal(self.host)}) - {""}

    @property
    def names(self) -> frozenset[str]:
        return (self.addresses | {self.host.lower()}) - {""}

    @property
    def label(self) -> str:
        """The first part of its name."""
        return "" if literal(self.host) else self.host.lower().partition(".")[0]

    def is_machine(self, name: str, addresses: Collection[str]) -> bool:
        return not self.names.isdisjoint(addresses) or self.label == name.lower()

    def has_path(self, path: str) -> bool:
        return bool(self.path) and PurePosixPath(path).is_relative_to(self.path)


@frozen(kw_only=True)
class Candidate:
    """A guest, with the MAC and IP addresses by which it can be recognized."""

    vmid: int
    name: str = ""
    configured: frozenset[str] = frozenset()
    reported: frozenset[str] = frozenset()
    """By its running system."""
    is_off: bool = False
    backups_on: frozenset[str] = frozenset()
    """The storages that have a backup of it. They are only read for servers."""

    @property
    def label(self) -> str:
        return guest_label(self.vmid, self.name)

    def proof_for(self, service: Service) -> Proof | None:
        if service.macs & (self.configured | self.reported):
            return Proof.MAC
        if service.macs:
            # A guest that is off does not answer, so another machine has taken over its address.
            return Proof.ADDRESS if service.addresses & self.configured and not self.is_off else None
        if service.addresses & (self.configured | self.reported):
            return Proof.ADDRESS
        return Proof.NAME if service.label and service.label == self.name.lower() else None


@frozen(kw_only=True)
class Correction:
    vmid: int
    role: Role
    is_denied: bool = False
    storage: str = ""
    address: str = ""


@frozen(kw_only=True)
class Server:
    """One role of a guest."""

    role: Role
    vmid: int
    name: str = ""
    address: str = ""
    """Empty: it is unknown."""
    storage: str = ""
    path: str = ""
    """The mount point, if the nodes mount it without Proxmox VE."""
    proof: Proof = Proof.ADDRESS

    @property
    def label(self) -> str:
        return guest_label(self.vmid, self.name)

    @property
    def can_be_asked(self) -> bool:
        return bool(self.address or self.storage or self.path)

    @property
    def job(self) -> str:
        """`the backup server of pbs`"""
        served = self.storage or self.path
        return f"the {self.role.noun}" + (f" of {served}" if served else "")

    def __str__(self) -> str:
        return f"guest {self.label} ({self.job})"


@frozen(kw_only=True, slots=False)
class Servers:
    services: tuple[Service, ...] = ()
    candidates: Mapping[int, Candidate] = Factory(dict)
    """All guests but the templates."""
    corrections: tuple[Correction, ...] = ()
    read_at: datetime | None = None

    @cached_property
    def all(self) -> tuple[Server, ...]:
        """In the order of their roles."""
        found = [server for one in self.services for server in self.of_service(one)]
        for one in self._without_service():
            alike = [it for it in found if (it.vmid, it.role) == (one.vmid, one.role)]
            if not any(one.storage in ("", it.storage) for it in alike):
                found.append(one)
        return _ordered(found)

    def of_guest(self, vmid: int) -> tuple[Server, ...]:
        return tuple(one for one in self.all if one.vmid == vmid)

    def of_storage(self, storage: str, node: str = "") -> tuple[Server, ...]:
        """A directory can be on a share on one node, and on a disk on another."""
        found = (one for one in self.all if storage and one.storage == storage)
        return tuple(one for one in found if not (node and one.path) or self.of_path(one.path, node))

    def of_path(self, path: str, node: str) -> tuple[Server, ...]:
        """For a directory of that node, like the source of a bind mount."""
        mounts = [one for one in self.services if one.node == node.lower() and not one.storage]
        inner = max((one for one in mounts if one.has_path(path)), key=lambda one: one.path, default=None)
        if inner is not None:
            return self.of_service(inner)
        managed = re.match(r"/mnt/pve/([^/]+)", path)
        return self.of_storage(managed[1]) if managed else ()

    def on_the_way_to(self, storage: str) -> tuple[Server, ...]:
        """The routers in front of its server, and the name servers if it needs one and all are guests."""
        found: list[Server] = []
        for service in (one for one in self.services if one.storage == storage):
            if service.via:
                found += self.of_service(Service(role=Role.GATEWAY, host=service.via))
            resolvers = (it for it in self.services if (it.role, it.node) == (Role.NAME_SERVER, service.node))
            if service.needs_dns and all(each := [self.of_service(one) for one in resolvers]):
                found += [one for servers in each for one in servers]
        return _ordered(found)

    def of_service(self, service: Service) -> tuple[Server, ...]:
        assert service.role is not None, "a server has a role"
        # An IPv4 address comes first.
        address = min(self.completed(service).addresses, key=lambda one: (":" in one, one), default="")
        return tuple(
            Server(
                role=service.role,
                vmid=vmid,
                name=self.candidates[vmid].name,
                address=address,
                storage=service.storage,
                path=service.path,
                proof=proof,
            )
            for vmid, proof in self.guests_at(service).items()
        )

    def guests_at(self, service: Service) -> dict[int, Proof]:
        """The owner's word counts most, then the strongest proof, and then a guest that runs."""
        service = self.completed(service)
        if added := [one.vmid for one in self._added if self._is_about(one, service)]:
            return dict.fromkeys(added, Proof.OWNER)
        if not service.host:
            return {}
        found = [
            ((list(Proof).index(proof), one.is_off), one.vmid, proof)
            for one in self.candidates.values()
            if (proof := one.proof_for(service)) and not self._is_denied(one.vmid, service.role)
        ]
        return {vmid: proof for rank, vmid, proof in found if rank == min(found)[0]}

    def without_address(self, role: Role) -> set[int]:
        """The guests that could have this role behind a router, where only an IP address would tell."""
        return {
            vmid
            for vmid, one in self.candidates.items()
            if (known := one.configured | one.reported)
            and not any(map(literal, known))
            and not self._is_denied(vmid, role)
        }

    def completed(self, service: Service) -> Service:
        """With what was seen earlier, if its name does not resolve or its machine does not answer now."""
        if not service.addresses:
            same = [one for one in self.services if one.names & service.names]
            via = service.via or next((one.via for one in same if one.node == service.node), "")
            service = evolve(service, resolved=frozenset(it for one in same for it in one.resolved), via=via)
        if service.macs:
            return service
        macs = (mac for address in service.addresses for mac in self._macs.get(address, ()))
        return evolve(service, macs=frozenset(macs))

    def seeing(self, candidates: Iterable[Candidate] = (), services: Iterable[Service] = ()) -> Self:
        """With present configurations. A guest keeps what only the record knows about it."""
        merged = dict(self.candidates)
        for one in candidates:
            old = merged.get(one.vmid, one)
            is_same = not old.configured or not one.configured or old.configured & one.configured
            merged[one.vmid] = evolve(
                old if is_same else one,
                name=one.name or old.name,
                configured=one.configured or old.configured,
                is_off=one.is_off,
            )
        new = tuple(services)
        hosts = {one.storage: one.host for one in new if one.storage and not one.path}
        kept = tuple(one for one in self.services if hosts.get(one.storage, one.host) == one.host)
        return evolve(self, candidates=merged, services=kept + tuple(map(self.completed, new)))

    def only(self, vmids: Collection[int]) -> Self:
        """Without the guests that no longer exist."""
        return evolve(self, candidates={vmid: one for vmid, one in self.candidates.items() if vmid in vmids})

    @cached_property
    def locked_in(self) -> tuple[Candidate, ...]:
        """The servers of which no backup can be read without the server itself, also through other ones."""
        needs = {
            vmid: [self.needed_for(storage) for storage in one.backups_on]
            for vmid, one in self.candidates.items()
            if one.backups_on
        }
        while free := [vmid for vmid, each in needs.items() if any(it.isdisjoint(needs) for it in each)]:
            del needs[free[0]]
        while idle := needs.keys() - {vmid for each in needs.values() for it in each for vmid in it}:
            del needs[idle.pop()]
        return tuple(self.candidates[vmid] for vmid in sorted(needs))

    def needed_for(self, storage: str) -> frozenset[int]:
        """The guests without which it cannot be read. One of several name servers is none of them."""
        found = (*self.of_storage(storage), *self.on_the_way_to(storage))
        has_spare = len({one.vmid for one in found if one.role is Role.NAME_SERVER}) > 1
        return frozenset(one.vmid for one in found if not (has_spare and one.role is Role.NAME_SERVER))

    @cached_property
    def _macs(self) -> Mapping[str, set[str]]:
        found: dict[str, set[str]] = {}
        for service in self.services:
            for address in service.addresses:
                found.setdefault(address, set()).update(service.macs)
        return found

    @property
    def _added(self) -> list[Correction]:
        return [one for one in self.corrections if not one.is_denied and one.vmid in self.candidates]

    def _is_denied(self, vmid: int, role: Role | None) -> bool:
        return any(one.is_denied and (one.vmid, one.role) == (vmid, role) for one in self.corrections)

    def _is_about(self, added: Correction, service: Service) -> bool:
        """A name server without an address can be behind the one that the nodes ask."""
        if added.role is not service.role:
            return False
        if added.storage:
            same = (one for one in self.services if one.storage == added.storage)
            return added.storage == service.storage or any(one.names & service.names for one in same)
        return added.address in service.names if added.address else added.role is not Role.NAME_SERVER

    def _without_service(self) -> Iterator[Server]:
        for one in self._added:
            yield Server(
                role=one.role,
                vmid=one.vmid,
                name=self.candidates[one.vmid].name,
                address=one.address,
                storage=one.storage,
                proof=Proof.OWNER,
            )
        for vmid, guest in self.candidates.items():
            for role, names in _TELLING_NAMES.items():
                if names.search(guest.name) and not self._is_denied(vmid, role):
                    yield Server(role=role, vmid=vmid, name=guest.name, proof=Proof.NAME)


def _ordered(servers: Iterable[Server]) -> tuple[Server, ...]:
    """Several nodes see the same server, and the strongest proof stays."""
    found: dict[Server, Server] = {}
    for one in sorted(
        servers, key=lambda it: (list(Role).index(it.role), it.vmid, list(Proof).index(it.proof))
    ):
        found.setdefault(evolve(one, proof=Proof.NAME), one)
    return tuple(found.values())


@lru_cache(maxsize=1024)
def literal(text: str) -> str:
    """An IP address in its usual form. Empty: it is a name."""
    with suppress(ValueError):
        return str(ip_address(text.strip("[]").partition("%")[0]))
    return ""
