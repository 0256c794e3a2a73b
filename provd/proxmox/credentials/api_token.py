"""An API token of Proxmox VE in the format USER@REALM!ID=SECRET (pveum(1))."""

import re
from datetime import UTC, datetime
from typing import Self

from attrs import frozen

from provd.domain.errors import Invalid
from provd.domain.text.secrets import Secret

FORM = re.compile(r"([^\s:/!=]+@[A-Za-z][A-Za-z0-9.\-_]+![A-Za-z][A-Za-z0-9.\-_]+)=([0-9A-Za-z\-]{8,})")
"""User, realm and id as in pve-access-control; the secret is a UUID."""
_DATED = re.compile(r"(.+)-([0-9]{10})-([0-9]{10})")
"""Matches the ID of an expiring token, which has its lifetime so that a token in a file can tell it too."""


@frozen
class ApiToken:
    name: str
    """USER@REALM!ID, which is not secret."""
    secret: Secret

    @classmethod
    def parse(cls, text: Secret) -> Self:
        """Parse USER@REALM!ID=SECRET. Raises `Invalid` without quoting the text."""
        found = FORM.fullmatch(text.reveal().strip())
        if found is None:
            raise Invalid(
                "is not an API token: write USER@REALM!ID=SECRET in one line, with the full-tokenid and "
                "the value that `pveum user token add` prints"
            )
        return cls(found[1], Secret(found[2]))

    @property
    def user(self) -> str:
        """The token's owner, as USER@REALM."""
        return self.name.partition("!")[0]

    @property
    def id(self) -> str:
        """The part of the token's name after the `!`."""
        return self.name.partition("!")[2]

    @property
    def stem(self) -> str:
        """The token's ID without its lifetime. It stays the same when the token is renewed."""
        return found[1] if (found := _DATED.fullmatch(self.id)) else self.id

    @property
    def lifetime(self) -> tuple[datetime, datetime] | None:
        """The start and end of the token's validity, from its ID. None if it does not expire, or provd has
        not named it.
        """
        found = _DATED.fullmatch(self.id)
        if found is None:
            return None
        return datetime.fromtimestamp(int(found[2]), UTC), datetime.fromtimestamp(int(found[3]), UTC)

    @property
    def text(self) -> Secret:
        """The whole token as USER@REALM!ID=SECRET, which `parse` reads."""
        return Secret(f"{self.name}={self.secret.reveal()}")

    @property
    def header(self) -> str:
        """The value of `Authorization`. Tokens need no CSRF token."""
        return f"PVEAPIToken={self.text.reveal()}"
