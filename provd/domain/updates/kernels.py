"""The installed kernels of a node, and which of them it no longer needs."""

from collections.abc import Iterable

from attrs import frozen

from provd.domain.updates.versions import order_of

NEWEST_KEPT = 2
"""How many of the newest kernels stay. proxmox-boot-tool has as many in its menu."""


def oldest_first(releases: Iterable[str]) -> list[str]:
    """Sort kernel releases by Debian's version order, the oldest first."""
    return sorted(releases, key=order_of)


@frozen
class Kernel:
    """An installed kernel. It is stored as JSON, so each field needs a default."""

    release: str = ""
    packages: tuple[str, ...] = ()
    """Its image and its headers. Empty: it is not from a package of Proxmox."""
    is_wanted: bool = False
    """A setting of the boot loader names it, apt holds it, or another package needs it."""
    drivers: tuple[str, ...] = ()
    """The modules that DKMS has built for it."""


@frozen(kw_only=True)
class Pin:
    """A kernel pin that keeps a node from booting a newer kernel."""

    kernel: str
    newer: str
    is_installed: bool
    """False: the newer kernel comes with the next update."""
    can_unpin: bool
    """False: it is a setting of the boot loader, which provd does not change."""
    missing_drivers: tuple[str, ...] = ()


def unneeded(installed: Iterable[Kernel], running: str, kept: Iterable[str]) -> list[Kernel]:
    """Return the kernels that can be removed, the oldest first.

    The running kernel, the next older one, the `NEWEST_KEPT` newest, wanted ones and `kept` stay. If the
    running kernel is not installed, all stay, because no other one is known to work.
    """
    by_release = {
        kernel.release: kernel for kernel in installed if kernel.packages or kernel.release == running
    }
    if running not in by_release:
        return []
    order = oldest_first(by_release)
    next_older = order[: order.index(running)][-1:]
    staying = {running, *next_older, *order[-NEWEST_KEPT:], *kept}
    return [by_release[name] for name in order if name not in staying and not by_release[name].is_wanted]
