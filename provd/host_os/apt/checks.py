"""Checks whether provd may install what apt plans. Pure functions of what the node has reported."""

import re
from collections import Counter
from collections.abc import Iterator

from attrs import evolve

from provd.domain.checks import Check, impossible, ok, unknown, warning
from provd.domain.data_loss import Loss, check_losses
from provd.domain.text.wording import listed, size
from provd.domain.updates.packages import Obstacle, Updates
from provd.host_os.kernels.remove import FINISH_REMOVAL

ESSENTIAL = ("proxmox-ve", "pve-manager", "pve-cluster")
RELEASES = {
    "proxmox-ve": "Proxmox VE",
    "pve-manager": "Proxmox VE",
    "base-files": "Debian",
    "ceph-base": "Ceph",
}
"""The product whose release is the major version of each package."""

FINISH_PACKAGES = (
    "Unless apt still runs on the node, run `dpkg --configure -a` there, and then "
    "`apt-get -f install --no-remove`, even if the first fails. If `dpkg --audit` still lists a package, "
    "run `apt-get install --reinstall --no-remove PACKAGE`."
)
"""Advice for unfinished packages.

dpkg installs no missing dependency, and only a reinstallation repairs a half-unpacked package.
"""

RESERVE = 512 << 20
"""Bytes that must stay free. dpkg unpacks each file beside the old one, and /etc/pve needs the same disk."""
KERNEL_BYTES = 160 << 20
"""The bytes that a kernel with its initramfs needs in /boot."""

OWN_SOURCES = "/etc/apt/sources.list.d/provd-no-subscription.sources"
PACKAGES = "/usr"
CACHE = "/var/cache/apt/archives"
BOOT = "/boot"
REPOSITORIES = "In Proxmox VE, select the node, then Updates → Repositories."
_VERSIONED = re.compile(r"lib.*[0-9][a-z]*|(proxmox|pve|linux)-(kernel|headers|image)-.*")
"""Matches libraries and kernels, whose next release has another name. They are often marked as manual."""
_NO_NETWORK = re.compile(r"resolv(e|ing) '|(not|unable to) connect|initiate the connection|timed out", re.I)
"""How apt says that it has not reached a server."""


def check_updates(name: str, found: Updates) -> list[Check]:
    """Check the repositories of the node `name`, apt's plan, and the disk space if there are updates."""
    checks = [_check_repositories(name, found), *_check_plan(name, found)]
    return [*checks, _check_space(name, found)] if found.packages else checks


def check_overridden_ceph(name: str, found: Updates) -> Check:
    """Check an update of a node on which provd's file still has an entry for Ceph."""
    message = f"{OWN_SOURCES} on {name} overrides Ceph's own repository file."
    advice = "An update that you start corrects that."
    if any(package.name == "ceph-common" and package.changes_major for package in found.packages):
        return impossible("release", f"{message} That would change the release of Ceph.", advice=advice)
    return warning("repositories", f"{message} {advice}")


def check_obstacle(name: str, found: Updates) -> Check:
    """Return the check that explains why the node `name` cannot get its updates. It must have an obstacle."""
    if found.obstacle is Obstacle.NO_REPOSITORY:
        return _no_repository(name)
    return (
        next(_check_plan(name, found)) if found.obstacle is Obstacle.APT else _check_repositories(name, found)
    )


def _no_repository(name: str) -> Check:
    return warning(
        "repositories",
        f"{name} has no repository of Proxmox VE, so it only gets other updates.",
        advice=f"Add one. {REPOSITORIES}",
    )


def _check_repositories(name: str, updates: Updates) -> Check:
    """Check that a node's repositories answer, fit its Debian release, and include one of Proxmox VE."""
    if errors := "; ".join(updates.repository_errors):
        advice = f"Correct or disable it. {REPOSITORIES}"
        if updates.obstacle is Obstacle.SUBSCRIPTION:
            advice = (
                "The enterprise repository needs a subscription. Enter its key, or disable each enterprise "
                f"repository and add No-Subscription. {REPOSITORIES}"
            )
        elif any(map(_NO_NETWORK.search, updates.repository_errors)):
            advice = (
                f"Check the DNS server and the gateway of {name}. If one is a guest, start or restore that "
                f"first. If both work, correct the address of the repository. {REPOSITORIES}"
            )
        return impossible("repositories", f"A repository of {name} fails: {errors}.", advice=advice)
    if updates.other_releases and not updates.codename:
        return warning(
            "repositories",
            f"provd could not read which release of Debian {name} runs, so it cannot tell whether these "
            f"repositories fit: {listed(updates.other_releases)}.",
            advice="Check VERSION_CODENAME in /etc/os-release.",
        )
    if updates.other_releases:
        return warning(
            "repositories",
            f"{name} runs Debian {updates.codename}, but has a repository for another release: "
            f"{listed(updates.other_releases)}.",
            advice=f"Change it to {updates.codename}, or its packages get no suitable updates. "
            f"{REPOSITORIES}",
        )
    if not updates.has_pve_repository:
        return _no_repository(name)
    return ok("repositories", f"All repositories of {name} answer.")


