"""The API for infrastructure guests, such as a gateway or a DNS server. The page Cluster shows them."""

from collections.abc import Mapping, Sequence
from typing import TypedDict

from quart import Blueprint, g

from provd.domain.guests.infrastructure_guests import InfrastructureRole, RoleEvidence
from provd.monitoring.infrastructure_guests import corrections
from provd.monitoring.infrastructure_guests.corrections import CorrectionRequest
from provd.parts import Parts
from provd.store.guests import known_guests
from provd.web.http.endpoints import endpoint
from provd.web.json_views import Time, rfc3339

_REASONS = {
    RoleEvidence.OWNER: "added by you",
    RoleEvidence.MAC: "its MAC address",
    RoleEvidence.ADDRESS: "its IP address",
    RoleEvidence.NAME: "a guess from its name",
}


class ServerGuestView(TypedDict):
    vmid: int
    name: str
    label: str
    """The guest as Proxmox VE names it."""
    role: InfrastructureRole
    address: str
    storage: str
    path: str
    """The mount point of a share that the nodes mount without Proxmox VE."""
    proof: RoleEvidence
    reason: str
    """`proof` for people."""


class CorrectionView(TypedDict):
    vmid: int
    role: InfrastructureRole
    denied: bool
    storage: str
    address: str


class ServerGuestList(TypedDict):
    servers: Sequence[ServerGuestView]
    """With the corrections applied."""
    corrections: Sequence[CorrectionView]
    read_at: Time | None
    """null: provd has not looked yet."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that list the infrastructure guests and let the owner correct their roles."""
    routes = Blueprint("servers", __name__, url_prefix="/api/cluster/servers")

    @routes.get("")
    @endpoint
    async def list_server_guests() -> ServerGuestList:
        """List the guests that are a gateway, DNS server, storage, backup server or QDevice."""
        return infrastructure_guests_view(parts)

    @routes.post("/<id:vmid>")
    @endpoint
    async def correct_server_guest(vmid: int, body: CorrectionRequest) -> ServerGuestList:
        """Say that a guest has a role, or does not have it."""
        last = parts.monitoring.cluster_monitor.last
        await corrections.correct(
            parts.app_state, last.survey if last is not None else None, vmid, body, g.actor
        )
        return infrastructure_guests_view(parts)

    @routes.delete("/<id:vmid>")
    @endpoint
    async def reset_server_guest(vmid: int) -> ServerGuestList:
        """Remove the corrections of a guest."""
        await corrections.reset(parts.app_state, vmid, g.actor)
        return infrastructure_guests_view(parts)

    return routes


def infrastructure_guests_context(parts: Parts) -> Mapping[str, object]:
    """Return the variables for `cluster/infrastructure-guests.html`: infrastructure guests, all guests and
    roles.
    """
    guests = parts.store.read_cached(known_guests.everyone)
    return {
        "servers": infrastructure_guests_view(parts),
        "server_choices": guests,
        "server_roles": list(InfrastructureRole),
    }


def infrastructure_guests_view(parts: Parts) -> ServerGuestList:
    """Return the infrastructure guests with their roles, and the owner's corrections, for the API."""
    record = parts.proxmox.connection.infrastructure_guests
    return {
        "servers": [
            {
                "vmid": guest.vmid,
                "name": guest.name,
                "label": guest.label,
                "role": guest.role,
                "address": guest.address,
                "storage": guest.storage,
                "path": guest.path,
                "proof": guest.proof,
                "reason": _REASONS[guest.proof],
            }
            for guest in record.all
        ],
        "corrections": [
            {
                "vmid": correction.vmid,
                "role": correction.role,
                "denied": correction.is_denied,
                "storage": correction.storage,
                "address": correction.address,
            }
            for correction in record.corrections
        ],
        "read_at": rfc3339(record.read_at) if record.read_at is not None else None,
    }
