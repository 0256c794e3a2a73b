"""Describes a `Plan` before the operator confirms it: what comes back, what changes, and what is lost."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress

from attrs import Factory, evolve, frozen

from provd.domain.errors import Invalid
from provd.domain.provisioning.network import Management, interfaces_file
from provd.domain.provisioning.profile import Repositories
from provd.domain.text import wording
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import covered, paths
from provd.host_os.config_backup.paths import Topic
from provd.host_os.config_backup.tar import is_below, parents
from provd.host_os.config_backup.unpackaged_files import Kind
from provd.host_os.restore import accounts, coverage, interfaces, mounts, network, software
from provd.host_os.restore.apt.packages import PINNED_KERNEL, Course
from provd.host_os.restore.coverage import Coverage, DiskItem
from provd.host_os.restore.kernel.drivers import cards_of
from provd.host_os.restore.plan import BESIDE, CONFIGURED, NO_NAME_SERVER, Plan

MOST_SHOWN = 6

LONGEST_NAME = 1000

NO_ROOM = "for which the archive has no room"
ONLY_SAVED = "only for download from the saved settings"
LOST_NAME_SERVERS = "name servers that need a service of the old system"

_TOO_WIDE = re.compile(r"[^/]+|usr/[^/]+|var/lib(/vz)?")
"""The name of such a directory would not tell what is in it."""
_NO_UNFINISHED_STEP = re.compile(r"(?!lib|(proxmox|pve|linux)-(kernel|headers|image)-)")
"""apt removes old libraries and kernels on every system."""

FEW = 10
"""More files than these are named by their directory, if all in it share one fate."""


@frozen
class Item:
    title: str
    names: tuple[str, ...] = ()
    size: int | None = None
    breaks: bool = False
    """Guests depend on it, or it may be the only copy of their data."""
    is_usual: bool = False
    """It needs no attention, so only its details have the names."""

    @property
    def heading(self) -> str:
        return wording.capitalized(self.title) + (f" ({wording.size(self.size)})" if self.size else "")

    def __str__(self) -> str:
        return self.heading + (f": {shown(self.names)}" if self.names and not self.is_usual else "")


@frozen
class Forecast:
    comes_back: list[Item] = Factory(list)
    changes: list[Item] = Factory(list)
    lost: list[Item] = Factory(list)
    archived: list[Item] = Factory(list)
    unarchived: set[str] = Factory(set)
    """The paths that are lost because the archive has no room for them."""
    saved: list[Item] = Factory(list)

    def of(self, fate: Coverage) -> list[Item]:
        return {
            Coverage.BACK: self.comes_back,
            Coverage.ARCHIVE: self.archived,
            Coverage.SAVED: self.saved,
            Coverage.LOST: self.lost,
        }[fate]


def shown(names: Iterable[str]) -> str:
    every = list(names)
    more = f" and {len(every) - MOST_SHOWN} more" if len(every) > MOST_SHOWN else ""
    return ", ".join(map(one_line, every[:MOST_SHOWN])) + more


def forecast(plan: Plan, release: str) -> Forecast:
    """`release` is the code name of Debian in the new system."""
    found = Forecast()
    _network(plan, found)
    _mounts(plan, found)
    _files(plan, release, found)
    _software(plan, release, found)
    _packages(plan, release, found)
    _unmeasured(plan, found)
    if plan.old.source == "api":
        _unreadable(plan, found)
    elif "provd/stock" not in plan.old.entries:
        found.lost.append(
            Item("all data outside /etc, /root, /home and /usr/local, which these saved settings do not list")
        )
    for fate in Coverage:
        found.of(fate).sort(key=lambda item: item.is_usual)
    return found


def _add(
    items: list[Item], title: str, names: Iterable[str], *, breaks: bool = False, is_usual: bool = False
) -> None:
    if unique := tuple(dict.fromkeys(map(one_line, names))):
        items.append(Item(one_line(title), unique, None, breaks, is_usual))


def _network(plan: Plan, found: Forecast) -> None:
    sdn = network.sdn_names(plan.old)
    stanzas = [one for one in network.stanzas(plan.old) if one.options and one.name not in sdn]
    names = [one.name for one in stanzas]
    if plan.has_network:
        _add(found.comes_back, "network", names)
    else:
        planned = [one.name for one in plan.profile.network or ()] or ["vmbr0"]
        _add(found.changes, f"network from the {'profile' if plan.profile.network else 'installer'}", planned)
        gone = [name for name in names if name not in planned]
        _add(
            found.lost,
            "interfaces",
            gone,
            breaks=bool(mounts.used_by_guests(plan.old, r"bridge=([\w.-]+)") & set(gone)),
        )
        _add(
            found.lost, "network settings", _lost_lines(plan, [one for one in stanzas if one.name in planned])
        )
    _add(found.comes_back, "names of network cards", plan.card_names.values())
    unpinned = [name for mac, name in network.cards(plan.old).items() if mac not in plan.card_names]
    _add(found.changes, "network cards that get their names from the new system", unpinned)
    _add(found.comes_back, "SDN", sorted(sdn))


def _lost_lines(plan: Plan, stanzas: Iterable[interfaces.Stanza]) -> Iterator[str]:
    """The settings of these interfaces that neither the profile nor the installer writes."""
    static, written = network.static_address(plan.old), ""
    if static is not None and plan.profile.network is not None:
        with suppress(Invalid):  # The check `links` reports it.
            written = interfaces_file(plan.profile.network, Management(static.cidr, static.gateway))
    planned = {(one.name, *option) for one in interfaces.stanzas(written) for option in one.options}
    management = set(map(str, (static.cidr, static.cidr.ip, static.gateway))) if static else set()
    for one in stanzas:
        for key, value in one.options:
            is_usual = value in management or re.fullmatch(r"netmask|bridge.(ports|stp|fd)|bond.slaves", key)
            if not is_usual and (one.name, key.replace("_", "-"), value) not in planned:
                yield f"{one.name}: {key} {value}"


def _mounts(plan: Plan, found: Forecast) -> None:
    needed = (plan.guest_directories | mounts.storage_directories(plan.old)) - {mounts.LOCAL}
    root = ",".join(options for _, target, _, options in plan.old.rows("etc/fstab", 4) if target == "/")
    own = [one for one in root.split(",") if not re.fullmatch(r"|defaults|errors=.*|compress=.*", one)]
    _add(found.lost, "mount options of the root file system", own)
    for title, every in (
        ("mounts", mounts.mounts(plan.old)),
        ("encrypted volumes", mounts.encrypted(plan.old)),
    ):
        by_problem = defaultdict(list)
        for one in every:
            by_problem[one.problem].append(one.source if one.type == "swap" else mounts.unescape(one.target))
        if not plan.is_clean:
            _add(found.comes_back, title, by_problem.pop("", ()))
        for problem, targets in by_problem.items():
            breaks = any(is_below(path, target.strip("/")) for path in needed for target in targets)
            _add(found.lost, f"{title}, because {problem}" if problem else title, targets, breaks=breaks)


def _things(found: Forecast, things: Iterable[tuple[str, DiskItem]]) -> None:
    groups: defaultdict[DiskItem, dict[str, int]] = defaultdict(dict)
    for name, thing in things:
        groups[evolve(thing, size=0)][name] = thing.size
    for thing, sizes in groups.items():
        has_sizes = thing.fate is not Coverage.BACK
        names = [
            one_line(name, LONGEST_NAME)
            + (
                f" ({wording.size(sizes[name])})"
                if has_sizes and len(sizes) > 1 and sizes[name] >= 1 << 20
                else ""
            )
            for name in sorted(sizes, key=lambda name: (-(sizes[name] >> 20) * has_sizes, name))
        ]
        size = sum(sizes.values()) if has_sizes else None
        title = f"{thing.title}, {NO_ROOM}" if thing.lacks_room else thing.title
        if thing.fate is Coverage.SAVED:
            title += f", {ONLY_SAVED}"
        found.of(thing.fate).append(Item(title, tuple(names), size, thing.breaks, thing.is_usual))


def _by_directory(files: Mapping[str, DiskItem]) -> Mapping[str, DiskItem]:
    """A directory stands for many files, if it has no others."""
    kinds, counts = defaultdict(set), Counter[str]()
    for path, thing in files.items():
        for directory in parents(path):
            kinds[directory].add(evolve(thing, size=0))
            counts[directory] += 1
    found: dict[str, DiskItem] = {}
    for path, thing in files.items():
        few = 1 if thing.title in (coverage.DATA, coverage.MOUNTED) else FEW
        tops = (one for one in reversed(parents(path)) if not _TOO_WIDE.fullmatch(one))
        top = next((f"{one}/" for one in tops if len(kinds[one]) == 1 and counts[one] > few), path)
        name = path if thing.title == coverage.MODIFIED else top
        found[name] = evolve(thing, size=thing.size + (found[name].size if name in found else 0))
    return found


def _files(plan: Plan, release: str, found: Forecast) -> None:
    old, files = plan.old, coverage.files(plan, release)
    hidden = covered.sizes(old)
    visible = _by_directory({path: thing for path, thing in files.items() if path not in hidden})
    by_path = [(f"/{path}", thing) for path, thing in sorted(visible.items())]
    by_path += [(f"/{covered.on_disk(path)}", files[path]) for path in hidden]
    _things(found, [*by_path, *coverage.volumes(plan)])
    found.unarchived.update(coverage.unarchived(files))
    obstacles = {path: plan.obstacle(path, release) for path in sorted(plan.topics)}
    _add(
        found.changes,
        f"files that are {CONFIGURED}",
        (f"/{path}" for path, one in obstacles.items() if one == CONFIGURED),
    )
    if obstacles.get(network.RESOLV) == NO_NAME_SERVER:
        servers = (one for one in network.name_servers(old) if network.needs_service(old, one))
        _add(found.lost, LOST_NAME_SERVERS, servers)

    def of_kind(kind: Kind) -> list[str]:
        return sorted(path for path, one in plan.stock.items() if one.kind is kind)

    deleted = [path for path in old.lines("provd/deleted") if paths.topic_of(path) is not Topic.SOURCES]
    linked = [
        path
        for path, one in plan.stock.items()
        if one.links > 1 and path in files and files[path].fate is Coverage.BACK
    ]
    for title, changed in (
        ("deleted files that their packages install again", [*deleted, *of_kind(Kind.DELETED)]),
        ("hard links that become copies", sorted(linked)),
    ):
        _add(found.changes, title, (f"/{path}" for path in changed))
    _add(found.changes, "files that dpkg no longer diverts", old.lines("provd/diversions"))
    _add(found.changes, "alternatives that return to their default", old.lines("provd/alternatives"))
    if not plan.has_additions:
        _add(found.changes, "disabled units that their packages enable again", old.lines("provd/unlinked"))
    touched = [f"/{path}" for path in old.lines("provd/touched") if path not in files]
    title = "files that get owner and mode from their packages, whatever you have set"
    _add(found.changes, title, sorted([*touched, *old.lines("provd/overrides")]), is_usual=True)


def _packages(plan: Plan, release: str, found: Forecast) -> None:
    chosen = plan.packages(release)
    used = {name for one in chosen.every.values() for name in one.uses}
    for course in Course:
        # Those that the owner has asked for come first.
        listed = sorted(
            chosen.on(course),
            key=lambda one: (not one.is_fixed, one.name in used or one.priority != "optional"),
        )
        if listed:
            items = found.comes_back if chosen.comes_back(listed[0].name) else found.lost
            names = tuple(one_line(str(one)) for one in listed)
            items.append(Item(course, names, is_usual=course in (Course.BASE, Course.DECIDED)))
    _add(
        found.lost,
        "the versions of packages, because apt cannot read its settings",
        plan.old.lines("provd/apt-error"),
    )
    base = (one.name for one in chosen.on(Course.BASE))
    _add(found.changes, f"the {Course.BASE} get the versions of the cluster", base, is_usual=True)
    newer = (
        one
        for one in chosen.on(Course.CARRIED)
        if chosen.is_exact and one.offers and one.version not in one.offers
    )
    _add(found.changes, "packages that come back in another version", map(str, newer))
    unheld = (one.name for one in chosen.every.values() if one.is_held and chosen.comes_back(one.name))
    _add(
        found.changes,
        "packages that are no longer held",
        () if chosen.is_exact and not plan.is_clean else unheld,
    )
    removed = (name for name in plan.old.lines("provd/removed") if name not in chosen.every)
    _add(
        found.changes,
        "removed packages, which return if the installer has them",
        filter(_NO_UNFINISHED_STEP.match, removed),
    )


def _software(plan: Plan, release: str, found: Forecast) -> None:
    old = plan.old
    arguments = software.kernel_arguments(old)
    kept = {*plan.kernel_arguments, *(plan.profile.kernel_arguments or ())}
    _add(found.comes_back, "kernel arguments", (word for word in arguments if word in kept))
    _add(found.lost, "kernel arguments", (word for word in arguments if word not in kept))
    grub = [line for path in old.files if path.startswith("etc/default/grub") for line in old.lines(path)]
    own = re.compile(r"GRUB_(?!CMDLINE|DISTRIBUTOR|DEFAULT=0|TIMEOUT=5|DISABLE_)")
    _add(found.lost, "boot loader settings", filter(own.match, grub))
    _add(
        found.comes_back if plan.pinned_kernel(release) else found.lost,
        "pinned kernel",
        old.lines(PINNED_KERNEL),
    )
    lost = plan.lost_drivers(release)
    _add(found.comes_back, "drivers", (one.name for one in plan.kept_drivers(release)))
    cards = {one: sorted(network.used_cards(old).intersection(cards_of(old, one))) for one in lost}
    _add(found.lost, "drivers", (one.name for one in lost if not cards[one]))
    in_use = (f"{one.name} ({', '.join(cards[one])})" for one in lost if cards[one])
    _add(found.lost, "drivers of network cards that are in use", in_use, breaks=True)
    if before := software.repositories(old):
        after = plan.repositories or Repositories.ENTERPRISE
        _add(found.comes_back if before is after else found.changes, "repository", [after])
    if "etc/subscription" in old.files and not plan.profile.subscription_key:
        found.lost.append(Item("the subscription: reissue its key, and set subscription_key in the profile"))
    if (shell := accounts.root_shell(old)) and not shell.endswith("/bash"):
        found.changes.append(Item(f"the login shell of root becomes bash instead of {one_line(shell)}"))
    if plan.is_clean and old.source == "ssh":
        added = (f"/{path}" for path in software.of_installer(release) if path not in old.files)
        _add(found.changes, "package sources that the installer adds", added)
    people, others = accounts.names(old)
    _add(found.comes_back if plan.has_additions else found.lost, "users and groups", people)
    if not plan.has_additions:
        _add(found.changes, "system accounts, which get what their packages give them", others, is_usual=True)
    if old.release and release != old.release and not plan.is_clean:
        title = f"Debian {one_line(old.release)} becomes {release}, with its own package sources"
        found.changes.append(Item(f"{title}. A changed file that is new too is put beside it as *{BESIDE}"))


def _unmeasured(plan: Plan, found: Forecast) -> None:
    """What provd has not seen may be a backup, or the data of a container."""
    late = plan.old.names("unmeasured")
    if "sizes" in late:
        title = "more data on the system disk, which provd could not list in time (the next check is faster)"
        found.lost.append(Item(title, breaks=True))
    if "checksums" in late:
        found.lost.append(Item("changes to the files of packages, which provd could not find in time"))
    if "provd/not-uncovered" in plan.old.entries:
        found.lost.append(Item(f"any {coverage.COVERED}: provd could not look there"))


def _unreadable(plan: Plan, found: Forecast) -> None:
    unread = (
        "snippets",
        "key files",
        "subuid and subgid",
        "kernel modules",
        "mount units",
        "additions and data",
    )
    _add(found.lost, "all that provd cannot read without an SSH key", unread)
    _add(
        found.lost,
        "snippets that guests use",
        sorted(mounts.used_by_guests(plan.old, r"local:snippets/[^,\s]+")),
        breaks=True,
    )
    if plan.has_network and not plan.card_names:
        found.lost.append(Item("the names of the network cards, which the network files need", breaks=True))
    named = [
        f"/{pattern}"
        for pattern, topic in paths.references(plan.old).items()
        if topic is not Topic.APT
        and not is_below(pattern, "etc/network/interfaces.d")
        and pattern not in plan.old.files
    ]
    _add(found.lost, "files that the network or a mount needs", named, breaks=not plan.is_clean)
