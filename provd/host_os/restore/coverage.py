"""Decides for everything on the disks that a rebuild erases whether it is restored, archived or lost.

It starts from what is there. A pattern can give an item another title or outcome, but none leaves it out.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from enum import StrEnum

from attrs import evolve, frozen

from provd.domain.data_loss import Nature
from provd.host_os.config_backup import paths
from provd.host_os.config_backup.paths import FileTopic
from provd.host_os.config_backup.read import covered
from provd.host_os.config_backup.read.unpackaged_files import DiskFile, FileKind, is_built_link
from provd.host_os.config_backup.storage.tar import is_below
from provd.host_os.restore import mounts
from provd.host_os.restore.apt.packages import PINNED_KERNEL
from provd.host_os.restore.plan import NOT_CHOSEN, TOO_LARGE, RestorePlan


class Coverage(StrEnum):
    """What a rebuild does with an item on the disks that it erases."""

    BACK = "comes_back"
    ARCHIVE = "archived"
    SAVED = "saved"
    """It is in no archive, but in the configuration backup."""
    LOST = "lost"


@frozen
class DiskItem:
    """A file, directory or volume on the erased disks, and what a rebuild does with it."""

    title: str
    """What it is, and why it does not come back."""
    coverage: Coverage
    size: int = 0
    is_usual: bool = False
    """Whether every system has such items, and the new one gets its own."""
    breaks: bool = False
    """Whether guests depend on it, or it may be the only copy of their data."""
    lacks_room: bool = False
    """Whether it is lost only because the archive is full."""
    is_renewable: bool = False
    """Whether it can be downloaded or set up again, so that it is none of the owner's data."""
    has_copy: bool = False
    """Whether the configuration backup of a rebuild has it."""

    @property
    def nature(self) -> Nature:
        return Nature.RENEWABLE if self.is_usual or self.is_renewable else Nature.OWN


@frozen(kw_only=True)
class Selection:
    """The paths for the archive, the most important first."""

    promised: Sequence[str]
    """The owner's files, which must all fit."""
    usual: Sequence[str]
    """Logs and state that every system has. They get the space that is left."""
    unarchived: frozenset[str]
    """The owner's files that are lost because they do not fit."""


LARGE = 10 << 20
"""The size from which a temporary file counts as data, because it may be a backup."""

SYSTEM_SETTINGS = "system settings"
MODIFIED = "changed files of packages"
DATA = "other data on the system disk"
MOUNTED = "data that containers mount"
COVERED = "files on the system disk that a mount hides"
BACKUPS = "backups"
GUEST_DISKS = "disks of its guests, if they can migrate"

_OWN = DiskItem("logs, temporary files and state of the old installation", Coverage.ARCHIVE, is_usual=True)
_CACHE = DiskItem(
    "caches, keys of the cluster, and files that the new system creates", Coverage.LOST, is_usual=True
)
_REPLICA = DiskItem("replicas, which replication sends again", Coverage.LOST, is_usual=True)
_UNUSED = DiskItem("disks that none of its guests uses", Coverage.LOST)
_CLOUD_INIT = DiskItem("cloud-init drives that none of its guests uses", Coverage.LOST, is_renewable=True)
_UPLOAD = DiskItem("unfinished uploads to Proxmox VE", Coverage.LOST, is_renewable=True)

