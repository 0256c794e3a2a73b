"""Compresses pages and longer documents with gzip. Static files have their own compressed form.

The BREACH attack finds secrets in compressed responses that also contain text chosen by the attacker. The
responses compressed here contain no secrets (tests check this), forms have no tokens, and other websites
cannot cause requests with a cookie in the background (SameSite=Lax). The sign-in page does contain a secret
token, but responses without a session are never compressed.
"""

import gzip

from quart import Quart, Response, g, request
from quart.wrappers.response import DataBody

from provd.web.http.request_security import Plane, RouteClass

TYPES = frozenset({"text/html", "application/json"})
SMALLEST = 1024
"""Minimum size in bytes. Smaller responses fit into one packet anyway."""
LEVEL = 6
"""The gzip level. It is low, because DHCP shares the event loop.

A page of 100 hosts shrinks from 200 to 10 kB in 1 ms, and takes 25 ms to render.
"""


def install(app: Quart) -> None:
    """Make `app` compress larger HTML and JSON responses to signed-in users, unless they can have secrets."""

    @app.after_request
    async def compress(response: Response) -> Response:
        """Gzip an HTML or JSON response to a signed-in user if it is large and the client accepts that."""
        route: RouteClass | None = g.get("route")
        if route is None or route.plane is not Plane.OPERATOR or response.mimetype not in TYPES:
            return response
        # Not for secrets, streams and files.
        if route.secrets or not isinstance(response.response, DataBody) or response.content_encoding:
            return response
        response.vary.add("Accept-Encoding")
        if response.status_code != 200 or request.accept_encodings.quality("gzip") <= 0:
            return response
        body = await response.get_data(as_text=False)
        if len(body) > SMALLEST:
            response.set_data(gzip.compress(body, LEVEL, mtime=0))
            response.content_encoding = "gzip"
        return response
