"""Builds commands for the remote login shell.

PROVD_ROOT is a prefix for paths, so that tests can run them in a directory. On a real node it is empty.
"""

import re

_PLAIN_WORD = re.compile(r"[\w@+:,./-][\w@%+=:,./-]*", re.ASCII)
"""A word that no shell expands. zsh expands one that begins with `=`, and fish one that begins with `%`."""


def shell(script: str, *values: str) -> str:
    """Return a command line for bash, zsh or fish that runs `script` with `sh -c`, and `values` as $1, …"""
    return " ".join(map(_quote, ["sh", "-c", script, "provd", *values]))


def _quote(text: str) -> str:
    """Quote one word. Backslashes go outside the quotes, because fish also interprets them inside."""
    if _PLAIN_WORD.fullmatch(text):
        return text
    pieces = re.findall(r"['\\]|[^'\\]+", text)
    return "".join(f"\\{piece}" if piece in ("'", "\\") else f"'{piece}'" for piece in pieces) or "''"
