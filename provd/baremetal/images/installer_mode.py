"""Builds auto-installer-mode.toml, the file on the ISO with the URL for the answer file.

Its size is fixed, so that it can replace the placeholder in a prepared ISO. The keys are those of
`proxmox-auto-install-assistant prepare-iso`, PVE 8.2 to 9.2. The installer aborts on unknown keys, so each
key is only written for releases that support it.
"""

import re
from urllib.parse import urlsplit

import tomli_w

from provd.domain.errors import Invalid
from provd.domain.provisioning.products import installer_release
from provd.domain.text import wording
from provd.domain.text.secrets import Secret
from provd.store.images import Image

MODE_FILE_SIZE = 2048
"""Bytes: one sector."""

LABEL = "proxmox-ais"
LABEL_SINCE = (8, 3)
"""The first release that gets `partition_label`.

Proxmox' tools write it since 8.2.7, but the installer of PVE 8.2 rejects it.
"""
TOKEN_SINCE = (9, 2)
"""The first release whose installer supports a token."""


def build_mode_file(
    release: str, answer_url: str, *, fingerprint: str | None = None, token: Secret | None = None
) -> bytes:
    """Build the file for an installer of `release` ("9.2-1"), padded with empty lines.

    `fingerprint` is the SHA-256 of the HTTPS certificate. The installer sends `token` ("name:secret") back as
    a bearer token; it is left out before 9.2. Raises `Invalid`.
    """
    if urlsplit(answer_url).scheme not in ("http", "https") or not _is_plain(answer_url):
        raise Invalid("the answer URL must be an HTTP URL in printable ASCII without spaces")
    version = version_of(release)
    http: dict[str, str] = {"url": answer_url}
    if fingerprint is not None:
        if not re.fullmatch(r"[0-9A-Fa-f]{2}(:?[0-9A-Fa-f]{2}){31}", fingerprint):
            raise Invalid("a certificate fingerprint has 32 pairs of hexadecimal digits")
        http["cert_fingerprint"] = fingerprint
    if token is not None and version >= TOKEN_SINCE:
        if not _is_plain(token.reveal()) or ":" not in token.reveal():
            raise Invalid("the answer token must be NAME:SECRET in printable ASCII")
        http["token"] = token.reveal()
    document: dict[str, object] = {"mode": "http"}
    if version >= LABEL_SINCE:
        document["partition_label"] = LABEL
    content = tomli_w.dumps(document | {"http": http}).encode()
    if len(content) > MODE_FILE_SIZE:
        raise Invalid(f"the answer URL is too long by {len(content) - MODE_FILE_SIZE} bytes")
    return content.ljust(MODE_FILE_SIZE, b"\n")


def version_of(release: str) -> tuple[int, int]:
    """Return major and minor version of a release: (9, 2) for "9.2-1". Raises `Invalid`."""
    match = re.match(r"([0-9]{1,3})\.([0-9]{1,3})(?![0-9])", release, re.ASCII)
    if match is None:
        raise Invalid(f"invalid release {release[:40]!r}, expected a form like 9.2-1")
    return int(match[1]), int(match[2])


def installer_of(image: Image) -> str:
    """Return the release of Proxmox VE that has the same installer as `image`, such as `9.2`."""
    return wording.release(installer_release(image.product, version_of(image.release)))


def _is_plain(text: str) -> bool:
    """Whether the text is not empty and has only printable ASCII without spaces."""
    return bool(text) and all("!" <= character <= "~" for character in text)
