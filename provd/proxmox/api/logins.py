"""Connections and logins to cluster nodes, which are used again for a while.

One rebuild needs the cluster about twenty times.
"""

from typing import Self

import trio
from attrs import define, field, frozen

from provd.domain.text.secrets import Secret
from provd.proxmox.api.client import ApiClient
from provd.proxmox.credentials.api_token import ApiToken
from provd.system.http.http_client import AsyncClient, open_client

KEPT_SECONDS = 60.0
"""How long a login with a password is reused.

A ticket is valid for two hours, but root's password can change.
"""

TOKEN_KEPT_SECONDS = 3600.0
"""How long a login with a token is reused. A node checks the token in each request."""

CLOSE_SECONDS = 1.0


@frozen(eq=False)
class ApiLogin:
    """A logged-in API client, which can be reused until the Trio time `until`."""

    place: tuple[str, int, str]
    """Address, port and fingerprint."""
    secret: Secret | ApiToken
    api: ApiClient
    until: float


@define(eq=False)
class ApiLogins:
    """A cache of API logins. Use it with `async with`, which closes all connections at the end."""

    stand_ins: dict[str, Secret] = field(factory=dict, init=False)
    """For each token that could not be renewed, by its name: a ticket of its user to use instead."""
    _clients: dict[str, AsyncClient] = field(factory=dict, init=False)
    """The HTTP clients, by the fingerprint of the node's certificate."""
    _kept: list[ApiLogin] = field(factory=list, init=False)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        with trio.move_on_after(CLOSE_SECONDS, shield=True):
            for client in self._clients.values():
                await client.aclose()

    def last(self, address: str, port: int, fingerprint: str, secret: Secret | ApiToken) -> ApiClient | None:
        """Return the client that has recently logged in to this node with this password or token, or None."""
        self._kept = [login for login in self._kept if trio.current_time() < login.until]
        place = (address, port, fingerprint)
        return next(
            (login.api for login in self._kept if (login.place, login.secret) == (place, secret)), None
        )

    def forget(self, api: ApiClient) -> None:
        """Drop this client's login from the cache, so that the next user logs in again."""
        self._kept = [login for login in self._kept if login.api is not api]

    async def log_in(self, address: str, port: int, fingerprint: str, secret: Secret | ApiToken) -> ApiClient:
        """Log in to the node with this certificate, as root@pam or with a token.

        Raises `ClusterFailed` if it is unreachable, presents another certificate, or rejects the login.
        """
        if fingerprint not in self._clients:
            self._clients[fingerprint] = open_client(fingerprint=fingerprint)
        api = ApiClient.at(address, port, self._clients[fingerprint])
        seconds = KEPT_SECONDS
        if isinstance(secret, ApiToken):
            ticket = self.stand_ins.get(secret.name)
            if ticket is None or not await api.use_fallback_ticket(secret, ticket):
                await api.use_token(secret)
                seconds = TOKEN_KEPT_SECONDS
        else:
            await api.log_in(secret)
        self._kept.append(ApiLogin((address, port, fingerprint), secret, api, trio.current_time() + seconds))
        return api
