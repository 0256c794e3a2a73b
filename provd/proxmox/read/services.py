"""Finds the services that a node uses in its settings, and in those of the cluster."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping

from attrs import evolve

from provd.domain.cluster.cluster import Guest, Storage
from provd.domain.guests.infrastructure_guests import Candidate, Role, Servers, Service
from provd.proxmox.read.guest_config import GuestConfig, is_true
from provd.system import own_machine

FILE_SERVER = re.compile(r"//(?P<smb>[^/]+)/(?P<share>[^/]+).*|(?P<nfs>[^/]+):(?P<export>/.*)")
"""The source of a mount."""
_SECRET = re.compile(r".*://.*|^[^/]*@|(?<=^//)[^/]*@")
"""The user in the source of a mount, or a whole URL. Both can include a password."""

_SETTINGS = {
    Role.GATEWAY: re.compile(r"(?m)^[ \t]*(?:gateway|default via)[ \t]+([0-9a-fA-F.:]+)(?!\w)"),
    Role.NAME_SERVER: re.compile(r"(?m)^nameserver[ \t]+([0-9a-fA-F.:]+)(?!\w)"),
    Role.QDEVICE: re.compile(r"(?m)^[ \t]*host:[ \t]*(\S+)"),
}


def of_storage(storage: Storage, every: Mapping[str, Storage]) -> Service:
    """It has no host unless it is on a server, or on top of such a storage."""
    role = Role.BACKUP_SERVER if storage.kind == "pbs" else Role.STORAGE
    return Service(role=role, host=every.get(storage.base, storage).server, storage=storage.id)


def of_storages(storages: Collection[Storage]) -> list[Service]:
    every = {one.id: one for one in storages}
    return [found for one in storages if not one.disabled and (found := of_storage(one, every)).host]


def of_node(
    node: str, settings: str, mounts: Iterable[tuple[str, str]] = (), storages: Collection[Storage] = ()
) -> list[Service]:
    """`settings` has lines of interfaces, resolv.conf and corosync.conf. A mount is a source and a target."""
    own = [one for one in storages if one.is_on(node)]
    found = [
        Service(role=role, host=one) for role, line in _SETTINGS.items() for one in line.findall(settings)
    ]
    found += [*of_storages(own), *_of_mounts(mounts, own)]
    return [evolve(one, node=node.lower()) for one in dict.fromkeys(found)]


def of_provd() -> list[Service]:
    routers = own_machine.gateway_macs().items()
    found = [Service(role=Role.GATEWAY, host=address, macs=frozenset({mac})) for address, mac in routers]
    return found + of_node("", own_machine.resolver_settings())


def server_of(source: str) -> str:
    """For the source of a mount. Empty: it is no share."""
    remote = FILE_SERVER.fullmatch(source)
    return (remote["nfs"] or remote["smb"]).rpartition("@")[2].strip("[]") if remote else ""


def _of_mounts(mounts: Iterable[tuple[str, str]], storages: Collection[Storage]) -> Iterator[Service]:
    managed = {one.path or f"/mnt/pve/{one.id}" for one in storages if one.server}
    shares = [
        Service(role=Role.STORAGE, host=host, path=target.rstrip("/"), source=_SECRET.sub("", source))
        for source, target in mounts
        if (host := server_of(source)) and target.rstrip("/") not in managed
    ]
    yield from shares
    for storage in (one for one in storages if one.kind == "dir" and not one.disabled):
        if above := [one for one in shares if one.has_path(storage.path)]:
            yield evolve(max(above, key=lambda one: one.path), storage=storage.id)


def candidates(
    guests: Iterable[Guest], configs: Mapping[int, GuestConfig], known: Servers
) -> Iterator[Candidate]:
    """The cluster has neither the name nor the status of a guest on an offline node."""
    for guest in guests:
        config, old = configs.get(guest.vmid), known.candidates.get(guest.vmid)
        settings = config.settings if config is not None else {}
        if not guest.template and not is_true(settings.get("template")):
            yield Candidate(
                vmid=guest.vmid,
                name=guest.name or settings.get("name") or settings.get("hostname", ""),
                configured=config.addresses if config is not None else frozenset(),
                is_off=old.is_off if old and guest.status == "unknown" else guest.status == "stopped",
            )
