"""Compares the packages of Proxmox VE on one node with those on others."""

import re
from collections.abc import Collection, Iterable, Mapping
from itertools import zip_longest

from attrs import frozen

Versions = Mapping[str, str]
"""The versions of installed packages, by name."""

RUN_MACHINES = ("pve-qemu-kvm", "qemu-server")
"""A running virtual machine keeps its machine version, which older versions of these may not know."""

# Ceph has its own repository and step, and Debian's packages do not decide where a guest can run.
_OF_PROXMOX = re.compile(r"(lib)?(pve|proxmox)-.*|.*-pve|qemu-server|corosync|zfsutils-linux")


@frozen
class Lag:
    """A package that is older on a node than on others."""

    name: str
    has: str
    wanted: str

    def __str__(self) -> str:
        return f"{self.name} {self.has} instead of {self.wanted}"


def lags(own: Versions, others: Versions, names: Collection[str] | None = None) -> list[Lag]:
    """Return the packages that are older in `own` than in `others`, optionally only those in `names`.

    A package that only one side has does not count.
    """
    return [
        Lag(name, own[name], wanted)
        for name, wanted in others.items()
        if name in own and (names is None or name in names) and is_older(own[name], wanted)
    ]


def newest(nodes: Iterable[Versions]) -> Versions:
    """Return the highest version of each package of Proxmox VE, because guests can come from any node."""
    highest: dict[str, str] = {}
    for versions in nodes:
        for name, version in versions.items():
            if _OF_PROXMOX.fullmatch(name) and (name not in highest or is_older(highest[name], version)):
                highest[name] = version
    return highest


def may_lack_machine(machine: str, own: Versions, others: Versions) -> bool:
    """Whether a node may be too old for a machine type like `pc-q35-10.1+pve1`, which the others run.

    QEMU decides about the version, and qemu-server about the revision that follows it.
    """
    pinned = re.search(r"-(\d+\.\d+)[\d.]*(\+pve[1-9])?", machine)
    if pinned is None:
        return False
    qemu = ".".join(_parts(own.get("pve-qemu-kvm", ""))[1].split(".")[:2])
    if pinned[1] == qemu:
        return bool(pinned[2] and lags(own, others, ["qemu-server"]))
    return is_older(qemu, pinned[1])


def is_older(version: str, other: str) -> bool:
    """Whether `version` is older than `other`, by the rules of deb-version(7)."""
    for part, other_part in zip(_parts(version), _parts(other), strict=True):
        for run, other_run in zip_longest(_runs(part), _runs(other_part), fillvalue=([0], 0)):
            if run != other_run:
                return run < other_run
    return False


def _parts(version: str) -> tuple[str, str, str]:
    """Split a Debian version into epoch, upstream version and revision."""
    epoch, rest = version.split(":", 1) if ":" in version else ("", version)
    upstream, revision = rest.rsplit("-", 1) if "-" in rest else (rest, "")
    return epoch, upstream, revision


def _runs(part: str) -> list[tuple[list[int], int]]:
    """Split a part of a Debian version into sortable pairs of text and number.

    A tilde sorts before the end of a text, and letters before other signs.
    """
    return [
        (
            [-1 if char == "~" else ord(char) + (0 if char.isalpha() else 256) for char in text] + [0],
            int(digits or 0),
        )
        for text, digits in re.findall(r"([^0-9]*)([0-9]{0,100})", part)
    ]
