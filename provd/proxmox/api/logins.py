"""Connections and logins to cluster members, which are used again for a while.

One rebuild needs the cluster about twenty times.
"""

from typing import Self

import trio
from attrs import define, field, frozen

from provd.domain.text.secrets import Secret
from provd.proxmox.api.client import ApiClient
from provd.proxmox.credentials.api_token import ApiToken
from provd.system.http_client import AsyncClient, open_client

KEPT_SECONDS = 60.0
"""A ticket is valid for two hours, but root's password can change."""

TOKEN_KEPT_SECONDS = 3600.0
"""A member checks the token in each request."""

CLOSE_SECONDS = 1.0


@frozen(eq=False)
class Login:
    place: tuple[str, int, str]
    """Address, port and fingerprint."""
    secret: Secret | ApiToken
    member: ApiClient
    until: float


@define(eq=False)
class Logins:
    """For `async with`, which closes all connections at the end."""

    stand_ins: dict[str, Secret] = field(factory=dict, init=False)
    """By the name of a token that could not be renewed: a ticket of its user."""
    _clients: dict[str, AsyncClient] = field(factory=dict, init=False)
    """By the fingerprint of the member's certificate."""
    _kept: list[Login] = field(factory=list, init=False)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        with trio.move_on_after(CLOSE_SECONDS, shield=True):
            for client in self._clients.values():
                await client.aclose()

    def last(self, address: str, port: int, fingerprint: str, secret: Secret | ApiToken) -> ApiClient | None:
        """The member with this certificate, if it has recently accepted the password or token."""
        self._kept = [one for one in self._kept if trio.current_time() < one.until]
        place = (address, port, fingerprint)
        return next((one.member for one in self._kept if (one.place, one.secret) == (place, secret)), None)

    def forget(self, member: ApiClient) -> None:
        self._kept = [one for one in self._kept if one.member is not member]

    async def log_in(self, address: str, port: int, fingerprint: str, secret: Secret | ApiToken) -> ApiClient:
        """Log in to the member with this certificate, as root@pam or with a token.

        Raises `ClusterFailed` if it is unreachable, presents another certificate, or rejects the login.
        """
        if fingerprint not in self._clients:
            self._clients[fingerprint] = open_client(fingerprint=fingerprint)
        member = ApiClient.at(address, port, self._clients[fingerprint])
        seconds = KEPT_SECONDS
        if isinstance(secret, ApiToken):
            ticket = self.stand_ins.get(secret.name)
            if ticket is None or not await member.use_stand_in(secret, ticket):
                await member.use_token(secret)
                seconds = TOKEN_KEPT_SECONDS
        else:
            await member.log_in(secret)
        self._kept.append(Login((address, port, fingerprint), secret, member, trio.current_time() + seconds))
        return member
