"""The available iPXE builds, and what each of them supports.

Architecture and version come from the content of the file, not from its name.
"""

import re
import struct
from collections.abc import Iterator, Mapping
from datetime import date
from functools import cached_property
from pathlib import Path
from stat import S_ISREG

from attrs import frozen

from provd.baremetal.pxe.grub.version import grub_problem
from provd.baremetal.pxe.shim_authorities import find_authorities
from provd.domain.baremetal.architectures import Architecture
from provd.domain.baremetal.boot_loaders import GRUB, SHIM
from provd.domain.errors import ConfigError
from provd.system.small_files import exists
from provd.system.unpacked import INSTALLED_IPXE, UNPACKED_IPXE

LARGEST_LOADER = 16 << 20
"""The largest boot loader in bytes. Builds have about 1 MB, with all debug messages 3 MB."""

INITRD_MAGIC = date(2021, 5, 22)
"""Since commit e5f025517, iPXE passes all initrds to a UEFI kernel as one file, `initrd.magic`."""

# Do not match digits in a commit hash.
_DATE = re.compile(r"(?<![0-9a-f])(?<!\(g)(20\d\d)([01]\d)([0-3]\d)(?![0-9a-f])")
_RELEASE = re.compile(r"(\d{1,3})\.(\d{1,3})")
_BANNER = re.compile(rb"(?<=\0)(?:\d{1,3}\.\d{1,3}\.\d{1,3}(?![.\d])|20\d{6}\.)[ -~]{0,80}(?=\0)")


@frozen
class IpxeVersion:
    """The version string of a build: `1.21.1+git20250501.dad20602+dfsg-1`, or `2.0.0+ (g1a2b3)`.

    All builds from December 2020 to March 2026 are called 1.21.1, so the commit date matters.
    Distributions add it; a build without it counts as old. DHCP option 175 is wrong in Debian 13 (1.0.0).
    """

    text: str
    release: tuple[int, int] | None
    committed: date | None

    @classmethod
    def parse(cls, text: str) -> IpxeVersion | None:
        """Extract release and commit date from an iPXE version string. Returns None if it has neither."""
        text = re.sub(r"[^ -~]", "?", text.strip())[:80]
        day = _DATE.search(text)
        release = _RELEASE.match(text)
        committed = None
        if day is not None:
            try:
                committed = date(*map(int, day.groups()))
            except ValueError:
                day = None
        if day is None and release is None:
            return None
        return cls(text, (int(release[1]), int(release[2])) if release else None, committed)

    @classmethod
    def of_user_agent(cls, header: str | None) -> IpxeVersion | None:
        """Parse the version in the User-Agent of an HTTP request.

        None if it is not iPXE, or has no version.
        """
        name, _, version = (header or "").partition("/")
        return cls.parse(version) if name == "iPXE" else None

    @classmethod
    def of_build(cls, content: bytes) -> IpxeVersion | None:
        """Parse the version in the banner of an iPXE binary.

        None for compressed builds, such as all BIOS builds.
        """
        if b"iPXE" not in content:
            return None
        versions = (cls.parse(match[0].decode("ascii")) for match in _BANNER.finditer(content))
        return next((version for version in versions if version is not None), None)

    @property
    def merges_initrds(self) -> bool:
        """Whether a UEFI kernel gets all initrds of a script. On BIOS it always does."""
        if self.release is not None and self.release >= (2, 0):
            return True
        return self.committed is not None and self.committed >= INITRD_MAGIC

    def __str__(self) -> str:
        return self.text


@frozen(kw_only=True)
class Loader:
    """An iPXE build. `name` is the file name in requests."""

    name: str
    path: Path
    architecture: Architecture | None
    """None: an unsupported architecture, such as 32-bit UEFI."""
    version: IpxeVersion | None
    signed: bool
    """Whether it has a Secure Boot signature, which only the firmware can verify."""
    authorities: tuple[str, ...] = ()
    """Microsoft's certificate authorities that signed it."""

    @cached_property
    def content(self) -> bytes:
        """The bytes of the file. Raises `OSError`.

        They are kept from the first request on, so that a package upgrade does not affect running boots.
        """
        return self.path.read_bytes()

    @property
    def is_shim(self) -> bool:
        """Whether its name marks it as shim, the first stage of Secure Boot.

        shim loads the actual build from the same directory.
        """
        return "shim" in self.name


