"""Public SSH keys."""

import re
from base64 import b64decode
from binascii import Error as NotBase64

from provd.domain.errors import Invalid
from provd.domain.text.untrusted_json import one_line

_KEY_TYPE = re.compile(r"[a-z0-9][a-z0-9@.-]{2,63}")


def parse_ssh_public_key(text: str) -> str:
    """Validate an SSH public key, `type base64 comment` as in a .pub file (RFC 4253 §6.6), without options.

    Accepts any type that matches the one inside the key. Extra spaces are removed. Raises `Invalid`.
    """
    words = text.split()
    if not text.strip().isprintable() or len(text) > 16_384:
        raise Invalid("an SSH public key is one line of printable characters", "ssh_key")
    if len(words) < 2 or _KEY_TYPE.fullmatch(words[0]) is None:
        raise Invalid(f"{text[:30]!r} is not an SSH public key: use the content of a .pub file", "ssh_key")
    try:
        blob = b64decode(words[1], validate=True)
    except (NotBase64, ValueError) as exc:
        raise Invalid(f"the SSH public key {text[:30]!r}… is not base64", "ssh_key") from exc
    fields = _ssh_strings(blob)
    if len(fields) < 2 or fields[0] != words[0].encode():
        raise Invalid(
            f"the SSH public key {text[:30]!r}… is cut off or of another type than it says", "ssh_key"
        )
    return " ".join(words)


def _ssh_strings(blob: bytes) -> list[bytes]:
    """Split `blob` into its length-prefixed strings (RFC 4251 §5). The list is empty if it is malformed."""
    strings = []
    while blob:
        end = 4 + int.from_bytes(blob[:4], "big")
        if len(blob) < max(end, 5):
            return []
        strings.append(blob[4:end])
        blob = blob[end:]
    return strings


def short_key(line: str) -> str:
    """Return a public key with only the end of its data, like `ssh-ed25519 …q6ibwYC admin@lab`."""
    return one_line(" ".join(f"…{word[-8:]}" if word.startswith("AAAA") else word for word in line.split()))
