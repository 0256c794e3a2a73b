"""Finds the guests, storages and mounts that refer to a disk, even if nothing is on it yet."""

import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.names import BY_ID, whole_disk
from provd.domain.disks.recognition import is_called
from provd.domain.text.untrusted_json import one_line

_GUEST = re.compile(r"pve/nodes/([^/]+)/(qemu-server|lxc)/([0-9]+)\.conf.*")
_DEVICE = re.compile(r"""/dev/[^,\s"']+""")
_PCI = re.compile(r"(?<![0-9a-f:])(?:[0-9a-f]{4,}:)?([0-9a-f]{2}:[0-9a-f]{2}(?:\.[0-7])?)(?![0-9a-f:])")
_USB = re.compile(r"\b(?:[0-9]+-[0-9.]+|(?:0x)?[0-9a-f]{4}:(?:0x)?[0-9a-f]{4})\b")


@frozen
class Reference:
    """A line of a configuration file."""

    user: str
    """The guest or file that has it."""
    line: str
    is_local: bool
    """Whether it is meant for this node, and not for another one."""


@frozen
class DiskUsers:
    """What the configuration files of a node and its cluster refer to."""

    references: Sequence[Reference]
    links: Mapping[str, str]
    """The device behind each path in them that is a link on this node."""

    @classmethod
    def parse(cls, output: str, node: str) -> DiskUsers:
        """Parse what `references` of pool-disks.sh has printed on this node."""
        links = dict(re.findall(r"(?m)^link (\S+) (\S+)$", output))
        lines = (line.partition(":") for line in output.splitlines() if not line.startswith("link "))
        return cls([_reference(file, line, node) for file, _, line in lines], links)

    def of_disk(self, disk: Disk, attachment: str) -> str:
        """Return the first user of the disk, which is attached as `attachment_of` prints it, or nothing."""
        if re.search(r"/session[0-9]+/", attachment):
            return "an iSCSI storage"
        users = (
            reference.user
            for reference in self.references
            if self._names(reference, disk) or (reference.is_local and _passes_on(reference, attachment))
        )
        return next(users, "")

    def of_storage(self, storage: str) -> str:
        """Return the first guest of this node that has a volume on the storage, or nothing."""
        volume = re.compile(rf"[ =]{re.escape(storage)}:(vm|base|subvol|basevol)-[0-9]+-")
        return next((ref.user for ref in self.references if ref.is_local and volume.search(ref.line)), "")

    def _names(self, reference: Reference, disk: Disk) -> bool:
        """Whether the line has a path of the disk. On another node, only its ID means the same disk."""
        for path in _DEVICE.findall(reference.line):
            if path.startswith(BY_ID) and is_called(disk, whole_disk(path)):
                return True
            if reference.is_local and re.fullmatch(
                rf"{re.escape(disk.device)}(p?[0-9]+)?", self.links.get(path, path)
            ):
                return True
        return False


def _reference(file: str, line: str, node: str) -> Reference:
    if guest := _GUEST.fullmatch(file):
        kind = "CT" if guest[2] == "lxc" else "VM"
        return Reference(f"{kind} {guest[3]}", line, guest[1].lower() == node.lower())
    is_local = not file.startswith("pve/mapping/") or f"node={node.lower()}" in re.split("[ ,]", line.lower())
    return Reference(one_line(f"/etc/{file}"), line, is_local)


def _passes_on(reference: Reference, attachment: str) -> bool:
    """Whether the line gives a guest the PCI controller or the USB device that the disk is attached to."""
    return any(re.search(f"{pattern}(/|$)", attachment) for pattern in _passed_devices(reference))


def _passed_devices(reference: Reference) -> Iterator[str]:
    """Yield a pattern for each PCI or USB device in the line, as a part of a path in sysfs."""
    line = reference.line.lower()
    if line.startswith("hostpci") or "vfio-pci" in line or reference.user.endswith("mapping/pci.cfg"):
        yield from (rf":{re.escape(address)}(\.[0-7])?" for address in _PCI.findall(line))
    if re.match("usb[0-9]", line) or reference.user.endswith("mapping/usb.cfg"):
        yield from (f"/{re.escape(device.replace('0x', ''))}" for device in _USB.findall(line))