def _lost_packages(name: str, updates: Updates) -> Iterator[Loss]:
    """Yield the loss of the packages that the owner has installed, if the update would remove any."""
    if added := [package for package in updates.removed_manual if not _VERSIONED.fullmatch(package)]:
        names = " ".join(added)
        yield Loss(
            f"The update would remove {', '.join(added)} from {name}, which you have installed.",
            advice=f"To keep that, run `apt-mark hold {names}` on the node. To let it go, run "
            f"`apt-mark auto {names}` there. Then update again.",
        )


def _check_plan(name: str, updates: Updates) -> Iterator[Check]:
    """Yield the checks of apt's plan: errors, removed packages, a new major release, and held packages."""
    if errors := "; ".join(updates.apt_errors):
        yield impossible("packages", f"apt cannot update {name}: {errors}.", advice=apt_advice(updates))
        return
    removed = [package.name for package in updates.packages if not package.new]
    evidence = ", ".join(str(package) for package in updates.packages if package.new)
    if lost := ", ".join(package for package in removed if package in ESSENTIAL):
        yield impossible(
            "packages",
            f"The update would remove {lost} from {name}.",
            f"removed: {', '.join(removed)}",
            f"Usually a repository is missing, or is for another release. {REPOSITORIES}",
        )
    elif (loss := check_losses("packages", list(_lost_packages(name, updates)))) is not None:
        yield evolve(loss, final=True)  # An update has no override.
    elif removed:
        yield warning("packages", f"The update removes {', '.join(removed)} from {name}.", evidence)
    elif updates.packages:
        yield ok("packages", f"The update removes no package from {name}.", evidence)
    if major := next(
        (package for package in updates.packages if package.name in RELEASES and package.changes_major), None
    ):
        product = RELEASES[major.name]
        advice = f"Follow the upgrade guide of {product}, or go back to the repositories of this release."
        if product == "Ceph":
            advice += f" If {OWN_SOURCES} has an entry for the new one, delete that entry."
        yield impossible(
            "release",
            f"The update would change the major release of {product} on {name}: {major}.",
            advice=advice,
        )
    if updates.held_back:
        yield warning(
            "held back",
            f"apt holds back {updates.held_back} of the packages of {name}.",
            advice="`apt list --upgradable` on it names them.",
        )


def apt_advice(found: Updates) -> str:
    """Return advice for a node where apt fails: a downgrade, a half-purged kernel or unfinished packages."""
    older = ", ".join(str(package) for package in found.packages if package.is_downgrade)
    if older and not found.is_unfinished:
        return (
            f"A pin makes apt downgrade {older}, which provd never does. Change the pin in "
            "/etc/apt/preferences.d, or downgrade by hand with `apt-get install --no-remove PACKAGE=VERSION`."
        )
    if found.has_half_purged_kernel:  # The repositories may no longer have it for a reinstallation.
        return f"{FINISH_REMOVAL}."
    return FINISH_PACKAGES


def _check_space(name: str, updates: Updates) -> Check:
    """Check that a node has space for the update in /usr, apt's cache, /boot and on its boot partitions."""
    places = {place.path: place for place in updates.space}
    kernels = sum(package.is_kernel for package in updates.packages)
    wanted = {PACKAGES: updates.growth + RESERVE, CACHE: updates.download, BOOT: kernels * KERNEL_BYTES}
    needed: Counter[str] = Counter()
    for path, count in wanted.items():
        if path in places:
            needed[places[path].filesystem] += count
        elif count:
            return unknown("disk space", f"{name} did not report the free space in {path}.")
    for place in updates.space:
        if place.free < needed[place.filesystem]:
            return impossible(
                "disk space",
                f"{name} has {size(place.free)} free in {place.path}, but the update needs "
                f"{size(needed[place.filesystem])}.",
                advice="Make room, for example with `apt-get clean` and `apt-get autoremove`. Read the "
                "list of the latter before you agree: it can have packages that you still use.",
            )
    # proxmox-boot-tool copies each new kernel before it removes an old one. These partitions are small, so
    # the estimate is the running kernel and a quarter.
    copies = bool(kernels) * (updates.kernel_bytes * 5 // 4 or KERNEL_BYTES)
    if full := next((partition for partition in updates.boot_partitions if partition.free < copies), None):
        return impossible(
            "disk space",
            f"{name} has {size(full.free)} free on the boot partition {full.path}, but the update needs "
            f"{size(copies)}.",
            advice="Remove an old kernel of `proxmox-boot-tool kernel list` with `apt-get purge PACKAGE`, "
            "then run `proxmox-boot-tool refresh`. Keep the running, the newest and a pinned kernel, and "
            "decline if apt would remove proxmox-ve.",
        )
    return ok("disk space", f"{name} has room for the update.", f"{size(places[PACKAGES].free)} free")
