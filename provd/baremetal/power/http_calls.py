"""The power driver that calls the HTTP APIs of smart plugs and home automation servers."""

from attrs import frozen

from provd.baremetal.power.pinned_client import open_pinned, request_with_digest
from provd.baremetal.power.steps import StepDriver
from provd.domain.baremetal.power import HttpCalls, PowerFailed, PowerState
from provd.domain.text.secrets import Secret
from provd.store.database import Store
from provd.system.http.http_client import Response


@frozen(kw_only=True)
class HttpDriver(StepDriver):
    settings: HttpCalls
    password: Secret
    store: Store

    async def state(self) -> PowerState:
        """Request the configured `state` URL, and derive the power state from the texts `is_on` and `is_off`.

        Unknown if `state` or `is_on` is not configured, or if both texts are configured and neither occurs.
        """
        if self.settings.state is None or self.settings.is_on is None:
            return PowerState.UNKNOWN
        response = await self._request("GET", self.settings.state)
        if self.settings.is_on in response.text:
            return PowerState.ON
        if self.settings.is_off is None or self.settings.is_off in response.text:
            return PowerState.OFF
        return PowerState.UNKNOWN

    async def run(self, step: str) -> None:
        """Request the URL `step` with the configured method and body. Raises `PowerFailed`."""
        await self._request(self.settings.method, step, self.settings.body)

    async def _request(self, method: str, url: str, body: str | None = None) -> Response:
        """Send an HTTP request with Basic, Digest or bearer authentication. Raises `PowerFailed`.

        The response body is not part of messages: anything can be behind this URL.
        """
        headers = {}
        auth = None
        if self.settings.username is not None:
            auth = (self.settings.username, self.password.reveal())
        elif self.password:
            headers["Authorization"] = f"Bearer {self.password.reveal()}"
        if body is not None:
            headers["Content-Type"] = "application/json"
        async with open_pinned(self.store, url) as client:
            response = await client.request(method, url, content=body, headers=headers, auth=auth)
            if auth is not None and _asks_for_digest(response):
                response = await request_with_digest(client, method, url, auth, content=body, headers=headers)
        if not response.is_success:
            status = f"{response.status_code} {response.reason_phrase}"
            raise PowerFailed(f"{self.settings.name} answered {status}")
        return response


def _asks_for_digest(response: Response) -> bool:
    """Whether the response is a 401 that offers Digest authentication."""
    challenges = response.headers.get_list("WWW-Authenticate")
    return response.status_code == 401 and any(value.lower().startswith("digest ") for value in challenges)
