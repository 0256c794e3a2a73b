"""Finds out whether HTTPS reaches provd itself at `server.public_url`.

The configuration does not tell: a DNS name can be that of provd's machine or of a reverse proxy, and another
port can be forwarded or belong to a proxy.
"""

import ssl
from urllib.parse import urlsplit

import trio

from provd.admin.doctor.addresses import HEALTH, is_loopback_url
from provd.config.provisioning import Config
from provd.system.http.http_client import HTTPError, InvalidURL, causes, open_client

SECONDS = 3.0
"""The start of provd waits for the first result."""


async def update_direct_https(config: Config) -> None:
    """Set `config.direct_https_url` by the certificate at the public URL. It stays if nothing responds."""
    public = urlsplit(config.server.public_url)
    if not config.certificate_fingerprint or public.scheme != "http":
        return
    if is_loopback_url(config.server.public_url):
        return
    url = f"https://{public.netloc}" if public.port else f"https://{public.netloc}:80"
    with trio.move_on_after(SECONDS):
        try:
            async with open_client(fingerprint=config.certificate_fingerprint) as client:
                await client.head(url + HEALTH)
        except (HTTPError, InvalidURL) as exc:
            # Another certificate, or a server without TLS.
            if any(isinstance(cause, ssl.SSLError) for cause in causes(exc)):
                config.direct_https_url = ""
        else:
            config.direct_https_url = url
