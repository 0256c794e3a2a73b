"""The command line of `deploy/try --iso`."""

import argparse
import re
from collections.abc import Mapping, Sequence
from enum import StrEnum
from pathlib import Path

from attrs import frozen

DEFAULT_PORT = 8080


class BootMode(StrEnum):
    """The values of provd's setting `boot_mode`."""

    AUTO = "auto"
    ORIGINAL = "original"


@frozen
class Release:
    """The newest ISO of a release on the mirror."""

    number: str


@frozen
class Url:
    address: str


Source = Path | Release | Url


@frozen(kw_only=True)
class Options:
    source: Source
    sha256: str | None = None
    mirror: str | None = None
    rebuild: bool = False
    zfs: bool = False
    """Whether the systems and the data pool are on ZFS, and not on LVM."""
    boot_mode: BootMode = BootMode.AUTO
    once: bool = False
    evidence: Path | None = None
    state: Path | None = None
    """None: a temporary directory."""
    port: int = 0
    """Of the dashboard on 127.0.0.1. 0: a free one."""


def parse_options(arguments: Sequence[str], environ: Mapping[str, str], start: Path) -> Options:
    """Return the options, or print the mistake and exit with 2. Relative paths begin at `start`."""
    parser = argparse.ArgumentParser(prog="deploy/try", allow_abbrev=False, add_help=False)
    parser.add_argument("--iso", required=True, metavar="FILE|RELEASE|URL")
    parser.add_argument("--sha256", metavar="HEX")
    parser.add_argument("--mirror", metavar="URL")
    parser.add_argument("--rebuild", action="store_true")
    parser.add_argument("--zfs", action="store_true")
    parser.add_argument("--boot-mode", choices=[mode.value for mode in BootMode], default=BootMode.AUTO)
    parser.add_argument("--evidence", metavar="DIRECTORY")
    parser.add_argument("--once", action="store_true")
    given = parser.parse_args(arguments)

    source = _source(given.iso, start)
    if isinstance(source, Path) and not source.is_file():
        parser.error(f"{source} is no file. --iso takes an ISO file, a release like 9 or 8.4, or a URL")
    if given.sha256 is not None and isinstance(source, Release):
        parser.error("--sha256 is for a file or a URL. The mirror publishes the checksum of a release")
    if given.sha256 is not None and not re.fullmatch("[0-9A-Fa-f]{64}", given.sha256):
        parser.error("--sha256 takes 64 hexadecimal digits, as sha256sum prints them")
    if given.mirror is not None and not isinstance(source, Release):
        parser.error("--mirror is for a release, like --iso 9")
    if given.mirror is not None and not _is_url(given.mirror):
        parser.error("--mirror takes the http or https URL of a directory with ISOs and their SHA256SUMS")
    state = environ.get("PROVD_STATE_DIR")
    return Options(
        source=source,
        sha256=given.sha256 and given.sha256.lower(),
        mirror=given.mirror,
        rebuild=given.rebuild,
        zfs=given.zfs,
        boot_mode=BootMode(given.boot_mode),
        once=given.once,
        evidence=(start / given.evidence).resolve() if given.evidence else None,
        state=(start / state).resolve() if state else None,
        port=int(environ.get("PROVD_PORT") or (0 if given.once else DEFAULT_PORT)),
    )


def _source(text: str, start: Path) -> Source:
    if re.fullmatch(r"[0-9]+(\.[0-9]+(-[0-9]+)?)?", text):
        return Release(text)
    return Url(text) if _is_url(text) else (start / text).resolve()


def _is_url(text: str) -> bool:
    return text.lower().startswith(("http://", "https://"))
