"""Parses the configuration file of a guest (qemu-server 9.2, pve-container 6.1)."""

import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from functools import cached_property
from typing import Self

from attrs import evolve, frozen

from provd.domain.guests.migration import Needs

_DISK = re.compile(r"rootfs|(?:mp|unused|scsi|virtio|sata|ide|efidisk|tpmstate)\d+")
_SIZE = re.compile(r"(\d+(?:\.\d+)?)([KMGT]?)")
_UNITS = {"": 0, "K": 10, "M": 20, "G": 30, "T": 40}
_DEFAULT_MIB = "512"
_SETTING = re.compile(r"(?:^|\t)([a-z][\w.-]*): *([^\t]*[^\s])")
# These keys can be repeated, be empty, have tabs in their value, and have `=` in place of the colon.
_RAW = re.compile(r"(?:^|\t)(lxc\.[\w.-]+)\s*[:=](.*?)(?=\t[a-z][\w.-]*\s*[:=]|\t#|$)")
_RAW_FILE = re.compile(r"lxc\.(include|mount\.fstab|seccomp\.profile|hook\.(?!start$).*)")
_ARGUMENT = re.compile(
    r"(?:\b(?:file|filename|evdev)=|-(?:virtfs|fsdev) +\S*\bpath=|-(?:bios|kernel|initrd|cdrom|hd[a-d]) +)"
    r"""(/[^,\s'"]+)"""
)
_BLOCK_DEVICE = re.compile(r"/dev/(disk/|zvol/|mapper/|(s|v|xv)d[a-z]|nvme|md|dm-|zd\d|mmcblk)")
_ON_EACH_NODE = ("/dev/net", "/dev/net/tun", "/dev/fuse", "/dev/kmsg")
_COMMON = re.compile(
    r"/(dev/(net(/|$)|dri|fuse|kvm|kfd|accel|nvidia|apex_|vhost-|null|zero|u?random|kmsg|fb|uinput|loop|ppp"
    r"|mapper/control)|(proc|sys|usr(?!/local)|lib|lib64|bin|sbin|usr/local/(s?bin|lib|cuda[^/]*)"
    r"|etc/(localtime|timezone|resolv\.conf|hosts|ssl/certs|pve))(/|$))"
)
_RUNTIME = re.compile(r"/((var/)?run(?!/(media|mnt|mount)(/|$))|var/lock)(/|$)")


def is_runtime_path(path: str) -> bool:
    """Whether it is in /run, which is empty after each boot. Disks are mounted below /run/media."""
    return _RUNTIME.match(path) is not None


def holds_data(path: str) -> bool:
    """Of all devices, only a disk does."""
    return not path.startswith("/dev/") or _BLOCK_DEVICE.match(path) is not None


def is_true(value: str | None) -> bool:
    return (value or "").lower() in ("1", "yes", "on", "true")


@frozen
class Volume:
    key: str
    name: str
    """`storage:volume`, or a path on the node."""
    size: int
    shared: bool
    replicate: bool = True
    """A replication job of the guest includes it, if it is on ZFS."""
    is_cdrom: bool = False
    backup: bool = False
    """It has `backup=1`, without which a backup leaves a mount point out."""

    @property
    def storage(self) -> str:
        return self.name.partition(":")[0] if ":" in self.name and not self.name.startswith("/") else ""


@frozen
class HostPath:
    """A device, directory or file of the node that a guest uses, and that a migration does not look at."""

    key: str
    path: str
    """Or `dir:NAME` for a directory mapping."""
    optional: bool = False
    is_program: bool = False

    @property
    def is_mapped(self) -> bool:
        """The operator has named a directory for each node, and Proxmox VE checks that a target has one."""
        return self.path.startswith("dir:")

    @property
    def is_common(self) -> bool:
        """Whether the same path on another node serves as well. That of a stick or of data does not."""
        return self.is_program or is_runtime_path(self.path) or _COMMON.match(self.path) is not None

    @property
    def is_portable(self) -> bool:
        return self.path in _ON_EACH_NODE or (self.optional and self.is_common)


