"""Writes any path of a host as text that is safe to show, and that leads back to the same file."""

import re
from urllib.parse import unquote

_AMBIGUOUS = re.compile(r"%(?=[0-9a-fA-F]{2})|(?<![^/]) | (?![^/])|[^ -~]")


def escaped(path: str) -> str:
    """Invisible characters, spaces at the ends of a name, and bytes that are not UTF-8 become `%0A`."""

    def escape(found: re.Match[str]) -> str:
        if not found[0].isascii() and found[0].isprintable():
            return found[0]
        return "".join(f"%{byte:02X}" for byte in found[0].encode(errors="surrogateescape"))

    return _AMBIGUOUS.sub(escape, path)


def unescaped(text: str) -> str:
    """The path without a slash at either end."""
    return "/".join(filter(None, unquote(text.strip(" "), errors="surrogateescape").split("/")))
