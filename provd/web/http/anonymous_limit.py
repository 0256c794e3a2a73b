"""Limits the requests that are sent without signing in, so that no number of them stops provd.

Refused requests do not reach Quart, which takes most of the time of a request.
"""

import logging
import re
from collections.abc import Callable, Coroutine
from typing import Any

from hypercorn.typing import ASGIReceiveCallable, ASGISendCallable, Scope

from provd.system.rate_limit import RateLimit
from provd.web.http.auth import COOKIE, Authenticator
from provd.web.http.server import LOCAL_USER

log = logging.getLogger("provd.web.http.anonymous_limit")

App = Callable[[Scope, ASGIReceiveCallable, ASGISendCallable], Coroutine[Any, Any, None]]

# The number of requests that each address always has, and the time to regain one. An installation needs ten.
OWN_BURST = 30
OWN_SECONDS = 2

# The further requests that all addresses share, and the time to regain one. A whole fleet can start at once,
# also behind one router.
SHARED_BURST = 3_000
SHARED_SECONDS = 1 / 20


class AnonymousLimit:
    """The rate limit for anonymous requests: a budget for each address, and then one that all share."""

    def __init__(self) -> None:
        self._own = RateLimit(OWN_BURST, OWN_SECONDS)
        self._shared = RateLimit(SHARED_BURST, SHARED_SECONDS)
        self._warnings = RateLimit(burst=1, seconds=60)

    def count(self, address: str | None) -> None:
        """Charge an anonymous request to the budget of `address`, or to the shared one if that is used up."""
        if not self._own.allows(address):
            self._shared.allows()

    def _exhausted(self, address: str) -> bool:
        """Whether both the budget of `address` and the shared budget are used up."""
        return self._own.exhausted(address) and self._shared.exhausted()

    def protect(self, app: App, refuse: App, authenticator: Authenticator) -> App:
        """Wrap `app` so that anonymous requests from an address without any budget left go to `refuse`.

        `app` has to count the other anonymous requests.
        """

        async def gate(scope: Scope, receive: ASGIReceiveCallable, send: ASGISendCallable) -> None:
            """Pass a request to `app`, or to `refuse` if it is anonymous and over the rate limit."""
            if scope["type"] == "http" and (client := scope.get("client")):
                address = client[0]
                if self._exhausted(address) and not await is_signed_in(scope, authenticator):
                    if self._warnings.allows():
                        log.warning("too many requests without signing in, for example from %s", address)
                    await refuse(scope, receive, send)
                    return
            await app(scope, receive, send)

        return gate


async def is_signed_in(scope: Any, authenticator: Authenticator) -> bool:
    """Whether an ASGI request comes over the Unix socket, or has a valid token or session cookie.

    Always true if authentication is off.
    """
    if LOCAL_USER in scope.get("extensions", {}):
        return True
    headers = {name: value.decode("latin-1") for name, value in scope["headers"]}
    cookie = re.search(rf"(?:^|; ?){COOKIE}=([^;]+)", headers.get(b"cookie", ""))
    return await authenticator.authenticate(headers.get(b"authorization"), cookie and cookie[1]) is not None
