"""This computer's files that a lab machine sees: programs, Python, this checkout; no home folders or secrets.

A directory with copies of some files of /etc, and mounts for the rest in a mount namespace of the machine's
QEMU. Needs root.
"""

import os
import shutil
import stat
import sys
from collections.abc import Iterator, Sequence
from compileall import compile_file
from functools import cache
from pathlib import Path

from attrs import frozen

PROJECT = Path(__file__).resolve().parents[3]
PYTHON = Path(sys.prefix).resolve() / "bin" / Path(sys.executable).name
"""Their paths in the machine."""

_SYSTEM = ("usr", "bin", "sbin", "lib", "lib32", "lib64", "libx32")
_EMPTY = ("dev", "proc", "sys", "run", "mnt", "var/lib", "var/log")
_ETC = (
    "alternatives",
    "pam.d",
    "security",
    "ssl/certs",
    "ssl/openssl.cnf",
    "ld.so.conf.d",
    "terminfo",
    "ld.so.cache",
    "ld.so.conf",
    "passwd",
    "group",
    "nsswitch.conf",
    "host.conf",
    "gai.conf",
    "login.defs",
    "mke2fs.conf",
    "protocols",
    "services",
    "shells",
    "environment",
    "default/locale",
    "localtime",
    "os-release",
    "debian_version",
    "profile",
    "bash.bashrc",
)
_MOUNT = 'while [ "$1" != -- ]; do mount --rbind "$1" "$2" || exit; shift 2; done; shift; exec "$@"'


@frozen
class SharedFiles:
    """`mounts` are the missing parts of `directory`: source and target."""

    directory: Path
    mounts: tuple[tuple[Path, Path], ...]

    def beneath(self, command: Sequence[str]) -> list[str]:
        """`command` with these mounts. The process is the command itself, with its pid."""
        words = [str(path) for mount in self.mounts for path in mount]
        return ["unshare", "--mount", "sh", "-c", _MOUNT, "mount", *words, "--", *command]


def share_files(directory: Path) -> SharedFiles:
    """Create the directory. Old content is replaced."""
    compile_programs()
    shutil.rmtree(directory, ignore_errors=True)
    for name in _EMPTY:
        (directory / name).mkdir(parents=True)
    for name, permissions in (("root", 0o700), ("tmp", 0o1777), ("var/tmp", 0o1777)):
        (directory / name).mkdir()
        (directory / name).chmod(permissions)
    for name in _ETC:
        copy(Path("/etc") / name, directory / "etc" / name)
    mounts = []
    for source in trees():
        target = directory / source.relative_to("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        if source.is_symlink():
            target.symlink_to(source.readlink())
        else:
            target.mkdir(exist_ok=True)
            mounts.append((source, target))
    return SharedFiles(directory, tuple(mounts))


@cache
def compile_programs() -> None:
    """Write the bytecode of all modules that the machine imports. It cannot write to this computer, and would
    compile them at each start."""
    from deploy.lab.cluster import programs  # noqa: F401
    from deploy.lab.vm_guest import installed, installer, pve  # noqa: F401

    for module in list(sys.modules.values()):
        file = getattr(module, "__file__", None)
        if file and file.endswith(".py"):
            compile_file(file, quiet=1)


def trees() -> Iterator[Path]:
    """Yield the directories to share with a machine, including links to directories."""
    yield from (path for name in _SYSTEM if (path := Path("/") / name).exists())
    for path in dict.fromkeys(
        (
            Path(sys.prefix).resolve(),
            Path(sys.base_prefix).resolve(),
            PROJECT / "provd",
            PROJECT / "deploy/lab",
        )
    ):
        if not path.is_relative_to("/usr"):
            yield path


def copy(source: Path, target: Path) -> None:
    """Copy a file or directory tree, and skip files that are missing or not world-readable."""
    if source.is_dir():
        target.mkdir(parents=True)
        for name in os.listdir(source):
            copy(source / name, target / name)
    elif source.is_symlink() or (source.is_file() and source.stat().st_mode & stat.S_IROTH):
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(source, target, follow_symlinks=False)
