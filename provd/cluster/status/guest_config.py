"""Parses the configuration file of a guest (qemu-server 9.2, pve-container 6.1)."""

import re
from collections.abc import Iterator, Mapping
from typing import Self

from attrs import frozen

from provd.domain.cluster.migration import Needs

_DISK = re.compile(r"rootfs|(?:mp|unused|scsi|virtio|sata|ide|efidisk|tpmstate)\d+")
_SIZE = re.compile(r"(\d+(?:\.\d+)?)([KMGT]?)")
_UNITS = {"": 0, "K": 10, "M": 20, "G": 30, "T": 40}
_DEFAULT_MIB = "512"


@frozen
class Volume:
    key: str
    name: str
    """`storage:volume`, or a path on the node."""
    size: int
    shared: bool
    replicate: bool = True
    """A replication job of the guest includes it, if it is on ZFS."""

    @property
    def storage(self) -> str:
        return self.name.partition(":")[0] if ":" in self.name and not self.name.startswith("/") else ""


@frozen
class GuestConfig:
    settings: Mapping[str, str]
    has_snapshots: bool

    @classmethod
    def parse(cls, text: str) -> Self:
        """`text` has tabs for line ends. Snapshots and pending changes follow in sections."""
        current, *sections = text.split("\t[")
        settings = dict(re.findall(r"(?:^|\t)([a-z][\w.-]*): *([^\t]*[^\s])", current))
        return cls(settings, any(not name.startswith(("pve:", "special:", "PENDING]")) for name in sections))

    def volumes(self) -> Iterator[Volume]:
        for key in filter(_DISK.fullmatch, self.settings):
            options = self._options(key, "volume")
            size = _SIZE.fullmatch(options.get("size", ""))
            yield Volume(
                key,
                options.get("volume") or options.get("file", ""),
                int(float(size[1]) * (1 << _UNITS[size[2]])) if size else 0,
                options.get("shared") == "1",
                options.get("replicate") not in ("0", "no", "off", "false"),
            )

    @property
    def memory(self) -> int:
        """In bytes. Raises `ValueError`."""
        return int(self._options("memory", "current").get("current", _DEFAULT_MIB)) << 20

    def needs(self, memory: int) -> Needs:
        cards = [self._options(key) for key in self.settings if re.fullmatch(r"net\d+", key)]
        hook_script = self.settings.get("hookscript", "")
        return Needs(
            memory=memory,
            cpu_type=self._options("cpu", "cputype").get("cputype", ""),
            bridges=frozenset(card["bridge"] for card in cards if "bridge" in card),
            storages=frozenset(volume.storage for volume in self.volumes()) - {""},
            hook_script=hook_script,
            snippets=frozenset({hook_script, *self._options("cicustom").values()}) - {""},
        )

    def _options(self, key: str, default_name: str = "") -> Mapping[str, str]:
        """The parts of a value like `host,flags=+aes`, in which one name can be left out."""
        parts = filter(None, self.settings.get(key, "").split(","))
        return dict(part.partition("=")[::2] if "=" in part else (default_name, part) for part in parts)
