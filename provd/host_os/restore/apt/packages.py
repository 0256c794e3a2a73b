"""Decides what becomes of each package of the old system."""

import re
from collections.abc import Callable, Collection, Iterable, Mapping
from enum import StrEnum

from attrs import evolve, frozen

from provd.domain.provisioning.restore import Restore
from provd.host_os.config_backup.saved_system import Settings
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
"""Networks and mounts need these."""
_DECIDED = re.compile(
    r"""(grub|shim|systemd-boot).* | linux-image-.*
    | ceph(-(base|mon|mgr|mgr-modules-core|osd|mds|volume|fuse|common))?
    | proxmox-(first-boot|grub|secure-boot-support) | corosync-qdevice""",
    re.VERBOSE,
)
"""The installer chooses the boot loader. Ceph and the QDevice have their own steps."""
_KERNEL = re.compile(r"(?:proxmox|pve|linux)-(?:kernel|headers)-(\d+\.\d+\.\d.*?)(?:-signed)?")
_HEADERS = re.compile(r"(proxmox|pve)-(default-)?headers(-\d+\.\d+)?")
_OF_RELEASE = re.compile(
    r"lib.*\d(t64)?|python3\.\d+.*|perl-modules-.*|(gcc|cpp|g\+\+)-\d+.*|(proxmox|pve)-(kernel|headers)-\d.*"
)
USUAL_PRIORITY = 500
PINNED_KERNEL = "etc/kernel/proxmox-boot-pin"


class Course(StrEnum):
    """The value is shown to people."""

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
class Offer:
    """A version of a package in a source."""

    site: str
    is_chosen: bool
    """apt takes it only because of a pin, or on request, as from backports."""


@frozen(kw_only=True)
class Package:
    name: str
    version: str = ""
    is_held: bool = False
    is_manual: bool = False
    is_broken: bool = False
    """dpkg has not finished it."""
    priority: str = ""
    needs: frozenset[str] = frozenset()
    """Its dependencies that have no alternative."""
    uses: frozenset[str] = frozenset()
    """Also the alternatives, and what it recommends."""
    offers: Mapping[str, Offer] = {}
    """By version."""

    @property
    def is_fixed(self) -> bool:
        """The owner wants exactly this version."""
        return self.is_held or (self.version in self.offers and self.offers[self.version].is_chosen)

    def __str__(self) -> str:
        site = self.offers[self.version].site if self.version in self.offers else ""
        about = ", ".join(filter(None, [self.version, site.partition("//")[2], "held" * self.is_held]))
        return f"{self.name} ({about})" if about else self.name


def installed(system: Settings) -> Mapping[str, Package]:
    """Earlier releases and the API give no versions and no sources."""
    offered, manual = offers(system.read("provd/offers")), system.names("wanted")
    details = {
        row[0]: row for line in system.lines("provd/packages") if (row := [*line.split("\t"), *[""] * 3])
    }
    found = {}
    for name, state, priority, *used in ([*line.split(), "", ""] for line in system.lines("provd/installed")):
        _, wish, version, needs, *_ = details.get(name, [""] * 4)
        if _NAME.fullmatch(name):
            found[name] = Package(
                name=name,
                version=version,
                is_held=wish == "hold",
                is_manual=name in manual,
                is_broken=state.startswith(("half-", "unpacked")),
                priority=priority,
                needs=frozenset(_names(one.strip() for one in needs.split(",") if "|" not in one)),
                uses=frozenset(_names(used)),
                offers=offered.get(name, {}),
            )
    return found


def _names(words: Iterable[str]) -> Iterable[str]:
    return (name[0].removesuffix(":any") for word in words if (name := _NAME.match(word)))


def offers(policy: str) -> Mapping[str, Mapping[str, Offer]]:
    """Reads the output of `apt-cache policy`. A new system does not have the local repositories."""
    found: dict[str, dict[str, Offer]] = {}
    name = version = priority = ""
    for line in policy.splitlines():
        if re.fullmatch(r"\S+:", line):
            name = line[:-1]
        elif row := re.fullmatch(r" (?:\*\*\*|   ) (\S+) (-?\d{1,9})(?: .*)?", line):
            version, priority = row.groups()
        elif priority and (row := re.match(r" {6,}(-?\d{1,9}) ((?!file:|copy:|cdrom:)[\w+]+:\S+)", line)):
            is_chosen = int(row[1]) < USUAL_PRIORITY or int(priority) > int(row[1])
            found.setdefault(name, {}).setdefault(version, Offer(row[2].rstrip("/"), is_chosen))
    return found


