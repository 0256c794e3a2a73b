"""Checks that this computer can run the trial, and whether it has KVM. Each check raises `Failed`."""

import os
import re
import socket
import subprocess
from collections.abc import Sequence
from pathlib import Path

import trio

from deploy.lab.vm_guest.qemu import KVM, accelerator
from deploy.lab.vm_lab import processes
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.machine import GIB, INSTALLER_MEMORY, NODE_MEMORY, OVMF_CODE, OVMF_VARIABLES
from deploy.lab.vm_lab.iso.options import Options

MEMORY = INSTALLER_MEMORY + NODE_MEMORY + GIB
"""The last GiB is for provd and QEMU."""
SPACE = 15 * GIB
"""The ISO, provd's image of it, and two installed systems."""
SNAPSHOT_SPACE = 5 * GIB
"""In a kept directory, a rebuild leaves the old system in a snapshot."""
TEMPORARY_FILES = Path("/var/tmp")
"""Debian 13 has /tmp in memory."""
FIRMWARE_SECONDS = 20.0
"""With KVM, the firmware needs about three seconds."""


def check_computer(options: Options) -> None:
    """Check the user, the dashboard's port, the memory and the directories."""
    if os.geteuid() != 0:
        raise Failed("--iso creates network namespaces and needs root. Put sudo before the command")
    check_port(options.port)
    check_memory(Path("/proc/meminfo").read_text())
    check_space(options.state or TEMPORARY_FILES, is_kept=options.state is not None)
    if options.evidence is not None:
        check_evidence(options.evidence)


def check_evidence(directory: Path) -> None:
    existing = _existing(directory)
    if not existing.is_dir() or not os.access(existing, os.W_OK):
        raise Failed(f"Cannot create a directory in {existing}. Name another one with --evidence")


def _existing(directory: Path) -> Path:
    return next(path for path in (directory, *directory.parents) if path.exists())


def check_port(port: int) -> None:
    try:
        socket.create_server(("127.0.0.1", port)).close()
    except OSError as error:
        raise Failed(
            f"Cannot listen on port {port}: {os.strerror(error.errno or 0)}. "
            "Choose another one, as in: sudo PROVD_PORT=8090 deploy/try --iso …"
        ) from error


def check_memory(meminfo: str) -> None:
    """Check the text of /proc/meminfo."""
    found = re.search(r"^MemAvailable: +([0-9]+) kB$", meminfo, re.MULTILINE)
    if found is None:
        raise Failed("Cannot read the available memory from /proc/meminfo")
    if (available := int(found[1]) * 1024) < MEMORY:
        raise Failed(
            f"The machines need {MEMORY // GIB} GiB of memory, and {_gib(available)} are available. "
            "Close other programs, or use a computer with 16 GB"
        )


def check_space(directory: Path, *, is_kept: bool) -> None:
    """Check the file system of `directory`, which need not exist. What a former run has put there counts."""
    existing = _existing(directory)
    advice = "Name a directory on another disk, as in: sudo PROVD_STATE_DIR=/srv/trial deploy/try --iso …"
    if _file_system(existing) in ("tmpfs", "ramfs"):
        raise Failed(f"{directory} is in memory, which the machines need. {advice}")
    needed = SPACE + SNAPSHOT_SPACE if is_kept else SPACE
    if is_kept:
        needed -= sum(path.lstat().st_blocks * 512 for path in directory.rglob("*"))
    file_system = os.statvfs(existing)
    if (free := file_system.f_bavail * file_system.f_frsize) < needed:
        raise Failed(f"The machines need {_gib(needed)} in {directory}, and {_gib(free)} are free. {advice}")


def _file_system(path: Path) -> str:
    command = ["stat", "--file-system", "--format=%T", str(path)]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()


def _gib(size: int) -> str:
    return f"{size * 10 // GIB / 10} GiB"


async def has_kvm() -> bool:
    """Whether a guest really starts with KVM. Inside a virtual machine, it can hang at its first steps."""
    return accelerator() == KVM and await firmware_starts(KVM)


async def firmware_starts(accelerator_arguments: Sequence[str], seconds: float = FIRMWARE_SECONDS) -> bool:
    """Whether UEFI gets as far as choosing a boot device, in a machine without disks and network."""
    command = [
        *("qemu-system-x86_64", *accelerator_arguments, "-machine", "q35", "-m", "256", "-nodefaults"),
        *("-display", "none", "-serial", "stdio"),
        *("-drive", f"if=pflash,format=raw,readonly=on,file={OVMF_CODE}"),
        *("-drive", f"if=pflash,format=raw,snapshot=on,file={OVMF_VARIABLES}"),
    ]
    qemu = await trio.lowlevel.open_process(
        command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
    )
    assert qemu.stdout is not None
    console = b""
    try:
        with trio.move_on_after(seconds):
            async for output in qemu.stdout:
                console += output
                if b"BdsDxe" in console:
                    return True
        return False
    finally:
        await processes.kill(qemu)
        await trio.aclose_forcefully(qemu.stdout)
