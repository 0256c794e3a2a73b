"""Describes a `RestorePlan` before the operator confirms it: what comes back, changes and is lost."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress

from attrs import Factory, evolve, frozen

from provd.domain.data_loss import Nature, needs_override
from provd.domain.errors import Invalid
from provd.domain.provisioning.network import Management, interfaces_file
from provd.domain.provisioning.profile import Repositories
from provd.domain.provisioning.ssh_keys import short_key
from provd.domain.text import wording
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import paths
from provd.host_os.config_backup.paths import FileTopic
from provd.host_os.config_backup.read import covered
from provd.host_os.config_backup.read.unpackaged_files import FileKind
from provd.host_os.config_backup.storage.tar import is_below, parents
from provd.host_os.restore import accounts, coverage, interfaces, mounts, network, software
from provd.host_os.restore.apt.packages import PINNED_KERNEL, PackageOutcome
from provd.host_os.restore.coverage import Coverage, DiskItem
from provd.host_os.restore.kernel.drivers import nics_of
from provd.host_os.restore.plan import CONFIGURED, KEYS, NO_NAME_SERVER, OLD_SUFFIX, RestorePlan

MOST_SHOWN = 6

LONGEST_NAME = 1000

NO_ROOM = "for which the archive has no room"
ONLY_SAVED = "only for download from the configuration backup"
LOST_NAME_SERVERS = "DNS servers that need a service of the old system"

_TOO_WIDE = re.compile(r"[^/]+|usr/[^/]+|var/lib(/vz)?")
"""Matches directories that are too general to stand for their files: the name would not tell what is in them.
"""
_NOTABLE_REMOVAL = re.compile(r"(?!lib|(proxmox|pve|linux)-(kernel|headers|image)-)")
"""Matches the packages whose removal is worth listing. apt removes old libraries and kernels on every system.
"""

FEW = 10
"""More files than these are named by their directory, if all in it have the same outcome."""


@frozen
class PreviewItem:
    """One line of the preview: a title, with the names and total size of what it covers."""

    title: str
    names: tuple[str, ...] = ()
    size: int | None = None
    breaks: bool = False
    """Whether guests depend on it, or it may be the only copy of their data."""
    is_usual: bool = False
    """Whether it is routine, so that only its details list the names."""
    nature: Nature = Nature.RENEWABLE
    has_copy: bool = False

    @property
    def blocks(self) -> bool:
        """Whether a rebuild needs an override for it."""
        return self.breaks or needs_override(self.nature, has_copy=self.has_copy)

    @property
    def heading(self) -> str:
        """The capitalized title, followed by the size if there is one."""
        return wording.capitalized(self.title) + (f" ({wording.size(self.size)})" if self.size else "")

    def __str__(self) -> str:
        return self.heading + (f": {shown(self.names)}" if self.names and not self.is_usual else "")


@frozen
class RestorePreview:
    """What a rebuild restores, changes, loses, archives, or leaves only in the configuration backup."""

    comes_back: list[PreviewItem] = Factory(list)
    changes: list[PreviewItem] = Factory(list)
    lost: list[PreviewItem] = Factory(list)
    archived: list[PreviewItem] = Factory(list)
    unarchived: set[str] = Factory(set)
    """The paths that are lost because the archive has no room for them."""
    saved: list[PreviewItem] = Factory(list)

    def of(self, coverage: Coverage) -> list[PreviewItem]:
        """Return the list of the items with this outcome, which the caller may change."""
        return {
            Coverage.BACK: self.comes_back,
            Coverage.ARCHIVE: self.archived,
            Coverage.SAVED: self.saved,
            Coverage.LOST: self.lost,
        }[coverage]


def shown(names: Iterable[str]) -> str:
    """Join the first `MOST_SHOWN` names with commas, followed by `and N more` if there are others."""
    every = list(names)
    more = f" and {len(every) - MOST_SHOWN} more" if len(every) > MOST_SHOWN else ""
    return ", ".join(map(one_line, every[:MOST_SHOWN])) + more


def without_size(text: str) -> str:
    """Return a name or a heading of the preview without the size at its end."""
    return re.sub(r" \([\d.]+ (?:bytes?|\w?i?B)\)$", "", text)


def forecast(plan: RestorePlan, release: str, installer_arguments: Sequence[str] = ()) -> RestorePreview:
    """Build the preview of what a rebuild with this plan restores, changes, archives and loses.

    `release` is the code name of Debian in the new system, which keeps the `installer_arguments`.
    """
    preview = RestorePreview()
    _add_network(plan, preview)
    _add_mounts(plan, preview)
    _add_files(plan, release, preview)
    _add_software(plan, release, installer_arguments, preview)
    _add_packages(plan, release, preview)
    _add_unmeasured(plan, preview)
    if "disabled-units" in plan.old.names("unread"):
        preview.lost.append(PreviewItem("which units were disabled, because systemctl did not list them"))
    if plan.old.source == "api":
        _add_unreadable(plan, preview)
    elif "provd/stock" not in plan.old.entries:
        preview.lost.append(
            PreviewItem(
                "all data outside /etc, /root, /home and /usr/local, "
                "which this configuration backup does not list"
            )
        )
    for outcome in Coverage:
        preview.of(outcome).sort(key=lambda item: item.is_usual)
    return preview


def _add(
    items: list[PreviewItem],
    title: str,
    names: Iterable[str],
    *,
    breaks: bool = False,
    is_usual: bool = False,
) -> None:
    """Append an item with this title and the distinct `names` to `items`, unless there are no names."""
    if unique := tuple(dict.fromkeys(map(one_line, names))):
        items.append(PreviewItem(one_line(title), unique, None, breaks, is_usual))


def _add_network(plan: RestorePlan, preview: RestorePreview) -> None:
    """Add to the preview which interfaces, NIC names and SDN networks are restored, change or are lost."""
    sdn = network.sdn_names(plan.old)
    stanzas = [stanza for stanza in network.stanzas(plan.old) if stanza.options and stanza.name not in sdn]
    names = [stanza.name for stanza in stanzas]
    if plan.has_network:
        _add(preview.comes_back, "network", names)
    else:
        planned = [interface.name for interface in plan.profile.network or ()] or ["vmbr0"]
        _add(
            preview.changes, f"network from the {'profile' if plan.profile.network else 'installer'}", planned
        )
        gone = [name for name in names if name not in planned]
        _add(
            preview.lost,
            "interfaces",
            gone,
            breaks=bool(mounts.used_by_guests(plan.old, r"bridge=([\w.-]+)") & set(gone)),
        )
        _add(
            preview.lost,
            "network settings",
            _lost_lines(plan, [stanza for stanza in stanzas if stanza.name in planned]),
        )
    _add(preview.comes_back, "names of network cards", plan.nic_mapping.values())
    unpinned = [name for mac, name in network.nic_names(plan.old).items() if mac not in plan.nic_mapping]
    _add(preview.changes, "network cards that get their names from the new system", unpinned)
    _add(preview.comes_back, "SDN", sorted(sdn))


def _lost_lines(plan: RestorePlan, stanzas: Iterable[interfaces.Stanza]) -> Iterator[str]:
    """Yield the options of these old interfaces that neither the profile nor the installer writes."""
    static = network.static_address(plan.old)
    written = ""
    if static is not None and plan.profile.network is not None:
        with suppress(Invalid):  # The check `links` reports it.
            written = interfaces_file(plan.profile.network, Management(static.cidr, static.gateway))
    planned = {(stanza.name, *option) for stanza in interfaces.stanzas(written) for option in stanza.options}
    management = set(map(str, (static.cidr, static.cidr.ip, static.gateway))) if static else set()
    for stanza in stanzas:
        for key, value in stanza.options:
            is_usual = value in management or re.fullmatch(r"netmask|bridge.(ports|stp|fd)|bond.slaves", key)
            if not is_usual and (stanza.name, key.replace("_", "-"), value) not in planned:
                yield f"{stanza.name}: {key} {value}"


def _add_mounts(plan: RestorePlan, preview: RestorePreview) -> None:
    """Add restored and lost mounts and encrypted volumes, and lost root mount options, to the preview."""
    needed = (plan.guest_directories | mounts.storage_directories(plan.old)) - {mounts.LOCAL}
    root = ",".join(options for _, target, _, options in plan.old.rows("etc/fstab", 4) if target == "/")
    own = [
        option for option in root.split(",") if not re.fullmatch(r"|defaults|errors=.*|compress=.*", option)
    ]
    _add(preview.lost, "mount options of the root file system", own)
    for title, every in (
        ("mounts", mounts.mounts(plan.old)),
        ("encrypted volumes", mounts.encrypted(plan.old)),
    ):
        by_problem = defaultdict(list)
        for mount in every:
            by_problem[mount.problem].append(
                mount.source if mount.type == "swap" else mounts.unescape(mount.target)
            )
        if not plan.is_clean:
            _add(preview.comes_back, title, by_problem.pop("", ()))
        for problem, targets in by_problem.items():
            breaks = any(is_below(path, target.strip("/")) for path in needed for target in targets)
            _add(preview.lost, f"{title}, because {problem}" if problem else title, targets, breaks=breaks)


def _add_disk_items(
    plan: RestorePlan, preview: RestorePreview, items: Iterable[tuple[str, DiskItem]]
) -> None:
    """Group named files and volumes by title and outcome, and add one item per group to the preview."""
    groups: defaultdict[DiskItem, dict[str, int]] = defaultdict(dict)
    for name, item in items:
        groups[evolve(item, size=0)][name] = item.size
    for group, sizes in groups.items():
        has_sizes = group.coverage is not Coverage.BACK
        # The largest come first, by whole MiB, if sizes are shown.
        ordered = sorted(sizes, key=lambda name: (-(sizes[name] >> 20) if has_sizes else 0, name))
        names = []
        for name in ordered:
            shows_size = has_sizes and len(sizes) > 1 and sizes[name] >= 1 << 20
            label = one_line(name, LONGEST_NAME)
            names.append(f"{label} ({wording.size(sizes[name])})" if shows_size else label)
        size = sum(sizes.values()) if has_sizes else None
        title = f"{group.title}, {NO_ROOM}" if group.lacks_room else group.title
        if group.coverage is Coverage.SAVED:
            title += f", {ONLY_SAVED}"
        # What a configuration backup lacks is gone already.
        nature = Nature.RENEWABLE if plan.is_saved else group.nature
        has_copy = group.has_copy or group.coverage is not Coverage.LOST
        preview.of(group.coverage).append(
            PreviewItem(title, tuple(names), size, group.breaks, group.is_usual, nature, has_copy)
        )


def _by_directory(files: Mapping[str, DiskItem]) -> Mapping[str, DiskItem]:
    """Replace many files of the same kind by their directory and total size, if it has no other files."""
    kinds = defaultdict(set)
    counts = Counter[str]()
    for path, item in files.items():
        for directory in parents(path):
            kinds[directory].add(evolve(item, size=0))
            counts[directory] += 1
    grouped: dict[str, DiskItem] = {}
    for path, item in files.items():
        few = 1 if item.title in (coverage.DATA, coverage.MOUNTED) else FEW
        tops = (parent for parent in reversed(parents(path)) if not _TOO_WIDE.fullmatch(parent))
        top = next(
            (f"{parent}/" for parent in tops if len(kinds[parent]) == 1 and counts[parent] > few), path
        )
        name = path if item.title == coverage.MODIFIED else top
        grouped[name] = evolve(item, size=item.size + (grouped[name].size if name in grouped else 0))
    return grouped


def _add_files(plan: RestorePlan, release: str, preview: RestorePreview) -> None:
    """Add to the preview what becomes of the old files and volumes, and which changes to files are undone."""
    old = plan.old
    files = coverage.files(plan, release)
    hidden = covered.sizes(old)
    visible = _by_directory({path: item for path, item in files.items() if path not in hidden})
    by_path = [(f"/{path}", item) for path, item in sorted(visible.items())]
    by_path += [(f"/{covered.on_disk(path)}", files[path]) for path in hidden]
    _add_disk_items(plan, preview, [*by_path, *coverage.volumes(plan)])
    preview.unarchived.update(coverage.unarchived(files))
    obstacles = {path: plan.obstacle(path, release) for path in sorted(plan.topics)}
    kept = {*plan.owners_keys, *(plan.profile.ssh_keys or ())}
    revoked = (short_key(key) for key in old.lines(KEYS) if key not in kept and "expiry-time=" not in key)
    _add(preview.lost, "SSH keys that the profile no longer has", revoked)
    _add(
        preview.changes,
        f"files that are {CONFIGURED}",
        (f"/{path}" for path, reason in obstacles.items() if reason == CONFIGURED),
    )
    if obstacles.get(network.RESOLV) == NO_NAME_SERVER:
        servers = (server for server in network.dns_servers(old) if network.needs_service(old, server))
        _add(preview.lost, LOST_NAME_SERVERS, servers)

    def of_kind(kind: FileKind) -> list[str]:
        return sorted(path for path, file in plan.stock.items() if file.kind is kind)

    deleted = [path for path in old.lines("provd/deleted") if paths.topic_of(path) is not FileTopic.SOURCES]
    linked = [
        path
        for path, file in plan.stock.items()
        if file.links > 1 and path in files and files[path].coverage is Coverage.BACK
    ]
    for title, changed in (
        ("deleted files that their packages install again", [*deleted, *of_kind(FileKind.DELETED)]),
        ("hard links that become copies", sorted(linked)),
    ):
        _add(preview.changes, title, (f"/{path}" for path in changed))
    _add(preview.changes, "files that dpkg no longer diverts", old.lines("provd/diversions"))
    _add(preview.changes, "alternatives that return to their default", old.lines("provd/alternatives"))
    if not plan.has_additions:
        _add(preview.changes, "disabled units that their packages enable again", old.lines("provd/unlinked"))
    touched = [f"/{path}" for path in old.lines("provd/touched") if path not in files]
    title = "files that get owner and mode from their packages, whatever you have set"
    _add(preview.changes, title, sorted([*touched, *old.lines("provd/overrides")]), is_usual=True)


def _add_packages(plan: RestorePlan, release: str, preview: RestorePreview) -> None:
    """Add to the preview which packages are restored or lost, and which change their version or hold."""
    chosen = plan.packages(release)
    used = {name for package in chosen.every.values() for name in package.uses}
    for course in PackageOutcome:
        # Those that the owner has asked for come first.
        listed = sorted(
            chosen.on(course),
            key=lambda package: (
                not package.is_fixed,
                package.name in used or package.priority != "optional",
            ),
        )
        if listed:
            items = preview.comes_back if chosen.comes_back(listed[0].name) else preview.lost
            names = tuple(one_line(str(package)) for package in listed)
            items.append(
                PreviewItem(course, names, is_usual=course in (PackageOutcome.BASE, PackageOutcome.DECIDED))
            )
    _add(
        preview.lost,
        "the versions of packages, because apt cannot read its settings",
        plan.old.lines("provd/apt-error"),
    )
    base = (package.name for package in chosen.on(PackageOutcome.BASE))
    _add(preview.changes, f"the {PackageOutcome.BASE} get the versions of the cluster", base, is_usual=True)
    newer = (
        package
        for package in chosen.on(PackageOutcome.CARRIED)
        if chosen.is_exact and package.offers and package.version not in package.offers
    )
    _add(preview.changes, "packages that come back in another version", map(str, newer))
    unheld = (
        package.name
        for package in chosen.every.values()
        if package.is_held and chosen.comes_back(package.name)
    )
    _add(
        preview.changes,
        "packages that are no longer held",
        () if chosen.is_exact and not plan.is_clean else unheld,
    )
    removed = (name for name in plan.old.lines("provd/removed") if name not in chosen.every)
    _add(
        preview.changes,
        "removed packages, which return if the installer has them",
        filter(_NOTABLE_REMOVAL.match, removed),
    )


def _add_software(
    plan: RestorePlan, release: str, installer_arguments: Sequence[str], preview: RestorePreview
) -> None:
    """Add to the preview what becomes of boot settings, drivers, repository, subscription and accounts."""
    old = plan.old
    arguments = software.kernel_arguments(old)
    kept = {*installer_arguments, *plan.kernel_arguments, *(plan.profile.kernel_arguments or ())}
    _add(preview.comes_back, "kernel arguments", (word for word in arguments if word in kept))
    _add(preview.lost, "kernel arguments", (word for word in arguments if word not in kept))
    grub = [line for path in old.files if path.startswith("etc/default/grub") for line in old.lines(path)]
    written = software.installer_settings(installer_arguments)
    own = re.compile(r"GRUB_(?!CMDLINE|DISTRIBUTOR|DEFAULT=0|TIMEOUT=5|DISABLE_)")
    _add(
        preview.lost,
        "boot loader settings",
        (line for line in grub if own.match(line) and line not in written),
    )
    _add(
        preview.comes_back if plan.pinned_kernel(release) else preview.lost,
        "pinned kernel",
        old.lines(PINNED_KERNEL),
    )
    lost = plan.lost_drivers(release)
    _add(preview.comes_back, "drivers", (driver.name for driver in plan.kept_drivers(release)))
    nics = {driver: sorted(network.used_nics(old).intersection(nics_of(old, driver))) for driver in lost}
    _add(preview.lost, "drivers", (driver.name for driver in lost if not nics[driver]))
    in_use = (f"{driver.name} ({', '.join(nics[driver])})" for driver in lost if nics[driver])
    _add(preview.lost, "drivers of network cards that are in use", in_use, breaks=True)
    if before := software.repositories(old):
        after = plan.repositories or Repositories.ENTERPRISE
        _add(preview.comes_back if before is after else preview.changes, "repository", [after])
    if "etc/subscription" in old.files and not plan.profile.subscription_key:
        preview.lost.append(
            PreviewItem("the subscription: reissue its key, and set subscription_key in the profile")
        )
    if (shell := accounts.root_shell(old)) and not shell.endswith("/bash"):
        preview.changes.append(
            PreviewItem(f"the login shell of root becomes bash instead of {one_line(shell)}")
        )
    if plan.is_clean and old.source == "ssh":
        added = (f"/{path}" for path in software.of_installer(release) if path not in old.files)
        _add(preview.changes, "package sources that the installer adds", added)
    people, others = accounts.names(old)
    _add(preview.comes_back if plan.has_additions else preview.lost, "users and groups", people)
    if not plan.has_additions:
        _add(
            preview.changes, "system accounts, which get what their packages give them", others, is_usual=True
        )
    if old.release and release != old.release and not plan.is_clean:
        title = f"Debian {one_line(old.release)} becomes {release}, with its own package sources"
        preview.changes.append(
            PreviewItem(f"{title}. A changed file that is new too is put beside it as *{OLD_SUFFIX}")
        )


def _add_unmeasured(plan: RestorePlan, preview: RestorePreview) -> None:
    """Add to the preview, as lost, what provd could not list or check on the old system.

    It may be a backup, or the data of a container.
    """
    late = plan.old.names("unmeasured")
    nature = Nature.RENEWABLE if plan.is_saved else Nature.UNREAD
    if "sizes" in late:
        title = "more data on the system disk, which provd could not list in time (the next check is faster)"
        preview.lost.append(PreviewItem(title, nature=nature))
    if "checksums" in late:
        preview.lost.append(
            PreviewItem("changes to the files of packages, which provd could not find in time")
        )
    if "provd/not-uncovered" in plan.old.entries:
        preview.lost.append(PreviewItem(f"any {coverage.COVERED}: provd could not look there", nature=nature))


def _add_unreadable(plan: RestorePlan, preview: RestorePreview) -> None:
    """Add to the preview, as lost, what provd cannot read through the API when it has no SSH key."""
    unread = ("subuid and subgid", "kernel modules", "mount units", "added packages and users")
    _add(preview.lost, "settings that provd restores only with an SSH key", unread)
    _add(
        preview.lost,
        "snippets that guests use",
        sorted(mounts.used_by_guests(plan.old, r"local:snippets/[^,\s]+")),
        breaks=True,
    )
    if plan.has_network and not plan.nic_mapping:
        preview.lost.append(
            PreviewItem("the names of the network cards, which the network files need", breaks=True)
        )
    named = [
        f"/{pattern}"
        for pattern, topic in paths.references(plan.old).items()
        if topic is not FileTopic.APT
        and not is_below(pattern, "etc/network/interfaces.d")
        and pattern not in plan.old.files
    ]
    _add(preview.lost, "files that the network or a mount needs", named, breaks=not plan.is_clean)