# The first match counts. The keys of the cluster open all nodes, so provd keeps no copy.
_PLACES: Sequence[tuple[str, DiskItem]] = (
    (r"(etc/corosync|var/lib/(pve-cluster|corosync|ceph))/.*", _CACHE),
    (
        r".*/template/iso/[^/]+\.(?i:iso|img)(\.tmp[^/]*)?",
        DiskItem("ISO images", Coverage.LOST, is_renewable=True),
    ),
    (
        r".*/template/cache/[^/]+\.t(ar|gz)[^/]*",
        DiskItem("container templates", Coverage.LOST, is_renewable=True),
    ),
    (
        r"""(var/(cache|lib/(apt/lists|dpkg/info|dkms|lxcfs))|boot/(grub|efi|pve))/.*
        | boot/(initrd\.img|vmlinuz)-.* | (vmlinuz|initrd\.img)(\.old)?
        | (.*/)?(\.cache|__pycache__|lost\+found)(/.*)?
        | etc/(alternatives|rc.\.d|apparmor\.d/cache)/.* | etc/ssl/certs/(ca-certificates\.crt|\w{8}\.\d)
        | usr/lib/modules/[^/]+/(modules\.[\w.]+|updates/dkms/.*) | usr/lib/locale/locale-archive
        | usr/lib/udev/hwdb\.bin | usr/share/(mime|info)/.* | usr/(lib|share)/.*[./-]cache(\.\w+)?
        | usr/share/fonts/.*\.uuid""",
        _CACHE,
    ),
    (
        r"""(tmp|var/(tmp|log|spool/(postfix|pve)))/.*
        | var/backups/(dpkg|apt|alternatives|passwd|group|g?shadow)\..*
        | var/(run|lock|\.updated|spool/mail)
        | var/lib/(apt|dpkg|ucf|pam|systemd|pve-[\w-]+|chrony|rrdcached|postfix|nfs|misc|logrotate
            |smartmontools|grub|shim-signed|dhcp|dbus|lxc/\d+|ifupdown2|proxmox-first-boot|wtmpdb|lastlog|man-db
            |python|vim|zfs|sudo|libxml-sax-perl|qemu-server|initramfs-tools|sgml-base|xml-core
            |private/systemd|provd-restore)/.*
        | var/lib/(shells\.state|provd-[^/]*) | etc/lvm/archive/.*""",
        _OWN,
    ),
)
_COMPILED = [(re.compile(pattern, re.VERBOSE | re.DOTALL), item) for pattern, item in _PLACES]
_INSTALLER_DATASETS = re.compile(r"[^/]+(/(ROOT(/pve-1)?|data|var-lib-vz))?")
_VOLUME = re.compile(r"(?:vm|base|subvol|basevol)-(\d+)-[^/.@]+")
_CLOUD_INIT_NAME = re.compile(r".*/vm-\d+-cloudinit(\.(qcow2|raw|vmdk)|/disk\.raw)?")
_UPLOAD_NAME = re.compile(r"var/tmp/pveupload-[0-9a-f]{32}")


def files(plan: RestorePlan, release: str) -> Mapping[str, DiskItem]:
    """Return for each file of the old system whether it is restored, archived, only backed up, or lost.

    A path that ends with a slash is a whole directory. The most important files get the space in the archive.
    `release` is the Debian release of the new system.
    """
    present = {path: DiskFile(FileKind.FILE, size) for path, size in plan.old.sizes("listed").items()}
    present |= dict.fromkeys(plan.old.files.keys() - present.keys(), DiskFile(FileKind.FILE))
    present |= {path: file for path, file in plan.stock.items() if file.kind is not FileKind.DELETED}
    present |= {
        path: DiskFile(FileKind.FILE, size) for path, size in plan.skipped.items() if path not in present
    }
    packaged = set(plan.old.lines("provd/packaged"))
    saved = plan.old.sizes("files").keys() | plan.old.files.keys()
    known = saved | paths.untouched(plan.old)
    items = {
        path: evolve(_classify_file(plan, release, path, file, is_known=path in known), size=file.size)
        for path, file in present.items()
        if path in saved
        or file.kind in (FileKind.ORPHANED, FileKind.MODIFIED)
        or not (file.kind is FileKind.PACKAGED or path in packaged)
    }
    items.update(_covered(plan))
    room = plan.archive_room
    for path in _by_importance(items):
        if room and items[path].size <= room:
            room = max(room - items[path].size, 1)
        elif plan.is_saved and path in plan.old.files and not items[path].is_usual:
            items[path] = evolve(items[path], coverage=Coverage.SAVED)
        else:
            items[path] = evolve(items[path], coverage=Coverage.LOST, lacks_room=plan.archive_room > 0)
    return items


def unarchived(found: Mapping[str, DiskItem]) -> frozenset[str]:
    """Return the paths of the owner's files that are lost because they do not fit into the archive."""
    return frozenset(path for path, item in found.items() if item.lacks_room and not item.is_usual)


def to_archive(plan: RestorePlan) -> Selection:
    """Select the paths that a rebuild archives.

    If they fit, it also selects the files that are restored only if the Debian release stays the same.
    """
    same = files(plan, plan.old.release)
    other = files(plan, "")
    chosen = _by_importance(same)
    promised = [path for path in chosen if not same[path].is_usual]
    more = [path for path in _by_importance(other) if same[path].coverage is Coverage.BACK]
    if sum(same[path].size for path in (*promised, *more)) <= plan.archive_room:
        promised += more
    usual = [path for path in chosen if same[path].is_usual]
    return Selection(promised=promised, usual=usual, unarchived=unarchived(same))


def _by_importance(items: Mapping[str, DiskItem]) -> Sequence[str]:
    """Return the paths to archive, the most important first: the owner's settings, then data, state and logs.

    Within each group, smaller items come first.
    """

    def rank(path: str) -> tuple[bool, bool, bool, int, str]:
        item = items[path]
        return (
            item.is_usual,
            path.startswith("var/log/"),
            item.title in (DATA, MOUNTED, COVERED),
            item.size,
            path,
        )

    return sorted((path for path, item in items.items() if item.coverage is Coverage.ARCHIVE), key=rank)


