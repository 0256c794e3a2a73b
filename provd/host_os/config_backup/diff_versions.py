"""Finds what has changed between two snapshots of a member. Nothing counts that changes by itself."""

import json
import re
from collections.abc import Collection, Iterator, Mapping

from provd.domain.cluster.config_backup import NodeFacts
from provd.domain.disks.contents import in_words
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import paths
from provd.host_os.config_backup.paths import Topic
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.config_backup.tar import Entry
from provd.host_os.config_backup.unpackaged_files import stock
from provd.host_os.restore import network
from provd.host_os.restore.apt.packages import installed
from provd.host_os.restore.preview import shown
from provd.proxmox.read.machine import Machine
from provd.store.json_columns import PARSER, to_json

ROOT_KEY = "root/.ssh/id_rsa.pub"

_MACHINE = "provd/machine.json"
_DATA = re.compile(r"(?!(boot|etc|home|root|tmp|usr|var)/)[^/]+/[^/]+(?=/)|var/(lib/[^/]+|www)(?=/)")
_VOLATILE = re.compile(r"etc/\.git/.*|.*(\.log|_history|known_hosts(\.old)?|\.viminfo|\.pyc)", re.DOTALL)


def with_machine(system: Settings, machine: Machine) -> Settings:
    return Settings({**system.entries, _MACHINE: Entry.of(to_json(machine))})


def machine_of(system: Settings) -> Machine | None:
    """None: a rebuild took this snapshot."""
    text = system.read(_MACHINE)
    return PARSER.structure(json.loads(text), Machine) if text else None


def changes(old: Settings, old_facts: NodeFacts, new: Settings, new_facts: NodeFacts) -> list[str]:
    """One line for each kind of change, like `changed files: /etc/hosts`."""
    before, after = _lists(old, old_facts), _lists(new, new_facts)
    found: dict[str, Collection[str]] = {}
    for title, names in after.items():
        found[f"new {title}"], found[f"removed {title}"] = names - before[title], before[title] - names
    found["changed files"] = [
        f"/{path}"
        for path in _files(old) & _files(new)
        if old.files[path] != new.files[path]  # Owners and modes count, too.
    ]
    lines = [f"{title}: {shown(sorted(map(one_line, names)))}" for title, names in found.items() if names]
    return [*lines, *_others(old, old_facts, new, new_facts)]


def lost_essentials(old: Settings, new: Settings) -> list[str]:
    """The files that `new` lacks, although a member may need them."""
    topics = paths.topics(old)
    return sorted(
        one_line(f"/{path}")
        for path in _files(old) - new.files.keys()
        if topics[path] not in (Topic.ADDITIONS, Topic.INSTALLATION)
    )


def _files(system: Settings) -> set[str]:
    return {
        path
        for path in system.files
        if path == ROOT_KEY or not (_VOLATILE.fullmatch(path) or paths.topic_of(path) is Topic.INSTALLATION)
    }


def _lists(system: Settings, facts: NodeFacts) -> Mapping[str, frozenset[str]]:
    machine = machine_of(system)
    disks = machine.identity.disks if machine is not None else ()
    contents = machine.contents if machine is not None else {}
    return {
        "guests": frozenset(map(str, facts.guests)),
        "disks": frozenset(
            f"{one.key} ({in_words(sorted(contents.get(one.device, ()), key=str)) or 'empty'})"
            for one in disks
        ),
        "network cards": frozenset(f"{name} ({mac})" for mac, name in network.cards(system).items()),
        "ZFS pools": system.names("zfs-pools"),
        "volume groups": system.names("volume-groups"),
        "Ceph services": frozenset(filter(None, [facts.ceph.release, *facts.ceph.daemons])),
        "packages": system.names("wanted"),
        "holds": frozenset(f"{one.name} {one.version}" for one in installed(system).values() if one.is_held),
        "directories with data": frozenset(
            f"/{top[0]}" for path in stock(system) if (top := _DATA.match(path))
        ),
        "disabled units": system.names("disabled"),
        "kernel arguments": frozenset(
            word for word in system.read("provd/cmdline").split() if not re.match("BOOT_IMAGE=|initrd=", word)
        ),
        "files": frozenset(f"/{path}" for path in _files(system)),
    }


def _others(old: Settings, old_facts: NodeFacts, new: Settings, new_facts: NodeFacts) -> Iterator[str]:
    if old_facts.membership != new_facts.membership:
        yield "another node ID, number of votes or corosync link"
    if old.release != new.release:
        yield f"Debian {one_line(new.release)} instead of {one_line(old.release)}"
    before, after = machine_of(old), machine_of(new)
    if before is not None and after is not None:
        if before.layout != after.layout:
            yield "another disk layout, domain or time zone"
        if before.identity.described != after.identity.described:
            yield f"another machine: {after.identity.described}"
