"""Builds commands for the remote login shell.

PROVD_ROOT is a prefix for paths, so that tests can run them in a directory. On a real node it is empty.
"""

from shlex import quote


def shell(script: str, *values: str) -> str:
    """Return a quoted command line that runs `script` with `sh -c`, and `values` as $1, $2, …

    The login shell only needs to support quotes, not POSIX.
    """
    return " ".join(["sh", "-c", quote(script), "provd", *map(quote, values)])
