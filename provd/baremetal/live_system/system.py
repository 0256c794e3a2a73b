"""Builds the part of the live system that is the same for all machines, from programs of provd's machine."""

import os
import re
import shutil
import subprocess
from collections.abc import Iterator, Mapping
from functools import cache
from importlib.resources import files
from pathlib import Path, PurePath

from attrs import field, frozen

from provd.baremetal.live_system import cpio
from provd.system.unpacked import UNPACKED_BUSYBOX

SYSTEM_DIRECTORIES = ("/usr/local/sbin", "/usr/sbin", "/sbin")
"""Directories to search for programs, which are often not in the PATH of users."""
BUSYBOX = "busybox"
GUEST = files("provd.baremetal.live_system").joinpath("guest")
DIRECTORIES = ("bin", "dev", "etc", "lib", "proc", "sys", "tasks", "tmp")

TOOLS = ("blkid", "hdparm", "memtester", "nvme", "smartctl")
"""Programs that only some tasks need."""

# See elf(5).
ELF = b"\x7fELF"
EM_X86_64 = 62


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
        """Whether the live system could be built, and busybox has not been removed since provd started."""
        return bool(self.archive) and all(path.exists() for path in self.binaries.values())

    def lacks(self, *programs: str) -> list[str]:
        """Return those of `programs` that were not found on provd's machine."""
        return [name for name in programs if f"provd/bin/{name}" not in self.tools]


def build_system() -> LiveSystem:
    """Build the live system from provd's scripts and this machine's busybox and tools.

    Without a static busybox for x86-64, the result only has a `problem`. Blocks for a moment: call it in a
    worker thread.
    """
    busybox = find_program(BUSYBOX)
    if busybox is None or libraries(busybox):
        busybox = UNPACKED_BUSYBOX
    if not busybox.exists():
        return LiveSystem(b"", "run `provd setup` as root to get busybox-static, then restart provd")
    if is_for_other_processor(busybox):
        return LiveSystem(b"", f"{busybox} does not run on the hosts: run provd on an x86-64 machine")
    tools = find_tools()
    directories = {str(parent) for name in tools for parent in PurePath(name).parents[:-2]}
    entries = [
        *init_entries(),
        *(cpio.directory(name) for name in sorted({f"provd/{name}" for name in DIRECTORIES} | directories)),
        *(cpio.file(f"provd/{name}", content, 0o755) for name, content in scripts()),
    ]
    return LiveSystem(cpio.archive(entries), binaries={"provd/bin/busybox": busybox}, tools=tools)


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


def find_tools() -> Mapping[str, Path]:
    """Return the installed optional tools and their shared libraries, by their paths in the live system.

    The libraries go where their loader searches for them.
    """
    programs = {f"provd/bin/{name}": program for name in TOOLS if (program := find_program(name))}
    shared = {library for program in programs.values() for library in libraries(program)}
    return {**programs, **{f"provd{library}": library for library in sorted(shared)}}


def scripts() -> Iterator[tuple[str, bytes]]:
    """Yield relative path and content of each script in `guest/` and `guest/tasks/`."""
    for directory, prefix in ((GUEST, ""), (GUEST.joinpath("tasks"), "tasks/")):
        for script in sorted(directory.iterdir(), key=lambda entry: entry.name):
            if script.is_file():
                yield prefix + script.name, script.read_bytes()


def find_program(name: str) -> Path | None:
    """Return the real path of a program in PATH or the sbin directories, or None if it is not installed."""
    found = shutil.which(name, path=os.pathsep.join([*os.get_exec_path(), *SYSTEM_DIRECTORIES]))
    return Path(found).resolve() if found else None


def is_for_other_processor(program: Path) -> bool:
    """Whether `program` is an ELF binary that is not for x86-64.

    Hosts are x86-64 machines, but provd may run on a Raspberry Pi.
    """
    with program.open("rb") as file:
        header = file.read(20)
    return header.startswith(ELF) and int.from_bytes(header[18:], "little") != EM_X86_64


def libraries(program: Path) -> list[Path]:
    """Return the shared libraries of a program, and their loader. Empty for a script or a static program."""
    with program.open("rb") as file:
        if file.read(4) != ELF:
            return []  # a script: the variable below would apply to its interpreter
    # With this variable, the loader prints them instead of starting the program (ld.so(8)). A static program
    # has no loader, and prints its help.
    environ = {**os.environ, "LD_TRACE_LOADED_OBJECTS": "1"}
    done = subprocess.run([program], env=environ, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    return [Path(path) for path in re.findall(r"(/\S+) \(0x", done.stdout)]
