"""Decides which mounts and encrypted volumes outlive the system disk, and under which names."""

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any

from attrs import evolve, frozen

from provd.domain.disks.system_disk import SYSTEM_MOUNTS, is_system_device
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import encode, parents
from provd.proxmox.read.guest_config import GuestConfig

LOCAL = "var/lib/vz"
GUEST_VOLUME = re.compile(r"/(sub|base)vol-\d")
_KERNEL_NAME = re.compile(r"/dev/((s|v|xv)d[a-z]|nvme\d|mmcblk\d|md\d|dm-\d)\w*")
"""Matches a device name that can mean another disk after a reboot."""
_UNIT = re.compile(r"etc/systemd/system/(\w[\w.@\\-]*\.(?:auto)?mount)")


@frozen(kw_only=True)
class FstabEntry:
    """An entry of /etc/fstab or /etc/crypttab, or a mount unit of systemd."""

    source: str
    target: str
    type: str = ""
    options: str = ""
    check: str = "0"
    unit: str = ""
    """The name of its systemd unit. Empty if it is in /etc/fstab."""
    text: str = ""
    """The content of that unit."""
    was_mounted: bool = True
    problem: str = ""
    """Why it is not restored. Empty if it is."""

    @property
    def line(self) -> str:
        """Its line for /etc/fstab, with the option `nofail` added."""
        return f"{self.source} {self.target} {self.type} {_with_nofail(self.options)} 0 {self.check}"


@frozen
class Devices:
    """The block devices of a system, by all their names."""

    uuids: Mapping[str, str]
    system: frozenset[str]
    """The names of the devices on the disks of the root file system."""
    root_pool: str

    @classmethod
    def of(cls, old: SystemFiles) -> Devices:
        """Collect a system's block devices from its `lsblk` output, and find those on its system disks."""
        root = mounted(old).get("/", "")
        pool = root.partition("/")[0]
        uuids: dict[str, str] = {}
        system = {root} - {""}
        try:
            disks = [
                list(_tree(device)) for device in json.loads(old.read("provd/lsblk.json"))["blockdevices"]
            ]
            for disk in disks:
                names = {name: str(device.get("uuid") or "") for device in disk for name in _names(device)}
                uuids |= names
                if root in names or f"LABEL={pool}" in names:
                    system |= names.keys()
        except ValueError, LookupError, TypeError, AttributeError, RecursionError:
            pass  # Without a UUID, a kernel name is reported as lost.
        return cls(uuids, frozenset(system), pool)

    def is_erased(self, source: str) -> bool:
        """Whether the source of a mount is on the system disks, which a rebuild erases."""
        return is_system_device(source, self.system, self.root_pool)

    def carry(self, mount: FstabEntry) -> FstabEntry:
        """Fit a mount to the new system: use UUIDs for names like /dev/sdb1, or set why it is left out."""
        if not (mount.source + mount.target).isprintable():
            return evolve(mount, problem="its name has unreadable characters")
        if self.is_erased(mount.source):
            return evolve(mount, problem="it is on the system disk")
        if mount.type == "swap" and re.match(r"/(?!dev/)", mount.source):
            return evolve(mount, problem="swap files are not created again")
        if not _KERNEL_NAME.fullmatch(mount.source):
            return mount
        if uuid := self.uuids.get(mount.source):
            stable = f"/dev/disk/by-uuid/{uuid}" if mount.unit else f"UUID={uuid}"
            return evolve(mount, source=stable, text=mount.text.replace(mount.source, stable))
        return evolve(mount, problem=f"{mount.source} may be another disk in the new system")


@frozen
class KeptDirectories:
    """Tells which paths are on data disks or file servers."""

    is_kept: Mapping[str, bool]
    """For each mount point, whether its data survives a rebuild."""

    @classmethod
    def of(cls, old: SystemFiles) -> KeptDirectories:
        """Determine for each mount point of a system, except its own, whether a rebuild keeps its data."""
        devices = Devices.of(old)
        return cls(
            {
                target.lstrip("/"): not devices.is_erased(source)
                for target, source in mounted(old).items()
                if target not in SYSTEM_MOUNTS and not target.startswith("/etc")
            }
        )

    def has(self, path: str) -> bool:
        """Whether a path survives a rebuild, as its nearest mount point is on a data disk or file server."""
        return next((self.is_kept[top] for top in (path, *parents(path)) if top in self.is_kept), False)


