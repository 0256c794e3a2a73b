"""Temporary SSH key pairs, and the encryption of secrets in the database.

Each operation has its own key pair. It is added to the new system, used to log in, and deleted. The private
key is never written to a file.
"""

import os
import stat
import struct
from base64 import b64encode
from contextlib import suppress
from hashlib import blake2b
from pathlib import Path
from typing import Self

from attrs import field, frozen
from nacl.exceptions import CryptoError
from nacl.secret import Aead
from nacl.signing import SigningKey
from nacl.utils import random
lazy from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
lazy from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from provd.domain.errors import ConfigError, StoreError
from provd.domain.text.secrets import Secret
from provd.system.files import private_draft, sync_path
from provd.system.small_files import LARGEST_CREDENTIAL, decode_text, error_reason, read_at_most

ALGORITHM = "ssh-ed25519"
MASTER_BYTES = 32
CREDENTIAL_NAME = "sealing-key"
STATE_FILE_NAME = "sealing.key"
RESTORE_KEY = (
    f"Restore {STATE_FILE_NAME} in the state directory, "
    f"or the credential {CREDENTIAL_NAME} in the systemd unit"
)


def ssh_string(value: bytes) -> bytes:
    """Encode bytes as the `string` of RFC 4251 §5: a length of four bytes, then that many bytes."""
    return struct.pack(">I", len(value)) + value


@frozen
class KeyPair:
    """An ed25519 pair, kept as its 32-byte seed (RFC 8032 §5.1.5)."""

    seed: bytes = field(repr=False)
    comment: str
    """The comment at the end of the line in `authorized_keys`."""

    @classmethod
    def generate(cls, comment: str) -> Self:
        return cls(bytes(SigningKey.generate()), comment)

    @property
    def public(self) -> bytes:
        """Return the 32 raw bytes of the public key."""
        return bytes(SigningKey(self.seed).verify_key)

    @property
    def blob(self) -> bytes:
        """Return the public key in SSH's wire format (RFC 8709 §4)."""
        return ssh_string(ALGORITHM.encode()) + ssh_string(self.public)

    @property
    def body(self) -> str:
        """Return the base64 part of the public line. It identifies the key independently of the comment."""
        return b64encode(self.blob).decode()

    @property
    def public_line(self) -> str:
        """Return the public key as a line for `authorized_keys`, without the newline."""
        return f"{ALGORITHM} {self.body} {self.comment}"

    def private_openssh(self) -> str:
        """Return the unencrypted private key in OpenSSH's format, without the comment."""
        key = Ed25519PrivateKey.from_private_bytes(self.seed)
        return key.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()).decode()


class Seal:
    """Encrypts secrets in the database (XChaCha20-Poly1305) and derives tokens.

    The context, e.g. `operations/17/key`, is authenticated with the value: a value that is copied to another
    row or column cannot be decrypted there.
    """

    def __init__(self, master: bytes) -> None:
        self.box = Aead(master)
        self.master = master

    def seal(self, plain: bytes, context: str) -> bytes:
        """Encrypt a value so that it can only be decrypted with the same `context`."""
        return bytes(self.box.encrypt(plain, aad=context.encode()))

    def open(self, sealed: bytes, context: str) -> bytes:
        """Decrypt a value. Raises `StoreError` if the key or context is wrong, or the value was changed."""
        try:
            return self.box.decrypt(sealed, aad=context.encode())
        except (CryptoError, ValueError) as exc:
            raise StoreError(
                f"the sealed value of {context} does not open: it was sealed with another database key,"
                " belongs elsewhere, or is damaged"
            ) from exc

    def token(self, context: str) -> Secret:
        """Derive a token for a context, e.g. `operations/17/image`. Always the same 32 hexadecimal digits."""
        digest = blake2b(context.encode(), digest_size=16, key=self.master, person=b"provd-tokens")
        return Secret(digest.hexdigest())


def load_master_key(state_dir: Path, credentials_dir: Path | None) -> bytes:
    """Load the 32-byte sealing key, which encrypts all secrets in the database.

    Uses the systemd credential `sealing-key` (`LoadCredential=`, `LoadCredentialEncrypted=`) if present, else
    `sealing.key` in the state directory, which is created at the first start. Both contain 32 raw bytes or 64
    hexadecimal digits. Raises `ConfigError` for an invalid file, and never replaces it by a default key
    (CVE-2024-47533).
    """
    if credentials_dir is not None:
        credential = credentials_dir / CREDENTIAL_NAME
        if os.path.lexists(credential):
            # systemd may grant access by an ACL, whose mask appears as group permissions. The directory
            # itself is private.
            return read_master_key(credential, forbidden=stat.S_IRWXO)
    path = state_dir / STATE_FILE_NAME
    if not os.path.lexists(path):
        make_master_key(path)
    return read_master_key(path, forbidden=stat.S_IRWXG | stat.S_IRWXO)


def read_master_key(path: Path, forbidden: int) -> bytes:
    """Read the 32-byte database key from a file, which has it raw or in hexadecimal.

    Raises `ConfigError` if the key is invalid, or the file mode has a bit of `forbidden`.
    """
    try:
        # O_NONBLOCK: a FIFO must not block the start.
        with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK | os.O_CLOEXEC), "rb") as file:
            mode = os.fstat(file.fileno()).st_mode
            content = read_at_most(file, LARGEST_CREDENTIAL) if stat.S_ISREG(mode) else None
    except (OSError, ValueError) as exc:
        raise ConfigError(f"cannot read the database key {path}: {error_reason(exc)}") from exc
    if content is None:
        raise ConfigError(f"the database key {path} is not a regular file")
    if mode & forbidden:
        raise ConfigError(
            f"the database key {path} is readable by other users (mode {stat.S_IMODE(mode):04o})."
            " Run chmod 0600. If others had access, rebuild the hosts installed since then"
        )
    if len(content) == MASTER_BYTES:
        return content
    with suppress(ValueError):
        decoded = bytes.fromhex(decode_text(content))
        if len(decoded) == MASTER_BYTES:
            return decoded
    raise ConfigError(
        f"the database key {path} has {len(content)} bytes; it must hold 32 raw bytes or 64 "
        "hexadecimal digits"
    )


def make_master_key(path: Path) -> None:
    """Create a file with a random database key atomically. A key that was created in the meantime is kept."""
    try:
        with private_draft(path, random(MASTER_BYTES)) as new, suppress(FileExistsError):
            path.hardlink_to(new)
        sync_path(path.parent)
    except OSError as exc:
        raise ConfigError(f"cannot create the database key {path}: {exc.strerror}") from exc
