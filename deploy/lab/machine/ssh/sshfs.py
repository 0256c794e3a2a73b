"""Mounts of SSHFS that can lose their connection. Only the machines of the contract have them."""

from pathlib import Path
from shlex import quote

from deploy.lab.machine.root_directory import write_file

# A file in the mount point has the state of the mount.
_PROGRAMS = {
    "mount": 'grep -q " $last fuse.sshfs " "$r/etc/fstab" && attach "$last"',
    "systemctl": """case "$*" in "start "*.mount)
        attach "$(sed -n 's/^Where=//p' "$r/etc/systemd/system/$last")";; esac""",
    "systemd-escape": 'echo "${last#/}.mount" | tr / -; exit',
    "mountpoint": 'exec grep -qs connected "$last/.mount"',
    # With --force, the kernel ends the connection even if the mount is in use.
    "umount": """[ "$1" = --force ] && [ "$last" -ef . ] || exec rm "$last/.mount"
        echo aborted >.mount; echo "umount: $last: target is busy." >&2; exit 32""",
    "stat": """if grep -qs aborted "$last/.mount"; then
        echo "stat: cannot read '$last': Transport endpoint is not connected" >&2; exit 1; fi""",
}
_FUNCTIONS = """\
for last; do :; done
attach() { [ ! -e "$r$1/.mount" ] && echo connected >"$r$1/.mount"; exit; }
"""


def install(root: Path) -> None:
    """These programs come first in PATH, and leave all other calls to the usual ones."""
    for name, body in _PROGRAMS.items():
        file = root / "usr/local/sbin" / name
        usual = file.read_text() if file.exists() else f'PATH="${{PATH#*:}}" exec {name} "$@"\n'
        write_file(file, f"#!/bin/sh\nr={quote(str(root))}\n{_FUNCTIONS}{body}\n{usual}", 0o755)
