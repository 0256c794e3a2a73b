"""Selects disks and NICs by udev properties like the Proxmox installer (PVE 8.2 to 9.2).

The rules are surprising: filters for a single disk are always alternatives, whatever `filter-match` is, and
with `all`, missing properties count as matches.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Protocol

from deploy.lab.machine.errors import InstallerRefused


class HasUdev(Protocol):
    @property
    def udev(self) -> dict[str, str]: ...


def compile_glob(glob: str) -> re.Pattern[str]:
    """Translate `?`, `*`, `**`, `[..]` and `[!..]`, case-sensitive. Raises `InstallerRefused` for an
    invalid glob."""
    pattern = ""
    at = 0
    while at < len(glob):
        char = glob[at]
        if char == "*":
            stars = len(glob[at:]) - len(glob[at:].lstrip("*"))
            at += stars
            if stars > 2:
                raise InstallerRefused(f"filter {glob!r}: wildcards are either regular `*` or recursive `**`")
            whole = (at == stars or glob[at - stars - 1] == "/") and (at == len(glob) or glob[at] == "/")
            if stars == 2 and not whole:
                raise InstallerRefused(
                    f"filter {glob!r}: recursive wildcards must form a single path component"
                )
            if stars == 2 and at < len(glob):
                pattern = pattern + "(?:.*/)?"
                at = at + 1
            else:
                pattern += ".*"
        elif char == "[":
            negated = glob[at + 1 : at + 2] == "!"
            first = at + 1 + negated
            end = glob.find("]", first + 1)  # the first member may be `]` itself
            if end < 0:
                raise InstallerRefused(f"filter {glob!r}: invalid range pattern")
            pattern = pattern + _char_class(glob[first:end], negated)
            at = end + 1
        else:
            pattern = pattern + ("." if char == "?" else re.escape(char))
            at = at + 1
    return re.compile(pattern, re.DOTALL)


def _char_class(members: str, negated: bool) -> str:
    alternatives = []
    at = 0
    while at < len(members):
        if members[at + 1 : at + 2] == "-" and at + 2 < len(members):
            low = members[at]
            high = members[at + 2]
            if low <= high:  # a reversed range is empty
                alternatives.append(f"{re.escape(low)}-{re.escape(high)}")
            at += 3
        else:
            alternatives.append(re.escape(members[at]))
            at += 1
    if not alternatives:
        return "." if negated else "(?!)"
    return f"[{'^' if negated else ''}{''.join(alternatives)}]"


def first_match[Device: HasUdev](filters: Mapping[str, str], devices: Sequence[Device]) -> Device | None:
    """The first device that matches any of the filters: for NICs, and for the disk of ext4 and xfs."""
    hits = all_matches(filters, devices, require_all=False)
    return hits[0] if hits else None


def all_matches[Device: HasUdev](
    filters: Mapping[str, str], devices: Sequence[Device], *, require_all: bool
) -> list[Device]:
    """All matching devices, for ZFS and Btrfs.

    With `require_all`, missing properties count as matches: `{"NOSUCHKEY": "x"}` selects every disk (measured
    with PVE 9.2).
    """
    globs = {key: compile_glob(value) for key, value in filters.items()}

    def matches(properties: Mapping[str, str]) -> bool:
        known = [
            glob.fullmatch(properties[key]) is not None for key, glob in globs.items() if key in properties
        ]
        return all(known) if require_all else any(known)

    return [device for device in devices if matches(device.udev)]
