"""The certificate that a node serves, and its fingerprint, without slow imports (see `certificates.py`)."""

import hashlib
import ssl
from pathlib import Path


def fingerprint_of(der: bytes) -> str:
    """SHA-256 in the format of Proxmox: 32 upper-case octets with colons, 95 characters."""
    return hashlib.sha256(der).digest().hex(":").upper()


def served_leaf(pve: Path, node: str) -> Path:
    """The certificate that pveproxy serves: a custom one has priority."""
    custom = pve / "nodes" / node / "pveproxy-ssl.pem"
    return custom if custom.exists() else custom.with_name("pve-ssl.pem")


def served_fingerprint(pve: Path, node: str) -> str:
    """Raises FileNotFoundError for a node without a certificate."""
    return fingerprint_of(ssl.PEM_cert_to_DER_cert(served_leaf(pve, node).read_text()))
