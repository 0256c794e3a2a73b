"""Where the installer sends its requests. Firmware always uses `server.public_url`."""

from urllib.parse import urlsplit

from attrs import frozen

from provd.config.provisioning import Config
from provd.system.own_machine import is_own_url


@frozen
class AnswerServer:
    url: str
    fingerprint: str = ""
    """SHA-256 of the only certificate that the installer accepts. Empty: provd names none."""


def answer_server(config: Config) -> AnswerServer:
    """Return the URL at which the installer reaches provd, with the certificate's fingerprint for HTTPS.

    It switches to HTTPS only if provd certainly serves `server.public_url` itself: at its own address and
    port, or where it has found its certificate. A reverse proxy has another certificate, and the installer
    tries only once. Its HTTP client does not support HTTPS with IPv6 addresses. Decided for each request,
    because the LAN's address may appear after the start of provd.
    """
    url = config.server.public_url
    public = urlsplit(url)
    direct = public.scheme == "http" and (public.port or 80) == config.server.listen_port
    if config.certificate_fingerprint and direct and is_own_url(url):
        return AnswerServer(public._replace(scheme="https").geturl(), config.certificate_fingerprint)
    if config.direct_https_url and ":" not in (public.hostname or ""):
        return AnswerServer(config.direct_https_url, config.certificate_fingerprint)
    return AnswerServer(url)
