"""provd's own protocol for an inventory service, as described in `deploy/inventory-openapi.yaml`.

Each function makes one idempotent request. `inventory_outbox.py` stores pending ones and retries them.
"""

import json
from urllib.parse import quote

from attrs import frozen

from provd.config.inventory import BEARER
from provd.domain.errors import RegistrationFailed
from provd.domain.text.secrets import Secret
from provd.inventory.client import InventoryClient
from provd.inventory.requests import FilledRequest
from provd.system.http.http_client import AsyncClient


@frozen(kw_only=True)
class Registration:
    """The entry of a host in the inventory."""

    hardware_id: str
    """The DMI UUID of the machine, which is untrusted text."""
    hostname: str
    ip: str
    mac: str
    server_type_id: str
    """The server type as the inventory calls it."""


async def register(
    client: AsyncClient, base_url: str, token: Secret | None, registration: Registration, header: str = BEARER
) -> None:
    """Create or replace the entry of this host.

    Raises `RegistrationFailed` unless the inventory confirms it. Safe to cancel and to repeat.
    """
    document = {
        "hostname": registration.hostname,
        "ip": registration.ip,
        "mac": registration.mac,
        "server_type_id": registration.server_type_id,
    }
    body = json.dumps(document).encode("ascii")
    inventory = InventoryClient(client, base_url, token, header)
    response = await inventory.send(FilledRequest("PUT", _path(registration.hardware_id), body))
    if response.status_code not in (200, 201, 204):
        raise inventory.error(response)


async def unregister(
    client: AsyncClient, base_url: str, token: Secret | None, hardware_id: str, header: str = BEARER
) -> None:
    """Delete the entry of a host. A missing one counts as deleted.

    Raises `RegistrationFailed` unless the inventory confirms it. Safe to cancel and to repeat.
    """
    inventory = InventoryClient(client, base_url, token, header)
    response = await inventory.send(FilledRequest("DELETE", _path(hardware_id)))
    if response.status_code not in (200, 202, 204, 404, 410):
        raise inventory.error(response)


def _path(hardware_id: str) -> str:
    """Return the path of an entry, with the ID percent-encoded as one segment (RFC 3986 §3.3).

    Raises `RegistrationFailed` if that is impossible.
    """
    # Encoded dots do not help: "%2E%2E" also means "..".
    if not hardware_id.isprintable() or not hardware_id.strip(". "):
        raise RegistrationFailed(f"{hardware_id[:60]!r} is not a valid hardware id", permanent=True)
    return f"/servers/{quote(hardware_id, safe='')}"