@frozen
class GuestConfig:
    settings: Mapping[str, str]
    has_snapshots: bool
    raw: tuple[tuple[str, str], ...] = ()
    """The keys of a container that go to LXC unchanged."""
    sections: tuple["GuestConfig", ...] = ()

    @classmethod
    def parse(cls, text: str) -> Self:
        """`text` has tabs for line ends. Snapshots and pending changes follow in sections."""
        current, *sections = text.split("\t[")
        return cls(
            dict(_SETTING.findall(current)),
            any(not name.startswith(("pve:", "special:", "PENDING]")) for name in sections),
            tuple((key, value.strip()) for key, value in _RAW.findall(current) if value.strip()),
            tuple(map(cls.parse, sections)),
        )

    def without(self, keys: Collection[str]) -> Self:
        """Return it without these keys. Portable mounts and empty CD drives stay."""
        kept = [*self.portable_mounts, *((key, "none,media=cdrom") for key in keys)]
        settings = dict(line for line in self.settings.items() if line[0] not in keys or line in kept)
        raw = tuple(line for line in self.raw if line[0] not in keys or line in kept)
        return evolve(self, settings=settings, raw=raw)

    @property
    def portable_mounts(self) -> list[tuple[str, str]]:
        """The lines of `lxc.mount.entry` that are harmless on any node. They stay if that key is dropped."""
        return [
            line
            for line in self.raw
            if line[0] == "lxc.mount.entry"
            and all(one.is_portable for one in GuestConfig({}, False, (line,)).paths())
        ]

    def volumes(self) -> Iterator[Volume]:
        return iter(self._parsed_volumes)

    @cached_property
    def _parsed_volumes(self) -> tuple[Volume, ...]:
        return tuple(self._volumes(filter(_DISK.fullmatch, self.settings)))

    def all_volumes(self) -> Iterator[Volume]:
        """With saved memory, and with the volumes that only a snapshot or a pending change has."""
        found: dict[str, Volume] = {}
        for config in (self, *self.sections):
            for one in (*config.volumes(), *config._volumes(config.settings.keys() & {"vmstate"})):
                found.setdefault(one.name, one)
        return iter(found.values())

    def paths(self) -> Iterator[HostPath]:
        return iter(self._parsed_paths)

    @cached_property
    def _parsed_paths(self) -> tuple[HostPath, ...]:
        return tuple(self._paths())

    def _paths(self) -> Iterator[HostPath]:
        for key in self.settings:
            if re.fullmatch(r"dev\d+", key) and (path := self.options(key, "path").get("path")):
                yield HostPath(key, path)
            elif re.fullmatch(r"virtiofs\d+", key) and (mapping := self.options(key, "dirid").get("dirid")):
                yield HostPath(key, f"dir:{mapping}")
        yield from (HostPath("args", path) for path in _ARGUMENT.findall(self.settings.get("args", "")))
        for key, value in self.raw:
            source, *rest = value.split()
            if key == "lxc.mount.entry" and source.startswith("/"):
                path = source.replace("\\040", " ").rstrip("/") or "/"
                yield HostPath(key, path, optional="optional" in ",".join(rest[2:3]).split(","))
            elif _RAW_FILE.fullmatch(key) and source.startswith("/"):
                yield HostPath(key, source, is_program=True)

    @property
    def belongings(self) -> tuple[str, ...]:
        """Each volume and path that can have its data, like `mp0 /tank/films`."""
        volumes = (f"{one.key} {one.name}" for one in self.all_volumes() if not one.is_cdrom)
        return (*volumes, *(f"{one.key} {one.path}" for one in self.paths()))

    @property
    def addresses(self) -> frozenset[str]:
        """The MAC addresses and the static IP addresses of its network cards, in lower case."""
        cards = (value for key, value in self.settings.items() if re.fullmatch(r"(net|ipconfig)\d+", key))
        pattern = r"=((?:[0-9a-f]{2}:){5}[0-9a-f]{2})(?:,|$)|\bip6?=([0-9a-f.:]+)/"
        return frozenset(mac or ip for card in cards for mac, ip in re.findall(pattern, card.lower()))

    @property
    def marks(self) -> tuple[set[str], ...]:
        """What tells it from other guests with its ID, the strongest first: UUID, creation, cards, name."""
        values = (
            self.options("smbios1").get("uuid", "").lower(),
            self.options("meta").get("ctime", ""),
            " ".join(one for one in self.addresses if re.fullmatch(r"(..:){5}..", one)),
            self.settings.get("name") or self.settings.get("hostname", ""),
        )
        return tuple(set(one.split()) for one in values)

    @property
    def identity(self) -> str:
        """Its strongest mark."""
        return " ".join(sorted(next(filter(None, self.marks), ())))

    @property
    def uid(self) -> str:
        """The random identifier that Proxmox VE 9.3 adds at the first write. Empty: it has none.

        It is no part of `identity`, because it appears later, and an older node drops it again.
        """
        uid = self.options("meta").get("uid", "")
        return uid if re.fullmatch(r"[a-z2-7]{20}", uid) else ""

    def has_other_uid(self, other: "GuestConfig") -> bool:
        return bool(self.uid and other.uid) and self.uid != other.uid

    def is_of(self, other: "GuestConfig") -> bool | None:
        """Whether both are of one guest, by the uid or the strongest mark that both have. None: unknown."""
        if self.uid and self.uid == other.uid:
            return True
        uuids, creation, *weaker = zip(self.marks, other.marks, strict=True)
        # A clone has its own uid, but the creation time of its original.
        marks = (uuids, *weaker) if self.has_other_uid(other) else (uuids, creation, *weaker)
        return next((bool(own & theirs) for own, theirs in marks if own and theirs), None)

    def _volumes(self, keys: Iterable[str]) -> Iterator[Volume]:
        for key in keys:
            options = self.options(key, "volume")
            size = _SIZE.fullmatch(options.get("size", ""))
            yield Volume(
                key,
                options.get("volume") or options.get("file", ""),
                int(float(size[1]) * (1 << _UNITS[size[2]])) if size else 0,
                options.get("shared") == "1",
                options.get("replicate") not in ("0", "no", "off", "false"),
                options.get("media") == "cdrom",
                is_true(options.get("backup")),
            )

    @property
    def memory(self) -> int:
        """In bytes. Raises `ValueError`."""
        return int(self.options("memory", "current").get("current", _DEFAULT_MIB)) << 20

    @cached_property
    def snippets(self) -> frozenset[str]:
        return frozenset({self.settings.get("hookscript", ""), *self.options("cicustom").values()}) - {""}

    def needs(self, memory: int) -> Needs:
        cards = [self.options(key) for key in self.settings if re.fullmatch(r"net\d+", key)]
        return Needs(
            memory=memory,
            cpu_type=self.options("cpu", "cputype").get("cputype", ""),
            bridges=frozenset(card["bridge"] for card in cards if "bridge" in card)
            | {value for key, value in self.raw if re.fullmatch(r"lxc\.net\.\d+\.link", key)},
            storages=frozenset(volume.storage for volume in self.volumes()) - {""},
            hook_script=self.settings.get("hookscript", ""),
            snippets=self.snippets,
            paths=frozenset(one.path for one in self.paths() if not one.is_mapped),
            optional_paths=frozenset(one.path for one in self.paths() if one.optional),
        )

    def options(self, key: str, default_name: str = "") -> Mapping[str, str]:
        """The parts of a value like `host,flags=+aes`, in which one name can be left out."""
        parts = filter(None, self.settings.get(key, "").split(","))
        return dict(part.partition("=")[::2] if "=" in part else (default_name, part) for part in parts)
