"""The HTTP client of the inventory service, as described in `deploy/inventory-openapi.yaml`.

Each function makes one idempotent request. `inventory_outbox.py` stores pending ones and retries them.
"""

import json
import re
from collections.abc import Mapping
from urllib.parse import quote

from attrs import field, frozen

from provd.config.provisioning import Config, read_credential
from provd.domain.errors import InventoryFailed
from provd.domain.hosts import Host
from provd.domain.text.secrets import Secret, without
from provd.proxmox.credentials.files import credentials_dir
from provd.system.http.http_client import (
    AsyncClient,
    HTTPError,
    InvalidURL,
    Response,
    describe_failure,
    open_client,
)

RETRIED = frozenset({408, 429})
"""Client errors that a retry can solve (RFC 9110 §15.5.9, RFC 6585 §4)."""
LONGEST_REPLY = 600
"""The characters of a refusal that provd shows: enough for a list of invalid fields."""


def hardware_id_of(host: Host) -> str:
    """Return the ID of the host's machine in the inventory: its hardware ID, or else `mac-` and its MAC."""
    return host.hardware_id or f"mac-{host.mac}"


class RegistrationFailed(InventoryFailed):
    """A request to the inventory has failed. If `permanent` is true, repeating it does not help."""

    def __init__(self, message: str, *, permanent: bool) -> None:
        super().__init__(message)
        self.permanent = permanent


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
    client: AsyncClient, base_url: str, token: Secret | None, registration: Registration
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
    response = await send(client, "PUT", base_url, token, registration.hardware_id, body)
    if response.status_code not in (200, 201, 204):
        raise response_error(response, base_url, token)


async def unregister(client: AsyncClient, base_url: str, token: Secret | None, hardware_id: str) -> None:
    """Delete the entry of a host. A missing one counts as deleted.

    Raises `RegistrationFailed` unless the inventory confirms it. Safe to cancel and to repeat.
    """
    response = await send(client, "DELETE", base_url, token, hardware_id)
    if response.status_code not in (200, 202, 204, 404, 410):
        raise response_error(response, base_url, token)


async def send(
    client: AsyncClient,
    method: str,
    base_url: str,
    token: Secret | None,
    hardware_id: str,
    body: bytes | None = None,
) -> Response:
    """Send one request for the inventory entry `hardware_id`.

    Raises `RegistrationFailed` without a response.
    """
    url = f"{base_url.rstrip('/')}/servers/{path_segment(hardware_id)}"
    headers = authorization(token) | ({b"Content-Type": b"application/json"} if body is not None else {})
    try:
        return await client.request(method, url, content=body, headers=headers)
    except InvalidURL as exc:
        raise RegistrationFailed(f"the inventory URL {base_url} is not valid: {exc}", permanent=True) from exc
    except HTTPError as exc:
        # The library quotes invalid HTTP responses, which can contain the request.
        reason = without(token, describe_failure(exc))
        raise RegistrationFailed(
            f"the inventory at {base_url} cannot be reached: {reason}", permanent=False
        ) from exc


def response_error(response: Response, base_url: str, token: Secret | None) -> RegistrationFailed:
    """Build the error for a response that is no success. Client errors are permanent, except `RETRIED`."""
    request = response.request
    sent = f"{request.method} {request.url.raw_path.decode()} {request.content.decode()}".strip()
    return RegistrationFailed(
        f"the inventory at {base_url} answered {summary(response, token)}. "
        f"The request, {'with' if token else 'without'} a token, was: {without(token, sent)}",
        permanent=response.is_client_error and response.status_code not in RETRIED,
    )


def path_segment(hardware_id: str) -> str:
    """Percent-encode the ID as one path segment (RFC 3986 §3.3).

    Raises `RegistrationFailed` if that is impossible.
    """
    # Encoded dots do not help: "%2E%2E" also means "..".
    if not hardware_id.isprintable() or not hardware_id.strip(". "):
        raise RegistrationFailed(f"{hardware_id[:60]!r} is not a valid hardware id", permanent=True)
    return quote(hardware_id, safe="")


def authorization(token: Secret | None) -> dict[bytes, bytes]:
    """Return the bearer header for the token, or no header without one.

    Raises `RegistrationFailed` if the token has characters that a header cannot carry.
    """
    if not token:
        return {}
    # The HTTP library would show the token in its error.
    if re.fullmatch(r"[!-~]+", token.reveal()) is None:
        raise RegistrationFailed(
            "the inventory token has a space, a line break or a non-ASCII character", permanent=True
        )
    return {b"Authorization": b"Bearer " + token.reveal().encode("ascii")}


def summary(response: Response, token: Secret | None) -> str:
    """Return the status and the start of the response, on one line and without the token."""
    text = response.text
    if response.has_redirect_location:
        text = f"(not followed) {response.headers['Location']}"
    line = without(token, f"{response.status_code} {response.reason_phrase} {text}")[: 4 * LONGEST_REPLY]
    return " ".join("".join(c if c.isprintable() else " " for c in line).split())[:LONGEST_REPLY]


@frozen(eq=False)
class InventoryRemoval:
    """Removes hosts from the inventory service of the configuration."""

    config: Config
    environ: Mapping[str, str] = field(repr=False)

    async def remove(self, host: Host) -> str:
        """Delete the host's entry from the inventory, if one is configured, and return a message for the log.

        Raises `InventoryFailed`.
        """
        section = self.config.infrastructure
        if not section.base_url:
            return "no inventory is configured"
        file = self.config.credentials.infrastructure_token_file
        token = read_credential(file, "infrastructure-token", credentials_dir(self.environ))
        async with open_client() as client:
            await unregister(client, section.base_url, token, hardware_id_of(host))
        return f"removed {host.hostname} from the inventory"
