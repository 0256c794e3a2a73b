"""Uses the API of a node as Proxmox's pages do: through pveproxy, with root's password.

`pvesh` would prove less. It needs no login, and reaches another node by SSH instead of its certificate.
"""

from typing import Any
from urllib.parse import quote

import httpx
import trio
from attrs import frozen

from deploy.lab.vm_lab.iso.errors import Failed

REQUEST_SECONDS = 120.0
FORWARDING_FAILED = (595, 596)
FORWARDING_SECONDS = 150.0
"""pveproxy reads the new certificate of another node at most once a minute (pve-manager, CertCache.pm)."""
RETRY_SECONDS = 10.0


@frozen
class ProxmoxApi:
    """Each method raises `Failed`."""

    node: str
    url: str

    async def log_in(self, password: str) -> str:
        """Return a ticket of root@pam."""
        response = await self._send("POST", "/access/ticket", {"username": "root@pam", "password": password})
        return self._field(response, "ticket", f"The login to the API of {self.node}")

    async def version_of(self, other: str, ticket: str) -> str:
        """Return the version that the node `other` reports, to which this one forwards the request."""
        deadline = trio.current_time() + FORWARDING_SECONDS
        while True:
            response = await self._send("GET", f"/nodes/{other}/version", ticket=ticket)
            if response.status_code not in FORWARDING_FAILED or trio.current_time() >= deadline:
                return self._field(response, "version", f"A request through {self.node} for {other}")
            await trio.sleep(RETRY_SECONDS)

    async def _send(
        self, method: str, path: str, form: dict[str, str] | None = None, ticket: str = ""
    ) -> httpx.Response:
        headers = {"Cookie": f"PVEAuthCookie={quote(ticket, safe='')}"} if ticket else {}
        try:
            # The LAN is closed, and each installation has a new certificate.
            async with httpx.AsyncClient(verify=False, trust_env=False, timeout=REQUEST_SECONDS) as client:
                return await client.request(method, f"{self.url}/api2/json{path}", data=form, headers=headers)
        except httpx.HTTPError as error:
            cause = str(error) or type(error).__name__
            raise Failed(f"The API of {self.node} does not answer: {cause}") from error

    def _field(self, response: httpx.Response, name: str, what: str) -> str:
        if response.status_code != httpx.codes.OK:
            raise Failed(f"{what} has failed: {response.status_code} {response.reason_phrase}")
        try:
            value: Any = response.json()["data"][name]
        except ValueError, LookupError, TypeError:
            value = None
        if not value:
            raise Failed(f"{what} has returned no {name}")
        return str(value)
