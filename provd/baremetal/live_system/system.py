"""Builds the part of the live system that is the same for all machines."""

from collections.abc import Iterator, Mapping
from functools import cache
from importlib.resources import files
from pathlib import Path, PurePath

from attrs import field, frozen

from provd.baremetal.live_system import cpio
from provd.system.small_files import exists

BUSYBOX = "provd/bin/busybox"
GUEST = files("provd.baremetal.live_system").joinpath("guest")
DIRECTORIES = ("bin", "dev", "etc", "lib", "proc", "sys", "tasks", "tmp")

INSTALLER_INIT = 1
"""The inode number in the archive that links to the installer's /init."""


@frozen
class LiveSystem:
    """The scripts and programs that are added to an initrd to make it the live system."""

    archive: bytes
    """The cpio archive with the scripts. Empty if a program is missing that every task needs."""
    problem: str = ""
    """What is missing, and what to do."""
    binaries: Mapping[str, Path] = field(factory=dict)
    """Files of provd's machine by their names in the live system. They are only read for downloads."""
    tools: Mapping[str, Path] = field(factory=dict)
    """The same for programs that only some tasks need, with their libraries."""

    def is_usable(self) -> bool:
        """Whether the live system could be built, and no program has been removed since provd started."""
        return bool(self.archive) and all(
            exists(path) for path in (*self.binaries.values(), *self.tools.values())
        )


def build_system(programs: Path) -> LiveSystem:
    """Build the live system from provd's scripts, and the programs and libraries in this directory.

    Without them, the result only has a `problem`. Blocks for a moment: call it in a worker thread.
    """
    tools = {f"provd/{path.relative_to(programs)}": path for path in sorted(programs.glob("*/*"))}
    if BUSYBOX not in tools:
        return LiveSystem(b"", "run `provd setup` as root to get its programs, then restart provd")
    directories = {f"provd/{name}" for name in DIRECTORIES} | {str(PurePath(name).parent) for name in tools}
    entries = [
        *init_entries(),
        *(cpio.directory(name) for name in sorted(directories)),
        *(cpio.file(f"provd/{name}", content, 0o755) for name, content in scripts()),
    ]
    return LiveSystem(cpio.archive(entries), binaries={BUSYBOX: tools.pop(BUSYBOX)}, tools=tools)


@cache
def dhcp_timeout_archive() -> bytes:
    """Return an archive that only raises the installer's DHCP timeout, with the initrd's own programs."""
    names = {"provd/init": "plain-init.sh", "provd/dhcp-timeout.sh": "dhcp-timeout.sh"}
    entries = [cpio.file(name, GUEST.joinpath(script).read_bytes(), 0o755) for name, script in names.items()]
    return cpio.archive([*init_entries(), *entries])


def init_entries() -> list[cpio.CpioEntry]:
    """Return cpio entries that make /init provd's, and keep the installer's as /provd/installer-init.

    The kernel parameter `rdinit` would do this too, but the installer copies it into the command line of the
    new system, which could not boot then. An archive cannot rename files, but it can add links to a file that
    it contains. So the first entry claims to be /init. Linux cannot write it, because the directory in its
    path does not exist yet, but remembers its inode (init/initramfs.c).
    """

    def claim(name: str) -> cpio.CpioEntry:
        return cpio.CpioEntry(name=name, mode=0o100755, inode=INSTALLER_INIT, links=2)

    return [
        cpio.directory("provd"),
        claim("provd/initrd/init"),
        cpio.link("provd/initrd", "/"),
        claim("provd/installer-init"),
        cpio.link("init", "provd/init"),
    ]


def scripts() -> Iterator[tuple[str, bytes]]:
    """Yield relative path and content of each script in `guest/` and `guest/tasks/`."""
    for directory, prefix in ((GUEST, ""), (GUEST.joinpath("tasks"), "tasks/")):
        for script in sorted(directory.iterdir(), key=lambda entry: entry.name):
            if script.is_file():
                yield prefix + script.name, script.read_bytes()
