"""Hashes a password with SHA-512 crypt (crypt(5)), as the installer wants it."""

lazy from passlib.hash import sha512_crypt  # type: ignore[import-untyped]

from provd.domain.text.secrets import Secret

ROUNDS = 200_000


def hash_password(password: Secret) -> Secret:
    """Return the SHA-512 crypt hash of a password, with a random salt. Raises `ValueError` for a NUL.

    It takes a noticeable time: call it in a thread.
    """
    return Secret(sha512_crypt.using(rounds=ROUNDS).hash(password.reveal()))
