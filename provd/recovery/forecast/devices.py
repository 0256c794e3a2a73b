"""What a node has behind the devices and mappings of its guests, and what its backups leave out."""

import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from enum import StrEnum
from importlib.resources import files
from pathlib import PurePosixPath

from attrs import frozen

from provd.domain.errors import ClusterFailed
from provd.host_os.apt.replies import named_facts
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import Run, StoredGuest
from provd.proxmox.ssh.shell import shell

_SCRIPT = files(__package__).joinpath("devices.sh").read_text()
# The beginnings of PCI classes.
_STORAGE = "0x01"
_NVME = "0x0108"
_DISPLAY = "0x03"
_USB = "0x0c03"


class DiskCarrier(StrEnum):
    """A kind of passed-through device that can hold a guest's data."""

    CONTROLLER = "the disks on the controller"
    NVME = "the NVMe disk"
    USB_DISK = "the USB disk"
    USB_CONTROLLER = "any disks on the USB controller"
    """The node cannot see what is plugged into it."""


@frozen(kw_only=True)
class NodeDevices:
    """A node's PCI and USB storage devices, its resource mappings, and the paths that vzdump excludes."""

    classes: Mapping[str, str]
    """The class of each PCI device, by address."""
    usb_disks: frozenset[str]
    """The ports and the IDs of the USB disks."""
    mappings: Mapping[str, Sequence[str]]
    """The devices or the directory on this node, by names like `pci:hba`."""
    excluded: tuple[str, ...]
    """`exclude-path` of /etc/vzdump.conf. It counts in addition to that of a job."""

    def holders(self, config: GuestConfig, key: str) -> Iterator[tuple[DiskCarrier, str]]:
        """Yield the kind and address of each device behind a `hostpci` or `usb` key that can hold data."""
        options = config.options(key, "host")
        bus = "usb" if key.startswith("usb") else "pci"
        named = self.mappings.get(f"{bus}:{options.get('mapping', '')}") or [options.get("host", "")]
        for device in filter(None, ";".join(named).lower().replace("0x", "").split(";")):
            if bus == "pci":
                yield from self._at(("0000:" if device.count(":") < 2 else "") + device)
            elif device in self.usb_disks:
                yield DiskCarrier.USB_DISK, device

    def _at(self, device: str) -> Iterator[tuple[DiskCarrier, str]]:
        """Yield the storage and USB controllers at a PCI address, each with its kind and full address.

        An address without a function means all of them. The USB port of a graphics card is left out.
        """
        for address, kind in self.classes.items():
            slot = address.partition(".")[0]
            if device not in (address, slot):
                continue
            if kind.startswith(_STORAGE):
                yield DiskCarrier.NVME if kind.startswith(_NVME) else DiskCarrier.CONTROLLER, address
            elif kind.startswith(_USB) and not self.classes.get(f"{slot}.0", "").startswith(_DISPLAY):
                yield DiskCarrier.USB_CONTROLLER, address


def passed_through(config: GuestConfig) -> list[str]:
    """Return the keys of the guest's passed-through PCI and USB devices, except SPICE ports."""
    keys = (key for key in config.settings if re.fullmatch(r"(hostpci|usb)\d+", key))
    return [key for key in keys if config.options(key, "host").get("host", "").lower() != "spice"]


def volumes_at(guest: StoredGuest, pattern: str) -> set[str]:
    """Return the keys of the container's volumes in which an `exclude-path` pattern can match."""
    mounts = {
        PurePosixPath("/", guest.config.options(disk.key).get("mp", "")): disk.key for disk in guest.disks
    }
    top = PurePosixPath(re.sub(r"[^/]*[*?\[].*", "", pattern) if pattern.startswith("/") else "/")
    above = [mounts[path] for path in (top, *top.parents) if path in mounts]
    return {*above[:1], *(key for path, key in mounts.items() if path.is_relative_to(top))}


async def read_devices(run: Run, node: str) -> NodeDevices:
    """Read a node's PCI classes, USB disks, resource mappings and vzdump exclusions.

    `run` must run commands on that node. Raises `ClusterFailed`.
    """
    facts = named_facts(await run(shell(_SCRIPT)))
    mappings: dict[str, list[str]] = {}
    for name, _, line in (entry.partition(" ") for entry in facts["mapping"]):
        # A description can be quoted, and have commas.
        options = dict(re.findall(r'([\w-]+)=("(?:\\.|[^"])*"|[^,]*)', line.strip()))
        if options.get("node", "").lower() == node.lower():
            mappings.setdefault(name, []).append(options.get("path") or options.get("id", ""))
    try:
        excluded = tuple(path for line in facts["excluded"] for path in shlex.split(line))
    except ValueError as exc:
        raise ClusterFailed("exclude-path in /etc/vzdump.conf has an open quote") from exc
    return NodeDevices(
        classes=dict(line.partition(" ")[::2] for line in facts["pci"]),
        usb_disks=frozenset(facts["usb_disk"]),
        mappings=mappings,
        excluded=excluded,
    )
