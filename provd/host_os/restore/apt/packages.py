"""Decides what becomes of each package of the old system."""

import re
from collections.abc import Callable, Collection, Iterable, Mapping
from enum import StrEnum

from attrs import evolve, frozen

from provd.domain.provisioning.restore import Restore
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore import interfaces
from provd.host_os.restore.kernel import drivers
from provd.host_os.restore.software import OFFICIAL

_NAME = re.compile(r"[a-z0-9][a-z0-9+.-]+(:[a-z0-9]+)?")
_ESSENTIAL = re.compile(
    r"""openvswitch-switch | frr(-pythontools)? | dnsmasq | wireguard-tools | wpasupplicant | ethtool
    | (systemd-)?cryptsetup | mdadm | multipath-tools | open-iscsi | nvme-cli | sysfsutils
    | nfs-common | cifs-utils | autofs | mergerfs | ntfs-3g | sshfs | virtiofsd""",
    re.VERBOSE,
)
"""Matches the packages that networks and mounts need."""
_DECIDED = re.compile(
    r"""(grub|shim|systemd-boot).* | linux-image-.*
    | ceph(-(base|mon|mgr|mgr-modules-core|osd|mds|volume|fuse|common))?
    | proxmox-(first-boot|grub|secure-boot-support) | corosync-qdevice""",
    re.VERBOSE,
)
"""Matches the packages that are not restored from the old system's list.

The installer chooses the boot loader. Ceph and the QDevice have their own steps.
"""
_KERNEL = re.compile(r"(?:proxmox|pve|linux)-(?:kernel|headers)-(\d+\.\d+\.\d.*?)(?:-signed)?")
_HEADERS = re.compile(r"(proxmox|pve)-(default-)?headers(-\d+\.\d+)?")
_OF_RELEASE = re.compile(
    r"lib.*\d(t64)?|python3\.\d+.*|perl-modules-.*|(gcc|cpp|g\+\+)-\d+.*|(proxmox|pve)-(kernel|headers)-\d.*"
)
USUAL_PRIORITY = 500
PINNED_KERNEL = "etc/kernel/proxmox-boot-pin"


class PackageOutcome(StrEnum):
    """What becomes of a package of the old system. The value is shown to people."""

    CARRIED = "packages"
    IF_OFFERED = "packages, if a source has them"
    BASE = "packages of every installation"
    NOT_CHOSEN = "packages, unless the installer has them"
    NO_SOURCE = "packages that no source offers, unless the installer has them"
    NEEDS_LOST = "packages that need one that no source offers"
    HELD_VERSION = "held packages whose version no source offers"
    CEPH_MODULES = "additions to Ceph"
    DECIDED = "kernels, libraries and other packages that the new system chooses itself"


@frozen
class PackageOffer:
    """A version of a package in a source."""

    site: str
    is_chosen: bool
    """Whether apt takes it only because of a pin, or on request, as from backports."""


@frozen(kw_only=True)
class InstalledPackage:
    """An installed package, with the versions that the system's sources offer."""

    name: str
    version: str = ""
    is_held: bool = False
    is_manual: bool = False
    is_broken: bool = False
    """Whether dpkg has not finished it."""
    priority: str = ""
    needs: frozenset[str] = frozenset()
    """Its dependencies that have no alternative."""
    uses: frozenset[str] = frozenset()
    """All its dependencies, including the alternatives, and what it recommends."""
    offers: Mapping[str, PackageOffer] = {}
    """The sources that offer it, by version."""

    @property
    def is_fixed(self) -> bool:
        """Whether the owner wants exactly this version, by a hold, a pin, or a source like backports."""
        return self.is_held or (self.version in self.offers and self.offers[self.version].is_chosen)

    def __str__(self) -> str:
        site = self.offers[self.version].site if self.version in self.offers else ""
        about = ", ".join(
            filter(None, [self.version, site.partition("//")[2], "held" if self.is_held else ""])
        )
        return f"{self.name} ({about})" if about else self.name


def installed(system: SystemFiles) -> Mapping[str, InstalledPackage]:
    """Return a system's installed packages by name.

    They have no versions and no sources if an earlier release saved the system, or it was read through the
    API.
    """
    offered = offers(system.read("provd/offers"))
    manual = system.names("wanted")
    details = {
        row[0]: row for line in system.lines("provd/packages") if (row := [*line.split("\t"), *[""] * 3])
    }
    packages = {}
    for name, state, priority, *used in ([*line.split(), "", ""] for line in system.lines("provd/installed")):
        _, wish, version, needs, *_ = details.get(name, [""] * 4)
        if _NAME.fullmatch(name):
            packages[name] = InstalledPackage(
                name=name,
                version=version,
                is_held=wish == "hold",
                is_manual=name in manual,
                is_broken=state.startswith(("half-", "unpacked")),
                priority=priority,
                needs=frozenset(_names(need.strip() for need in needs.split(",") if "|" not in need)),
                uses=frozenset(_names(used)),
                offers=offered.get(name, {}),
            )
    return packages


