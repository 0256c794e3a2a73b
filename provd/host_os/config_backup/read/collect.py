"""Reads the settings of a running system over SSH. It changes nothing there."""

import re
from collections.abc import Mapping
from enum import StrEnum
from importlib.resources import files

import trio

from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.restore import Restore
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import paths, transfer
from provd.host_os.config_backup.paths import FileTopic
from provd.host_os.config_backup.read.unpackaged_files import (
    DiskFile,
    FileKind,
    empty_directories,
    is_built_link,
    read_disk_files,
    stock,
)
from provd.host_os.config_backup.saved_system import SystemFiles, listing
from provd.host_os.config_backup.storage import tar
from provd.host_os.config_backup.storage.tar import parents
from provd.host_os.restore import interfaces, mounts, network
from provd.host_os.restore.apt import packages
from provd.host_os.restore.apt.packages import PackageOutcome
from provd.host_os.restore.kernel import drivers
from provd.host_os.scripts import Run
from provd.proxmox.read.node.roles import FUNCTIONS

LARGEST_PERSONAL_FILE = 1 << 20
"""The limit for a file in /root or /home."""
REFERENCE_DEPTH = 5

_SCRIPT = files(__package__).joinpath("describe.sh").read_text()
_DESCRIBE = f"{FUNCTIONS}{drivers.FUNCTIONS}{network.FUNCTIONS}{{\n{_SCRIPT}}} 3>&2 2>/dev/null\n"

_OTHERS_KEY = re.compile(r"etc/apt/trusted\.gpg\.d/(?!debian-archive-|proxmox-)")

_FIND = """\
IFS=
for pattern; do
    for file in $pattern; do
        [ ! -f "$file" ] || find "./$file" -maxdepth 0 -printf '%s %p\\0'
    done
done >"$d/files"
"""


class Detail(StrEnum):
    """How much `read_settings` reads from a system."""

    FILES = "files"
    """For a new system: the files that can be restored."""
    UNITS = "units"
    """The files, and also the state of the systemd units."""
    RESTORED = "restored"
    """The files and units, all else that runs, and the kernel of the next boot."""
    RUNNING = "running"
    """For an old system: also the list of all else on its disks."""
    SIZES = "sizes"
    """For a preview: the list of all that is on its disks, but not the content of the operator's additions.
    """


_MEASURE_SECONDS = {Detail.SIZES: 15, Detail.RUNNING: 100}
"""The time limit for measuring the data outside the system's directories, and again for package checksums."""


async def read_settings(run: Run, detail: Detail = Detail.RUNNING) -> SystemFiles:
    """Read the configuration files of a running system, the files that they refer to, and facts about it.

    Files that are as their package ships them are left out. Files over the size limits are only listed, in
    provd/skipped. Raises `ProfileFailed`.
    """
    entries = await transfer.read_facts(run, _DESCRIBE, detail)
    system = SystemFiles(dict(entries))
    orphans = packages.choose(system, Restore.EVERYTHING, system.release).on(PackageOutcome.NO_SOURCE)
    entries |= await read_disk_files(
        run, system, [package.name for package in orphans], _MEASURE_SECONDS.get(detail, 0)
    )
    listed = {**system.sizes("files"), **_restorable_sizes(SystemFiles(dict(entries)))}
    unchanged = {*system.lines("provd/packaged"), *paths.untouched(system)}
    # A package can bring the key of its own source.
    unchanged = {path for path in unchanged if not _OTHERS_KEY.match(path)}
    kept = mounts.KeptDirectories.of(system)
    sizes = {path: size for path, size in listed.items() if path not in unchanged}
    searched: set[str] = set()
    requested: set[str] = set()

    async def fetch(*, additions: bool) -> None:
        """Download the listed files that fit the limits and were not requested yet, and list those skipped.

        Without `additions`, only those of the operator's additions are read that decide what is restored.
        """
        entries["provd/files"] = listing({path: size for path, size in sizes.items() if not kept.has(path)})
        topics = await trio.to_thread.run_sync(paths.topics, SystemFiles(entries))
        fitting = within_limits({path: sizes.get(path, 0) for path in topics}, topics)
        entries["provd/skipped"] = listing({path: sizes.get(path, 0) for path in topics.keys() - fitting})
        wanted = {
            path
            for path in fitting - requested
            if additions or topics[path] is not FileTopic.ADDITIONS or paths.ALWAYS_READ.fullmatch(path)
        }
        requested.update(wanted)
        entries.update(await transfer.fetch(run, wanted))
        for path in wanted - entries.keys():
            if topics[path] not in (FileTopic.ADDITIONS, FileTopic.INSTALLATION):
                raise ProfileFailed(f"/{one_line(path)} could not be read")
            sizes.pop(path, None)  # It has gone since it was listed.

    for _ in range(REFERENCE_DEPTH):
        await fetch(additions=False)
        references = paths.references(SystemFiles(entries))
        patterns = {name for name in references if not kept.has(name) and name not in entries} - searched
        if not patterns:
            break
        searched |= patterns
        found = SystemFiles(await transfer.read_facts(run, _FIND, *sorted(filter(str.isprintable, patterns))))
        named = {interfaces.resolve("", path): size for path, size in found.sizes("files").items()}
        sizes |= {
            path: size
            for path, size in named.items()
            if path not in unchanged or references.get(path) is FileTopic.APT
        }
    if detail is not Detail.SIZES:
        await fetch(additions=True)
    if detail is Detail.RUNNING:
        entries.update(await transfer.fetch(run, empty_directories(SystemFiles(entries))))
    entries["provd/files"] = listing({path: size for path, size in sizes.items() if not kept.has(path)})
    # A file that was named through a linked directory comes back in a real one.
    directories = {parent for path in entries for parent in parents(path)}
    return SystemFiles(
        {path: entry for path, entry in entries.items() if entry.is_directory or path not in directories}
    )


def _restorable_sizes(system: SystemFiles) -> Mapping[str, int]:
    """Return the size of each file on the system disks that a configuration backup can restore, by path."""

    def is_restorable(path: str, file: DiskFile) -> bool:
        if not paths.SAVED.fullmatch(path):
            return False
        is_plain = file.kind in (FileKind.FILE, FileKind.LINK, FileKind.PACKAGED)
        is_setting = file.kind in (FileKind.ORPHANED, FileKind.MODIFIED) and path.startswith("etc/")
        return (is_plain or is_setting) and not is_built_link(path, file)

    return {path: file.size for path, file in stock(system).items() if is_restorable(path, file)}


def within_limits(sizes: Mapping[str, int], topics: Mapping[str, FileTopic]) -> set[str]:
    """Return the paths that fit into the size and count limits of a configuration backup.

    Essential files come first, then those in /etc, then those nearest to the root directory.
    """

    def rank(path: str) -> tuple[bool, bool, int, int, str]:
        return (
            topics[path] is FileTopic.ADDITIONS,
            not path.startswith("etc/"),
            path.count("/"),
            sizes[path],
            path,
        )

    chosen: set[str] = set()
    room = tar.LARGEST_CONTENT
    for path in sorted(sizes, key=rank):
        is_personal = topics[path] is FileTopic.ADDITIONS and path.startswith(("root/", "home/"))
        limit = LARGEST_PERSONAL_FILE if is_personal else tar.LARGEST_FILE
        if sizes[path] <= min(limit, room) and len(chosen) < tar.MOST_FILES:
            chosen.add(path)
            room -= sizes[path]
    return chosen
