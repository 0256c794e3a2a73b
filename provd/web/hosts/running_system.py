"""The system that runs on a host: its address, release and guests."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from ipaddress import IPv6Address
from typing import TypedDict

from attrs import evolve, frozen
from quart import Blueprint

from provd.domain.cluster.cluster import Guest
from provd.domain.health import Contact
from provd.domain.hosts import Host, HostId, IPAddress
from provd.domain.lifecycle import SETTLED, State
from provd.domain.provisioning.products import Product
from provd.parts import Parts
from provd.store import images
from provd.store.monitoring import node_readings
from provd.web.http.endpoints import endpoint
from provd.web.json_views import Time, rfc3339

PORTS: Mapping[Product, int] = {Product.PBS: 8007, Product.PMG: 8006, Product.PDM: 8443}
"""The ports of the products' web interfaces. That of Proxmox VE is configured."""


@frozen(kw_only=True)
class RunningSystem:
    """The system that runs on a host, as far as provd knows it."""

    address: IPAddress | None
    port: int
    release: str
    online: bool | None = None
    """Whether provd last saw the node online. None: the cluster does not list it."""
    guests: tuple[Guest, ...] | None = None
    checked_at: datetime | None = None

    @property
    def url(self) -> str:
        """The URL of the system's Proxmox web interface. Empty if its address is unknown."""
        if self.address is None:
            return ""
        name = f"[{self.address}]" if isinstance(self.address, IPv6Address) else self.address
        return f"https://{name}:{self.port}/"


class GuestView(TypedDict):
    vmid: int
    name: str
    label: str
    """The guest as Proxmox VE names it."""
    status: str


class SystemView(TypedDict):
    address: str | None
    url: str | None
    """Of its Proxmox web interface."""
    release: str | None
    """What a node reports. For other hosts, what provd has installed."""
    online: bool | None
    """As in its health. null: the cluster does not list it, or provd cannot tell."""
    guests: Sequence[GuestView] | None
    """null: unknown."""
    checked_at: Time | None


class SystemStatus(TypedDict):
    system: SystemView | None
    """null: provd knows no system on the host."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API route that shows the system that runs on a host."""
    routes = Blueprint("running_system", __name__)

    @routes.get("/api/hosts/<id:host_id>/system")
    @endpoint
    async def show_system(host_id: HostId) -> SystemStatus:
        """Show the release and the guests of a host, from the last check of the cluster."""
        system = running_system(parts, host := parts.app_state.host(host_id))
        if system is not None and _contact(parts, host) in (Contact.UNKNOWN, Contact.UNLISTED):
            system = evolve(system, online=None)
        return {"system": _view(system) if system is not None else None}

    return routes


def running_system(parts: Parts, host: Host) -> RunningSystem | None:
    """Return the address, release and guests of the system on a host, from the latest observations.

    For a ready host that is no node, it has what provd installed. None if provd knows no system, or an
    operation is changing the host's state.
    """
    if host.state not in SETTLED:
        return None
    port = parts.proxmox.access.section.api_port
    last = parts.monitoring.cluster_monitor.last
    survey = last.survey if last is not None else None
    node = survey.cluster.node(host.hostname) if survey is not None and survey.cluster is not None else None
    if survey is not None and node is not None:
        contact = _contact(parts, host)
        is_unclear = contact in (None, Contact.UNKNOWN, Contact.UNLISTED)
        listing = parts.monitoring.node_watch.guests.latest
        # A node that is not online may be listed from before, or by a node whose own list is old.
        guests = [
            guest if contact in (None, Contact.ONLINE) else evolve(guest, status="unknown")
            for guest in (listing.guests if listing else ())
            if guest.node == node.name and not guest.template
        ]
        release = survey.releases.get(node.name)
        return RunningSystem(
            address=node.address or host.ip,
            port=port,
            release=f"{Product.PVE.label} {release}" if release else "",
            online=node.online if is_unclear else contact is Contact.ONLINE,
            guests=tuple(sorted(guests, key=lambda guest: guest.vmid)) if listing else None,
            checked_at=survey.at,
        )
    if host.state is not State.READY:
        return None
    image = parts.store.read_cached(images.installed).get(host.id)
    product = Product(image.product) if image is not None else parts.server_types.product_of(host)
    return RunningSystem(
        address=host.ip,
        port=PORTS.get(product, port),
        release=f"{product.label} {image.release}" if image is not None else "",
    )


def _contact(parts: Parts, host: Host) -> Contact | None:
    """Return the result of the last poll of the node, which is newer than the last survey, or None."""
    reading = parts.store.read_cached(node_readings.everyone).get(host.hostname)
    return reading.contact if reading is not None else None


def _view(system: RunningSystem) -> SystemView:
    guests = [
        GuestView(vmid=guest.vmid, name=guest.name, label=guest.label, status=guest.status)
        for guest in system.guests or ()
    ]
    return {
        "address": str(system.address) if system.address is not None else None,
        "url": system.url or None,
        "release": system.release or None,
        "online": system.online,
        "guests": guests if system.guests is not None else None,
        "checked_at": rfc3339(system.checked_at) if system.checked_at is not None else None,
    }
