"""A storage of a profile: a pool, volume group or directory of the host, or an NFS export."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from enum import StrEnum
from typing import Annotated

from attrs import frozen

from provd.domain.disks.contents import LVM, ZFS, Content
from provd.domain.disks.names import SYSTEM_DISK, NameForm, form_of, parse_disk
from provd.domain.errors import Invalid, Problem
from provd.domain.provisioning.raid import RAIDS, parse_raid
from provd.domain.text.patterns import matching

_NEW_POOL = re.compile(r"[A-Za-z][A-Za-z0-9_.-]*[A-Za-z0-9]")
"""The names that Proxmox VE gives to a new pool: those of a storage."""
_SYSTEM_POOLS = ("rpool", "pve")
_NEEDS = {"thinpool": "vgname", "server": "export", "export": "server", "options": "server", "sparse": "pool"}


def parse_path(text: str) -> str:
    """Validate the absolute path of a directory. Raises `Invalid` for `..` and unusual characters."""
    if not re.fullmatch(r"(/[A-Za-z0-9_.-]+)+", text) or "/.." in text:
        raise Invalid(f"{text[:80]!r} is not a directory like /mnt/backup")
    return text


def parse_export(text: str) -> str:
    """Validate the path of an NFS export, and return it without a trailing slash. Raises `Invalid`."""
    if not text.startswith("/") or text != text.strip():
        raise Invalid(f"{text[:80]!r} is not the path of an export, like /volume1/proxmox")
    return text.rstrip("/") or "/"


ConfigId = Annotated[
    str,
    matching(
        r"[A-Za-z][A-Za-z0-9_.-]{1,99}", "a name in Proxmox VE: letters, digits and . _ - after a letter"
    ),
]
"""A storage, an ACME account or an ACME plugin."""
Dataset = Annotated[
    str,
    matching(r"[A-Za-z][A-Za-z0-9_.:-]*(/[A-Za-z0-9_.:-]+)*", "a ZFS pool or dataset like tank/vms"),
]
Server = Annotated[str, matching(r"[A-Za-z0-9][A-Za-z0-9.:-]{0,252}", "the name or address of a server")]
MountOptions = Annotated[
    str, matching(r"[A-Za-z0-9][!-~]{0,499}", "mount options without spaces, like vers=4.1,soft")
]


class StorageContent(StrEnum):
    """What a storage may hold."""

    IMAGES = "images"
    ROOTDIR = "rootdir"
    BACKUP = "backup"
    ISO = "iso"
    VZTMPL = "vztmpl"
    SNIPPETS = "snippets"
    IMPORT = "import"
    VM_VOL = "vm-vol"
    VM_STATE = "vm-state"
    CT_VOL = "ct-vol"


_OF_FILES = frozenset(map(StorageContent, ("backup", "iso", "vztmpl", "snippets", "import")))


@frozen(kw_only=True)
class ProfileStorage:
    """A storage of Proxmox VE. It needs one of `pool`, `path`, `vgname` and `server`."""

    id: ConfigId
    """The name of the storage in Proxmox VE."""
    content: tuple[StorageContent, ...]
    """A list of what it may hold."""
    pool: Dataset | None = None
    """A ZFS pool or dataset."""
    path: Annotated[str, parse_path] | None = None
    """An existing directory on the host."""
    vgname: ConfigId | None = None
    """An LVM volume group."""
    thinpool: ConfigId | None = None
    """A thin pool in that volume group. None: LVM volumes of full size."""
    disks: tuple[Annotated[str, parse_disk], ...] | None = None
    """Blank disks on which provd creates the ZFS pool or thin pool, named like `boot_disk`. None: the pool
    must exist.
    """
    raid: Annotated[str, parse_raid] | None = None
    """The level of a new ZFS pool on several disks: `raid1`, `raid10`, `raidz-1`, `raidz-2` or `raidz-3`."""
    server: Server | None = None
    """The name or address of an NFS server."""
    export: Annotated[str, parse_export] | None = None
    """The directory that this server exports."""
    options: MountOptions | None = None
    """The mount options of an NFS export, like `vers=4.1`. A server with only NFS 4 needs its version."""
    sparse: bool | None = None
    """Whether new volumes in a ZFS pool take only the space that they use."""

    @property
    def type(self) -> str:
        """The storage type in Proxmox VE: `nfs`, `lvmthin`, `lvm`, `zfspool` or `dir`."""
        if self.server is not None:
            return "nfs"
        if self.vgname is not None:
            return "lvmthin" if self.thinpool is not None else "lvm"
        return "zfspool" if self.pool is not None else "dir"

    @property
    def on_disk(self) -> Content | None:
        """What the disks of its ZFS pool or volume group hold. None: it has neither."""
        if self.pool is not None:
            return Content(ZFS, self.pool.partition("/")[0])
        return Content(LVM, self.vgname) if self.vgname is not None else None

    @property
    def new_pool(self) -> str:
        """The kind of pool that provd creates on `disks`, like `ZFS mirror`."""
        if self.pool is None:
            return "LVM-thin pool"
        return "ZFS " + {None: "pool", "raid0": "pool", "raid1": "mirror"}.get(self.raid, str(self.raid))

    def is_in_new_pool(self, storages: Sequence[ProfileStorage]) -> bool:
        """Whether it is a dataset of a ZFS pool that one of these storages creates."""
        return "/" in (self.pool or "") and any(
            other.disks and other.on_disk == self.on_disk for other in storages
        )

    def validation_errors(self) -> Iterator[Problem]:
        """Yield the keys that are missing or do not fit together."""
        if [self.pool, self.path, self.vgname, self.server].count(None) != 3:
            yield (), "needs one of pool, path, vgname and server"
        for key, needed in _NEEDS.items():
            if getattr(self, key) is not None and getattr(self, needed) is None:
                yield (key,), f"needs {needed}"
        if self.disks:
            yield from self._new_pool_errors(self.disks)
        elif self.raid is not None:
            yield ("raid",), "needs disks"

    def _new_pool_errors(self, disks: Sequence[str]) -> Iterator[Problem]:
        """Yield what keeps Proxmox VE from creating the pool, or from using it afterwards."""
        key, name = ("pool", self.pool) if self.pool is not None else ("vgname", self.vgname)
        if name is None:
            yield ("disks",), "are for a ZFS pool or a thin pool: set pool, or vgname and thinpool"
            return
        if not _NEW_POOL.fullmatch(name) or name in _SYSTEM_POOLS:
            yield (key,), f"must be the name of a new pool, like tank, but not {' or '.join(_SYSTEM_POOLS)}"
        if SYSTEM_DISK in disks:
            yield ("disks",), "must not have the system disk"
        if files := sorted(_OF_FILES.intersection(self.content)):
            yield ("content",), f"has {files[0]}, but a pool holds only the disks of guests"
        levels = {level: fewest for level, fewest in RAIDS["zfs"].items() if fewest > 1}
        if self.pool is None and self.thinpool != name:
            yield ("thinpool",), f"must be {name}: Proxmox VE names a new thin pool after its volume group"
        elif self.pool is None and (len(disks) > 1 or self.raid is not None):
            yield ("disks",), "must be one disk without raid for a thin pool. For several disks, use ZFS"
        elif self.raid not in levels and len(disks) > 1:
            yield ("raid",), f"must be one of {', '.join(levels)} for {len(disks)} disks"
        elif len(disks) < (fewest := levels.get(self.raid or "", 1)):
            yield ("disks",), f"must be at least {fewest} for {self.raid}"
        elif self.raid == "raid10" and len(disks) % 2:
            yield ("disks",), "must be an even number for raid10"


def pools_first(storages: Sequence[ProfileStorage]) -> list[ProfileStorage]:
    """Return the storages in their order, but each dataset of a new pool after that pool."""
    return sorted(storages, key=lambda storage: storage.is_in_new_pool(storages))


def storage_problems(storages: Sequence[ProfileStorage]) -> Iterator[Problem]:
    """Yield each disk and each new pool that the storages name twice. A rule can be repeated."""
    named: Counter[str] = Counter()
    for number, storage in enumerate(storages):
        own = [disk for disk in storage.disks or () if form_of(disk) is not NameForm.RULE]
        own += [f"the {storage.on_disk}"] if storage.disks else []
        named.update(own)
        if twice := [name for name in own if named[name] > 1]:
            yield (number, "disks"), f"{twice[0]} is named twice"
