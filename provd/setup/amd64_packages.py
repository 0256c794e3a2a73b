"""Unpacks the files that provd sends to hosts from Debian's amd64 packages, on any processor.

    python -m provd.setup.amd64_packages DIRECTORY

It needs no root, and runs none of these programs. DIRECTORY gets:

    live/         the programs of the live system and their libraries, as below its root directory
    ipxe/         the boot loaders
    copyright/    the copyright file of each package that has provided a file
"""

import re
import shutil
import sys
from collections.abc import Iterable, Iterator
from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory
from urllib.parse import unquote

from elftools.elf.dynamic import DynamicSegment
from elftools.elf.elffile import ELFFile
from elftools.elf.segments import InterpSegment

from provd.setup.machine import SetupFailed, run, succeeds

PROGRAMS = {
    "blkid": "util-linux",
    "busybox": "busybox-static",
    "hdparm": "hdparm",
    "memtester": "memtester",
    "nvme": "nvme-cli",
    "smartctl": "smartmontools",
}
"""The programs of the live system, and their packages."""
PACKAGES = (*PROGRAMS.values(), "ipxe")
PROGRAM_DIRECTORIES = ("usr/bin", "usr/sbin", "bin", "sbin")
LIBRARY_DIRECTORIES = ("usr/lib/x86_64-linux-gnu", "lib/x86_64-linux-gnu")

APT_SETTINGS = """\
#clear APT::Architectures;
#clear APT::Update;
#clear DPkg;
APT::Architecture "amd64";
APT::Architectures:: "amd64";
APT::Install-Recommends "false";
APT::Install-Suggests "false";
Acquire::Languages "none";
Dir::Cache "{0}";
Dir::Cache::pkgcache "pkgcache.bin";
Dir::Log "{0}";
Dir::State "{0}";
Dir::State::lists "{0}/lists";
Dir::State::status "{0}/status";
"""
"""A system without packages, and without this machine's hooks. It keeps the sources, keys and proxies."""


def unpack(target: Path) -> None:
    """Fill or renew `target`. Raises `SetupFailed` and `OSError`, and `target` then stays as it was."""
    with TemporaryDirectory() as directory:
        work = Path(directory)
        work.chmod(0o755)  # apt downloads as the user _apt.
        tree = PackageTree(work / "root", download(work, PACKAGES))
        new = target.with_name(f"{target.name}.new")
        shutil.rmtree(new, ignore_errors=True)
        for name, source in tree.files_for_hosts().items():
            (new / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, new / name)
    if target.exists() and succeeds("diff", "--recursive", "--brief", target, new):
        shutil.rmtree(new)  # A host may be downloading the old files.
        return
    with TemporaryDirectory(dir=target.parent) as old:
        if target.exists():
            target.rename(old)
        new.rename(target)


def download(work: Path, packages: Iterable[str]) -> list[Path]:
    """Download amd64 packages with their dependencies. `work` also gets apt's state. Raises `SetupFailed`."""
    (work / "lists/partial").mkdir(parents=True)
    (work / "status").touch()
    (work / "apt.conf").write_text(APT_SETTINGS.format(work))
    apt = ("apt-get", "--quiet", "--quiet", f"--config-file={work}/apt.conf")
    update = run(*apt, "update", check=False)  # It has errors on each node without a subscription.
    ended = run(*apt, "install", "--simulate", *packages, check=False)
    if ended.returncode == 0:
        with chdir(work):  # `install --download-only` would not copy the files of a local mirror.
            ended = run(*apt, "download", *re.findall(r"(?m)^Inst (\S+)", ended.stdout), check=False)
    if ended.returncode:
        raise SetupFailed(
            f"{update.stderr}{ended.stdout}{ended.stderr}"
            "apt cannot download the packages for amd64. Check the connection, and that apt's sources "
            "include Debian for that architecture"
        )
    return sorted(work.glob("*.deb"))


class PackageTree:
    """The files of some Debian packages, unpacked into one directory."""

    def __init__(self, root: Path, packages: Iterable[Path]) -> None:
        self._root = root.resolve()
        self._packages = {
            self._root / name: unquote(package.stem)
            for package in packages
            for name in run("dpkg-deb", "--vextract", package, root).stdout.splitlines()
        }
        """The package of each regular file, as NAME_VERSION_ARCHITECTURE."""

    def files_for_hosts(self) -> dict[str, Path]:
        """Return the sources of provd's files by their new names. Raises `SetupFailed` if one is missing."""
        files = {f"live/bin/{name}": self._find(name, PROGRAM_DIRECTORIES) for name in PROGRAMS}
        unread = list(files.values())
        while unread:
            for name in needed_libraries(unread.pop()):
                if f"live/{name}" not in files:
                    files[f"live/{name}"] = self._find(Path(name).name, LIBRARY_DIRECTORIES)
                    unread.append(files[f"live/{name}"])
        for loader in self._root.glob("usr/lib/ipxe/*"):
            if loader.suffix.endswith(("efi", "pxe")):
                files[f"ipxe/{loader.name}"] = self._follow(loader)
        for package in {self._packages[source] for source in files.values()}:
            documents = f"usr/share/doc/{package.partition('_')[0]}"
            files[f"copyright/{package}"] = self._find("copyright", [documents])
        return files

    def _find(self, name: str, directories: Iterable[str]) -> Path:
        for directory in directories:
            if (path := self._follow(self._root / directory / name)).is_file():
                return path
        raise SetupFailed(f"Debian's packages have no {name} in {' or '.join(directories)}")

    def _follow(self, path: Path) -> Path:
        """Return the file that a link leads to. An absolute link begins at the root of the tree."""
        if path.is_symlink() and path.readlink().is_absolute():
            path = self._root / path.readlink().relative_to("/")
        return path.resolve()


def needed_libraries(program: Path) -> Iterator[str]:
    """Yield the loader and the direct libraries of a program or library, as paths in the live system."""
    with program.open("rb") as file:
        for segment in ELFFile(file).iter_segments():
            if isinstance(segment, InterpSegment):
                yield segment.get_interp_name().lstrip("/")
            elif isinstance(segment, DynamicSegment):
                names = (tag.needed for tag in segment.iter_tags("DT_NEEDED"))  # type: ignore[attr-defined]
                yield from (f"lib/{name}" for name in names if not name.startswith("ld-linux"))


if __name__ == "__main__":
    try:
        unpack(Path(sys.argv[1]))
    except (SetupFailed, OSError) as exc:
        sys.exit(str(exc))
