"""Sorts the files of a system by what they are for."""

import re
from collections.abc import Iterator, Mapping
from enum import StrEnum
from hashlib import md5

from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry, encode
from provd.host_os.restore import interfaces

SSHD_CONFIG = re.compile(r"etc/ssh/sshd_config(\.d/.*\.conf)?")


class FileTopic(StrEnum):
    """What a file is for. The value is shown to people."""

    INSTALLATION = "files of the old installation"
    MERGED = "files of which only some lines come back"
    INTERFACES = "network files"
    NIC_NAMES = "link files"
    NETWORK = "network services and scripts"
    NAMES = "name resolution"
    TIME = "time servers"
    NODE = "firewall, certificate and options of the node"
    SNIPPETS = "snippets"
    KEYS = "keys of disks and shares"
    STORAGE = "storage settings"
    GUESTS = "settings for guests"
    KERNEL = "kernel modules and settings"
    SOURCES = "package sources"
    APT = "keys, pins and settings of apt"
    ADDITIONS = "added or changed files"


LVM = "etc/lvm/lvm.conf"
PASSTHROUGH = "etc/modprobe.d/provd-passthrough.conf"
"""The file with a profile's `pci_passthrough`."""

_UNITS = r"etc/systemd/system/([^/]+/)?"

# The first match counts.
_PATTERNS: Mapping[FileTopic, str] = {
    FileTopic.INSTALLATION: rf"""
        etc/(hostname|mailname|machine-id|hostid|localtime|timezone|adjtime|mtab|issue|subscription|shells)
        | etc/(ld\.so\.cache|aliases\.db|ca-certificates\.conf|mailcap|blkid\.tab|\.updated|.*\.lock)
        | etc/(passwd|group|g?shadow|sub[ug]id)- | .*\.(dpkg|ucf|provd)-\w+
        | etc/(corosync|ceph|alternatives|rc.\.d|fonts|console-setup|perl|python3|apparmor\.d/cache)/.*
        | etc/lvm/((archive|backup|cache|devices)/.*|lvm\.conf\.bak~?)
        | etc/zfs/(zpool\.cache|zfs-list\.cache/.*|exports\.d/.*)
        | etc/ssl/certs/(ca-certificates\.crt|\w{{8}}\.\d) | etc/ssl/\w+/ssl-cert-snakeoil\..*
        | etc/ssh/(ssh_host_.*|ssh_known_hosts|sshd_config\.d/provd-port\.conf)
        | etc/postfix/(.*\.proto|dynamicmaps\.cf|makedefs\.out)
        | etc/kernel/(proxmox-boot-.*|pve-efiboot-.*|next-boot-pin) | etc/initramfs-tools/conf\.d/resume
        | etc/initramfs-tools/hooks/provd-link-files
        | etc/network/(run|interfaces\.new) | etc/cron\.d/(vzdump|pveupdate) | etc/iproute2/.*/ifupdown2_.*
        | etc/apt/(auth\.conf\.d/(pve|ceph)\.conf|apt\.conf\.d/(76pve.*|01autoremove-kernels))
        | {_UNITS}(ceph|corosync-qdevice|proxmox-first-boot|provd-)[^/]*
        | etc/systemd/system/[^/]+\.wants/provd\.service
        | etc/pve/nodes/[^/]+/(pve-ssl\..*|ssh_known_hosts|lrm_status.*|.*/.*) | etc/pve/(?!nodes/).*
        | root/(\.ssh/(authorized_keys|id_rsa|id_rsa\.pub)|\.rnd|\.forward|\.lesshst|\.wget-hsts)
        | usr/local/man
    """,
    FileTopic.MERGED: rf"""
        etc/(fstab|crypttab|passwd|group|g?shadow|kernel/cmdline|default/grub(\.d/.*)?)
        | {_UNITS}[^/]+\.(auto)?mount
    """,
    FileTopic.NIC_NAMES: r"(etc|usr/local/lib)/systemd/network/[^/]+\.link",
    FileTopic.NETWORK: rf"""
        etc/(network|frr|wireguard|iproute2|wpa_supplicant|dhcp)/.*
        | etc/default/(openvswitch-switch|pveproxy)
        | {_UNITS}(frr|wg-quick@.*)\.service(\.d/.*)?
    """,
    FileTopic.NAMES: r"etc/(hosts|resolv\.conf)",
    FileTopic.TIME: r"etc/chrony/.*",
    FileTopic.NODE: r"etc/pve/nodes/.*",
    FileTopic.SNIPPETS: r"var/lib/vz/snippets/.*",
    FileTopic.KEYS: r"etc/cryptsetup-keys\.d/.*",
    FileTopic.STORAGE: rf"""
        etc/(iscsi|multipath|nvme|mdadm)/.* | etc/(multipath\.conf|zfs/vdev_id\.conf|auto\..*)
        | {_UNITS}zfs-(import@|load-?key).*
    """,
    FileTopic.GUESTS: r"etc/(sub[ug]id|vzdump\.conf) | usr/share/kvm/.*",
    FileTopic.KERNEL: r"""
        etc/(modules|sysctl\.conf|sysfs\.conf|initramfs-tools/modules)
        | etc/(modprobe|modules-load|sysctl|sysfs|udev/rules)\.d/.*
    """,
    FileTopic.SOURCES: r"etc/apt/sources\.list(\.d/.*)?",
    FileTopic.APT: r"""
        etc/apt/(keyrings/.*|trusted\.gpg.*|auth\.conf.*|preferences.*|apt\.conf\.d/.*proxy.*)
        | usr/share/keyrings/.* | var/lib/dkms/mok\.\w+
    """,
}
_COMPILED = {topic: re.compile(pattern, re.VERBOSE | re.DOTALL) for topic, pattern in _PATTERNS.items()}

