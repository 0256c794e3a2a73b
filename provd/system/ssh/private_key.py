"""Reads private keys in OpenSSH's format (PROTOCOL.key): ed25519 without passphrase only."""

import re
from base64 import b64decode

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_ssh_private_key

from provd.domain.errors import Invalid
from provd.domain.text.secrets import Secret
from provd.system.keys import ALGORITHM, KeyPair

ARMOUR = re.compile(
    r"\s*-----BEGIN OPENSSH PRIVATE KEY-----\s(.*)-----END OPENSSH PRIVATE KEY-----\s*", re.DOTALL
)
MAKE_ONE = "create one with: ssh-keygen -t ed25519 -N '' -C provd -f FILE"


def parse_private_key(text: Secret) -> KeyPair:
    """Parse an ed25519 private key in OpenSSH's format, without a passphrase.

    Raises `Invalid`; the error contains no part of the key.
    """
    whole = text.reveal()
    match = ARMOUR.fullmatch(whole)
    if match is None:
        raise Invalid(f"{not_openssh(whole)}; {MAKE_ONE}")
    try:
        key = load_ssh_private_key(whole.encode(), password=None)
    except TypeError as exc:
        raise Invalid(
            "has a passphrase, which provd does not support. Remove it with: ssh-keygen -p -N '' -f FILE,"
            f" or {MAKE_ONE}"
        ) from exc
    except UnsupportedAlgorithm as exc:
        raise Invalid(f"has a type or cipher that provd does not support; {MAKE_ONE}") from exc
    except ValueError as exc:
        raise damaged() from exc
    if not isinstance(key, Ed25519PrivateKey):
        kind = key.public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).split()[0].decode()
        raise Invalid(f"has the type {kind}, not {ALGORITHM}; {MAKE_ONE}")
    pair = KeyPair(key.private_bytes_raw(), "provd")
    # cryptography does not check that the private half belongs to the public key in the file.
    if pair.public not in b64decode(match[1].encode()):
        raise damaged()
    return pair


def not_openssh(text: str) -> str:
    """Return why a text is not an OpenSSH private key, for example because it is a public key."""
    if text.lstrip().startswith(("ssh-", "ecdsa-", "sk-")):
        return "is a public key. Use the private key in the file without .pub"
    if "PRIVATE KEY-----" in text:
        return "is not in OpenSSH's format"
    return "is not an OpenSSH private key"


def damaged() -> Invalid:
    """Return the error for a damaged private key, with advice on how to create one."""
    return Invalid(f"is a damaged OpenSSH private key; {MAKE_ONE}")
