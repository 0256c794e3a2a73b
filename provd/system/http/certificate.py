"""provd's own HTTPS certificate, for browsers that trust it once by its fingerprint."""

import ssl
from datetime import datetime
from hashlib import sha256
from ipaddress import ip_address
from pathlib import Path

from cryptography import x509

from provd.domain.errors import ConfigError
from provd.system.files import private_draft, sync_path
from provd.system.http.create_certificate import create
from provd.system.small_files import LARGEST_CERTIFICATES, exists, read_file

FILE_NAME = "https.pem"


def own_certificate(state_dir: Path, host: str) -> Path:
    """Return the file with provd's key and self-signed certificate for `host`.

    It is created at the first use, and again for another host. Raises `ConfigError`.
    """
    path = state_dir / FILE_NAME
    try:
        if not exists(path) or _normalized(host) not in names(path):
            with private_draft(path, create(host)) as new:
                new.replace(path)
            sync_path(state_dir)
    except (OSError, ValueError, x509.ExtensionNotFound) as exc:
        raise ConfigError(
            f"cannot use the HTTPS certificate {path}: {exc}. Delete it to get a new one"
        ) from exc
    return path


def fingerprint(pem: bytes) -> str:
    """Return the SHA-256 fingerprint of the first certificate in PEM data, as browsers show it."""
    text = pem.decode(errors="replace")
    end = text.index(ssl.PEM_FOOTER) + len(ssl.PEM_FOOTER)
    return sha256(ssl.PEM_cert_to_DER_cert(text[text.index(ssl.PEM_HEADER) : end])).digest().hex(":").upper()


def expiry(path: Path) -> datetime:
    """Return when the first certificate in a file expires."""
    return read(path).not_valid_after_utc


def server_context(certificate: Path, key: Path | None = None) -> ssl.SSLContext:
    """Return a TLS server context for a certificate and its key, which may be in the same file.

    Raises `ConfigError` for files that do not belong together, or cannot be read.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.set_alpn_protocols(["http/1.1"])
    try:
        for file in filter(None, (certificate, key)):
            read_file(file, LARGEST_CERTIFICATES)  # OpenSSL would read a file of any size.
        # Without a password, OpenSSL would ask on the terminal.
        context.load_cert_chain(certificate, key, password="")
    except (OSError, ValueError) as exc:
        files = f"{certificate} and {key}" if key is not None else str(certificate)
        advice = ". It needs the PEM format, and a key without a passphrase" if "PEM lib" in str(exc) else ""
        raise ConfigError(f"cannot use the HTTPS certificate in {files}: {exc}{advice}") from exc
    return context


def names(path: Path) -> list[str]:
    """Return the host names and addresses for which the certificate in a file is valid."""
    listed = read(path).extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    return [str(name.value) for name in listed]


def _normalized(host: str) -> str:
    """Return an IP address in its canonical form, and a name unchanged.

    An IPv6 address has several spellings.
    """
    try:
        return str(ip_address(host))
    except ValueError:
        return host


def read(path: Path) -> x509.Certificate:
    """Load the first certificate of a PEM file. Raises `OSError` and `ValueError`."""
    return x509.load_pem_x509_certificate(read_file(path, LARGEST_CERTIFICATES))
