"""Decides on the packages, package sources and kernel arguments of the new system."""

import re
from collections.abc import Sequence

from provd.domain.installation.profile import Repositories
from provd.profile.restore import interfaces
from provd.profile.restore.settings import Settings

_NAME = re.compile(r"[a-z0-9][a-z0-9+.-]+")
_ESSENTIAL = re.compile(
    r"""openvswitch-switch | frr(-pythontools)? | dnsmasq | wireguard-tools | wpasupplicant | ethtool
    | (systemd-)?cryptsetup | mdadm | multipath-tools | open-iscsi | nvme-cli | sysfsutils
    | nfs-common | cifs-utils | autofs | mergerfs | ntfs-3g | sshfs | virtiofsd""",
    re.VERBOSE,
)
# The installer chooses kernel and boot loader. Ceph and the QDevice have their own steps.
_NOT_CARRIED = re.compile(
    r"""(proxmox|pve)-(kernel|headers)-.* | linux-(image|headers)-.* | (grub|shim|systemd-boot|ceph).*
    | proxmox-(first-boot|grub|secure-boot-support|ve) | corosync-qdevice
    | lib.*\d.* | python3\.\d+.* | perl-modules-.* | gcc-\d+-base""",
    re.VERBOSE,
)
_SOURCES = re.compile(r"etc/apt/sources\.list(\.d/[^/]+\.(list|sources))?")
_OFFICIAL = re.compile(r"\.proxmox\.com|\.debian\.org|pve-(no-subscription|enterprise)")
_DEBIAN = re.compile(r"\b(stretch|buster|bullseye|bookworm|trixie|forky)\b")

_OF_INSTALLATION = re.compile(
    r"(BOOT_IMAGE|root\w*|initrd|boot|resume\w*|cryptdevice|cryptopts|rd\.[\w.]+)=.*|ro|rw|quiet|vmlinuz|\$.*"
)
PLAIN_ARGUMENT = re.compile(r"[\w.,:=/@+%!()-]+", re.ASCII)
"""Neither GRUB nor a shell interprets it."""


def essential_packages(old: Settings) -> set[str]:
    """Those that networks and mounts need."""
    found = set(filter(_ESSENTIAL.fullmatch, old.names("installed")))
    if any(stanza.values("ovs-type") for stanza in interfaces.stanzas(interfaces.flattened(old))):
        found.add("openvswitch-switch")
    return found


def added_packages(old: Settings) -> set[str]:
    """Those that somebody asked for. The installer marks its own packages in the same way."""
    base = {name for name, _, rank in old.rows("provd/installed", 3) if rank in ("required", "important")}
    return {
        name
        for name in old.names("wanted") - base
        if _NAME.fullmatch(name) and not _NOT_CARRIED.fullmatch(name)
    }


def notable_packages(old: Settings) -> set[str]:
    """The added packages that are neither part of Debian's standard system nor needed by another one."""
    needed = {name for line in old.lines("provd/installed") for name in _NAME.findall(line)[3:]}
    standard = {name for name, _, rank in old.rows("provd/installed", 3) if rank == "standard"}
    return added_packages(old) - needed - standard


def source_files(system: Settings) -> Sequence[str]:
    return list(filter(_SOURCES.fullmatch, system.files))


def is_official(system: Settings, path: str) -> bool:
    """Whether a file has sources of Debian or Proxmox."""
    return path == "etc/apt/sources.list" or bool(_OFFICIAL.search(system.read(path)))


def fits_release(system: Settings, path: str, release: str) -> bool:
    """Whether a file names no other release of Debian."""
    return set(_DEBIAN.findall("\n".join(system.lines(path)))) <= {release}


def repositories(system: Settings) -> Repositories | None:
    paragraphs = (one for path in source_files(system) for one in system.read(path).split("\n\n"))
    active = "\n".join(one for one in paragraphs if not re.search(r"(?mi)^Enabled: *(no|false|0)", one))
    if re.search(r"(?m)^[^#\n]*pve-?(no-subscription|test)", active):
        return Repositories.NO_SUBSCRIPTION
    return Repositories.ENTERPRISE if re.search(r"(?m)^[^#\n]*pve-enterprise", active) else None


def kernel_arguments(system: Settings) -> Sequence[str]:
    """Those of the running kernel, and those that its boot loader has for the next start."""
    running = system.read("provd/cmdline")
    configured = system.read("etc/kernel/cmdline")
    if "BOOT_IMAGE=" in running:
        grub = ["etc/default/grub", *interfaces.matching(system.files, "etc/default/grub.d/*.cfg")]
        text = "\n".join(map(system.read, grub))
        configured = " ".join(re.findall(r'(?m)^GRUB_CMDLINE_LINUX(?:_DEFAULT)?="([^"\\`]*)"', text))
    words = _words(running)
    # The order and repetitions have a meaning, as in `hugepagesz=1G hugepages=4 hugepagesz=2M hugepages=4`.
    return words + [word for word in _words(configured) if word not in words]


def _words(line: str) -> list[str]:
    return [word for word in re.findall(r'(?:"[^"]*"|\S)+', line) if not _OF_INSTALLATION.fullmatch(word)]
