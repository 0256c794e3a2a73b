"""The power driver that calls the HTTP APIs of smart plugs and home automation servers."""

from collections.abc import Awaitable, Callable
from functools import partial
from http import HTTPStatus

import trio
from attrs import define, field

from provd.baremetal.power.pinned_client import open_pinned, origin_of, request_with_digest
from provd.baremetal.power.steps import StepDriver
from provd.domain.baremetal.power import HttpCalls, PowerFailed, PowerState, ReplyLost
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
    _knows_login: bool = field(init=False, default=False)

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
            await self._ask_for_login(client, url)
            response = await _while_busy(partial(self._send, client, method, url, body))
        if not response.is_success:
            kind = ReplyLost if response.is_server_error else PowerFailed
            raise kind(self._answered(response))
        return response

    def _answered(self, response: Response) -> str:
        return f"{self.settings.name} answered {response.status_code} {response.reason_phrase}"

    async def _ask_for_login(self, client: AsyncClient, url: str) -> None:
        """Find out whether the device wants Digest authentication, because Basic reveals the password.

        Only `state` is asked without a login. An order must not be, because it must not be sent twice.
        """
        state = self.settings.state
        if self._knows_login or self.settings.username is None or state is None:
            return
        if origin_of(state) == origin_of(url):
            digest = DigestAuth(self.settings.username, self.password.reveal())
            response = await _while_busy(partial(request_with_digest, client, "GET", state, digest))
            if response.is_server_error or response.status_code == HTTPStatus.TOO_MANY_REQUESTS:
                raise PowerFailed(self._answered(response))
            self._digest = digest if "Authorization" in response.request.headers else None
            self._knows_login = True

    async def _send(self, client: AsyncClient, method: str, url: str, body: str | None) -> Response:
        """Send the request with the configured login."""
        headers = {"Content-Type": "application/json"} if body is not None else {}
        if self.settings.username is None:
            if self.password:
                headers["Authorization"] = f"Bearer {self.password.reveal()}"
            return await client.request(method, url, content=body, headers=headers)
        login = (self.settings.username, self.password.reveal())
        if self._digest is None:
            response = await client.request(method, url, content=body, headers=headers, auth=login)
            if not _asks_for_digest(response):
                return response
            self._digest = DigestAuth(*login)
        return await request_with_digest(client, method, url, self._digest, content=body, headers=headers)


async def _while_busy(send: Callable[[], Awaitable[Response]]) -> Response:
    """Send a request, and repeat it a few times after the status 429."""
    response = await send()
    for pause in BUSY_PAUSES:
        if response.status_code == HTTPStatus.TOO_MANY_REQUESTS:
            await trio.sleep(pause)
            response = await send()
    return response


def _asks_for_digest(response: Response) -> bool:
    """Whether the response is a 401 that offers Digest authentication."""
    challenges = response.headers.get_list("WWW-Authenticate")
    return response.status_code == 401 and any(value.lower().startswith("digest ") for value in challenges)
