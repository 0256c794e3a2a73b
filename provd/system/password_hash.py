"""Hashes a password with SHA-512 crypt (crypt(5)), which Python has no module for."""

import secrets
from hashlib import sha512

from provd.domain.text.secrets import Secret

ALPHABET = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
ROUNDS = 200_000


def hash_password(password: Secret) -> Secret:
    """Return the SHA-512 crypt hash of a password, with a random salt.

    It takes a noticeable time: call it in a thread.
    """
    salt = "".join(secrets.choice(ALPHABET) for _ in range(16))
    return Secret(sha512_crypt(password.reveal().encode(), salt, ROUNDS))


def sha512_crypt(password: bytes, salt: str, rounds: int) -> str:
    """Return the `$6$` hash of a password, by Ulrich Drepper's "Unix crypt using SHA-256 and SHA-512"."""
    length = len(password)
    seed = salt.encode()
    alternate = sha512(password + seed + password).digest()
    by_bits = (alternate if length >> bit & 1 else password for bit in range(length.bit_length()))
    digest = sha512(password + seed + _stretch(alternate, length) + b"".join(by_bits)).digest()
    key = _stretch(sha512(password * length).digest(), length)
    seed = _stretch(sha512(seed * (16 + digest[0])).digest(), len(seed))
    for number in range(rounds):
        first, last = (key, digest) if number % 2 else (digest, key)
        digest = sha512(first + (seed if number % 3 else b"") + (key if number % 7 else b"") + last).digest()
    return f"$6$rounds={rounds}${salt}${_encode(digest)}"


def _stretch(digest: bytes, length: int) -> bytes:
    """Repeat the digest, and cut it to exactly `length` bytes."""
    return (digest * (length // len(digest) + 1))[:length]


def _encode(digest: bytes) -> str:
    """Encode a SHA-512 digest in the base64 variant of crypt.

    It takes groups of three bytes that are 21 apart, each as four characters with the lowest bits first.
    """
    groups = [bytes(digest[(22 * group + 21 * step) % 63] for step in range(3)) for group in range(21)]
    return "".join(
        ALPHABET[int.from_bytes(group) >> 6 * place & 63]
        for group in (*groups, digest[63:])
        for place in range(len(group) + 1)
    )
