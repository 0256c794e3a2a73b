"""Removes secrets from a report's lines, by their values and by their forms.

provd writes no secret into a log. But logs quote machines and programs, which can repeat one.
"""

import re
from base64 import b64encode
from collections.abc import Iterable, Iterator
from urllib.parse import unquote

from provd.admin.settings.sealing import MASK
from provd.baremetal.installer.log import remove_secrets
from provd.domain.text.secrets import Secret, without
from provd.proxmox.credentials.api_token import FORM as CLUSTER_TOKEN
from provd.web.http.auth import TOKEN_PREFIX

SHORTEST, SHORTEST_WORD = 6, 12
"""A password like `proxmox` is also a word in the report. Masking that word would reveal the password."""

_FORMS = re.compile(
    rf"{TOKEN_PREFIX}[\w-]{{32,}}"
    r"|(?<=://)[^\s/]+(?=@)"  # user and password in a URL
    r"|\b[A-Z2-7]{4}(?:-[A-Z2-7]{4}){7}\b"  # a recovery key
    r"|\bpve[1248][cbsp]-(?:arm-)?[0-9a-f]{10}\b"  # a subscription key
    r"|\bPVE:[^\s:]+:[0-9A-F]{8}::\S+"  # a ticket of Proxmox VE
)
_NAMED = re.compile(
    r"((?:token|password|secret|[?&](?:key|apikey|api_key|auth))="
    r"|@[\w.-]+![\w.-]+="  # an API token of Proxmox VE
    r"|Authorization: (?:Bearer|Basic) )[^\s&\"']+",
    re.IGNORECASE,
)
_BASE64 = re.compile(r"[A-Za-z0-9+/]{64,}=*")
"""A line of a private key. `_if_key` tells it from a checksum."""


class Redaction:
    def __init__(self, secrets: Iterable[Secret]) -> None:
        values = {form for secret in secrets for form in _searched(secret.reveal())}
        # Longest first, because one can be a part of another.
        self._secrets = [Secret(value) for value in sorted(values, key=len, reverse=True)]

    def apply(self, line: str) -> str:
        for secret in self._secrets:
            line = without(secret, line)
        line = _NAMED.sub(rf"\1{MASK}", _FORMS.sub(MASK, line))
        return remove_secrets(_BASE64.sub(_if_key, line))


def _if_key(found: re.Match[str]) -> str:
    return found[0] if found[0] in (found[0].lower(), found[0].upper()) else MASK


def _searched(secret: str) -> Iterator[str]:
    for line in secret.splitlines():
        for value in (line.strip(), *_parts(line.strip())):
            if len(value) >= (SHORTEST_WORD if value.isalpha() else SHORTEST):
                yield from (value, b64encode(value.encode()).decode().rstrip("="))


def _parts(value: str) -> Iterator[str]:
    """What is secret on its own in a token of Proxmox VE, or in a URL."""
    if token := CLUSTER_TOKEN.fullmatch(value):
        yield token[2]
    elif "://" in value:
        place, *rest = re.split(r"[/?&=#]", value.partition("://")[2])
        login, _, server = place.rpartition("@")
        # Some apprise URLs have a token in place of a server.
        rest += [] if "." in server else server.split(":")
        for part in (login.rpartition(":")[2], *(one for one in rest if len(one) >= SHORTEST_WORD)):
            yield from (part, unquote(part))