def _classify_file(
    plan: RestorePlan, release: str, path: str, found: DiskFile, *, is_known: bool
) -> DiskItem:
    """Decide what a file is, and whether it is restored, archived or lost, regardless of the archive's size.

    `is_known` means that it is among the saved files, or is as the installer left it.
    """
    setting = _classify_setting(plan, release, path, found) if path in plan.topics else None
    if setting is not None and setting.coverage is Coverage.BACK:
        return setting
    if path == PINNED_KERNEL:
        outcome = Coverage.BACK if plan.pinned_kernel(release) else Coverage.ARCHIVE
        return DiskItem(SYSTEM_SETTINGS, outcome, is_renewable=True)
    if path in plan.empty_directories:
        return DiskItem("empty directories", Coverage.BACK, is_usual=True)
    if any(is_below(path, directory) for directory in plan.guest_directories):
        return DiskItem(MOUNTED, Coverage.ARCHIVE, breaks=found.kind is not FileKind.EMPTY_DIRECTORY)
    if setting is not None:
        return setting
    if found.kind is FileKind.MODIFIED:
        return DiskItem(MODIFIED, Coverage.ARCHIVE)
    if found.kind is FileKind.ORPHANED:
        return DiskItem("files of packages that no source offers", Coverage.ARCHIVE, is_renewable=True)
    if found.kind is FileKind.SPECIAL or is_built_link(path, found):
        return _CACHE
    if found.kind is not FileKind.EMPTY_DIRECTORY and (stored := _classify_storage_file(plan, path)):
        return _as_litter(stored, path, found.size)
    if found.kind is FileKind.FILE and _UPLOAD_NAME.fullmatch(path):
        return _UPLOAD
    if path.startswith(("tmp/", "var/tmp/")) and found.size >= LARGE:
        return DiskItem(DATA, Coverage.ARCHIVE)
    place = _place(path)
    if place is not None and (place.is_usual or found.kind is not FileKind.EMPTY_DIRECTORY):
        return place
    is_own = is_known or (found.kind is FileKind.LINK and bool(found.package))
    return _OWN if is_own or found.kind is FileKind.EMPTY_DIRECTORY else DiskItem(DATA, Coverage.ARCHIVE)


def _classify_setting(plan: RestorePlan, release: str, path: str, found: DiskFile) -> DiskItem:
    """Classify a file that the plan covers: it is restored, or archived with the reason in its title."""
    topic = plan.topics[path]
    obstacle = plan.obstacle(path, release)
    if not obstacle:
        is_named = topic in (
            FileTopic.NODE,
            FileTopic.SNIPPETS,
            FileTopic.KEYS,
            FileTopic.ADDITIONS,
            FileTopic.SOURCES,
        )
        return DiskItem(topic if is_named else SYSTEM_SETTINGS, Coverage.BACK)
    # Packages enable their units with such links.
    if found.kind is FileKind.LINK and found.package and topic is FileTopic.ADDITIONS:
        return _OWN
    needed = mounts.used_by_guests(plan.old, r":(snippets/[^,\s]+)")
    needed |= {"etc/subuid"} if mounts.used_by_guests(plan.old, "^lxc.idmap") else set()
    return DiskItem(
        topic if obstacle == NOT_CHOSEN else f"{topic}, {obstacle}",
        Coverage.ARCHIVE,
        is_usual=plan.is_replaced(path, release)
        or (found.kind is FileKind.FILE and not found.size and path in plan.stock),
        breaks=path.endswith(tuple(needed)) or (topic is FileTopic.KEYS and obstacle == TOO_LARGE),
        is_renewable=topic not in (FileTopic.ADDITIONS, FileTopic.SNIPPETS, FileTopic.KEYS),
        has_copy=not plan.is_clean and path not in plan.skipped,
    )


def _classify_storage_file(plan: RestorePlan, path: str) -> DiskItem | None:
    """Classify a guest backup or disk image in the directory of a storage. Returns None for other files."""
    for directory in plan.storage_directories:
        if re.fullmatch(rf"{re.escape(directory)}/dump/vzdump-[^/]*\.(log|notes|protected)", path):
            return _OWN
        if re.fullmatch(rf"{re.escape(directory)}/dump/(vzdump-[^/]*)?", path):
            return DiskItem(BACKUPS, Coverage.LOST, breaks=directory != mounts.LOCAL)
        if re.match(rf"{re.escape(directory)}/images/\d+/", path):
            return _classify_volume(plan, directory, path) or _UNUSED
    return None


