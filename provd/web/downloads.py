"""Sends saved files as a download, piece by piece."""

import re
from collections.abc import AsyncIterator
from urllib.parse import quote

from quart import Response, request
from quart.wrappers.response import ResponseBody


class _Body(ResponseBody):
    """A response body that streams the chunks of an async iterator."""

    def __init__(self, pieces: AsyncIterator[bytes]) -> None:
        self._pieces = pieces

    async def __aenter__(self) -> _Body:
        return self

    async def __aexit__(self, *_: object) -> None:
        """Do nothing. Quart requires this method."""

    def __aiter__(self) -> AsyncIterator[bytes]:
        return self._pieces


def streamed(pieces: AsyncIterator[bytes], content_type: str, name: str) -> Response:
    """Return a response that streams `pieces` as a file download called `name`, without a time limit."""
    # Quart also calls the handler for HEAD.
    response = Response(_Body(pieces) if request.method == "GET" else b"", content_type=content_type)
    plain = re.sub(r"[^A-Za-z0-9._+ -]", "_", name)
    exact = f"; filename*=UTF-8''{quote(name, safe='', errors='replace')}" if plain != name else ""
    response.headers["Content-Disposition"] = f'attachment; filename="{plain}"{exact}'
    response.timeout = None
    return response
