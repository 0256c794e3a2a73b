"""The storages on which a forecast counts, although their server may be a guest that stops."""

from collections.abc import Collection, Iterator

from provd.domain.guests.infrastructure_guests import NETWORK, Service
from provd.domain.recovery.forecast.result import Effect, GuestForecast, Severity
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


def _uses(guest: GuestForecast, service: Service) -> bool:
    """Whether the guest's backup or one of its volumes is on the storage or path of this service."""
    places = filter(None, (guest.backup, *(volume.name for volume in guest.volumes)))
    return any(place.partition(":")[0] == service.storage or service.has_path(place) for place in places)
