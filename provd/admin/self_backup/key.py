"""The recovery key, which only the owner has, and the key of provd's backups, which is derived from it."""

import re
import secrets
from base64 import b32decode, b32encode
from hashlib import sha256
from typing import Annotated

from attrs import field, frozen

from provd.domain.errors import Invalid
from provd.domain.text.input_parser import sent_text
from provd.domain.text.secrets import Secret

FIELD = "recovery_key"
FILE_NAME = "provd-recovery-key.txt"
RANDOM_BYTES = 16
CHECK_BYTES = 4
LENGTH = 32
"""The length of a recovery key in Base32 characters."""
ID_BYTES = 8

_FILE = """\
provd recovery key

{key}

Keep it outside your cluster, for example in a password manager. With a backup
of provd, it opens every secret that provd has, also root on all nodes.

To get provd back: install it on any machine, connect the cluster with the
root password, and give this key. Or run: provd recovery restore ADDRESS

The installation needs the internet. If your router or DNS server is a guest,
install a spare provd on a laptop now: see `provd manual backups`.
"""
_LOOKALIKES = str.maketrans("018", "OIB")


def _any_text(value: object) -> Secret:
    """Accept any text as a secret, also one with line breaks, which other secrets must not have."""
    return Secret(sent_text(value))


KeyText = Annotated[Secret, _any_text, object]


@frozen
class CopyKey:
    """The key that encrypts the backups of provd."""

    secret: bytes = field(repr=False)

    @property
    def id(self) -> bytes:
        """A short hash of the key. It tells a backup with another key from a damaged one."""
        return sha256(b"provd key id" + self.secret).digest()[:ID_BYTES]


def new_recovery_key() -> Secret:
    """Generate a random recovery key with a checksum, as eight groups of four characters."""
    value = secrets.token_bytes(RANDOM_BYTES)
    return Secret("-".join(re.findall("....", b32encode(value + _checksum(value)).decode())))


def key_file(key: Secret) -> str:
    """Return the text of the file in which the owner keeps the recovery key, with instructions."""
    return _FILE.format(key=key.reveal())


def parse_recovery_key(text: Secret) -> CopyKey:
    """Find the recovery key anywhere in `text` by its checksum, and derive the key of the backups from it.

    Raises `Invalid` without quoting the text.
    """
    letters = re.sub("[^A-Z2-7]", "", text.reveal().upper().translate(_LOOKALIKES))
    for start in range(len(letters) - LENGTH + 1):
        decoded = b32decode(letters[start : start + LENGTH])
        value = decoded[:RANDOM_BYTES]
        if decoded[RANDOM_BYTES:] == _checksum(value):
            return CopyKey(sha256(b"provd copy key" + value).digest())
    raise Invalid(
        f"this is not a recovery key, or it has a typo. It is in {FILE_NAME}, and has eight groups of four "
        "letters and digits",
        FIELD,
    )


def _checksum(value: bytes) -> bytes:
    return sha256(value).digest()[:CHECK_BYTES]
