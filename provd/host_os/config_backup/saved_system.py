"""What provd has read from a system: its files, and in the directory `provd` the output of some programs."""

import re
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property

from attrs import field, frozen

from provd.domain.cluster.config_backup import CephServices
from provd.host_os.config_backup.storage.tar import Entry, Files

_NUMBER = re.compile(r"[0-9]{1,20}")


@frozen(slots=False)
class SystemFiles:
    """The files of a system, and facts about it as provd/NAME. All names and contents are untrusted."""

    entries: Files = field(repr=False)

    def read(self, path: str) -> str:
        """Return the text of a file, like etc/fstab, or an empty text if it is not there."""
        return self.entries[path].text if path in self.entries else ""

    def lines(self, path: str) -> Sequence[str]:
        """Return the stripped lines of a file, without comments and empty lines."""
        return [line for line in map(str.strip, self.read(path).splitlines()) if line[:1] not in ("", "#")]

    def rows(self, path: str, columns: int) -> Sequence[Sequence[str]]:
        """Return the first `columns` words of each line of a file, except comments.

        Missing words are empty.
        """
        return [(line.split() + [""] * columns)[:columns] for line in self.lines(path)]

    def names(self, fact: str) -> frozenset[str]:
        """Return the first word of each line of the fact provd/`fact`, such as the names of ZFS pools."""
        return frozenset(name for (name,) in self.rows(f"provd/{fact}", 1))

    def sizes(self, fact: str) -> Mapping[str, int]:
        """Return the sizes by path that provd/`fact` lists, as null-terminated records `SIZE PATH`."""
        rows = (row.lstrip(" ").partition(" ") for row in self.read(f"provd/{fact}").split("\0"))
        return {path: int(size) for size, _, path in rows if _NUMBER.fullmatch(size)}

    def with_lines_of(self, other: SystemFiles, facts: Iterable[str]) -> SystemFiles:
        """Return this system with the lines added that only the `other` one has in these facts."""
        entries = dict(self.entries)
        for path in (f"provd/{fact}" for fact in facts):
            own = self.read(path).splitlines()
            if added := [line for line in other.read(path).splitlines() if line not in own]:
                entries[path] = Entry.of("".join(f"{line}\n" for line in (*own, *added)))
        return SystemFiles(entries)

    @cached_property
    def files(self) -> Files:
        """The system's files and links by path, without directories and without the facts in provd/."""
        return {
            path: entry
            for path, entry in self.entries.items()
            if not entry.is_directory and not path.startswith("provd/")
        }

    @cached_property
    def defaults(self) -> Mapping[str, str]:
        """The MD5 checksums of configuration files as their packages ship them, by path."""
        return {path: checksum for checksum, path in self.rows("provd/defaults", 2)}

    @property
    def release(self) -> str:
        """The code name of its Debian release."""
        return self.read("provd/release").strip()

    @property
    def machine_id(self) -> str:
        """What tells this installation from others. It is empty if the system was read through the API."""
        return self.read("etc/machine-id").strip()

    @property
    def source(self) -> str:
        """How the system was read: `ssh` or `api`.

        It is empty if an older provd saved it, and only the mounts can be restored.
        """
        return self.read("provd/source").strip()

    @property
    def ceph(self) -> CephServices:
        """The system's Ceph release and daemons. Both are empty without Ceph."""
        release, *daemons = self.read("provd/ceph").split() or [""]
        return CephServices(release=release, daemons=tuple(daemons))


def listing(sizes: Mapping[str, int]) -> Entry:
    """Return a file that lists these sizes and paths, in the format that `SystemFiles.sizes` reads."""
    return Entry.of("".join(f"{size} {path}\0" for path, size in sizes.items()))
