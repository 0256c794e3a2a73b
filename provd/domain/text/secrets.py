"""A secret that does not appear in `repr`, JSON or f-strings."""

import hmac
import html
import json
import secrets
from hashlib import blake2b
from urllib.parse import quote

MASK = "***"
"""Stands for a secret that is not shown."""


class Secret:
    """Wraps a secret. Only `reveal()` returns it, which is easy to search for."""

    __slots__ = ("_text",)

    def __init__(self, text: str) -> None:
        self._text = text

    @classmethod
    def random(cls) -> Secret:
        """Return a new secret of 256 random bits, as 43 characters that are safe in URLs."""
        return cls(secrets.token_urlsafe(32))

    def reveal(self) -> str:
        return self._text

    def digest(self) -> bytes:
        """Return the hash under which the database stores a token.

        256 random bits need neither a salt nor a slow hash.
        """
        # Clients can send text that UTF-8 cannot encode.
        return blake2b(self._text.encode("utf-8", "surrogateescape"), digest_size=32).digest()

    def __repr__(self) -> str:
        return "Secret(***)"

    __str__ = __repr__

    def __format__(self, spec: str) -> str:
        return repr(self)

    def __bool__(self) -> bool:
        return bool(self._text)

    def __eq__(self, other: object) -> bool:
        """Compare two secrets in constant time."""
        if not isinstance(other, Secret):
            return NotImplemented
        return hmac.compare_digest(self._text.encode(), other._text.encode())

    __hash__ = None  # type: ignore[assignment]  # a secret is no dictionary key


def without(secret: Secret | None, text: str) -> str:
    """Replace the secret by ***, also if it is escaped for JSON, HTML or a URL."""
    if not secret:
        return text
    plain = secret.reveal()
    escaped = json.dumps(plain)[1:-1]
    for form in (plain, escaped, escaped.replace("/", r"\/"), html.escape(plain), quote(plain, safe="")):
        text = text.replace(form, MASK)
    return text