@frozen(slots=False)
class Packages:
    every: Mapping[str, Package]
    courses: Mapping[str, Course]
    is_exact: bool
    """The new system gets these packages in their versions, and none that they only recommend."""

    def on(self, *courses: Course) -> list[Package]:
        return [self.every[name] for name, course in sorted(self.courses.items()) if course in courses]

    def comes_back(self, name: str) -> bool:
        return self.courses.get(name) in (Course.CARRIED, Course.IF_OFFERED, Course.BASE)

    def unmet(self, new: Mapping[str, Package], *courses: Course) -> list[Package]:
        """Those that the new system lacks, or has in another version than the owner has chosen."""
        return [
            one
            for one in self.on(*courses)
            if one.name not in new
            or new[one.name].is_broken
            or (self.is_exact and one.is_fixed and one.version != new[one.name].version)
        ]

    def marks(self, new: Mapping[str, Package]) -> Mapping[str, list[str]]:
        """The packages of the new system that apt-mark has to change, by its command."""
        back = [one for one in self.on(Course.CARRIED, Course.BASE) if self.is_exact and one.name in new]
        changed = [one for one in back if one.is_manual != new[one.name].is_manual]
        return {
            "manual": [one.name for one in changed if one.is_manual],
            "auto": [one.name for one in changed if not one.is_manual],
            "hold": self.unheld(new),
        }

    def unheld(self, new: Mapping[str, Package]) -> list[str]:
        held = (one.name for one in self.on(Course.CARRIED, Course.HELD_VERSION) if one.is_held)
        return [name for name in held if self.is_exact and name in new and not new[name].is_held]


def choose(
    old: Settings, restore: Restore, release: str, *, named: Collection[str] = (), closed: str = ""
) -> Packages:
    """`release` is that of the new system. The profile installs the `named` ones.

    The new system has no access to the sources on the server `closed`.
    """
    every = {
        name: evolve(one, offers={key: it for key, it in one.offers.items() if f"//{closed}/" not in it.site})
        for name, one in installed(old).items()
    }
    knows_sources = any(one.offers for one in every.values())
    is_exact = release == old.release and knows_sources
    roots = [name for name, one in every.items() if one.priority == "required" or name == "proxmox-ve"]
    base = _closure(every, roots, lambda one: one.needs)
    essential = set() if restore is Restore.CLEAN else _essential(old, every, is_exact=is_exact)
    essential |= every.keys() & named
    wanted = _closure(every, essential, lambda one: one.uses) if is_exact else essential
    used = {name for one in every.values() for name in one.uses}
    chosen = {name for one in every.values() if not _KERNEL.fullmatch(one.name) for name in one.uses}
    kernels = {old.read("provd/kernel").strip(), *old.lines(PINNED_KERNEL)}

    def course(one: Package) -> Course:
        is_wanted = one.name in wanted or restore is Restore.EVERYTHING
        kernel = _KERNEL.fullmatch(one.name)
        if is_exact and one.is_fixed and restore is not Restore.CLEAN and (is_wanted or one.name in base):
            return Course.CARRIED if one.version in one.offers else Course.HELD_VERSION
        if _DECIDED.fullmatch(one.name) or (not is_exact and _OF_RELEASE.fullmatch(one.name)):
            return Course.DECIDED
        if kernel and not (is_wanted and one.offers and (kernel[1] in kernels or one.name in chosen)):
            return Course.DECIDED
        if one.name in base and one.name not in essential and not kernel:
            return Course.BASE
        if one.name.startswith("ceph-"):
            return Course.CEPH_MODULES
        if knows_sources and not one.offers and one.name not in base:
            return Course.NO_SOURCE
        if not is_wanted:
            return Course.NOT_CHOSEN
        if is_exact or one.name in essential:
            return Course.CARRIED
        if not one.is_manual or one.priority == "important":
            return Course.DECIDED
        return Course.IF_OFFERED if one.name in used or one.priority == "standard" else Course.CARRIED

    courses = {name: course(one) for name, one in every.items()}
    lost = {name for name, one in courses.items() if one is Course.NO_SOURCE}
    while is_exact and (
        more := {name for name, one in every.items() if courses[name] is Course.CARRIED and one.needs & lost}
    ):
        courses |= dict.fromkeys(more, Course.NEEDS_LOST)
        lost |= more
    if restore is not Restore.CLEAN:
        for name in _implied(old, release) - every.keys():
            every, courses[name] = {**every, name: Package(name=name)}, Course.CARRIED
    return Packages(every, courses, is_exact)


def _essential(old: Settings, every: Mapping[str, Package], *, is_exact: bool) -> set[str]:
    found = set(filter(_ESSENTIAL.fullmatch, every))
    for driver in drivers.drivers(old):
        sites = (
            [offer.site for offer in every[driver.package].offers.values()] if driver.package in every else []
        )
        if drivers.cards_of(old, driver) and any(map(OFFICIAL.search, sites)):
            found |= {driver.package, *filter(_HEADERS.fullmatch, every)}
    pinned = old.lines(PINNED_KERNEL) if is_exact else ()
    return found | {name for name in every if (kernel := _KERNEL.fullmatch(name)) and kernel[1] in pinned}


def _implied(old: Settings, release: str) -> set[str]:
    """What the settings need, even if the old system does not list it."""
    found = set()
    if any(stanza.values("ovs-type") for stanza in interfaces.stanzas(interfaces.flattened(old))):
        found.add("openvswitch-switch")
    if "cryptsetup" in old.names("installed") and old.release == "bookworm" != release:
        found.add("systemd-cryptsetup")  # It was a part of systemd.
    return found


def _closure(
    every: Mapping[str, Package], roots: Iterable[str], following: Callable[[Package], frozenset[str]]
) -> set[str]:
    found, waiting = set(), list(roots)
    while waiting:
        if (name := waiting.pop()) in every and name not in found:
            found.add(name)
            waiting += following(every[name])
    return found
