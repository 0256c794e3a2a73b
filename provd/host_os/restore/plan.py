"""Decides what the new system gets from the old one. The preview, the steps and the comparison use it."""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache, cached_property, partial
from hashlib import md5

from attrs import evolve, frozen

from provd.domain.hosts import IPAddress
from provd.domain.provisioning import kernel_workarounds
from provd.domain.provisioning.network import IPInterface
from provd.domain.provisioning.profile import NO_PROFILE, REPLACED, EarlierProfiles, Profile, Repositories
from provd.domain.provisioning.restore import Restore
from provd.host_os.config_backup import paths
from provd.host_os.config_backup.paths import FileTopic
from provd.host_os.config_backup.read.unpackaged_files import DiskFile, FileKind, empty_directories, stock
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry, Files, encode, is_below, parents
from provd.host_os.restore import accounts, interfaces, mounts, network, software
from provd.host_os.restore.apt.packages import PINNED_KERNEL, PackageOutcome, Packages, choose
from provd.host_os.restore.kernel.drivers import KernelDriver, blacklisted, drivers, without_blacklists
from provd.host_os.restore.mounts import FstabEntry
from provd.host_os.scripts import KEYS_BEGIN, KEYS_END

OLD_SUFFIX = ".dpkg-old"
"""The suffix of an old file that is put beside the new one.

Programs that read whole directories ignore it.
"""

NOT_CHOSEN = "not chosen"
TOO_LARGE = "over the size limits"
DAMAGED = "whose saved copies are damaged"
CONFIGURED = "replaced by the profile or the host's options"
OLD_RELEASE = "for another release of Debian"
NO_DRIVER = "because they block a driver whose replacement does not come back"
NO_NAME_SERVER = "because the new system could not reach its DNS server"
NO_KEY = "because their key does not come back"
NO_TARGET = "because what they need does not come back"

PARTS_DEPTH = 3
"""How far the needs of a unit are followed: a link enables a timer, whose service runs a program."""

KEYS = "root/.ssh/authorized_keys2"

_APT_SETTINGS = re.compile(r"etc/apt/(apt\.conf|preferences)")
_ANY_RELEASE = re.compile(r"(?!etc/).*|etc/(aliases|environment|hosts\.\w+|motd|postfix/main\.cf)", re.DOTALL)
"""Additions that replace the file of a new release."""


