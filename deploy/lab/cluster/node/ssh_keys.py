"""SSH keys of existing nodes, created in this process, because tests need many.

RSA keys have the minimum length that OpenSSH accepts. Slow to import, like `certificates`.
"""

from collections.abc import Iterator
from functools import cache
from itertools import combinations, cycle
from pathlib import Path

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa

from deploy.lab.cluster.locked_file import replace_file

Key = ed25519.Ed25519PrivateKey | ec.EllipticCurvePrivateKey | rsa.RSAPrivateKey


def make_host_keys(directory: Path, comment: str) -> dict[str, str]:
    """Create `ssh_host_*_key` in `directory`. Returns complete `.pub` lines by type."""
    keys: dict[str, Key] = {
        "ecdsa": ec.generate_private_key(ec.SECP256R1()),
        "ed25519": ed25519.Ed25519PrivateKey.generate(),
        "rsa": make_rsa_key(),
    }
    directory.mkdir(parents=True, exist_ok=True)
    return {kind: _write(directory / f"ssh_host_{kind}_key", key, comment) for kind, key in keys.items()}


def make_root_key(directory: Path, comment: str) -> str:
    """Create `id_rsa` like Proxmox VE does for root. Returns the public line."""
    return _write(directory / "id_rsa", make_rsa_key(), comment)


def make_rsa_key() -> rsa.RSAPrivateKey:
    """A key from two primes of other keys, because searching new primes takes longer than all the rest."""
    p, q = next(pairs_of_primes())
    d = pow(65537, -1, (p - 1) * (q - 1))
    return rsa.RSAPrivateNumbers(
        p=p,
        q=q,
        d=d,
        dmp1=rsa.rsa_crt_dmp1(d, p),
        dmq1=rsa.rsa_crt_dmq1(d, q),
        iqmp=rsa.rsa_crt_iqmp(p, q),
        public_numbers=rsa.RSAPublicNumbers(65537, p * q),
    ).private_key(unsafe_skip_rsa_key_validation=True)


@cache
def pairs_of_primes() -> Iterator[tuple[int, int]]:
    """Cycle through 66 different pairs of RSA primes, which is more than a test needs."""
    keys = [rsa.generate_private_key(65537, 1024).private_numbers() for _ in range(6)]
    return cycle(combinations([prime for key in keys for prime in (key.p, key.q)], 2))


def make_key(file: Path, comment: str) -> str:
    """Create an ed25519 key for a client. Returns the public line."""
    return _write(file, ed25519.Ed25519PrivateKey.generate(), comment)


def _write(file: Path, key: Key, comment: str) -> str:
    private = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH, serialization.NoEncryption()
    )
    public = key.public_key().public_bytes(serialization.Encoding.OpenSSH, serialization.PublicFormat.OpenSSH)
    line = f"{public.decode()} {comment}"
    replace_file(file, private, 0o600)
    replace_file(file.with_name(f"{file.name}.pub"), f"{line}\n".encode())
    return line
