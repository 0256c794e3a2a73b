"""The installed kernels of a member, and which of them it no longer needs."""

from collections.abc import Iterable
from functools import cmp_to_key

from attrs import frozen

from provd.domain.updates.versions import is_older

NEWEST_KEPT = 2
"""proxmox-boot-tool has as many in its menu."""


def oldest_first(releases: Iterable[str]) -> list[str]:
    def compare(one: str, other: str) -> int:
        return is_older(other, one) - is_older(one, other)

    return sorted(releases, key=cmp_to_key(compare))


@frozen
class Kernel:
    """It is stored as JSON, so each field needs a default."""

    release: str = ""
    packages: tuple[str, ...] = ()
    """Its image and its headers. Empty: it is not from a package of Proxmox."""
    is_wanted: bool = False
    """A setting of the boot loader names it, apt holds it, or another package needs it."""
    drivers: tuple[str, ...] = ()
    """The modules that DKMS has built for it."""


@frozen(kw_only=True)
class Pin:
    """It keeps a member from a newer kernel."""

    kernel: str
    newer: str
    is_installed: bool
    """False: the newer kernel comes with the next update."""
    can_unpin: bool
    """False: it is a setting of the boot loader, which provd does not change."""
    missing_drivers: tuple[str, ...] = ()


def unneeded(installed: Iterable[Kernel], running: str, kept: Iterable[str]) -> list[Kernel]:
    """The oldest first. If the running kernel is not installed, no other one is known to work."""
    by_release = {one.release: one for one in installed if one.packages or one.release == running}
    if running not in by_release:
        return []
    order = oldest_first(by_release)
    next_older = order[: order.index(running)][-1:]
    staying = {running, *next_older, *order[-NEWEST_KEPT:], *kept}
    return [by_release[one] for one in order if one not in staying and not by_release[one].is_wanted]
