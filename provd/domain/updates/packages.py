"""What apt would change on a node, and whether the node needs a reboot."""

import re
from collections.abc import Callable
from datetime import datetime, timedelta
from enum import StrEnum

from attrs import evolve, frozen

from provd.domain.cluster.cluster import Guest
from provd.domain.failures import NoAnswer
from provd.domain.updates.kernels import Kernel, Pin, oldest_first, unneeded
from provd.domain.updates.versions import is_older

_KERNEL = re.compile(r"(?:proxmox-kernel|pve-kernel|linux-image)-(\d+\.\d+\.\d+.*?)(?:-signed|-unsigned)?")
_ACTIVE_AFTER_RESTART = ("intel-microcode", "amd64-microcode", "dbus", "dbus-daemon")
_UNAUTHORIZED = re.compile(r"//enterprise\.proxmox\.com/\S* +40[13]\b")
_LONGEST_STEP = timedelta(hours=12)
"""The most time that counts between two reports.

After a longer one, provd was off or its clock has jumped.
"""


class Obstacle(StrEnum):
    """Why a node cannot get all updates."""

    SUBSCRIPTION = "subscription"
    REPOSITORY = "repository"
    APT = "apt"
    NO_REPOSITORY = "no_repository"


@frozen
class Package:
    name: str
    old: str = ""
    """Empty: it is not installed yet."""
    new: str = ""
    """Empty: it is removed."""

    @property
    def is_kernel(self) -> bool:
        """Whether the change installs or upgrades a kernel image."""
        return bool(self.new) and _KERNEL.fullmatch(self.name) is not None

    @property
    def acts_at_boot(self) -> bool:
        """Whether it installs a package that only takes effect after a reboot, like microcode or D-Bus.

        Nothing on the node shows afterwards that it needs a reboot for this package.
        """
        return bool(self.new) and self.name in _ACTIVE_AFTER_RESTART

    @property
    def is_downgrade(self) -> bool:
        return bool(self.old and self.new) and is_older(self.new, self.old)

    @property
    def changes_major(self) -> bool:
        return bool(self.old and self.new) and _major(self.old) != _major(self.new)

    def __str__(self) -> str:
        return f"{self.name} {self.old} to {self.new}" if self.old and self.new else self.name


def _major(version: str) -> str:
    """Return the major number of a Debian version, without the epoch: 19 for 2:19.2.3-pve1."""
    return re.split(r"\D", version.partition(":")[2] or version, maxsplit=1)[0]


@frozen
class Space:
    """The free bytes of a directory's file system."""

    path: str
    filesystem: str
    free: int


@frozen(kw_only=True)
class Updates:
    """What a node has reported about its updates. It is stored as JSON, so each field needs a default."""

    packages: tuple[Package, ...] = ()
    """What `apt-get dist-upgrade` would install, upgrade or remove."""
    removed_manual: tuple[str, ...] = ()
    """The removed packages that are marked as installed manually, and are no part of Proxmox VE."""
    digest: str = ""
    """The digest of that plan. The node installs no other."""
    held_back: int = 0
    download: int = 0
    """The bytes to download."""
    growth: int = 0
    """The bytes that the packages additionally take when installed."""
    space: tuple[Space, ...] = ()
    boot_partitions: tuple[Space, ...] = ()
    """The partitions of proxmox-boot-tool. The path is the UUID."""
    kernel_bytes: int = 0
    """The size of the running kernel with its initrd."""
    codename: str = ""
    """The codename of its Debian release."""
    other_releases: tuple[str, ...] = ()
    """The repositories for another release, like `bookworm (http://download.proxmox.com/debian/pve)`."""
    repository_errors: tuple[str, ...] = ()
    apt_errors: tuple[str, ...] = ()
    """Why there is no plan, or why dpkg cannot follow it."""
    is_unfinished: bool = False
    """dpkg has stopped in the middle of an installation."""
    has_half_purged_kernel: bool = False
    has_pve_repository: bool = True
    kernel: str = ""
    """The kernel that runs."""
    next_kernel: str = ""
    """The kernel that the next boot starts."""
    kernel_pinned: bool = False
    """A pin or a setting of the boot loader chooses it, so a newer kernel would not start."""
    can_unpin: bool = False
    """That is a pin of proxmox-boot-tool."""
    kernels: tuple[Kernel, ...] = ()
    """The installed ones of the same flavor as the running one."""
    previous_kernel: str = ""
    """The last other one that provd has seen it run. The store adds it."""
    restart_requested: bool = False
    """Whether a package or the host's profile has requested a reboot."""
    ceph: bool = False
    """It runs services of Ceph."""

    @property
    def obstacle(self) -> Obstacle | None:
        """Why the node cannot get all updates, or None if it can."""
        if any(map(_UNAUTHORIZED.search, self.repository_errors)):
            return Obstacle.SUBSCRIPTION
        if self.repository_errors:
            return Obstacle.REPOSITORY
        if self.apt_errors:
            return Obstacle.APT
        return None if self.has_pve_repository else Obstacle.NO_REPOSITORY

    @property
    def count(self) -> int | None:
        """The number of pending packages. None: there seem to be none, but apt could not check everywhere."""
        return len(self.packages) or (None if self.obstacle else 0)

    @property
    def restart_due(self) -> str:
        """Why the node needs a reboot now, without full stop. Empty: it needs none."""
        if self.next_kernel and self.next_kernel != self.kernel:
            return f"it runs kernel {self.kernel}, and would boot {self.next_kernel}"
        return "a package or its profile has requested it" if self.restart_requested else ""

    @property
    def restart_packages(self) -> tuple[str, ...]:
        """The pending packages that only take effect after a reboot."""
        return tuple(
            package.name
            for package in self.packages
            if (package.is_kernel and not self.kernel_pinned) or package.acts_at_boot
        )

    @property
    def expected_kernel(self) -> str:
        """The kernel that the node would boot after the pending packages are installed."""
        newest = self.next_kernel or self.kernel
        for name in self.restart_packages:
            if (kernel := _KERNEL.fullmatch(name)) and is_older(newest, kernel[1]):
                newest = kernel[1]
        return newest

    @property
    def newest_kernel(self) -> str:
        """The newest installed kernel release, or `next_kernel` if the list is unknown."""
        return oldest_first([kernel.release for kernel in self.kernels] or [self.next_kernel])[-1]

    @property
    def unpinned(self) -> Updates:
        """The report as it would be without a kernel pin, with the newest kernel for the next boot."""
        if not self.kernel_pinned:
            return self
        return evolve(self, kernel_pinned=False, can_unpin=False, next_kernel=self.newest_kernel)

    @property
    def pin(self) -> Pin | None:
        """The kernel pin that holds back a newer kernel.

        None: there is no pin, or it holds nothing back yet.
        """
        if not (self.kernel_pinned and self.next_kernel):
            return None
        if not is_older(self.next_kernel, newer := self.unpinned.expected_kernel):
            return None
        drivers = {kernel.release: set(kernel.drivers) for kernel in self.kernels}
        needed = drivers.get(self.next_kernel, set())
        return Pin(
            kernel=self.next_kernel,
            newer=newer,
            is_installed=newer in drivers,
            can_unpin=self.can_unpin,
            missing_drivers=tuple(sorted(needed - drivers.get(newer, needed))),
        )

    @property
    def old_kernels(self) -> list[Kernel]:
        """The installed kernels that provd removes. There are none while dpkg is unfinished."""
        if self.is_unfinished or not self.next_kernel:
            return []
        kept = [self.next_kernel, self.previous_kernel]
        if self.kernel_pinned and not self.can_unpin:
            # The default of GRUB can be a position in its menu, which begins with the newest kernel.
            kept += [kernel.release for kernel in self.kernels if is_older(self.next_kernel, kernel.release)]
        return unneeded(self.kernels, self.kernel, kept)

    @property
    def restart_expected(self) -> str:
        """Why the node will need a reboot after the pending packages are installed. Empty: it will not."""
        names = ", ".join(self.restart_packages)
        return f"it gets {names}" if names else self.restart_due