def _names(words: Iterable[str]) -> Iterable[str]:
    """Yield the package name that begins each dependency, without its version or `:any`."""
    return (name[0].removesuffix(":any") for word in words if (name := _NAME.match(word)))


def offers(policy: str) -> Mapping[str, Mapping[str, PackageOffer]]:
    """Parse the output of `apt-cache policy` into the offers by package name and version.

    Local repositories are left out, because a new system does not have them.
    """
    offered: dict[str, dict[str, PackageOffer]] = {}
    name = version = priority = ""
    for line in policy.splitlines():
        if re.fullmatch(r"\S+:", line):
            name = line[:-1]
        elif row := re.fullmatch(r" (?:\*\*\*|   ) (\S+) (-?\d{1,9})(?: .*)?", line):
            version, priority = row.groups()
        elif priority and (row := re.match(r" {6,}(-?\d{1,9}) ((?!file:|copy:|cdrom:)[\w+]+:\S+)", line)):
            is_chosen = int(row[1]) < USUAL_PRIORITY or int(priority) > int(row[1])
            offered.setdefault(name, {}).setdefault(version, PackageOffer(row[2].rstrip("/"), is_chosen))
    return offered


@frozen(slots=False)
class Packages:
    """The packages of the old system, and what becomes of each."""

    every: Mapping[str, InstalledPackage]
    courses: Mapping[str, PackageOutcome]
    is_exact: bool
    """Whether the new system gets these packages in their versions, and none that they only recommend."""

    def on(self, *courses: PackageOutcome) -> list[InstalledPackage]:
        """Return the packages that have one of these outcomes, sorted by name."""
        return [self.every[name] for name, course in sorted(self.courses.items()) if course in courses]

    def comes_back(self, name: str) -> bool:
        """Whether the new system gets this package, from the installer or from the restore."""
        return self.courses.get(name) in (
            PackageOutcome.CARRIED,
            PackageOutcome.IF_OFFERED,
            PackageOutcome.BASE,
        )

    def unmet(self, new: Mapping[str, InstalledPackage], *courses: PackageOutcome) -> list[InstalledPackage]:
        """Return the packages with one of these outcomes that the new system still needs.

        It lacks them, has not finished them, or has another version than the owner has chosen.
        """
        return [
            package
            for package in self.on(*courses)
            if package.name not in new
            or new[package.name].is_broken
            or (self.is_exact and package.is_fixed and package.version != new[package.name].version)
        ]

    def marks(self, new: Mapping[str, InstalledPackage]) -> Mapping[str, list[str]]:
        """Return the new system's packages that need `apt-mark manual`, `auto` or `hold`, by that command."""
        back = [
            package
            for package in self.on(PackageOutcome.CARRIED, PackageOutcome.BASE)
            if self.is_exact and package.name in new
        ]
        changed = [package for package in back if package.is_manual != new[package.name].is_manual]
        return {
            "manual": [package.name for package in changed if package.is_manual],
            "auto": [package.name for package in changed if not package.is_manual],
            "hold": self.unheld(new),
        }

    def unheld(self, new: Mapping[str, InstalledPackage]) -> list[str]:
        """Return the names of the packages that were held, and that the new system has without a hold.

        There are none unless the exact versions are restored.
        """
        held = (
            package.name
            for package in self.on(PackageOutcome.CARRIED, PackageOutcome.HELD_VERSION)
            if package.is_held
        )
        return [name for name in held if self.is_exact and name in new and not new[name].is_held]


