"""Finds what has changed between two configuration backups of a node. Ignores what changes by itself."""

import re
from collections.abc import Collection, Iterator, Mapping

from provd.domain.cluster.config_backup import NodeFacts
from provd.domain.disks.contents import in_words
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import paths
from provd.host_os.config_backup.paths import FileTopic
from provd.host_os.config_backup.read.unpackaged_files import stock
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.restore import network
from provd.host_os.restore.apt.packages import installed
from provd.host_os.restore.preview import shown
from provd.proxmox.read.node.machine import Machine
from provd.store.json_columns import from_json, to_json

ROOT_KEY = "root/.ssh/id_rsa.pub"

MACHINE = "provd/machine.json"
_DATA = re.compile(r"(?!(boot|etc|home|root|tmp|usr|var)/)[^/]+/[^/]+(?=/)|var/(lib/[^/]+|www)(?=/)")
_VOLATILE = re.compile(r"etc/\.git/.*|.*(\.log|_history|known_hosts(\.old)?|\.viminfo|\.pyc)", re.DOTALL)


def with_machine(system: SystemFiles, machine: Machine) -> SystemFiles:
    """Return the settings with the description of the hardware added, as provd/machine.json."""
    return SystemFiles({**system.entries, MACHINE: Entry.of(to_json(machine))})


def machine_of(system: SystemFiles) -> Machine | None:
    """Return the hardware description in a configuration backup, or None if a rebuild took that backup."""
    text = system.read(MACHINE)
    return from_json(text, Machine) if text else None


def changes(old: SystemFiles, old_facts: NodeFacts, new: SystemFiles, new_facts: NodeFacts) -> list[str]:
    """Describe how two configuration backups differ, one line per kind, like `changed files: /etc/hosts`."""
    before = _inventory(old, old_facts)
    after = _inventory(new, new_facts)
    by_kind: dict[str, Collection[str]] = {}
    for title, names in after.items():
        if title == "disabled units" and not (_has_disabled_units(old) and _has_disabled_units(new)):
            continue
        by_kind[f"new {title}"] = names - before[title]
        by_kind[f"removed {title}"] = before[title] - names
    by_kind["changed files"] = [
        f"/{path}"
        for path in _tracked_files(old) & _tracked_files(new)
        if old.files[path] != new.files[path]  # Owners and modes count, too.
    ]
    lines = [f"{title}: {shown(sorted(map(one_line, names)))}" for title, names in by_kind.items() if names]
    return [*lines, *_other_changes(old, old_facts, new, new_facts)]


def has_same_files(old: SystemFiles, new: SystemFiles) -> bool:
    """Whether no file whose changes count is new, changed or gone."""
    tracked = _tracked_files(old)
    return tracked == _tracked_files(new) and all(old.files[path] == new.files[path] for path in tracked)


def lost_essentials(old: SystemFiles, new: SystemFiles) -> list[str]:
    """Return the paths of the files that `old` has and `new` lacks, although a node may need them.

    provd removes its own files when a profile no longer needs them.
    """
    topics = paths.topics(old)
    return sorted(
        one_line(f"/{path}")
        for path in _tracked_files(old) - new.files.keys()
        if topics[path] not in (FileTopic.ADDITIONS, FileTopic.INSTALLATION) and "/provd-" not in path
    )


def _has_disabled_units(system: SystemFiles) -> bool:
    """Whether systemctl has listed the disabled units. Otherwise their empty list says nothing."""
    return "disabled-units" not in system.names("unread")


def _tracked_files(system: SystemFiles) -> set[str]:
    """Return the paths of the files whose changes count: all but logs, histories and installation state.

    Root's public SSH key always counts.
    """
    return {
        path
        for path in system.files
        if path == ROOT_KEY
        or not (_VOLATILE.fullmatch(path) or paths.topic_of(path) is FileTopic.INSTALLATION)
    }


def _inventory(system: SystemFiles, facts: NodeFacts) -> Mapping[str, frozenset[str]]:
    """Return the names of a node's guests, disks, NICs, packages, files and more, by title, for comparing."""
    machine = machine_of(system)
    disks = machine.identity.disks if machine is not None else ()
    contents = machine.contents if machine is not None else {}
    return {
        "guests": frozenset(map(str, facts.guests)),
        "disks": frozenset(
            f"{disk.key} ({in_words(sorted(contents.get(disk.device, ()), key=str)) or 'empty'})"
            for disk in disks
        ),
        "network cards": frozenset(f"{name} ({mac})" for mac, name in network.nic_names(system).items()),
        "ZFS pools": system.names("zfs-pools"),
        "volume groups": system.names("volume-groups"),
        "Ceph services": frozenset(filter(None, [facts.ceph.release, *facts.ceph.daemons])),
        "packages": system.names("wanted"),
        "holds": frozenset(
            f"{package.name} {package.version}" for package in installed(system).values() if package.is_held
        ),
        "directories with data": frozenset(
            f"/{top[0]}" for path in stock(system) if (top := _DATA.match(path))
        ),
        "disabled units": system.names("disabled"),
        "kernel arguments": frozenset(
            word
            for word in system.read("provd/cmdline").split()
            if not re.match("BOOT_IMAGE=|initrd=|vmlinuz$", word)
        ),
        "files": frozenset(f"/{path}" for path in _tracked_files(system)),
    }


def _other_changes(
    old: SystemFiles, old_facts: NodeFacts, new: SystemFiles, new_facts: NodeFacts
) -> Iterator[str]:
    """Yield a line for each change of the cluster membership, release, disk layout or machine."""
    if old_facts.membership != new_facts.membership:
        yield "another node ID, number of votes or corosync link"
    if _has_disabled_units(new) and not _has_disabled_units(old):  # It takes the place of the incomplete one.
        yield "the disabled units can be read again"
    if old.release != new.release:
        yield f"Debian {one_line(new.release)} instead of {one_line(old.release)}"
    # A replacement of the last node has no other node from which to take its version.
    had, has = (installed(system).get("pve-manager") for system in (old, new))
    if had and has and had.version and has.version != had.version:
        yield f"pve-manager {one_line(has.version)} instead of {one_line(had.version)}"
    before = machine_of(old)
    after = machine_of(new)
    if before is not None and after is not None:
        if before.layout != after.layout:
            yield "another disk layout, domain or time zone"
        if before.identity.described != after.identity.described:
            yield f"another machine: {after.identity.described}"
