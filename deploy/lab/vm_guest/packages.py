"""Downloads Debian packages and unpacks them into a cache, without installing them and without root.

The cache keeps the version of the first download.
"""

import os
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path
from tempfile import TemporaryDirectory

from deploy.lab.cluster.locked_file import exclusive, replace_file

OLDER_DEBIAN = "bookworm"
NEWER_DEBIAN = "trixie"
_SOURCES = "deb [signed-by={keyring}] http://deb.debian.org/debian {release} main\n"
_KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"


class CannotFetch(Exception):
    """The download failed. The text is from apt or dpkg."""


def default_cache() -> Path:
    """`$XDG_CACHE_HOME/provd-lab`, by default in ~/.cache."""
    home = os.environ.get("XDG_CACHE_HOME") or str(Path.home() / ".cache")
    return Path(home) / "provd-lab"


def unpacked(package: str, cache: Path) -> Path:
    """The directory with the files of `package`, for this Debian. Raises `CannotFetch`."""
    return _unpack(_download(package, cache / "packages", {}))


def files_for_hosts(cache: Path) -> Path:
    """The directory with the live system's programs and iPXE, as provd unpacks them. Raises `CannotFetch`."""
    cache.mkdir(parents=True, exist_ok=True)
    target = cache.absolute() / "amd64"
    with exclusive(target):
        if not target.exists():
            _run([sys.executable, "-m", "provd.setup.amd64_packages", str(target)], Path(__file__).parents[3])
    return target


def newer_package(package: str, cache: Path) -> Path:
    """The package file from Debian 13, on any Debian. Raises `CannotFetch`."""
    return release_package(package, NEWER_DEBIAN, cache)


def release_package(package: str, release: str, cache: Path) -> Path:
    """The package file from the Debian with this code name. Raises `CannotFetch`."""
    directory = cache / release
    sources = directory / "sources.list"
    lists = directory / "lists"
    (lists / "partial").mkdir(parents=True, exist_ok=True)
    if not sources.exists():  # a new one makes apt read all lists again
        replace_file(sources, _SOURCES.format(keyring=_KEYRING, release=release).encode())
    places = {
        "Dir::Etc::sourcelist": str(sources),
        "Dir::Etc::sourceparts": "/dev/null",
        "Dir::State::lists": str(lists),
        # This computer's installed packages, pins and default release can hide the release's version.
        "Dir::State::status": "/dev/null",
        "Dir::Etc::preferences": "/dev/null",
        "Dir::Etc::preferencesparts": "/dev/null",
        "APT::Default-Release": "",
    }
    return _download(package, directory, places)


def newer_files(package: str, cache: Path) -> Path:
    """The directory with the files of Debian 13's package. Raises `CannotFetch`."""
    return release_files(package, NEWER_DEBIAN, cache)


def release_files(package: str, release: str, cache: Path) -> Path:
    """The directory with the files of a package from the Debian with this code name. Raises `CannotFetch`."""
    return _unpack(release_package(package, release, cache))


def _download(package: str, directory: Path, places: Mapping[str, str]) -> Path:
    """The package file in `directory`. `places` are apt's options for another Debian."""
    (directory / "apt/archives/partial").mkdir(parents=True, exist_ok=True)
    with exclusive(directory / "apt"), TemporaryDirectory(dir=directory) as scratch:
        if not any(directory.glob(f"{package}_*.deb")):
            common = {
                "Dir::Cache": f"{directory}/apt",
                "Dir::Cache::pkgcache": "pkgcache.bin",  # some containers switch it off
                "APT::Sandbox::User": "root",
            }
            options = [
                word for name, value in {**common, **places}.items() for word in ("-o", f"{name}={value}")
            ]
            download = ["apt-get", *options, "download", "-q", package]
            try:
                _run(download, Path(scratch))
            except CannotFetch:  # the first download, or the lists are out of date
                _run(["apt-get", *options, "update", "-q"], directory)
                _run(download, Path(scratch))
            (deb,) = Path(scratch).glob("*.deb")
            deb.rename(directory / deb.name)
        return next(directory.glob(f"{package}_*.deb"))


def _unpack(deb: Path) -> Path:
    target = deb.with_suffix("")
    with exclusive(deb), TemporaryDirectory(dir=deb.parent) as scratch:
        if not target.is_dir():
            _run(["dpkg-deb", "--extract", str(deb), f"{scratch}/files"], deb.parent)
            Path(scratch, "files").rename(target)
    return target


def newer_kernel(cache: Path) -> Path:
    """The directory with the files of Debian 13's kernel. Raises `CannotFetch`.

    It starts faster than that of Debian 12, which is compressed by xz.
    """
    newest = newer_package("linux-image-amd64", cache)
    depends = _run(["dpkg-deb", "--field", str(newest), "Depends"], cache)
    try:
        return newer_files(depends.split()[0], cache)
    except CannotFetch:
        newest.unlink()  # Debian may have replaced that version since
        raise


def newer_ipxe(cache: Path) -> Path:
    """The directory with Debian 13's iPXE builds. Raises `CannotFetch`."""
    return newer_files("ipxe", cache) / "usr/lib/ipxe"


def _run(command: list[str], directory: Path) -> str:
    try:
        done = subprocess.run(
            command, cwd=directory, capture_output=True, text=True, check=True, stdin=subprocess.DEVNULL
        )
    except FileNotFoundError as exc:
        raise CannotFetch(f"{command[0]} is missing: the lab's virtual machines need Debian") from exc
    except subprocess.CalledProcessError as exc:
        raise CannotFetch(f"{command[0]} has failed: {exc.stderr.strip()}") from exc
    return done.stdout
