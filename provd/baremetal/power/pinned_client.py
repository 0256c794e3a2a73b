"""HTTPS connections to BMCs. Most have self-signed certificates, so provd pins the first one that it sees."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any
from urllib.parse import urlsplit

from provd.domain.baremetal.power import PowerFailed, ReplyLost
from provd.store.baremetal import power
from provd.store.database import Store, now
from provd.system.http.http_client import (
    NOT_SENT,
    AsyncClient,
    DigestAuth,
    HTTPError,
    InvalidURL,
    Response,
    describe_failure,
    find_mismatch,
    find_untrusted,
    open_client,
)


def origin_of(url: str) -> str:
    """Return scheme, host and port of a URL, such as `https://bmc.example:8443`."""
    return "{0.scheme}://{0.netloc}".format(urlsplit(url))


@asynccontextmanager
async def open_pinned(store: Store, url: str) -> AsyncIterator[AsyncClient]:
    """Yield an HTTP client for the server of `url` only, which pins an untrusted certificate on first use.

    Its errors become `PowerFailed`.
    """
    origin = origin_of(url)
    fingerprint = None
    try:
        if origin.startswith("https:"):
            fingerprint = store.read(lambda db: power.fingerprint(db, origin)) or await _pin(store, origin)
        async with open_client(fingerprint=fingerprint, legacy_tls=True) as client:
            yield client
    except (HTTPError, InvalidURL) as exc:
        changed = find_mismatch(exc) is not None
        advice = ". If you changed it, run `provd host trust-bmc` for this host" if changed else ""
        kind = PowerFailed if isinstance(exc, (*NOT_SENT, InvalidURL)) else ReplyLost
        raise kind(f"{origin} does not answer: {describe_failure(exc)}{advice}") from exc


async def request_with_digest(
    client: AsyncClient, method: str, url: str, login: DigestAuth, **more: Any
) -> Response:
    """Send an HTTP request with Digest authentication. Raises `PowerFailed` for an unsupported challenge.

    `login` keeps the challenge for the next request.
    """
    try:
        return await client.request(method, url, auth=login, **more)
    except (KeyError, ValueError, NotImplementedError) as exc:  # httpx raises these for odd challenges
        raise PowerFailed(f"{origin_of(url)} asks for an unsupported kind of Digest authentication") from exc


async def _pin(store: Store, origin: str) -> str | None:
    """Save and return the fingerprint of the server's certificate, or return None if the system trusts it.

    A trusted certificate may change, so it is not pinned.
    """
    fingerprint = await find_untrusted(origin, legacy_tls=True)
    if fingerprint is not None:
        seen = fingerprint
        await store.write(lambda db: power.pin(db, origin, seen, now()))
    return fingerprint