@frozen(slots=False)
class RestorePlan:
    """Which files, packages, drivers, mounts and network settings of an old system a rebuild restores."""

    old: SystemFiles
    restore: Restore
    profile: Profile = NO_PROFILE
    configured: frozenset[str] = frozenset()
    """Files that the installer writes from options of the host."""
    archive_room: int = 0
    """How many bytes of the other files provd can keep."""
    is_saved: bool = False
    """Whether `old` is from a configuration backup, whose files the owner can download."""
    keep_root_password: bool = False
    """Whether the owner wants the old root password. See `keeps_root_password`."""
    is_password_chosen: bool = False
    """Whether the owner has said so. Otherwise it is the default."""
    earlier: EarlierProfiles = REPLACED

    @property
    def can_keep_root_password(self) -> bool:
        """Whether provd knows the old root password. A clean system gets nothing of the old one."""
        return not self.is_clean and bool(accounts.root_hash(self.old))

    @property
    def keeps_root_password(self) -> bool:
        """Whether root gets its old password in place of the one from the answer file."""
        return self.keep_root_password and self.can_keep_root_password

    @cached_property
    def topics(self) -> Mapping[str, FileTopic]:
        """The topic of each old file that can be restored as a whole, by path."""
        every = paths.topics(self.old)
        return {
            path: topic
            for path, topic in every.items()
            if topic not in (FileTopic.INSTALLATION, FileTopic.MERGED)
        }

    @cached_property
    def skipped(self) -> Mapping[str, int]:
        """The sizes of the files whose content provd does not have, because they are too large or damaged."""
        return {**self.old.sizes("skipped"), **self.old.sizes("damaged")}

    @cached_property
    def stock(self) -> Mapping[str, DiskFile]:
        """The listed files on the old system disks, mainly those that no package brings back, by path."""
        return stock(self.old)

    @cached_property
    def drivers(self) -> Sequence[KernelDriver]:
        """The old system's drivers that did not come with its kernel, such as those from DKMS."""
        return drivers(self.old)

    @cached_property
    def empty_directories(self) -> frozenset[str]:
        """The empty directories that are restored. There are none unless the plan restores everything."""
        return frozenset(empty_directories(self.old) if self.has_additions else ())

    @cached_property
    def guest_directories(self) -> frozenset[str]:
        """The directories of the old system that its containers bind-mount."""
        return mounts.guest_directories(self.old)

    @cached_property
    def storage_directories(self) -> frozenset[str]:
        """The paths of the old system's directory storages."""
        return mounts.storage_directories(self.old)

    @cached_property
    def packages(self) -> Callable[[str], Packages]:
        """A cached function that decides what becomes of each old package, given the new Debian release.

        Without a subscription key, the packages of the enterprise repository count as unavailable.
        """
        lacks_key = self.repositories is Repositories.ENTERPRISE and not self.profile.subscription_key
        closed = "enterprise.proxmox.com" if lacks_key else ""
        return cache(
            partial(choose, self.old, self.restore, named=self.profile.packages or (), closed=closed)
        )

    def lost_drivers(self, release: str) -> Sequence[KernelDriver]:
        """Return the old system's added drivers that are not restored on this Debian release.

        Their package, their source files or the kernel headers do not come back.
        """
        chosen = self.packages(release)
        lacks_headers = any(
            "-headers-" in package.name for package in chosen.on(PackageOutcome.NO_SOURCE)
        ) and not any("-headers-" in package.name for package in chosen.on(PackageOutcome.CARRIED))

        def comes_back(driver: KernelDriver) -> bool:
            """Whether a driver can be built again, from its package or from its restored source files."""
            if lacks_headers:
                return False
            if driver.package:
                return chosen.comes_back(driver.package)
            is_whole = not any(is_below(path, driver.source) for path in self.skipped)
            return self.has_additions and is_whole and f"{driver.source}/dkms.conf" in self.topics

        return [driver for driver in self.drivers if not comes_back(driver)]

    def kept_drivers(self, release: str) -> Sequence[KernelDriver]:
        """Return the old system's added drivers that are restored on this Debian release."""
        lost = self.lost_drivers(release)
        return [driver for driver in self.drivers if driver not in lost]

    def needs_driver(self, path: str, among: Iterable[KernelDriver]) -> bool:
        """Whether an old file in /etc/modprobe.d blacklists a module that one of these drivers replaces."""
        text = self.old.read(path) if path.startswith("etc/modprobe.d/") else ""
        return bool(text) and any(driver.replaces(blacklisted(text)) for driver in among)

    def pinned_kernel(self, release: str) -> str:
        """Return the old system's pinned kernel version, or "" if there is none or it is not restored."""
        version = "".join(self.old.lines(PINNED_KERNEL)[:1])
        carried = {
            package.name.removesuffix("-signed")
            for package in self.packages(release).on(PackageOutcome.CARRIED)
        }
        return version if carried & {f"proxmox-kernel-{version}", f"pve-kernel-{version}"} else ""

    @property
    def is_clean(self) -> bool:
        """Whether the operator has chosen a clean system, which restores nothing."""
        return self.restore is Restore.CLEAN

    @property
    def has_additions(self) -> bool:
        """Whether the plan restores everything, including the files and packages that the owner has added."""
        return self.restore is Restore.EVERYTHING

    @property
    def has_network(self) -> bool:
        """Whether the old network files are restored.

        They are not for a clean system or a profile with a network.
        """
        return not self.is_clean and self.profile.network is None and interfaces.MAIN in self.old.files

    @property
    def addresses(self) -> Sequence[IPInterface]:
        """The IP addresses that are restored in addition to the management address."""
        management, _ = network.management(self.old) or (None, "")
        return [
            address for address in network.addresses(self.old) if self.has_network and address != management
        ]

    def links(self, former: Mapping[int, str]) -> Sequence[IPAddress]:
        """Return those of the restored `addresses` that were corosync links, ordered by link number.

        `former` has the address or host name of each old link.
        """
        own = {str(address.ip): address.ip for address in self.addresses}
        hosts = {name: ip for ip, *names in map(str.split, self.old.lines(network.HOSTS)) for name in names}
        return [own[ip] for _, link in sorted(former.items()) if (ip := hosts.get(link, link)) in own]

    @property
    def profile_names(self) -> set[str]:
        """Names of the interfaces that the profile's network defines or builds on, without VLAN suffixes."""
        return {
            name.partition(".")[0]
            for interface in self.profile.network or ()
            for name in (interface.name, *interface.lower)
        }

    @property
    def nic_mapping(self) -> Mapping[str, str]:
        """The old NIC names that the new system pins, by MAC address.

        With a network from the profile, only the names that it uses are pinned.
        """
        used = self.profile_names
        return {
            mac: name for mac, name in network.nic_names(self.old).items() if self.has_network or name in used
        }

    @property
    def repositories(self) -> Repositories | None:
        """The Proxmox VE repository for the new system, or None to keep the installer's.

        A subscription key in the profile decides first, then the profile's repository, then the old system's.
        """
        if self.profile.subscription_key:
            return Repositories.ENTERPRISE
        return self.profile.repositories or (None if self.is_clean else software.repositories(self.old))

    @property
    def kernel_arguments(self) -> Sequence[str]:
        """The old kernel arguments to restore: none for a clean system.

        Those of this or an earlier profile or with special characters, and blacklists for the sake of lost
        drivers, are left out.
        """
        if self.is_clean:
            return ()
        # The installer also writes its workarounds into the new system, so each rebuild would add a copy.
        arguments = kernel_workarounds.without_repeats(software.kernel_arguments(self.old))
        of_profile = {
            *software.profile_arguments(self.old, self.earlier),
            *(self.profile.kernel_arguments or ()),
        }
        plain = (
            word for word in arguments if software.PLAIN_ARGUMENT.fullmatch(word) and word not in of_profile
        )
        return without_blacklists(plain, self.lost_drivers(self.old.release))

    @property
    def owners_keys(self) -> Sequence[str]:
        """The lines of root's old authorized_keys2, without those of a profile and the temporary keys."""
        text = self.old.read(KEYS)
        if "ssh_keys" in self.earlier.replaced:
            text = re.sub(rf"(?ms)^{KEYS_BEGIN}$.*?(^{KEYS_END}$|\Z)", "", text)
        lines = map(str.strip, text.splitlines())
        return [line for line in lines if line[:1] not in ("", "#") and "expiry-time=" not in line]

    @property
    def mounts(self) -> Sequence[FstabEntry]:
        """The old system's mounts that are restored, each with whether it was mounted."""
        active = mounts.mounted(self.old)
        return [
            evolve(mount, was_mounted=not active or mounts.unescape(mount.target).rstrip("/") in active)
            for mount in mounts.mounts(self.old)
            if not mount.problem and not self.is_clean
        ]

    def obstacle(self, path: str, release: str) -> str:
        """Return why a file is not restored on that release of Debian, or an empty text if it is."""
        topic = self.topics[path]
        is_source = topic is FileTopic.SOURCES
        is_official = is_source and software.is_official(self.old, path)
        is_addition = topic is FileTopic.ADDITIONS or (is_source and not is_official)
        if self.is_clean or (is_addition and not self.has_additions):
            return NOT_CHOSEN
        if path in self.skipped:
            return DAMAGED if path in self.old.sizes("damaged") else TOO_LARGE
        if self._is_configured(path) or (is_official and self._is_switched(path)):
            return CONFIGURED
        if is_source and self.old.source == "api" and not is_official:
            return "their keys cannot be read without an SSH key"
        is_other = release != self.old.release
        if is_source and is_other and (is_official or not software.fits_release(self.old, path, release)):
            return OLD_RELEASE
        if is_other and _APT_SETTINGS.match(path) and not software.fits_release(self.old, path, release):
            return OLD_RELEASE
        return self._missing_dependency(path, release)

    def is_replaced(self, path: str, release: str) -> bool:
        """Whether the profile, an option or a new link file takes the place of an old file.

        The preview then says how they differ.
        """
        return self.obstacle(path, release) == CONFIGURED or self.topics[path] is FileTopic.NIC_NAMES

    def _missing_dependency(self, path: str, release: str) -> str:
        """Return why a file is not restored because something that belongs to it is not, or an empty text.

        That can be a driver, a DNS service, a package source, its key, or the program of a unit.
        """
        old = self.old
        topic = self.topics[path]
        if path.startswith("etc/modprobe.d/") and self.needs_driver(path, self.lost_drivers(release)):
            return NO_DRIVER
        if (
            path == network.RESOLV
            and self.has_late_dns_server
            and (network.uses_tailscale(old) or not self.has_additions)
        ):
            return NO_NAME_SERVER
        if topic is FileTopic.APT and paths.topic_of(path) is not FileTopic.APT:
            users = [file for file in software.source_files(old) if path in paths.signing_keys(old, file)]
            return NOT_CHOSEN if users and all(self.obstacle(file, release) for file in users) else ""
        if topic is FileTopic.SOURCES and not all(
            map(mounts.KeptDirectories.of(old).has, software.local_sources(old, path))
        ):
            return NO_TARGET
        if topic is FileTopic.SOURCES and self.skipped.keys() & paths.signing_keys(old, path):
            return NO_KEY
        if path.startswith("usr/src/") and any(
            is_below(path, driver.source) for driver in self.lost_drivers(release)
        ):
            return TOO_LARGE
        if topic is FileTopic.ADDITIONS and not self._has_targets(path, release, PARTS_DEPTH):
            return NO_TARGET
        return ""

    def _has_targets(self, path: str, release: str, depth: int) -> bool:
        """Whether all a file needs is restored: a unit's programs, a timer's service, or a link's target.

        It follows these up to `depth` levels.
        """
        found = self.stock.get(path, DiskFile(FileKind.FILE))
        if (
            found.kind is FileKind.LINK
            and found.package
            and not self.packages(release).comes_back(found.package)
        ):
            return False
        for part in paths.needed_by_unit(self.old, path) if depth else ():
            if part in self.topics:
                if part in self.skipped or not self._has_targets(part, release, depth - 1):
                    return False
            elif any(self._stays_behind(name) for name in (part, *(f"{top}/" for top in parents(part)))):
                return False
        return True

    def _stays_behind(self, path: str) -> bool:
        """Whether a path is a listed file or directory outside /etc and /var that no package reinstalls."""
        found = self.stock.get(path)
        return (
            found is not None
            and found.kind in (FileKind.FILE, FileKind.TREE, FileKind.ORPHANED)
            and not path.startswith(("etc/", "var/"))
        )

    @property
    def has_late_dns_server(self) -> bool:
        """Whether a DNS server of the old system answers only when that system's services run again."""
        return any(network.needs_service(self.old, server) for server in network.dns_servers(self.old))

    def _is_switched(self, path: str) -> bool:
        """Whether the profile's choice of a repository turns a source in this old file on or off."""
        is_named = self.profile.repositories or self.profile.subscription_key
        return bool(
            is_named and self.repositories and software.is_switched(self.old, path, self.repositories)
        )

    def _is_configured(self, path: str) -> bool:
        """Whether the profile or the host's options set what this file configures, so it is not restored."""
        profile = self.profile
        named: Mapping[str, object] = {
            FileTopic.INTERFACES: profile.network,
            FileTopic.NIC_NAMES: profile.network,
            FileTopic.TIME: profile.ntp,
            "etc/resolv.conf": profile.dns,
            # Only a profile writes it.
            paths.PASSTHROUGH: True if "pci_passthrough" in self.earlier.replaced else None,
        }
        return path in self.configured or named.get(path, named.get(self.topics[path])) is not None

    def conflicts(self, new: SystemFiles) -> Sequence[str]:
        """Return the files that the owner has changed and that the new system's package has changed too.

        The new system keeps its own version of them.
        """
        return [path for path in self._restored_paths(new) if self._is_conflict(path, new)]

    def _is_conflict(self, path: str, new: SystemFiles) -> bool:
        """Whether an old file must not replace the new system's version, because the default has changed.

        Without checksums from the packages, this is assumed for most additions if the Debian release differs.
        """
        old = self.old
        topic = self.topics[path]
        # The network has to work, and FRR reads the files of its earlier releases.
        if topic in (FileTopic.SOURCES, FileTopic.INTERFACES) or path.startswith("etc/frr/"):
            return False
        if old.files[path].link or old.files[path].matches(new.files.get(path)):
            return False
        if path in old.defaults and path in new.defaults:
            return old.defaults[path] != new.defaults[path]
        exists = path in new.files or path in new.defaults or bool(paths.STOCK.fullmatch(path))
        is_other = old.release != new.release
        return exists and is_other and topic is FileTopic.ADDITIONS and not _ANY_RELEASE.fullmatch(path)

    def _restored_paths(self, new: SystemFiles) -> Sequence[str]:
        """Return the paths of the old files to restore, without those that the new system's packages own."""
        packaged = set(new.lines("provd/packaged")) - new.defaults.keys()
        # The key of a source may belong to a package. The new system keeps its own version of that.
        packaged |= set(self.old.lines("provd/packaged")) & (new.defaults.keys() | new.files.keys())
        return [
            path
            for path in self.topics
            if path in self.old.files and path not in packaged and not self.obstacle(path, new.release)
        ]

    def surplus_sources(self, new: SystemFiles) -> Sequence[str]:
        """Return the installer's apt source files that the old system lacked, so that they can be removed.

        There are none unless all official sources of the old system are restored.
        """
        official = [path for path in software.source_files(self.old) if software.is_official(self.old, path)]
        if not official or any(self.obstacle(path, new.release) for path in official):
            return ()
        surplus = (path for path in software.source_files(new) if path not in self.old.files)
        has_debian = any(software.has_debian(self.old, path) for path in official)
        return [
            path
            for path in surplus
            if software.is_official(new, path) and (has_debian or not software.has_debian(new, path))
        ]

    def missing_files(self, new: SystemFiles) -> Files:
        """Return the files that still have to be written to the new system, by path. Empty once it is
        restored.

        They include the link files for NIC names, merged files, and conflicting files as `*.dpkg-old`.
        """
        old = network.with_new_address(self.old, new)
        files = {
            path + (OLD_SUFFIX if self._is_conflict(path, new) else ""): old.files[path]
            for path in self._restored_paths(new)
        }
        own_links = {
            path: entry for path, entry in files.items() if self.topics.get(path) is FileTopic.NIC_NAMES
        }
        files |= network.link_files(self.nic_mapping, own_links)
        for path, text in self._merged(old, new, files).items():
            files[path] = evolve(new.files.get(path) or old.files[path], content=encode(text), link="")
        if "etc/sysctl.conf" in files and old.release != new.release:
            # Debian 13 reads only the directory.
            files["etc/sysctl.d/99-sysctl.conf"] = Entry(link="../sysctl.conf")
        # The new system has files of its own, so the last ones may exceed the limits there.
        unread = new.sizes("skipped")
        return {
            path: entry
            for path, entry in files.items()
            if not _has(new, path, entry) and unread.get(path) != (entry.size or len(entry.link))
        }

    def _merged(self, old: SystemFiles, new: SystemFiles, files: Files) -> Mapping[str, str]:
        """Return the text of each file that combines lines of both systems, by path.

        These are the account files, /etc/hosts, root's authorized_keys2 and /etc/crypttab.
        """
        texts = dict(accounts.merged(old, new)) if self.has_additions else {}
        if self.keeps_root_password:
            lines = texts.get(accounts.SHADOW, new.read(accounts.SHADOW)).splitlines()
            texts[accounts.SHADOW] = accounts.with_root_password(old, lines)
        if network.HOSTS in files:
            texts[network.HOSTS] = network.hosts(old, new)
        if KEYS in files:  # The new file has the key with which provd is logged in.
            texts[KEYS] = _with_lines(new, KEYS, self.owners_keys)
        if not self.is_clean and (
            volumes := [volume.text for volume in mounts.encrypted(old) if not volume.problem]
        ):
            texts["etc/crypttab"] = _with_lines(new, "etc/crypttab", volumes)
        return texts


def _has(system: SystemFiles, path: str, entry: Entry) -> bool:
    """Whether a system has this file already, as a file that was read or as the default of its package."""
    if path in system.files or path in system.lines("provd/deleted"):
        return entry.matches(system.files.get(path))
    default = system.defaults.get(path)
    return default is not None and default == md5(entry.content, usedforsecurity=False).hexdigest()


def _with_lines(system: SystemFiles, path: str, lines: Iterable[str]) -> str:
    """Return the text of a system's file, with those of `lines` appended that it lacks."""
    added = [line for line in lines if line not in system.lines(path)]
    return "".join(f"{line}\n" for line in [*system.read(path).splitlines(), *added])
