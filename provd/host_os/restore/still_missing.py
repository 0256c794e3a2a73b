"""Combines a half-restored system that is in use with what it has never got back."""

import re
from collections.abc import Collection, Mapping, Sequence

from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import paths
from provd.host_os.config_backup.paths import FileTopic
from provd.host_os.config_backup.saved_system import SystemFiles, listing
from provd.host_os.config_backup.storage.tar import Entry, parents
from provd.host_os.restore.apt.packages import installed
from provd.host_os.restore.compare import Differences
from provd.host_os.restore.plan import OLD_SUFFIX

_OWNERS = frozenset({"packages", "holds", "files"})
_SEPARABLE = frozenset(
    {*_OWNERS, f"files to merge with their {OLD_SUFFIX}"}
    | {"units", "storages", "corosync links", "not compared"}
)
"""The differences that leave the rest of a system whole, unlike those of network, disks or kernel."""


def without_later_changes(missing: Differences, before: Differences) -> Differences:
    """Return the differences without the files and packages that an earlier comparison has found restored."""
    left = {
        kind: [name for name in names if kind not in _OWNERS or name in before.get(kind, ())]
        for kind, names in missing.items()
    }
    return {kind: names for kind, names in left.items() if names}


def with_missing(
    running: SystemFiles, saved: SystemFiles, missing: Mapping[str, Sequence[str]], in_use_since: float
) -> SystemFiles | None:
    """Return the `running` system with the files and packages of the `saved` one that it has never got.

    `missing` is what the comparison after the restore has found. A file that the owner has written after
    `in_use_since` stays. Returns None if the running system lacks more than that.
    """
    by_name = {one_line(f"/{path}"): path for path in saved.files}
    if not missing.keys() <= _SEPARABLE or not by_name.keys() >= {*missing.get("files", ())}:
        return None
    files = [by_name[name] for name in missing.get("files", ())]
    if any(paths.topic_of(path) is FileTopic.MERGED for path in files):  # Old accounts would replace today's.
        return None
    files = [
        path for path in files if path not in running.files or running.files[path].modified <= in_use_since
    ]
    had = installed(saved)
    has = installed(running)
    packages = {
        name
        for name in (*missing.get("packages", ()), *missing.get("holds", ()))
        if name in had and (name not in has or has[name].is_broken or had[name].is_fixed)
    }
    return _with_packages(_with_files(running, saved, files), saved, packages)


def _with_files(running: SystemFiles, saved: SystemFiles, files: Collection[str]) -> SystemFiles:
    if not files:
        return running
    directories = {parent for path in files for parent in parents(path)} & saved.entries.keys()
    entries = {path: saved.entries[path] for path in directories} | dict(running.entries)
    entries |= {path: saved.files[path] for path in files}
    sizes = {path: saved.files[path].size for path in files}
    entries["provd/files"] = listing({**running.sizes("files"), **sizes})
    for fact in ("provd/packaged", "provd/older", "provd/deleted"):  # They name files without own content.
        entries[fact] = _of_lines([path for path in running.lines(fact) if path not in sizes])
    return SystemFiles(entries).with_lines_of(saved, ["disabled"])  # The same step disables units.


def _with_packages(running: SystemFiles, saved: SystemFiles, names: Collection[str]) -> SystemFiles:
    if not names:
        return running
    entries = dict(running.entries)
    # The versions and holds of another release would not install.
    facts = ["installed", "wanted", *(["packages"] if running.release == saved.release else [])]
    for fact in (f"provd/{name}" for name in facts):
        others = [line for line in running.lines(fact) if line.split()[0] not in names]
        entries[fact] = _of_lines(
            [*others, *(line for line in saved.lines(fact) if line.split()[0] in names)]
        )
    if offers := running.read("provd/offers"):  # Without any, provd tries all packages.
        blocks = re.finditer(r"(?m)^(\S+):\n(?: .*\n)*", saved.read("provd/offers"))
        entries["provd/offers"] = Entry.of(
            offers + "".join(block[0] for block in blocks if block[1] in names)
        )
    return SystemFiles(entries)


def _of_lines(lines: Sequence[str]) -> Entry:
    return Entry.of("".join(f"{line}\n" for line in lines))
