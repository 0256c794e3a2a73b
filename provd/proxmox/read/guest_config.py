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
    """Whether the path is in /run or /var/lock, which are empty after each boot.

    The directories for mounted disks, such as /run/media, do not count.
    """
    return _RUNTIME.match(path) is not None


def holds_data(path: str) -> bool:
    """Whether the path can hold data: it is outside of /dev, or it is a block device."""
    return not path.startswith("/dev/") or _BLOCK_DEVICE.match(path) is not None


def network_name(bridge: str, tag: str) -> str:
    """Return the name of a VLAN on a bridge, like `vmbr0.10`. VLAN 1 is the bridge's own."""
    return bridge if tag in ("", "1") else f"{bridge}.{tag}"


def is_true(value: str | None) -> bool:
    """Whether a value in a Proxmox VE configuration means true: `1`, `yes`, `on` or `true`."""
    return (value or "").lower() in ("1", "yes", "on", "true")


@frozen
class Volume:
    """A disk, mount point or CD drive in a guest's configuration."""

    key: str
    name: str
    """`storage:volume`, or a path on the node."""
    size: int
    shared: bool
    replicate: bool = True
    """Whether a replication job of the guest includes it, if it is on ZFS."""
    is_cdrom: bool = False
    backup: bool = False
    """Whether it has `backup=1`, without which a backup leaves a mount point out."""

    @property
    def storage(self) -> str:
        """The ID of the volume's storage. Empty for a path on the node, or an empty CD drive."""
        return self.name.partition(":")[0] if ":" in self.name and not self.name.startswith("/") else ""


@frozen
class HostPath:
    """A device, directory or file of the node that a guest uses, and that a migration does not check."""

    key: str
    path: str
    """The path on the node, or `dir:NAME` for a directory mapping."""
    optional: bool = False
    is_program: bool = False

    @property
    def is_mapped(self) -> bool:
        """Whether it is a directory mapping.

        The operator has then named a directory for each node, and Proxmox VE checks that a migration target
        has one.
        """
        return self.path.startswith("dir:")

    @property
    def is_common(self) -> bool:
        """Whether the same path on another node serves as well. That of a USB stick or of data does not."""
        return self.is_program or is_runtime_path(self.path) or _COMMON.match(self.path) is not None

    @property
    def is_portable(self) -> bool:
        """Whether the guest can keep it on any node: every node has it, or it is optional and `is_common`."""
        return self.path in _ON_EACH_NODE or (self.optional and self.is_common)


