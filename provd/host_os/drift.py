"""Builds the differences between a setting of a node and its profile."""

from collections.abc import Sequence

from provd.domain.provisioning.drift import Drift
from provd.domain.text.untrusted_json import one_line
from provd.host_os.scripts import Run, read_script

LONGEST_VALUE = 1000


def differs(setting: str, old: Sequence[str], new: Sequence[str]) -> list[Drift]:
    """Return a difference unless both lists have the same values in the same order."""
    return [Drift(setting, in_one_line(old), in_one_line(new))] if list(old) != list(new) else []


def in_one_line(values: Sequence[str]) -> str:
    return one_line(", ".join(values), LONGEST_VALUE)


async def interrupted(run: Run, setting: str, name: str) -> list[Drift]:
    """Return a difference if a script has written its files, but not reached its end. See `until_done`."""
    is_pending = await read_script(run, '[ ! -e "$r/var/lib/provd-pending-$1" ] || echo yes', name)
    return [Drift(setting, "written, but not in effect", "in effect")] if is_pending else []
