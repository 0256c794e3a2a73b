"""Writes any path of a host as text that is safe to show, and that leads back to the same file."""

import re
from urllib.parse import unquote

_AMBIGUOUS = re.compile(r"%(?=[0-9a-fA-F]{2})|(?<![^/]) | (?![^/])|[^ -~]")


def escaped(path: str) -> str:
    """Percent-encode the parts of a path that are unsafe or ambiguous to show, like `%0A`.

    These are invisible characters, spaces at the ends of a name, and bytes that are not UTF-8.
    """

    def escape(found: re.Match[str]) -> str:
        """Percent-encode the matched character, unless it is a printable one outside ASCII."""
        if not found[0].isascii() and found[0].isprintable():
            return found[0]
        return "".join(f"%{byte:02X}" for byte in found[0].encode(errors="surrogateescape"))

    return _AMBIGUOUS.sub(escape, path)


def unescaped(text: str) -> str:
    """Decode a percent-encoded path, and return it without a slash at either end."""
    return "/".join(filter(None, unquote(text.strip(" "), errors="surrogateescape").split("/")))
