"""Reads the installed kernels, as a part of the query for updates."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from importlib.resources import files

from provd.domain.text.untrusted_json import one_line
from provd.domain.updates.kernels import Kernel

LIST_KERNELS = files(__package__).joinpath("installed.sh").read_text()

_RELEASE = re.compile(r"\d+\.\d+\.\d+-\d+(?:-bpo\d+)?-pve", re.ASCII)
_PACKAGE = re.compile(rf"(?:proxmox|pve)-(kernel|headers)-({_RELEASE.pattern})(?:-signed)?", re.ASCII)


def has_half_purged(found: Mapping[str, Sequence[str]]) -> bool:
    """Whether dpkg has begun to purge a kernel package, and has not finished.

    dpkg shows `p` for what it should purge, then `H` for half installed or `F` for half configured.
    """
    return any(line.startswith(("pH", "pF")) for line in found["kernel_package"])


def parse_kernels(found: Mapping[str, Sequence[str]]) -> Iterator[Kernel]:
    """Yield the installed kernels from a node's facts, each with its packages and added drivers.

    A kernel is marked as wanted if a pin, a hold or another package needs it, or if that could not be read.
    """
    wanted = set(_RELEASE.findall(" ".join([*found["pin"], *found["wanted"]])))
    packages = defaultdict[str, list[str]](list)
    with_image = set[str]()
    for line in found["kernel_package"]:
        state, name, needs = [*line.split(maxsplit=2), "", "", ""][:3]
        if (own := _PACKAGE.fullmatch(name)) is None:
            wanted.update(_RELEASE.findall(needs))
            continue
        part, release = own.groups()
        packages[release].append(name)
        if part == "kernel":
            with_image.add(release)
        if state.startswith("h"):
            wanted.add(release)
    for release, *drivers in filter(None, (one_line(line, 2000).split() for line in found["installed"])):
        yield Kernel(
            release,
            packages=tuple(sorted(packages[release])) if release in with_image else (),
            is_wanted=release in wanted or bool(found["kernels_unread"]),
            drivers=tuple(drivers),
        )