def _tree(device: Mapping[str, Any]) -> Iterator[Mapping[str, Any]]:
    """Yield a device of `lsblk`, and then all its descendants."""
    yield device
    for child in device.get("children", ()):
        yield from _tree(child)


def _names(device: Mapping[str, Any]) -> Iterator[str]:
    """Yield the names that a mount can use for a device: its path, tags like `UUID=…`, and /dev/VG/LV."""
    yield str(device.get("path"))
    for key in ("uuid", "label", "partuuid", "partlabel", "id-link"):
        if device.get(key):
            yield f"{key.removesuffix('-link').upper()}={device[key]}"
    if device.get("type") == "lvm":
        yield "/dev/" + re.sub(r"--?", lambda dash: "-" if dash[0] == "--" else "/", device["name"])


def mounted(system: SystemFiles) -> Mapping[str, str]:
    """Return the source of each directory that was mounted when the system was read, by mount point."""
    return {unescape(target): source for target, source in system.rows("provd/mounts", 2)}


def used_by_guests(system: SystemFiles, pattern: str) -> set[str]:
    """Return all matches of a regular expression in the configurations of the node's guests."""
    return set(re.findall(pattern, system.read("provd/guests"), re.MULTILINE))


def guest_directories(system: SystemFiles) -> frozenset[str]:
    """Return the directories of the node that its containers bind-mount, without the leading slash."""
    raw = GuestConfig.parse(system.read("provd/guests").replace("\n", "\t")).paths()
    bound = {
        bind.path.lstrip("/") for bind in raw if not bind.is_common and not bind.path.startswith("/dev/")
    }
    return frozenset(used_by_guests(system, r"^mp\d+: /([^,\n]*[^,/\n])") | bound)


def storage_directories(system: SystemFiles) -> frozenset[str]:
    """Return the paths of the node's directory storages, including var/lib/vz, without the leading slash."""
    return frozenset({LOCAL, *(path.strip("/") for path in system.lines("provd/directories"))})


def unescape(path: str) -> str:
    """Decode the escaped bytes in a path, which fstab writes in octal, and findmnt in hexadecimal."""

    def byte(code: re.Match[bytes]) -> bytes:
        return bytes([int(code[1], 8) if code[1] else int(code[2], 16)])

    return re.sub(rb"\\(?:([0-3][0-7]{2})|x([0-9a-f]{2}))", byte, encode(path)).decode(
        errors="surrogateescape"
    )


def mounts(old: SystemFiles) -> Iterator[FstabEntry]:
    """Yield the entries of /etc/fstab and the mount units that the installer did not set up.

    Each is adapted to the new system, or has a `problem` that says why it is not restored.
    """
    devices = Devices.of(old)
    for source, target, kind, options, _, check in old.rows("etc/fstab", 6):
        if kind and target not in SYSTEM_MOUNTS and not (kind == "swap" and devices.is_erased(source)):
            yield devices.carry(
                FstabEntry(source=source, target=target, type=kind, options=options, check=check or "0")
            )
    for path, entry in sorted(old.files.items()):
        if (unit := _UNIT.fullmatch(path)) and not entry.link:
            keys = dict(re.findall(r"(?m)^(What|Where) *= *(.*\S)", entry.text))
            is_enabled = any(link.endswith(f".wants/{unit[1]}") for link in old.files)
            yield devices.carry(
                FstabEntry(
                    options="" if is_enabled else "noauto",
                    source=keys.get("What", ""),
                    target=keys.get("Where", ""),
                    unit=unit[1],
                    text=entry.text,
                )
            )


def encrypted(old: SystemFiles) -> Iterator[FstabEntry]:
    """Yield the volumes in /etc/crypttab, each with its line for the new system as `text`."""
    devices = Devices.of(old)
    for name, source, key, options in old.rows("etc/crypttab", 4):
        volume = devices.carry(FstabEntry(source=source, target=name))
        yield evolve(volume, text=f"{name} {volume.source} {key or 'none'} {_with_nofail(options)}")


def _with_nofail(options: str) -> str:
    """Add `nofail` to mount options, so that a host boots even without its data disk or file server."""
    return ",".join(dict.fromkeys(filter(None, [*options.split(","), "nofail"])))