@frozen(kw_only=True)
class UpdateReport:
    """The result of provd's last query for a node's updates."""

    at: datetime
    updates: Updates | NoAnswer
    """The node's answer, or why it did not answer."""
    hindered_for: timedelta | None = None
    """For how long its answers have shown the same obstacle. The store sets it."""

    @property
    def obstacle(self) -> Obstacle | None:
        return self.updates.obstacle if isinstance(self.updates, Updates) else None

    def blocked_duration_after(self, last: UpdateReport | None) -> timedelta | None:
        """Return how long the same obstacle has blocked updates, given the previous report. None: there is
        none.

        A node that does not answer neither begins nor ends that time.
        """
        if isinstance(self.updates, Updates) and self.updates.obstacle is None:
            return None
        if last is None or last.hindered_for is None:
            return timedelta() if isinstance(self.updates, Updates) else None
        if self.obstacle and last.obstacle and self.obstacle is not last.obstacle:
            return timedelta()
        return last.hindered_for + min(abs(self.at - last.at), _LONGEST_STEP)


@frozen
class StopTask:
    """A task of Proxmox VE that stops a guest. No later one has started it."""

    vmid: int | None
    """None: it stops all guests."""
    upid: str


@frozen(kw_only=True)
class Running:
    """What works on a node. It must work again after an update or a reboot. Each field needs a default."""

    boot_id: str
    stopped: tuple[str, ...] = ()
    """The services of the cluster that do not run."""
    working: tuple[str, ...] = ()
    """Like `storage local-zfs`."""
    services: tuple[str, ...] = ()
    """All services that run."""
    down: tuple[str, ...] = ()
    """The services that have failed, or do not run although they are enabled."""
    guests: tuple[int, ...] = ()
    """The guests that run. Afterwards they may run on any node."""
    stops: tuple[StopTask, ...] = ()
    unread: tuple[str, ...] = ()

    def lost_in(self, later: Running, label: Callable[[int], str] = "guest {}".format) -> list[str]:
        """Return the storages, services and guests that work in this state, but not in `later`.

        Guests that a task has stopped on purpose do not count.
        """
        stopped = {task.vmid for task in later.stops if task not in self.stops}
        # A package that stops pve-guests.service also stops all guests with tasks.
        on_purpose = stopped if None not in stopped else set()
        return [
            *(name for name in self.working if name not in later.working),
            *(service for service in self.services if service in later.down),
            *(label(vmid) for vmid in self.guests if vmid not in {*later.guests, *on_purpose}),
        ]


@frozen(kw_only=True)
class UpdatePreview:
    """What an update or a reboot would do to a node."""

    restarts: bool = False
    may_restart: bool = False
    """No reboot is expected, but one follows if a package requests it during its installation."""
    moved_with_restart: tuple[Guest, ...] = ()
    """The guests that restart on their way to another node, and again on their way back."""
    shut_down: tuple[Guest, ...] = ()
    """The guests that are off while the node reboots."""
