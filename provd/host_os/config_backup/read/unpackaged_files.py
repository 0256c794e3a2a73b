"""Reads the list of files on the system disks that no package brings back."""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from enum import StrEnum
from importlib.resources import files

from attrs import frozen

from provd.domain.errors import ProfileFailed
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import paths, transfer
from provd.host_os.config_backup.paths import FileTopic
from provd.host_os.config_backup.read import covered
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Files, is_below, parents
from provd.host_os.restore import mounts
from provd.host_os.scripts import Run

LARGE = 64 << 20
"""The size from which a file is listed apart from its directory, which may then still fit into the archive.
"""

_SCRIPT = f"large={LARGE}\n" + files(__package__).joinpath("unpackaged_files.sh").read_text()
_COVERED = f"large={LARGE}\n" + files(__package__).joinpath("covered.sh").read_text()
_RECORD = re.compile(r"([fldstopmx]) ([0-9]{1,20}) ([0-9]{1,10}) (\S+) (.+)", re.DOTALL)
_NO_DISK = ("proc", "sys", "dev", "run", "etc/pve")
COPIES = "var/lib/provd-copies"
"""The directory with the backups of provd. They are no part of a system, and a new one gets them again."""

_ALTERNATIVE = "*"
"""Stands in place of a package name for a link that belongs to update-alternatives."""


class FileKind(StrEnum):
    """The type of a listed file, and how it relates to the installed packages."""

    FILE = "f"
    LINK = "l"
    EMPTY_DIRECTORY = "d"
    SPECIAL = "s"
    """A socket, pipe or device."""
    TREE = "t"
    """A directory with too many files to list. Its path ends with a slash."""
    ORPHANED = "o"
    """A file of a package that no source offers."""
    PACKAGED = "p"
    """A file of a package. These are listed only in /etc and among the keys of apt."""
    MODIFIED = "m"
    DELETED = "x"


@frozen
class DiskFile:
    """A record in the list of files on the system disks."""

    kind: FileKind
    size: int = 0
    links: int = 1
    """The number of hard links."""
    package: str = ""
    """The package that has the file, or the target of the link."""


async def read_disk_files(run: Run, system: SystemFiles, orphans: Collection[str], seconds: int) -> Files:
    """List the files on a host's system disks that no package brings back, and the data that mounts hide.

    Returns the lists as facts in provd/. `orphans` are the packages that no source offers. `seconds` is the
    time limit for the data outside the system's directories. Raises `ProfileFailed`.
    """
    directories = mounts.KeptDirectories.of(system)
    kept = directories.is_kept
    skipped = {
        *_NO_DISK,
        *(path for path, is_kept in kept.items() if is_kept or mounts.GUEST_VOLUME.search(path)),
    }
    patterns = [*_NO_DISK, COPIES, *find_patterns(path for path in skipped if _is_on_disk(path))]
    # The sum of a large directory must hide neither what guests use nor another file system.
    depths = dict.fromkeys({*mounts.guest_directories(system), *(kept.keys() - skipped)}, 0)
    depths |= dict.fromkeys(mounts.storage_directories(system), 2)
    apart = "\n".join(f"{path.count('/') + 1 + more} {path}/" for path, more in sorted(depths.items()))
    facts = await transfer.read_facts(run, _SCRIPT, str(seconds), " ".join(sorted(orphans)), apart, *patterns)
    for error in SystemFiles(facts).lines("provd/errors"):
        # A file server that is down fails at its mount point.
        if not error.endswith("No such file or directory") and not any(
            f"./{path}'" in error for path in skipped
        ):
            raise ProfileFailed(f"not all files could be listed: {one_line(error)}")
    covering = [target for target in mount_points(system) if not directories.has(target.rpartition("/")[0])]
    if seconds and covering:
        facts |= await transfer.read_facts(run, _COVERED, str(seconds), *covering)
    return {path: entry for path, entry in facts.items() if path != "provd/errors"}


def mount_points(system: SystemFiles) -> Sequence[str]:
    """Return the sorted mount points without the leading slash, except /, /etc/pve and the kernel's."""
    targets = (target.lstrip("/") for target in mounts.mounted(system))
    return sorted(target for target in targets if target and target.isprintable() and _is_on_disk(target))


def separately_listed_paths(system: SystemFiles) -> Sequence[str]:
    """Return the mount points and large files inside directories that are listed only with a total size.

    Those totals leave them out. The result also has the large files that mounts hide.
    """
    listed = stock(system)
    large = (path for path, file in listed.items() if file.kind is not FileKind.TREE and file.size >= LARGE)
    hidden = [path for path in covered.sizes(system) if not path.endswith("/")]
    return hidden + [
        path
        for path in (*mount_points(system), *large)
        if any(f"{parent}/" in listed for parent in parents(path))
    ]


def find_patterns(directories: Iterable[str]) -> Sequence[str]:
    """Escape paths as literal patterns for `find -path`. Those with unprintable characters are left out."""
    return [re.sub(r"[][*?\\]", r"\\\g<0>", path) for path in sorted(directories) if path.isprintable()]


def _is_on_disk(path: str) -> bool:
    """Whether a path is outside /proc, /sys, /dev, /run and /etc/pve."""
    return not any(is_below(path, top) for top in _NO_DISK)


def stock(system: SystemFiles) -> Mapping[str, DiskFile]:
    """Return the listed files of the system disks by path, as `read_disk_files` has recorded them.

    The result is empty if a release without such a list saved the system.
    """
    found: dict[str, DiskFile] = {}
    for record in system.read("provd/stock").split("\0"):
        if row := _RECORD.fullmatch(record):  # A later record of a path says more than an earlier one.
            found[row[5]] = DiskFile(FileKind(row[1]), int(row[2]), int(row[3]), row[4].removeprefix("-"))
    return found


def is_built_link(path: str, found: DiskFile) -> bool:
    """Whether a file is a link that update-alternatives or update-ca-certificates has made."""
    return found.package == _ALTERNATIVE or (
        found.kind is FileKind.LINK and path.startswith("etc/ssl/certs/")
    )


def empty_directories(system: SystemFiles) -> Sequence[str]:
    """Return the empty directories of a system that can be restored."""
    empty = (path for path, file in stock(system).items() if file.kind is FileKind.EMPTY_DIRECTORY)
    return [
        path
        for path in empty
        if paths.SAVED.fullmatch(f"{path}/") and paths.topic_of(f"{path}/") is not FileTopic.INSTALLATION
    ]