STOCK = re.compile(
    r"""etc/(profile|motd|inputrc|environment|networks|nsswitch\.conf|hosts\.(allow|deny)|security/opasswd
    |pam\.d/common-.*|apparmor\.d/.*|dpkg/.*) | root/\.(bashrc|profile)""",
    re.VERBOSE,
)
"""The files that every system has, but whose original content no package records."""

SAVED = re.compile(
    r"""(?!etc/(corosync|alternatives|rc.\.d|lvm/archive)/|(.*/)?(\.cache|__pycache__)/
        |usr/src/linux-|.*/hwdb\.bin$)
    (etc|root|home|var/(spool/cron|lib/vz/snippets)
    |usr/(local|s?bin|src|libexec|lib/(systemd|udev|firmware)|share/(keyrings|kvm|perl5)))/.*
    | var/lib/dkms/mok\.\w+""",
    re.VERBOSE | re.DOTALL,
)
"""The places from which files can be restored. Not /etc/corosync: its key gives access to all nodes."""

ALWAYS_READ = re.compile(
    r"etc/apt/.*|etc/resolv\..*|etc/lvm/lvm\.conf|(etc|usr(/local)?/lib)/systemd/system/.*"
    r"|root/\.ssh/(config|authorized_keys2)"
)
"""The additions that are always read, because their content decides what is restored."""

_CHOOSES_VERSIONS = re.compile(r"Default-Release|::Proxy", re.IGNORECASE)
_LVM_FILTER = re.compile(
    r"devices \{\n\s*# added by pve-manager .*\n"
    r"(\s*(# )?global_filter=\[(\"r\|/dev/(zd|rbd|nbd)\.\*\|\",?)+\]\n)+\s*\}\n"
)
"""The section that pve-manager adds to /etc/lvm/lvm.conf on every node."""

_ROOT_SSH_CONFIG = "root/.ssh/config"
_PROXMOX_CIPHERS = (
    "Ciphers aes128-ctr,aes192-ctr,aes256-ctr,aes128-gcm@openssh.com,aes256-gcm@openssh.com,"
    "chacha20-poly1305@openssh.com\n"
)
"""What every node writes into that file if it is missing (`setup_rootsshconfig` in pve-cluster)."""

_NOT_OWN = re.compile(
    r"(provd|proc|sys|dev|run|tmp|s?bin|lib\w*|usr(?!/local/)|var/(log|run)|etc/pve)(/|$)|$"
)
_PATH = re.compile(r"(?<![\w/.:$}-])/(\w[\w./@+-]*\w)")


def topic_of(path: str) -> FileTopic:
    """Return what a file is for, by its path alone. A path that no pattern matches is an addition."""
    return next(
        (topic for topic, pattern in _COMPILED.items() if pattern.fullmatch(path)), FileTopic.ADDITIONS
    )


def references(system: SystemFiles) -> Mapping[str, FileTopic]:
    """Return shell patterns for the files that essential settings refer to, each with its topic.

    They include the targets of links. Paths of the system itself, like /usr/bin, are left out, except for the
    signing keys of package sources.
    """
    named = {path.lstrip("/"): topic for path, topic in _references(system)}
    for path, entry in system.files.items():
        topic = named.get(path) or topic_of(path)
        if entry.link and topic not in (FileTopic.INSTALLATION, FileTopic.MERGED, FileTopic.ADDITIONS):
            named.setdefault(interfaces.resolve(path, entry.link), topic)
    keys = {
        key
        for path in system.files
        if topic_of(path) is FileTopic.SOURCES
        for key in signing_keys(system, path)
    }
    return {path: topic for path, topic in named.items() if path in keys or not _NOT_OWN.match(path)}


