"""Compares the packages of Proxmox VE on one node with those on others."""

import re
from collections.abc import Collection, Iterable, Mapping
from functools import lru_cache

from attrs import frozen
from debian.debian_support import Version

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
    qemu = ".".join(str(order_of(own.get("pve-qemu-kvm", "")).upstream_version).split(".")[:2])
    if pinned[1] == qemu:
        return bool(pinned[2] and lags(own, others, ["qemu-server"]))
    return is_older(qemu, pinned[1])


def is_older(version: str, other: str) -> bool:
    return order_of(version) < order_of(other)


@lru_cache(maxsize=4096)
def order_of(text: str) -> Version:
    """Return the place of a version or kernel release in the order of deb-version(7).

    Any other text comes first, as the empty one does that stands for an unknown version.
    """
    try:
        return Version(text.replace("_", "+"))  # Only the release of a kernel can have an underscore.
    except ValueError:
        return Version("0~~")
