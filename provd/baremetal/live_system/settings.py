"""The settings of the live system for one operation."""

import shlex
from collections.abc import Mapping

from provd.baremetal.live_system import cpio


def settings_archive(variables: Mapping[str, object], files: Mapping[str, bytes]) -> bytes:
    """Build a cpio archive with `variables` as shell assignments in /provd/settings, and `files` in /provd.

    /provd is the root directory of the live system's task.
    """
    lines = "".join(f"{name}={shlex.quote(str(value))}\n" for name, value in variables.items())
    return cpio.archive(
        [
            cpio.file("provd/settings", lines.encode(), 0o600),
            *(cpio.file(f"provd/{name}", content) for name, content in files.items()),
        ]
    )