def _names(*words: str) -> tuple[str, ...]:
    """Return the usual file names of UEFI builds, best first. `words` are the architecture's spellings.

    `snponly` uses the firmware's network driver and is the most reliable; `ipxe` has its own drivers. Shims
    come first: if present, somebody installed them for Secure Boot. They also work without it, and DHCP does
    not show whether it is enabled.
    """
    names = ["snponly-shim.efi", "ipxe-shim.efi"]
    for kind in ("snponly", "ipxe-snponly", "ipxe"):
        names.append(f"{kind}.efi")
        names += [f"{kind}-{word}.efi" for word in words]
        names += [f"{folder}/{kind}.efi" for word in words for folder in (word, f"{word}-efi")]
    return tuple(names)


USUAL: Mapping[Architecture, tuple[str, ...]] = {
    Architecture.BIOS: ("undionly.kpxe", "undionly.kkpxe", "ipxe.pxe"),
    Architecture.X64: _names("x64", "amd64", "x86_64"),
    Architecture.ARM64: _names("arm64", "aarch64"),
    Architecture.RISCV64: _names("riscv64"),
    Architecture.LOONG64: _names("loong64"),
}
"""The first existing file with the right architecture is the default.

Names from the packages of Debian and Fedora, boot.ipxe.org and upstream's `ipxeboot.tar.gz`.
"""

SUFFIXES = frozenset({".efi", ".kpxe", ".kkpxe", ".kkkpxe", ".pxe"})

MACHINES: Mapping[int, Architecture] = {
    0x8664: Architecture.X64,
    0xAA64: Architecture.ARM64,
    0x5064: Architecture.RISCV64,
    0x6264: Architecture.LOONG64,
}
"""Machine types in the COFF header (PE format specification)."""

_NECESSARY = {Architecture.BIOS: "BIOS", Architecture.X64: "UEFI x64"}
"""Architectures to warn about if they have no build."""


@frozen(kw_only=True)
class Loaders:
    """The boot loaders in a directory, and in `usual` the default one for each architecture."""

    directory: Path
    by_name: Mapping[str, Loader]
    usual: Mapping[Architecture, Loader]
    complaints: tuple[str, ...] = ()
    """Files that could not be used, with the reason."""

    @property
    def has_shim(self) -> bool:
        """Whether there are both shim and GRUB, which machines with Secure Boot need."""
        return {SHIM, GRUB} <= self.by_name.keys()

    @property
    def x64_builds(self) -> tuple[str, ...]:
        """The names of the iPXE builds to try on UEFI x64: the default, then those with other drivers."""
        builds = (self.pick(Architecture.X64, name) for name in (None, "snponly.efi", "ipxe.efi"))
        return tuple(dict.fromkeys(build.name for build in builds if build is not None))

    def has_signed_ipxe(self, wanted: str | None = None) -> bool:
        """Whether the owner has installed a signed iPXE for UEFI x64, as the default or named `wanted`."""
        build = self.pick(Architecture.X64, wanted)
        return build is not None and build.signed and build.name != SHIM

    def pick(self, architecture: Architecture, wanted: str | None = None) -> Loader | None:
        """Return the iPXE build named `wanted`, or without a name the default for the architecture, or None.

        If the build requested for a host is missing, there is no fallback. If it is for another architecture,
        the default is used: the machine was switched between BIOS and UEFI.
        """
        if wanted is None:
            return self.usual.get(architecture)
        loader = self.by_name.get(wanted)
        if loader is not None and loader.architecture is not architecture:
            return self.usual.get(architecture)
        return loader

    def problems(self) -> tuple[str, ...]:
        """Return warnings for the operator about unusable, missing and old iPXE builds."""
        return *self.complaints, *self.missing(), *self.old_build_warnings()

    def missing(self) -> tuple[str, ...]:
        """Return a warning if BIOS or UEFI x64 machines cannot boot, because they have no iPXE build."""
        missing = [name for kind, name in _NECESSARY.items() if kind not in self.usual]
        if not missing:
            return ()
        return (
            f"no iPXE build for {' and '.join(missing)} in {self.directory}. These machines cannot boot "
            "from the network. Run `provd setup` as root, or set pxe.loader_dir",
        )

    def old_build_warnings(self) -> Iterator[str]:
        """Yield a warning for each default UEFI build that has no version, or loads only one initrd."""
        for architecture, loader in self.usual.items():
            if architecture is Architecture.BIOS or loader.is_shim:
                continue
            version = loader.version
            if version is None:
                yield (
                    f"{loader.name} has no version and is treated as an old one: provd merges the installer "
                    "into one initrd for it"
                )
            elif not version.merges_initrds:
                age = f" of {version.committed}" if version.committed else ""
                yield (
                    f"{loader.name} is iPXE {version}{age}, which supports only one initrd on UEFI. "
                    "provd merges the installer into one. Debian 13 has a newer package ipxe"
                )


