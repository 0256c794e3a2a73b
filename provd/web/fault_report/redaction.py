"""Removes secrets from a report's lines, by their values and by their forms.

provd writes no secret into a log. But logs quote machines and programs, which can repeat one.
"""

import re
from base64 import b64encode
from collections.abc import Iterable, Iterator
from urllib.parse import unquote

from provd.baremetal.installer.log import remove_secrets
from provd.domain.text.secrets import MASK, Secret, without
from provd.proxmox.credentials.api_token import FORM as CLUSTER_TOKEN
from provd.web.http.auth import TOKEN_PREFIX

# The minimum length of a secret that is masked, and of one that has only letters. A password like `proxmox`
# is also a word in the report. Masking that word would reveal the password.
SHORTEST = 6
SHORTEST_WORD = 12


_FORMS = re.compile(
    rf"{TOKEN_PREFIX}[\w-]{{32,}}"
    r"|(?<=://)[^\s/]+(?=@)"  # user and password in a URL
    r"|\b[A-Z2-7]{4}(?:-[A-Z2-7]{4}){7}\b"  # a recovery key
    r"|\bpve[1248][cbsp]-(?:arm-)?[0-9a-f]{10}\b"  # a subscription key
    r"|\bPVE:[^\s:]+:[0-9A-F]{8}::\S+"  # a ticket of Proxmox VE
)
"""The secrets that can be recognized by their form alone."""
_NAMED = re.compile(
    r"((?:token|password|secret|[?&](?:key|apikey|api_key|auth))="
    r"|@[\w.-]+![\w.-]+="  # an API token of Proxmox VE
    r"|Authorization: (?:Bearer|Basic) )[^\s&\"']+",
    re.IGNORECASE,
)
"""The secrets that follow a telling name, such as `password=`. Group 1 is that name."""
_BASE64 = re.compile(r"[A-Za-z0-9+/]{64,}=*")
"""A run of base64 like a line of a private key. `_mask_if_key` tells it from a checksum."""


class Redaction:
    """Masks the given secrets in text, and anything that looks like a secret."""

    def __init__(self, secrets: Iterable[Secret]) -> None:
        """Prepare the forms of each secret that `apply` masks, longest first."""
        values = {form for secret in secrets for form in _forms_to_mask(secret.reveal())}
        # Longest first, because one can be a part of another.
        self._secrets = [Secret(value) for value in sorted(values, key=len, reverse=True)]

    def apply(self, line: str) -> str:
        """Return `line` with the known secrets masked, and all that looks like a token, password or key."""
        for secret in self._secrets:
            line = without(secret, line)
        line = _NAMED.sub(rf"\1{MASK}", _FORMS.sub(MASK, line))
        return remove_secrets(_BASE64.sub(_mask_if_key, line))


def _mask_if_key(match: re.Match[str]) -> str:
    """Return the mask for a base64 match in mixed case, as in a key. Return a checksum as it is."""
    return match[0] if match[0] in (match[0].lower(), match[0].upper()) else MASK


def _forms_to_mask(secret: str) -> Iterator[str]:
    """Yield the texts to mask for a secret: each of its lines and secret parts, plain and in base64.

    Those that are too short are left out.
    """
    for line in secret.splitlines():
        for value in (line.strip(), *_secret_parts(line.strip())):
            if len(value) >= (SHORTEST_WORD if value.isalpha() else SHORTEST):
                yield from (value, b64encode(value.encode()).decode().rstrip("="))


def _secret_parts(value: str) -> Iterator[str]:
    """Yield the parts of a value that are secret on their own.

    That is the secret of a Proxmox VE API token, or the password and the long segments of a URL.
    """
    if token := CLUSTER_TOKEN.fullmatch(value):
        yield token[2]
    elif "://" in value:
        place, *rest = re.split(r"[/?&=#]", value.partition("://")[2])
        login, _, server = place.rpartition("@")
        # Some apprise URLs have a token in place of a server.
        rest += [] if "." in server else server.split(":")
        for part in (login.rpartition(":")[2], *(word for word in rest if len(word) >= SHORTEST_WORD)):
            yield from (part, unquote(part))
