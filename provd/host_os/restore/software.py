"""Decides on the package sources and kernel arguments of the new system."""

import re
from collections import Counter
from collections.abc import Sequence

from provd.domain.provisioning.profile import EarlierProfiles, Repositories
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.kernel_arguments import PROFILE_FILE, written_by_profile
from provd.host_os.restore import interfaces

_SOURCES = re.compile(r"etc/apt/sources\.list(\.d/[^/]+\.(list|sources))?")
OFFICIAL = re.compile(r"\.proxmox\.com|\.debian\.org|pve-(no-subscription|enterprise)")
_DEBIAN = re.compile(r"\b(stretch|buster|bullseye|bookworm|trixie|forky)\b")

_OF_INSTALLATION = re.compile(
    r"(BOOT_IMAGE|root\w*|initrd|boot|resume\w*|cryptdevice|cryptopts|rd\.[\w.]+)=.*|ro|rw|quiet|vmlinuz|\$.*"
    r"|panic=31"  # The trial of a kernel adds it for one boot.
)
PLAIN_ARGUMENT = re.compile(r"[\w.,:=/@+%!()-]+", re.ASCII)
"""Matches a kernel argument that neither GRUB nor a shell interprets."""


def of_installer(release: str) -> Sequence[str]:
    """Return the paths of the apt source files that the installer creates for this release of Debian."""
    if release == "bookworm":
        return [f"etc/apt/sources.list{name}" for name in ("", ".d/pve-enterprise.list", ".d/ceph.list")]
    return [f"etc/apt/sources.list.d/{name}.sources" for name in ("debian", "pve-enterprise", "ceph")]


def source_files(system: SystemFiles) -> Sequence[str]:
    """Return the paths of a system's apt source files."""
    return list(filter(_SOURCES.fullmatch, system.files))


def is_official(system: SystemFiles, path: str) -> bool:
    """Whether a file has sources of Debian or Proxmox."""
    return path == "etc/apt/sources.list" or bool(OFFICIAL.search(system.read(path)))


def fits_release(system: SystemFiles, path: str, release: str) -> bool:
    """Whether a file names no other release of Debian."""
    return set(_DEBIAN.findall("\n".join(system.lines(path)))) <= {release}


def repositories(system: SystemFiles) -> Repositories | None:
    """Return the Proxmox VE repository that a system has enabled, or None if it has none.

    The test repository counts as no-subscription, which wins over enterprise.
    """
    active = "\n".join(_active(system, path) for path in source_files(system))
    if re.search(r"pve-?(no-subscription|test)", active):
        return Repositories.NO_SUBSCRIPTION
    return Repositories.ENTERPRISE if "pve-enterprise" in active else None


def is_switched(system: SystemFiles, path: str, wanted: Repositories) -> bool:
    """Whether a file has a source of Proxmox that the choice of a repository turns on or off."""
    if wanted is Repositories.NO_SUBSCRIPTION and "//enterprise.proxmox.com/" in _active(system, path):
        return True
    has_repository = re.search(r"pve-?(no-subscription|test|enterprise)", system.read(path))
    return wanted is not repositories(system) and bool(has_repository)


def has_debian(system: SystemFiles, path: str) -> bool:
    """Whether an apt source file surely enables Debian's main repository for the system's release."""
    suite = rf"(?<![\w-]){re.escape(system.release)}(?![\w-])"
    return bool(re.search(rf"\.debian\.org/debian/?\s+(Suites:.*)?{suite}", _active(system, path)))


def local_sources(system: SystemFiles, path: str) -> Sequence[str]:
    """Return the local directories that the enabled `file:` and `copy:` sources of an apt source file use."""
    return re.findall(r"\b(?:file|copy):/+(\S+)", _active(system, path))


def _active(system: SystemFiles, path: str) -> str:
    """Return the text of an apt source file without comments and disabled sources."""
    paragraphs = system.read(path).split("\n\n")
    active = "\n".join(block for block in paragraphs if not re.search(r"(?mi)^Enabled: *(no|false|0)", block))
    return re.sub("#.*", "", active)


def kernel_arguments(system: SystemFiles) -> Sequence[str]:
    """Return the arguments of the running kernel, then others that the boot loader has for the next boot.

    Those that belong to the installation, like `root=`, are left out.
    """
    words = running_arguments(system)
    # The order and repetitions have a meaning, as in `hugepagesz=1G hugepages=4 hugepagesz=2M hugepages=4`.
    return [*words, *(word for word in _configured_arguments(system) if word not in words)]


def profile_arguments(system: SystemFiles, earlier: EarlierProfiles) -> set[str]:
    """Return the kernel arguments that a system has only because of a profile, or has until its reboot."""
    if "kernel_arguments" not in earlier.replaced:
        return set()
    written = written_by_profile(system.read(PROFILE_FILE), earlier.kernel_arguments)
    of_others = Counter(_configured_arguments(system)) - Counter(written)
    return {*written, *system.names("dropped-arguments")} - of_others.keys()


def _configured_arguments(system: SystemFiles) -> Sequence[str]:
    """Return the arguments that the boot loader has for the next boot."""
    if "BOOT_IMAGE=" not in system.read("provd/cmdline"):
        return _words(system.read("etc/kernel/cmdline"))
    grub = ["etc/default/grub", *interfaces.matching(system.files, "etc/default/grub.d/*.cfg")]
    text = "\n".join(map(system.read, grub))
    return _words(" ".join(re.findall(r'(?m)^GRUB_CMDLINE_LINUX(?:_DEFAULT)?="([^"\\`]*)"', text)))


def installer_settings(arguments: Sequence[str]) -> Sequence[str]:
    """Return the settings of GRUB that the installer writes for a serial console in its kernel arguments."""
    if (console := re.search(r"console=tty(?:S|AMA)(\d+),(\d+)", " ".join(arguments))) is None:
        return ()
    return (
        'GRUB_TERMINAL_INPUT="console serial"',
        'GRUB_TERMINAL_OUTPUT="gfxterm serial"',
        f'GRUB_SERIAL_COMMAND="serial --unit={console[1]} --speed={console[2]}"',
    )


def running_arguments(system: SystemFiles) -> Sequence[str]:
    """Return the arguments that the kernel has booted with, without those of the installation."""
    return _words(system.read("provd/cmdline"))


def _words(line: str) -> list[str]:
    """Split a kernel command line into its arguments, without those of the installation, like `root=`."""
    return [word for word in re.findall(r'(?:"[^"]*"|\S)+', line) if not _OF_INSTALLATION.fullmatch(word)]
