"""Data disks, beside the system disk: a ZFS pool, a volume group, a file system or a Ceph OSD on each.

A disk is a directory outside of the machine's root directory, so it outlives an installation on another disk.
It has the files `kind`, `name`, `data`, and for a pool `host` and `machine`, which used it last.
"""

import secrets
import shutil
from enum import StrEnum
from pathlib import Path

from deploy.lab.machine.machine import Machine


class Kind(StrEnum):
    ZFS = "zfs_member"
    LVM = "LVM2_member"
    EXT4 = "ext4"
    """Its name is its UUID. It is mounted wherever /etc/fstab names that."""
    NTFS = "ntfs"
    WINDOWS = "windows"
    """The boot disk with which a mini PC is sold."""
    OSD = "osd"
    """Its volume group has a name like `ceph-4`."""


def write_data(machine: Machine, disk: str, kind: Kind, name: str) -> bytes:
    """Write data to an empty disk, and return it. The installed system, if there is one, uses the disk."""
    directory = _directory(machine, disk)
    data = secrets.token_bytes(64)
    directory.mkdir(parents=True)
    (directory / "kind").write_text(kind)
    (directory / "name").write_text(name)
    (directory / "data").write_bytes(data)
    if kind is Kind.EXT4:
        (directory / "files").mkdir()
    if kind is Kind.ZFS:
        (directory / "host").write_text("elsewhere")
        (directory / "machine").write_text("another")
    if machine.has_system:
        match kind:
            case Kind.ZFS:
                for file, source in (("host", "hostname"), ("machine", "machine-id")):
                    (directory / file).write_text((machine.root / "etc" / source).read_text())
                _pool(machine, disk).parent.mkdir(parents=True, exist_ok=True)
                _pool(machine, disk).touch()
            case Kind.OSD:
                _osd(machine, name).mkdir(parents=True)
    return data


def export(machine: Machine, disk: str) -> None:
    """Let the installed system stop using the ZFS pool on a disk."""
    _pool(machine, disk).unlink()


def write_raw_data(machine: Machine, disk: str) -> bytes:
    """Write data without a signature to an empty disk, as an encrypting program does, and return it."""
    data = secrets.token_bytes(64)
    _directory(machine, disk).mkdir(parents=True)
    (_directory(machine, disk) / "data").write_bytes(data)
    return data


def pool_on(machine: Machine, disk: str) -> str:
    """Return the name of the pool, volume group or file system on the disk, or an empty text."""
    file = _directory(machine, disk) / "name"
    return file.read_text() if file.exists() else ""


def wipe(machine: Machine, disk: str) -> None:
    """Make the disk blank, as its owner would."""
    shutil.rmtree(_directory(machine, disk), ignore_errors=True)
    _pool(machine, disk).unlink(missing_ok=True)


def write_file(machine: Machine, disk: str, name: str, text: str) -> None:
    """Write a file into an imported pool.

    From then on the pool shows as a mount, and each import brings the file back.
    """
    directory = _directory(machine, disk)
    for top in (directory / "files", machine.root / (directory / "name").read_text()):
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)


def write_old_raidz(machine: Machine, *disks: str) -> None:
    """The root pool of an old installation, as RAIDZ1."""
    for disk in disks:
        write_data(machine, disk, Kind.ZFS, "rpool")
        (_directory(machine, disk) / "needs").write_text(str(len(disks) - 1))
        _pool(machine, disk).unlink(missing_ok=True)


def read_data(machine: Machine, disk: str) -> bytes:
    """Return the disk's data, or empty bytes if it was erased."""
    file = _directory(machine, disk) / "data"
    return file.read_bytes() if file.exists() else b""


def is_in_use(machine: Machine, disk: str) -> bool:
    """Whether the installed system uses the disk."""
    kind, name = ((_directory(machine, disk) / file).read_text() for file in ("kind", "name"))
    match Kind(kind):
        case Kind.ZFS:
            return _pool(machine, disk).exists()
        case Kind.OSD:
            return _osd(machine, name).exists()
    return True  # LVM activates volume groups by itself


def _directory(machine: Machine, disk: str) -> Path:
    return machine.directory / "disks" / disk


def _pool(machine: Machine, disk: str) -> Path:
    return machine.root / "var/lib/zfs/imported" / disk


def _osd(machine: Machine, name: str) -> Path:
    return machine.root / "var/lib/ceph/osd" / name
