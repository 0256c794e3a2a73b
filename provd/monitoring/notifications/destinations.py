"""Finds the server in the URL of a target. Many URLs of apprise have a token in its place."""

import re
from urllib.parse import SplitResult, parse_qs, urlsplit

from provd.domain.guests.infrastructure_guests import canonical_ip
from provd.domain.text.secrets import Secret

_WITH_SERVER = re.compile(
    r"(http|json|xml|form|apprise|gotify|hassio|mailto|deltachat|mqtt|amqp|signal|synology|mmost|rocket"
    r"|ncloud|nctalk|bark|irc|xmpp|kodi|xbmc|emby|jellyfin|mastodon|toot|goalert|gorush|waha|rsyslog)s?"
)
_PUBLIC = ("ntfy.sh", "hc-ping.com")
_AT_HOME = re.compile(r"localhost|.+\.(local|localdomain|lan|home|internal|home\.arpa|fritz\.box)")


def server_in(url: Secret) -> str | None:
    """Return the name or address of the server in a notification URL. An empty text means a service on the
    internet, and None that the URL does not tell.
    """
    try:
        parts = urlsplit(url.reveal().strip())
        query = parse_qs(parts.query)
        host = query.get("smtp", [parts.hostname or ""])[0].lower()
        if parts.scheme == "syslog":
            return "localhost"
        if host in _PUBLIC or not _has_server(parts, host, "".join(query.get("mode", ()))):
            return ""
        _ = parts.port  # It fails if a slash in the password has made the user look like the server.
    except ValueError:
        return None
    return canonical_ip(host) or (host if re.fullmatch(r"\w[\w.-]*", host) else None)


def _has_server(parts: SplitResult, host: str, mode: str) -> bool:
    """Whether a notification URL's host part names a server, not a token or topic of a public service."""
    has_more = bool(parts.username or parts.path.strip("/"))
    if parts.scheme in ("ntfy", "ntfys"):
        return mode.lower() == "private" if mode else has_more or "." in host
    if parts.scheme in ("matrix", "matrixs"):
        return "." in host or bool(parts.password)
    return bool(_WITH_SERVER.fullmatch(parts.scheme) or canonical_ip(host) or _AT_HOME.fullmatch(host))
