"""The power driver that calls the HTTP APIs of smart plugs and home automation servers."""

from http import HTTPStatus

import trio
from attrs import define, field

from provd.baremetal.power.pinned_client import open_pinned, request_with_digest
from provd.baremetal.power.steps import StepDriver
from provd.domain.baremetal.power import HttpCalls, PowerFailed, PowerState
from provd.domain.text.secrets import Secret
from provd.store.database import Store
from provd.system.http.http_client import AsyncClient, DigestAuth, Response

BUSY_PAUSES = (2.5, 2.5, 5.0)
"""The seconds between attempts after the status 429. A Shelly answers that for two seconds."""


@define(kw_only=True, eq=False)
class HttpDriver(StepDriver):
    settings: HttpCalls
    password: Secret
    store: Store
    _digest: DigestAuth | None = field(init=False, default=None)
    """It keeps the nonce for the next request, because a plug has only a few."""
    _uses_basic: bool = field(init=False, default=False)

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
        async with open_pinned(self.store, url) as client:
            response = await self._send(client, method, url, body)
            for pause in BUSY_PAUSES:
                if response.status_code == HTTPStatus.TOO_MANY_REQUESTS:
                    await trio.sleep(pause)
                    response = await self._send(client, method, url, body)
        if not response.is_success:
            status = f"{response.status_code} {response.reason_phrase}"
            raise PowerFailed(f"{self.settings.name} answered {status}")
        return response

    async def _send(self, client: AsyncClient, method: str, url: str, body: str | None) -> Response:
        """Send the request once with the configured login.

        Basic authentication reveals the password, so it follows a request that shows no wish for Digest.
        """
        headers = {"Content-Type": "application/json"} if body is not None else {}
        if self.settings.username is None:
            if self.password:
                headers["Authorization"] = f"Bearer {self.password.reveal()}"
            return await client.request(method, url, content=body, headers=headers)
        login = (self.settings.username, self.password.reveal())
        if not self._uses_basic:
            self._digest = self._digest or DigestAuth(*login)
            response = await request_with_digest(
                client, method, url, self._digest, content=body, headers=headers
            )
            if "Authorization" in response.request.headers or not self._lacks_login(response, url):
                return response
            self._uses_basic = True
        return await client.request(method, url, content=body, headers=headers, auth=login)

    def _lacks_login(self, response: Response, url: str) -> bool:
        """Whether a request without a login has to be repeated with one.

        An order that was carried out must not be. But a web page can be a form for the login.
        """
        if response.is_success:
            return url == self.settings.state or "html" in response.headers.get("Content-Type", "")
        return response.status_code != HTTPStatus.TOO_MANY_REQUESTS