@frozen
class GuestConfig:
    """The parsed configuration file of a virtual machine or container."""

    settings: Mapping[str, str]
    has_snapshots: bool
    raw: tuple[tuple[str, str], ...] = ()
    """The keys of a container that go to LXC unchanged."""
    sections: tuple[GuestConfig, ...] = ()
    """The sections of snapshots and pending changes. From a node, they only have the volumes that are new."""

    @classmethod
    def parse(cls, text: str) -> Self:
        """Parse a configuration file whose line ends were replaced by tabs.

        Snapshots and pending changes follow in sections.
        """
        current, *sections = text.split("\t[")
        return cls(
            dict(_SETTING.findall(current)),
            any(not name.startswith(("pve:", "special:", "PENDING]")) for name in sections),
            tuple((key, value.strip()) for key, value in _RAW.findall(current) if value.strip()),
            tuple(map(cls.parse, sections)),
        )

    def without(self, keys: Collection[str]) -> Self:
        """Return a copy without these keys. Portable mounts and empty CD drives stay."""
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
            and all(path.is_portable for path in GuestConfig({}, False, (line,)).paths())
        ]

    def volumes(self) -> Iterator[Volume]:
        """Iterate over the current disks, mount points and CD drives, including unused disks."""
        return iter(self._parsed_volumes)

    @cached_property
    def _parsed_volumes(self) -> tuple[Volume, ...]:
        return tuple(self._volumes(filter(_DISK.fullmatch, self.settings)))

    def all_volumes(self) -> Iterator[Volume]:
        """Yield the current volumes, saved memory, and those of snapshots and pending changes, each once."""
        by_name: dict[str, Volume] = {}
        for config in (self, *self.sections):
            for volume in (*config.volumes(), *config._volumes(config.settings.keys() & {"vmstate"})):
                by_name.setdefault(volume.name, volume)
        return iter(by_name.values())

    def paths(self) -> Iterator[HostPath]:
        """Iterate over the node's devices, directories and files that the guest uses, except volumes."""
        return iter(self._parsed_paths)

    @cached_property
    def _parsed_paths(self) -> tuple[HostPath, ...]:
        return tuple(self._paths())

    def _paths(self) -> Iterator[HostPath]:
        """Yield the node's paths in `devN`, `virtiofsN`, `args` and the raw LXC keys."""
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
    def data_locations(self) -> tuple[str, ...]:
        """The key and name of each volume and path that can have the guest's data, like `mp0 /tank/films`."""
        volumes = (f"{volume.key} {volume.name}" for volume in self.all_volumes() if not volume.is_cdrom)
        return (*volumes, *(f"{path.key} {path.path}" for path in self.paths()))

    @property
    def addresses(self) -> frozenset[str]:
        """The MAC addresses and the static IP addresses of the guest's NICs, in lower case."""
        nics = (value for key, value in self.settings.items() if re.fullmatch(r"(net|ipconfig)\d+", key))
        pattern = r"=((?:[0-9a-f]{2}:){5}[0-9a-f]{2})(?:,|$)|\bip6?=([0-9a-f.:]+)/"
        return frozenset(mac or ip for nic in nics for mac, ip in re.findall(pattern, nic.lower()))

    def addresses_outside(self, networks: Collection[str]) -> frozenset[str]:
        """Return the static IP addresses of the NICs that are on none of `networks`, like `vmbr0.10`."""
        settings: dict[str, str] = {}
        for key in filter(re.compile(r"net\d+").fullmatch, self.settings):
            nic = self.options(key)
            if network_name(nic.get("bridge", ""), nic.get("tag", "")) not in networks:
                cloud_init = key.replace("net", "ipconfig")
                settings |= {key: f"ip={nic.get('ip', '')}", cloud_init: self.settings.get(cloud_init, "")}
        return evolve(self, settings=settings).addresses

    @property
    def marks(self) -> tuple[set[str], ...]:
        """The values that tell the guest from others with its ID, each as a set that is empty if unknown.

        The strongest comes first: UUID, creation time, MAC addresses, name.
        """
        values = (
            self.options("smbios1").get("uuid", "").lower(),
            self.options("meta").get("ctime", ""),
            " ".join(address for address in self.addresses if re.fullmatch(r"(..:){5}..", address)),
            self.settings.get("name") or self.settings.get("hostname", ""),
        )
        return tuple(set(value.split()) for value in values)

    @property
    def identity(self) -> str:
        """The first that the guest has of its UUID, creation time, MAC addresses and name.

        Empty if it has none.
        """
        return " ".join(sorted(next(filter(None, self.marks), ())))

    @property
    def uid(self) -> str:
        """The random identifier that Proxmox VE 9.3 adds at the first write. Empty if the guest has none.

        It is no part of `identity`, because it appears later, and an older node drops it again.
        """
        uid = self.options("meta").get("uid", "")
        return uid if re.fullmatch(r"[a-z2-7]{20}", uid) else ""

    def has_other_uid(self, other: GuestConfig) -> bool:
        """Whether both configurations have a uid, and the two differ."""
        return bool(self.uid and other.uid) and self.uid != other.uid

    def is_of(self, other: GuestConfig) -> bool | None:
        """Whether both configurations are of the same guest, or None if that is unknown.

        An equal uid decides, or else the strongest of `marks` that both have.
        """
        if self.uid and self.uid == other.uid:
            return True
        uuids, creation, *weaker = zip(self.marks, other.marks, strict=True)
        # A clone has its own uid, but the creation time of its original.
        marks = (uuids, *weaker) if self.has_other_uid(other) else (uuids, creation, *weaker)
        return next((bool(own & theirs) for own, theirs in marks if own and theirs), None)

    def _volumes(self, keys: Iterable[str]) -> Iterator[Volume]:
        """Yield the parsed volume of each of these configuration keys."""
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
        """The configured memory in bytes, by default 512 MiB. Raises `ValueError`."""
        return int(self.options("memory", "current").get("current", _DEFAULT_MIB)) << 20

    @cached_property
    def snippets(self) -> frozenset[str]:
        """The volume IDs of the guest's hook script and custom cloud-init files."""
        return frozenset({self.settings.get("hookscript", ""), *self.options("cicustom").values()}) - {""}

    def needs(self, memory: int) -> Needs:
        """Return what a node needs for the guest with `memory` bytes: CPU type, bridges, storages, files."""
        nics = [self.options(key) for key in self.settings if re.fullmatch(r"net\d+", key)]
        return Needs(
            memory=memory,
            cpu_type=self.options("cpu", "cputype").get("cputype", ""),
            bridges=frozenset(nic["bridge"] for nic in nics if "bridge" in nic)
            | {value for key, value in self.raw if re.fullmatch(r"lxc\.net\.\d+\.link", key)},
            storages=frozenset(volume.storage for volume in self.volumes()) - {""},
            hook_script=self.settings.get("hookscript", ""),
            snippets=self.snippets,
            paths=frozenset(path.path for path in self.paths() if not path.is_mapped),
            optional_paths=frozenset(path.path for path in self.paths() if path.optional),
        )

    def options(self, key: str, default_name: str = "") -> Mapping[str, str]:
        """Split the value of `key`, like `host,flags=+aes`, into its options.

        A part without a name gets `default_name`.
        """
        parts = filter(None, self.settings.get(key, "").split(","))
        return dict(part.partition("=")[::2] if "=" in part else (default_name, part) for part in parts)
