"""The clock and time zone of a simulated machine. Its `date`, SSH server and `vzdump` follow them."""

from contextlib import suppress
from pathlib import Path

FILE = "../clock"
"""Relative to the machine's root directory, so it outlasts an installation. It has the seconds ahead."""

TIMEDATECTL = f"""\
clock="$PROVD_ROOT/{FILE}"
[ "$1" = set-time ] && [ -e "$clock" ] || exit 0
echo $(($(cat "$clock") + ${{2#@}} - $(date +%s))) >"$clock.new" && mv "$clock.new" "$clock"
"""


def set_ahead(directory: Path, seconds: int) -> None:
    """Make the clock of the machine in `directory` wrong."""
    (directory / Path(FILE).name).write_text(f"{seconds}\n")


def seconds_ahead(root: Path) -> int:
    with suppress(FileNotFoundError):
        return int((root / FILE).read_text())
    return 0


def zone_of(root: Path) -> str:
    """Return the name of the machine's time zone."""
    with suppress(FileNotFoundError):
        return (root / "etc/timezone").read_text().strip()
    return "UTC"
