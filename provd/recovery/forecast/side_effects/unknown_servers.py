"""The storages on which a forecast counts, although their server may be a guest that stops."""

from collections.abc import Collection, Iterator

from provd.domain.guests.infrastructure_guests import NETWORK, Service
from provd.domain.recovery.forecast.result import Effect, GuestForecast, Severity
from provd.recovery.forecast.side_effects.downtime import Downtime


def of_hidden_servers(downtime: Downtime, guests: Collection[GuestForecast]) -> Iterator[Effect]:
    """Behind a router, the node does not see which card answers."""
    servers = downtime.servers
    for service in servers.services:
        if service.node != downtime.node.lower() or not service.via or (role := service.role) is None:
            continue
        clients = tuple(one.vmid for one in guests if _uses(one, service))
        if not clients or not downtime.may_hide(service):
            continue
        suspects = servers.without_address(role) & downtime.off
        if suspects := suspects - {one.vmid for one in servers.all if one.role in NETWORK}:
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
    places = filter(None, (guest.backup, *(one.name for one in guest.volumes)))
    return any(one.partition(":")[0] == service.storage or service.has_path(one) for one in places)