def _references(system: SystemFiles) -> Iterator[tuple[str, FileTopic]]:
    """Yield each path or pattern that network, udev, mount, apt or storage settings name, with its topic."""
    for path in interfaces.files(system):
        yield from ((name, FileTopic.NETWORK) for name in _PATH.findall("\n".join(system.lines(path))))
    yield from ((pattern, FileTopic.NETWORK) for pattern in interfaces.sourced_patterns(system))
    for path in system.files:
        if path.startswith(("etc/udev/rules.d/", "etc/modprobe.d/", "etc/vzdump.conf")):
            yield from ((name, topic_of(path)) for name in _PATH.findall("\n".join(system.lines(path))))
        elif path in ("etc/fstab", "etc/crypttab") or path.endswith(".mount"):
            option = r"(?i)\b(?:cred|credentials|secretfile|identityfile|keyscript|header)=(/[^,\s]+)"
            yield from ((name, FileTopic.KEYS) for name in re.findall(option, system.read(path)))
        elif path.startswith("etc/apt/apt.conf"):
            program = re.findall(r'(?i)Proxy-?Auto-?Detect\s+"(/[^"]+)"', "\n".join(system.lines(path)))
            yield from ((name, FileTopic.APT) for name in program)
        elif topic_of(path) is FileTopic.SOURCES:
            yield from ((key, FileTopic.APT) for key in signing_keys(system, path))
    yield from ((key, FileTopic.KEYS) for _, _, key in system.rows("etc/crypttab", 3) if key.startswith("/"))
    yield from ((key, FileTopic.KEYS) for key in re.findall(r"file://(/.*)", system.read("provd/zfs-keys")))
    for directory in system.lines("provd/directories"):
        yield f"{directory.rstrip('/')}/snippets/*", FileTopic.SNIPPETS


def signing_keys(system: SystemFiles, path: str) -> list[str]:
    """Return the paths of the `signed-by` keys in an apt source file, without the leading slash."""
    named = re.findall(r"(?i)signed-by(?:=([^\s\]]+)|: *(.+))", "\n".join(system.lines(path)))
    return [key[1:] for pair in named for key in re.split(r"[,\s]+", "".join(pair)) if key.startswith("/")]


def untouched(system: SystemFiles) -> set[str]:
    """Return the files that are as the installer left them, although no package records their content."""
    return set(filter(STOCK.fullmatch, system.lines("provd/older")))


def topics(system: SystemFiles) -> Mapping[str, FileTopic]:
    """Return the topic of each file by path, also of those whose content was not read.

    An addition that an essential setting refers to gets the topic of that setting.
    """
    by_path = {path: topic_of(path) for path in (*system.sizes("files"), *system.files)}
    for pattern, topic in references(system).items():
        for path in interfaces.matching(by_path, pattern):
            # The keys of CephFS are among the files that a join writes.
            if by_path[path] is FileTopic.ADDITIONS or (
                topic is FileTopic.KEYS and path.startswith("etc/ceph/")
            ):
                by_path[path] = topic
    for path, entry in system.files.items():
        if path.startswith("etc/apt/apt.conf") and by_path[path] is FileTopic.ADDITIONS:
            by_path[path] = FileTopic.APT if _CHOOSES_VERSIONS.search(entry.text) else FileTopic.ADDITIONS
    plain = encode(_LVM_FILTER.sub("", system.read(LVM)))
    if md5(plain, usedforsecurity=False).hexdigest() == system.defaults.get(LVM) and LVM in by_path:
        by_path[LVM] = FileTopic.INSTALLATION
    if (ssh_config := system.files.get(_ROOT_SSH_CONFIG)) and ssh_config.text == _PROXMOX_CIPHERS:
        by_path[_ROOT_SSH_CONFIG] = FileTopic.INSTALLATION
    return by_path | dict.fromkeys(interfaces.files(system), FileTopic.INTERFACES)


def is_package_link(path: str, entry: Entry) -> bool:
    """Whether an entry is a symbolic link into /lib, /usr/lib or /usr/share.

    Packages create most of these, for example to enable their units.
    """
    return bool(entry.link and re.match(r"lib/|usr/(lib|share)/", interfaces.resolve(path, entry.link)))


def needed_by_unit(system: SystemFiles, path: str) -> list[str]:
    """Return the files that a systemd unit runs, reads or activates, or that its link points to.

    The result is empty for other files.
    """
    if "/systemd/system/" not in path or path not in system.files:
        return []
    if link := system.files[path].link:
        named = [interfaces.resolve(path, link)]
    elif path.endswith((".timer", ".path", ".socket")):
        named = [f"{path.rpartition('.')[0]}.service"]
    else:
        lines = (
            line for line in system.lines(path) if re.match(r"(Exec\w+|EnvironmentFile) *= *[^-\s]", line)
        )
        named = [name for line in lines for name in _PATH.findall(line)]
    return [re.sub(r"^(s?bin|lib)/", r"usr/\1/", name) for name in named]