def _classify_volume(plan: RestorePlan, place: str, name: str) -> DiskItem | None:
    """Classify a guest volume as a disk in use, a replica, or unused. Returns None if it is not named like
    one.

    `place` is its directory, dataset or volume group.
    """
    places = {"local": mounts.LOCAL} | {
        key: location.strip("/") for key, location in plan.old.rows("provd/storage-places", 2)
    }
    in_use = [
        used for used in plan.old.lines("provd/guest-volumes") if places.get(used.partition(":")[0]) == place
    ]
    # In a directory, the file of a disk can have any name.
    if any(name == f"{place}/images/{used.partition(':')[2]}" for used in in_use):
        return DiskItem(GUEST_DISKS, Coverage.BACK)
    if (volume := _VOLUME.search(name)) is None:
        return None
    for used in in_use:
        # The name of a snapshot follows that of its logical volume.
        names = (re.escape(hit[0]) for hit in _VOLUME.finditer(used))
        if any(re.match(rf"{prefix}(_|$)", volume[0]) for prefix in names):
            return DiskItem(GUEST_DISKS, Coverage.BACK)
    return _REPLICA if volume[1] in plan.old.names("replicas") else _UNUSED


def _as_litter(item: DiskItem, name: str, size: int) -> DiskItem:
    """Return `item`, unless it is an unused cloud-init drive. Proxmox VE gives those 4 MiB, and writes them
    anew at each start.
    """
    return _CLOUD_INIT if item == _UNUSED and _CLOUD_INIT_NAME.fullmatch(name) and 0 < size < LARGE else item


def _covered(plan: RestorePlan) -> Iterator[tuple[str, DiskItem]]:
    """Yield the archive path and item for the data that mounts hide.

    It is archived, unless it is like a cache.
    """
    for path, size in covered.sizes(plan.old).items():
        place = _place(covered.on_disk(path))
        is_cache = not size or place == _CACHE or (place == _OWN and size < LARGE)
        yield path, evolve(_CACHE if is_cache else DiskItem(COVERED, Coverage.ARCHIVE), size=size)


def _place(path: str) -> DiskItem | None:
    """Return the item for a path in a well-known place, such as a cache, logs or ISO images, or else None."""
    return next((item for pattern, item in _COMPILED if pattern.fullmatch(path)), None)


def volumes(plan: RestorePlan) -> Iterator[tuple[str, DiskItem]]:
    """Yield the name and outcome of each ZFS dataset and logical volume on the erased disks, mounted or not.

    The ZFS snapshots of a dataset follow it as `NAME@*`.
    """
    old = plan.old
    devices = mounts.Devices.of(plan.old)
    own = DiskItem("datasets and volumes that the installer creates", Coverage.BACK, is_usual=True)
    rows = (line.split("\t") for line in old.read("provd/datasets").splitlines())
    for name, kind, used, in_snapshots, is_mounted in (row for row in rows if len(row) == 5):
        if not devices.is_erased(name):
            continue
        if is_mounted == "yes":
            title = "ZFS datasets, apart from their files"
        elif kind == "volume":
            title = "ZFS volumes"
        else:
            title = "ZFS datasets that are not mounted"
        other = DiskItem(
            title,
            Coverage.LOST,
            is_renewable=is_mounted == "yes" or (kind == "volume" and name.endswith("/swap")),
        )
        if _INSTALLER_DATASETS.fullmatch(name):
            item = own
        else:
            item = _classify_volume(plan, name.rpartition("/")[0], name) or other
            item = _as_litter(item, name, _number(used) + _number(in_snapshots)) if kind == "volume" else item
        is_counted_as_files = is_mounted == "yes" and item in (own, other)
        yield name, evolve(item, size=0 if is_counted_as_files else _number(used))
        if _number(in_snapshots) and item in (own, other):
            yield f"{name}@*", DiskItem("ZFS snapshots", Coverage.LOST, _number(in_snapshots))
    for group, name, size in old.rows("provd/volumes", 3):
        if devices.is_erased(f"/dev/{group}/{name}"):
            is_own = group == "pve" and name in ("root", "swap", "data")
            item = _classify_volume(plan, group, name) or DiskItem("logical volumes", Coverage.LOST)
            item = _as_litter(item, f"{group}/{name}", _number(size))
            yield f"{group}/{name}", own if is_own else evolve(item, size=_number(size))


def _number(text: str) -> int:
    """Parse a decimal number, or return 0 if the text is none."""
    return int(text) if re.fullmatch(r"[0-9]{1,20}", text) else 0
