"""Finds the services that a node uses in its settings, and in those of the cluster."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping

from attrs import evolve

from provd.domain.cluster.cluster import Guest, Storage
from provd.domain.guests.infrastructure_guests import (
    InfrastructureGuests,
    InfrastructureRole,
    KnownGuest,
    Service,
)
from provd.proxmox.read.guest_config import GuestConfig, is_true
from provd.system import own_machine

FILE_SERVER = re.compile(r"//(?P<smb>[^/]+)/(?P<share>[^/]+).*|(?P<nfs>[^/]+):(?P<export>/.*)")
"""Matches the source of an SMB or NFS mount."""
_SECRET = re.compile(r".*://.*|^[^/]*@|(?<=^//)[^/]*@")
"""Matches the user in the source of a mount, or a whole URL. Both can include a password."""

_SETTINGS = {
    InfrastructureRole.GATEWAY: re.compile(r"(?m)^[ \t]*(?:gateway|default via)[ \t]+([0-9a-fA-F.:]+)(?!\w)"),
    InfrastructureRole.NAME_SERVER: re.compile(r"(?m)^nameserver[ \t]+([0-9a-fA-F.:]+)(?!\w)"),
    InfrastructureRole.QDEVICE: re.compile(r"(?m)^[ \t]*host:[ \t]*(\S+)"),
}


def of_storage(storage: Storage, every: Mapping[str, Storage]) -> Service:
    """Return the file or backup service on which a storage depends. `every` has all storages by ID.

    Its host is empty unless the storage is on a server, or on top of such a storage.
    """
    role = InfrastructureRole.BACKUP_SERVER if storage.kind == "pbs" else InfrastructureRole.STORAGE
    return Service(role=role, host=every.get(storage.base, storage).server, storage=storage.id)


def of_storages(storages: Collection[Storage]) -> list[Service]:
    """Return the service of each enabled storage that is on a server."""
    every = {storage.id: storage for storage in storages}
    return [
        service
        for storage in storages
        if not storage.disabled and (service := of_storage(storage, every)).host
    ]


def of_node(
    node: str, settings: str, mounts: Iterable[tuple[str, str]] = (), storages: Collection[Storage] = ()
) -> list[Service]:
    """Return the gateways, DNS servers, QDevice, and file and backup servers that a node uses.

    `settings` has lines of interfaces, resolv.conf and corosync.conf. A mount is a source and a target.
    """
    own = [storage for storage in storages if storage.is_on(node)]
    services = [
        Service(role=role, host=host) for role, line in _SETTINGS.items() for host in line.findall(settings)
    ]
    services += [*of_storages(own), *_of_mounts(mounts, own)]
    return [evolve(service, node=node.lower()) for service in dict.fromkeys(services)]


def of_provd() -> list[Service]:
    """Return the gateways and DNS servers that provd's own machine uses."""
    routers = own_machine.gateway_macs().items()
    found = [
        Service(role=InfrastructureRole.GATEWAY, host=address, macs=frozenset({mac}))
        for address, mac in routers
    ]
    return found + of_node("", own_machine.resolver_settings())


def server_of(source: str) -> str:
    """Return the server in the source of an NFS or SMB mount, or an empty string for other sources."""
    remote = FILE_SERVER.fullmatch(source)
    return (remote["nfs"] or remote["smb"]).rpartition("@")[2].strip("[]") if remote else ""


def _of_mounts(mounts: Iterable[tuple[str, str]], storages: Collection[Storage]) -> Iterator[Service]:
    """Yield a service per NFS or SMB mount that is no storage itself, and per directory storage on one."""
    managed = {storage.path or f"/mnt/pve/{storage.id}" for storage in storages if storage.server}
    shares = [
        Service(
            role=InfrastructureRole.STORAGE,
            host=host,
            path=target.rstrip("/"),
            source=_SECRET.sub("", source),
        )
        for source, target in mounts
        if (host := server_of(source)) and target.rstrip("/") not in managed
    ]
    yield from shares
    for storage in (storage for storage in storages if storage.kind == "dir" and not storage.disabled):
        if above := [share for share in shares if share.has_path(storage.path)]:
            yield evolve(max(above, key=lambda share: share.path), storage=storage.id)


def candidates(
    guests: Iterable[Guest], configs: Mapping[int, GuestConfig], known: InfrastructureGuests
) -> Iterator[KnownGuest]:
    """Yield each guest that is no template as a possible infrastructure guest, with its name and addresses.

    The cluster has neither the name nor the status of a guest on an offline node, so these come from its
    configuration and from `known`.
    """
    for guest in guests:
        config = configs.get(guest.vmid)
        old = known.candidates.get(guest.vmid)
        settings = config.settings if config is not None else {}
        if not guest.template and not is_true(settings.get("template")):
            yield KnownGuest(
                vmid=guest.vmid,
                kind=guest.kind,
                name=guest.name or settings.get("name") or settings.get("hostname", ""),
                configured=config.addresses if config is not None else frozenset(),
                is_off=old.is_off if old and guest.status == "unknown" else guest.status == "stopped",
            )