def load_loaders(directory: Path, overrides: Mapping[Architecture, str]) -> Loaders:
    """Read all builds in `directory`; `overrides` replace the default names.

    The builds that `provd setup` has unpacked count as part of the default directory, whose own files win.
    Raises `ConfigError` if the directory cannot be read, or a configured build is missing or has the wrong
    architecture. Missing defaults are only reported by `problems`.
    """
    complaints: list[str] = []
    sources = (UNPACKED_IPXE, directory) if directory == INSTALLED_IPXE else (directory,)
    found = {loader.name: loader for source in sources for loader in _read(source, overrides, complaints)}
    usual: dict[Architecture, Loader] = {}
    for architecture, names in USUAL.items():
        fit = (found[name] for name in names if name in found)
        loader = next((loader for loader in fit if loader.architecture is architecture), None)
        if loader is not None:
            usual[architecture] = loader
    if any(exists(source) for source in sources):
        for architecture, name in overrides.items():
            usual[architecture] = _check_override(directory, architecture, found.get(name), name)
    return Loaders(directory=directory, by_name=found, usual=usual, complaints=tuple(complaints))


def _check_override(directory: Path, architecture: Architecture, loader: Loader | None, name: str) -> Loader:
    """Return the build that `pxe.loaders` sets for an architecture, after checking it.

    Raises `ConfigError` if it is missing, or for another architecture.
    """
    if loader is None:
        raise ConfigError(f"pxe.loaders.{architecture}: {directory / name} is not a usable iPXE build")
    if loader.architecture is not architecture:
        made_for = loader.architecture or "another architecture"
        raise ConfigError(f"pxe.loaders.{architecture}: {loader.path} is a build for {made_for}")
    return loader


def _read(directory: Path, overrides: Mapping[Architecture, str], complaints: list[str]) -> Iterator[Loader]:
    """Yield the boot loaders in `directory`, and append a message to `complaints` for each unusable file.

    Raises `ConfigError` if the directory exists, but cannot be read.
    """
    if not exists(directory):
        return
    try:
        names = {file.name for file in directory.iterdir() if file.suffix in SUFFIXES}
    except OSError as exc:
        raise ConfigError(f"pxe.loader_dir: {directory} cannot be read: {exc.strerror}") from exc
    names |= {name for usual in USUAL.values() for name in usual if "/" in name}
    names |= set(overrides.values())
    for name in sorted(names):
        path = directory / name
        try:
            status = path.stat()
            if not S_ISREG(status.st_mode):
                continue
            content = path.read_bytes() if status.st_size <= LARGEST_LOADER else b""
        except FileNotFoundError, NotADirectoryError:
            continue
        except OSError as exc:
            complaints.append(f"{path} cannot be read: {exc.strerror}")
            continue
        if not content:
            complaints.append(f"{path} is not an iPXE build ({status.st_size} bytes)")
            continue
        loader = identify(name, path, content)
        if loader is None:
            complaints.append(f"{path} is not a UEFI program")
        elif name == GRUB and (problem := grub_problem(content)):
            complaints.append(f"{path} is not used: it is {problem}")
        else:
            yield loader


def identify(name: str, path: Path, content: bytes) -> Loader | None:
    """Identify a build by its content. None: an .efi file that is not a UEFI program."""
    program = _examine_pe(content)
    if program is None and path.suffix == ".efi":
        return None
    architecture = Architecture.BIOS if program is None else MACHINES.get(program.machine)
    return Loader(
        name=name,
        path=path,
        architecture=architecture,
        version=IpxeVersion.of_build(content),
        signed=program is not None and program.signed,
        authorities=program.authorities if program else (),
    )


@frozen
class _Program:
    machine: int
    signed: bool
    authorities: tuple[str, ...]


def _examine_pe(content: bytes) -> _Program | None:
    """Return machine type, presence of a signature, and signing authorities of a PE file.

    None for other files.
    """
    try:
        (offset,) = struct.unpack_from("<I", content, 0x3C)
        magic, machine = struct.unpack_from("<4sH", content, offset)
        if content[:2] != b"MZ" or magic != b"PE\0\0":
            return None
        optional = offset + 24
        (kind,) = struct.unpack_from("<H", content, optional)
        # The data directories start at 96 in PE32 and at 112 in PE32+.
        directories = optional + (112 if kind == 0x20B else 96)
        (count,) = struct.unpack_from("<I", content, directories - 4)
        certificates = struct.unpack_from("<II", content, directories + 4 * 8) if count > 4 else (0, 0)
    except struct.error:
        return None
    start, size = certificates
    return _Program(machine, all(certificates), find_authorities(content[start : start + size]))