def choose(
    old: SystemFiles, restore: Restore, release: str, *, named: Collection[str] = (), closed: str = ""
) -> Packages:
    """Decide for each package of the old system whether it is restored, and if not, why.

    `release` is the Debian release of the new system. The profile installs the `named` packages. The new
    system has no access to the sources on the server `closed`.
    """
    every = {
        name: evolve(
            package,
            offers={key: offer for key, offer in package.offers.items() if f"//{closed}/" not in offer.site},
        )
        for name, package in installed(old).items()
    }
    knows_sources = any(package.offers for package in every.values())
    is_exact = release == old.release and knows_sources
    roots = [
        name for name, package in every.items() if package.priority == "required" or name == "proxmox-ve"
    ]
    base = _closure(every, roots, lambda package: package.needs)
    essential = set() if restore is Restore.CLEAN else _essential(old, every, is_exact=is_exact)
    essential |= every.keys() & named
    wanted = _closure(every, essential, lambda package: package.uses) if is_exact else essential
    used = {name for package in every.values() for name in package.uses}
    chosen = {
        name for package in every.values() if not _KERNEL.fullmatch(package.name) for name in package.uses
    }
    kernels = {old.read("provd/kernel").strip(), *old.lines(PINNED_KERNEL)}

    def course(package: InstalledPackage) -> PackageOutcome:
        """Decide whether one package is restored, is left to the installer, or is lost."""
        is_wanted = package.name in wanted or restore is Restore.EVERYTHING
        kernel = _KERNEL.fullmatch(package.name)
        if (
            is_exact
            and package.is_fixed
            and restore is not Restore.CLEAN
            and (is_wanted or package.name in base)
        ):
            return (
                PackageOutcome.CARRIED if package.version in package.offers else PackageOutcome.HELD_VERSION
            )
        if _DECIDED.fullmatch(package.name) or (not is_exact and _OF_RELEASE.fullmatch(package.name)):
            return PackageOutcome.DECIDED
        if kernel and not (is_wanted and package.offers and (kernel[1] in kernels or package.name in chosen)):
            return PackageOutcome.DECIDED
        if package.name in base and package.name not in essential and not kernel:
            return PackageOutcome.BASE
        if package.name.startswith("ceph-"):
            return PackageOutcome.CEPH_MODULES
        if knows_sources and not package.offers and package.name not in base:
            return PackageOutcome.NO_SOURCE
        if not is_wanted:
            return PackageOutcome.NOT_CHOSEN
        if is_exact or package.name in essential:
            return PackageOutcome.CARRIED
        if not package.is_manual or package.priority == "important":
            return PackageOutcome.DECIDED
        return (
            PackageOutcome.IF_OFFERED
            if package.name in used or package.priority == "standard"
            else PackageOutcome.CARRIED
        )

    courses = {name: course(package) for name, package in every.items()}
    lost = {name for name, outcome in courses.items() if outcome is PackageOutcome.NO_SOURCE}
    while is_exact and (
        more := {
            name
            for name, package in every.items()
            if courses[name] is PackageOutcome.CARRIED and package.needs & lost
        }
    ):
        courses |= dict.fromkeys(more, PackageOutcome.NEEDS_LOST)
        lost |= more
    if restore is not Restore.CLEAN:
        for name in _implied(old, release) - every.keys():
            every = {**every, name: InstalledPackage(name=name)}
            courses[name] = PackageOutcome.CARRIED
    return Packages(every, courses, is_exact)


def _essential(old: SystemFiles, every: Mapping[str, InstalledPackage], *, is_exact: bool) -> set[str]:
    """Return the packages that networks and mounts need, and official NIC drivers with the kernel headers.

    With `is_exact`, the packages of the pinned kernel count too.
    """
    names = set(filter(_ESSENTIAL.fullmatch, every))
    for driver in drivers.drivers(old):
        sites = (
            [offer.site for offer in every[driver.package].offers.values()] if driver.package in every else []
        )
        if drivers.nics_of(old, driver) and any(map(OFFICIAL.search, sites)):
            names |= {driver.package, *filter(_HEADERS.fullmatch, every)}
    pinned = old.lines(PINNED_KERNEL) if is_exact else ()
    return names | {name for name in every if (kernel := _KERNEL.fullmatch(name)) and kernel[1] in pinned}


def _implied(old: SystemFiles, release: str) -> set[str]:
    """Return the packages that the old settings need, even if the old system does not list them."""
    names = set()
    if any(stanza.values("ovs-type") for stanza in interfaces.stanzas(interfaces.flattened(old))):
        names.add("openvswitch-switch")
    if "cryptsetup" in old.names("installed") and old.release == "bookworm" != release:
        names.add("systemd-cryptsetup")  # It was a part of systemd.
    return names


def _closure(
    every: Mapping[str, InstalledPackage],
    roots: Iterable[str],
    following: Callable[[InstalledPackage], frozenset[str]],
) -> set[str]:
    """Return the names of the installed `roots`, and of all installed packages that `following` leads to."""
    reached = set()
    waiting = list(roots)
    while waiting:
        if (name := waiting.pop()) in every and name not in reached:
            reached.add(name)
            waiting += following(every[name])
    return reached
