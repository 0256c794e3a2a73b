"""The storages on which a forecast counts, although their server may be a guest that stops."""

from collections.abc import Collection, Iterator, Mapping

from provd.domain.cluster.cluster import Storage
from provd.domain.guests.infrastructure_guests import NAME_THE_SERVER, NETWORK, Service
from provd.domain.recovery.forecast.result import Effect, GuestForecast, Severity
from provd.proxmox.read.node.services import of_storage
from provd.recovery.forecast.side_effects.downtime import Downtime


def of_hidden_servers(downtime: Downtime, guests: Collection[GuestForecast]) -> Iterator[Effect]:
    """Yield a warning for each storage server behind a router that might be a guest which stops.

    Behind a router, the node does not see which NIC answers.
    """
    servers = downtime.infrastructure_guests
    for service in servers.services:
        if service.node != downtime.node.lower() or not service.via or (role := service.role) is None:
            continue
        clients = tuple(guest.vmid for guest in guests if _uses(guest, service))
        if not clients or not downtime.may_hide(service):
            continue
        suspects = servers.without_address(role) & downtime.off
        if suspects := suspects - {server.vmid for server in servers.all if server.role in NETWORK}:
            address = min(service.addresses, default=service.host)
            yield Effect(
                name="hidden server",
                severity=Severity.UNKNOWN,
                message=f"provd counts on the {role.noun} {service.host}, but that may stop with "
                f"{downtime.node}: it knows no IP address of {downtime.names(suspects)}.",
                advice=f"If one of them is that server, run `provd cluster servers add VMID {role} "
                f"--address {address}`. Otherwise run `provd cluster servers deny VMID {role}` for each.",
                href="/cluster#servers",
                guests=clients,
            )


def of_unknown_types(
    downtime: Downtime, guests: Collection[GuestForecast], storages: Mapping[str, Storage]
) -> Iterator[Effect]:
    """Yield a warning for each storage of an unknown type that a guest which stops might serve."""
    servers = downtime.infrastructure_guests
    for storage in storages.values():
        below = storages.get(storage.base, storage)
        service = of_storage(storage, storages)
        if not below.hides_server or servers.guests_at(service):
            continue
        clients = tuple(guest.vmid for guest in guests if _uses(guest, service))
        suspects = servers.may_serve(storage.id, (downtime.off & servers.candidates.keys()) - {*clients})
        if clients and suspects:
            yield Effect(
                name="hidden server",
                severity=Severity.UNKNOWN,
                message=f"provd counts on the storage {storage.id}, but does not know its type "
                f"{below.kind}. It may stop with {downtime.names(suspects)}.",
                advice=NAME_THE_SERVER.format(storage=storage.id),
                href="/cluster#servers",
                guests=clients,
            )


def _uses(guest: GuestForecast, service: Service) -> bool:
    """Whether the guest's backup or one of its volumes is on the storage or path of this service."""
    places = filter(None, (guest.backup, *(volume.name for volume in guest.volumes)))
    return any(place.partition(":")[0] == service.storage or service.has_path(place) for place in places)
