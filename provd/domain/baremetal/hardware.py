"""The hardware that a machine reported at its last installation.

NICs come with the request for the answer file, disks and processor with the report of a finished
installation, memory, firmware and GPUs from the new system. Installers up to 9.2 report no disks before they
erase them, and never their size. All values are untrusted text.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence

from attrs import evolve, field, frozen

from provd.domain.baremetal.gpus import Gpu
from provd.domain.disks.contents import Content, in_words
from provd.domain.disks.names import BY_ID, family
from provd.domain.disks.pool_member import PoolMember
from provd.domain.hosts import Mac
from provd.domain.text import wording
from provd.domain.text.untrusted_json import one_line

MAX_NAME = 128
"""Characters of a name that provd stores. Names from udev are shorter."""

KERNEL_SHARE = 1 / 64
"""The part of the memory that Linux uses to manage it, and does not report: 64 bytes for each 4 KiB."""
LEAST_GIB = 0.5
"""Smaller differences are ignored, because each kernel reports a slightly different size."""


def hardware_name(value: object) -> str:
    """Return a name that a machine reported as one short line that is safe to store.

    Empty if it is no text.
    """
    return one_line(" ".join(value.split()), MAX_NAME) if isinstance(value, str) else ""


@frozen
class Link:
    """A network link with its name in the installer's kernel. The name is untrusted text."""

    name: str
    mac: Mac
    is_volatile: bool = field(default=False, eq=False, repr=False)  # `Identity.key` hashes the repr.
    """It is on USB, or the kernel has made up its address. The installer does not report that."""

    @property
    def key(self) -> str:
        """The MAC address as text, which identifies the NIC across reports."""
        return str(self.mac)

    @property
    def has_local_address(self) -> bool:
        """Whether its MAC address is locally administered, and not one of a manufacturer."""
        return bool(int(str(self.mac)[:2], 16) & 2)

    @property
    def may_be_random(self) -> bool:
        """Whether its address may change with each boot, like that of the USB card of many BMCs."""
        has_usb_name = bool(re.fullmatch(r"usb\d+|enx\w+|en\w*\du\d\w*", self.name))
        return self.has_local_address and (self.is_volatile or has_usb_name)

    @property
    def described(self) -> str:
        """The name with the MAC address, like `eno1 (1c:69:7a:aa:bb:cc)`."""
        return f"{self.name} ({self.mac})"


def management_link(links: Sequence[Link], name: str | None, default_mac: Mac) -> Link | None:
    """Return the NIC with this name or, without a name, the one with `default_mac`. None: there is none.

    The name of a card with several ports, like `enp2s0` for `enp2s0f1np1`, means its port with `default_mac`.
    """
    default = next((link for link in links if link.mac == default_mac), None)
    if name is None:
        return default
    if named := next((link for link in links if link.name == name), None):
        return named
    port = re.compile(rf"{re.escape(name)}(f[0-9]+)?(np[0-9]+)?")
    return default if default is not None and port.fullmatch(default.name) else None


@frozen(kw_only=True)
class Disk:
    """A disk with its udev properties; empty if unknown."""

    device: str
    """`/dev/nvme0n1`"""
    model: str = ""
    serial: str = ""
    """The short serial number, as printed on the disk."""
    serial_id: str = ""
    """udev's ID_SERIAL, which is part of links like ata-…."""
    wwn: str = ""
    wwn_id: str = ""
    """udev's ID_WWN_WITH_EXTENSION, which is part of links like wwn-…."""
    firmware: str = ""
    other_serial: str = ""
    """SCSI and USB disks have a second one."""
    links: tuple[str, ...] = ()
    """Its links in /dev/disk/by-id."""
    as_in_udev: bool = True
    """False: udev may have another serial number for it, or another spelling."""
    size: int = 0
    """In bytes. 0: unknown, and so is `rotational`."""
    rotational: bool = False
    usb: bool = False
    system: bool = False
    """The installed system is on it."""
    contents: tuple[Content, ...] | None = None
    """What is on the disk. None: unknown."""
    root_pool: tuple[PoolMember, ...] = ()
    """The labels of its partitions that belong to a pool `rpool`, if provd has read them."""
    uuids: tuple[str, ...] = field(default=(), repr=False)  # `Identity.key` hashes the repr.
    """Those of its physical volumes, pools and file systems."""
    table: str = field(default="", repr=False)
    """The UUID of its partition table, if the live system has read it."""
    has_other_system: bool = field(default=False, repr=False)
    """The live system has found only an operating system on it, which is not from Proxmox."""
    has_empty_pool: bool = field(default=False, repr=False)
    """It has found a group `pve` with only the installer's volumes, among them the thin pool."""

    @classmethod
    def of_udev(cls, properties: Mapping[str, object]) -> Disk:
        """Build a disk from its untrusted udev properties."""

        def text(key: str) -> str:
            """Return a udev property as sanitized text, or an empty text if it is missing."""
            return hardware_name(properties.get(key))

        links = str(properties.get("DEVLINKS", "")).split()[:32]
        return cls(
            device=text("DEVNAME"),
            model=text("ID_MODEL").replace("_", " ").strip(),
            serial=text("ID_SERIAL_SHORT"),
            serial_id=text("ID_SERIAL"),
            wwn=text("ID_WWN"),
            wwn_id=text("ID_WWN_WITH_EXTENSION"),
            firmware=text("ID_REVISION"),
            other_serial=text("ID_SCSI_SERIAL"),
            links=tuple(sorted(one_line(link, 2 * MAX_NAME) for link in links if link.startswith(BY_ID))),
            as_in_udev=text("ID_SERIAL_SHORT") == properties.get("ID_SERIAL_SHORT", ""),
            usb=text("ID_BUS") == "usb" or "-usb" in text("ID_PATH"),
        )

    def with_contents_of(self, other: Disk) -> Disk:
        """Return the disk with all that another report says about what is on it."""
        return evolve(
            self,
            contents=other.contents,
            root_pool=other.root_pool,
            uuids=other.uuids,
            table=other.table,
            has_other_system=other.has_other_system,
            has_empty_pool=other.has_empty_pool,
        )

    def without_contents(self) -> Disk:
        """Return the disk as one whose contents are unknown."""
        return self.with_contents_of(Disk(device=self.device))

    @property
    def serial_number(self) -> str:
        """The short serial number. virtio disks and eMMC have none in udev, so they use ID_SERIAL."""
        return self.serial or (self.serial_id if family(self.device) in ("vd", "mmcblk") else "")

    @property
    def blank(self) -> bool:
        """Whether the disk is known to hold nothing."""
        return self.contents == ()

    @property
    def key(self) -> str:
        """An identifier that survives a reboot: the serial number, else WWN, model or device.

        A reboot can change the device. The key is not unique without a serial number.
        """
        return self.serial or self.wwn or self.model or self.device

    @property
    def described(self) -> str:
        """The device with model and serial number, like `/dev/sda (WDC WD40EFRX, serial WX1)`."""
        about = [self.model, f"serial {self.serial_number}" if self.serial_number else ""]
        inside = ", ".join(word for word in about if word)
        return f"{self.device} ({inside})" if inside else self.device

    @property
    def detailed(self) -> str:
        """The text with size and contents: `/dev/sda (WDC WD40EFRX, serial WX1), 3726 GiB: ZFS pool tank`."""
        size = f", {wording.size(self.size)}" if self.size else ""
        return self.described + size + (f": {in_words(self.contents)}" if self.contents else "")


@frozen(kw_only=True)
class Hardware:
    identity: str
    """Identifies the machine. Reports of another machine are discarded. Empty: no installer sent it."""
    product: str
    """The product name of the machine, like `NUC11TNHi5`."""
    installer: tuple[int, int]
    """The release of the last installer, like (9, 2)."""
    links: tuple[Link, ...]
    disks: tuple[Disk, ...] | None = None
    """None: the machine has not completed an installation yet."""
    memory_mib: int | None = None
    """The memory as the kernel reports it: slightly less than installed."""
    processor: str = ""
    firmware: str = ""
    """Version and date of BIOS or UEFI."""
    secure_boot: bool = False
    """Whether Secure Boot was enabled at the last completed installation."""
    bios: bool | None = None
    """Whether it booted without UEFI for its inspection. None: unknown."""
    gpus: tuple[Gpu, ...] | None = None
    """None: unknown."""

    def may_have(self, mac: Mac) -> bool:
        """Whether this can be the machine with that NIC. A replaced host keeps its old report for a while."""
        return not self.links or any(link.mac == mac for link in self.links)


@frozen(kw_only=True)
class BootedHardware:
    """What a machine has said about itself during a PXE boot. Unlike `Hardware`, it needs no installation."""

    processor: str = ""
    firmware: str = ""
    memory_mib: int | None = None
    driver: str = ""
    """The driver of the NIC that boots."""


_LISTED = re.compile(r"/dev/(([hs]|x?v)d[a-z]+|nvme\d+n\d+|cciss/c\d+d\d+)")
"""The disks that Proxmox VE lists. The installer reports others too, such as SD cards."""


def with_listed(known: tuple[Disk, ...] | None, listed: Iterable[Disk]) -> tuple[Disk, ...]:
    """Merge the disks that a node lists with the `known` disks from the installer's report.

    A known disk keeps its details. One that is not listed stays only if Proxmox VE never lists its kind.
    """
    unmatched = list(known or ())
    merged = []
    for disk in listed:
        same = next((candidate for candidate in unmatched if candidate.key == disk.key), None)
        if same is not None:
            unmatched.remove(same)
        merged.append(same or disk)
    return (*merged, *(disk for disk in unmatched if not _LISTED.fullmatch(disk.device)))


def _comparable_links(hardware: Hardware, other: Hardware) -> tuple[Link, ...]:
    """Return the cards of `hardware` without those that may have a random address.

    In the installer, a USB card can have a name like `eth1`. Only the `other` report then identifies it.
    """
    links = tuple(link for link in hardware.links if not link.may_be_random)
    known = {link.key for link in other.links}
    unknown = [link for link in links if link.has_local_address and link.key not in known]
    unnamed = sum(link.may_be_random for link in other.links) - (len(hardware.links) - len(links))
    return tuple(link for link in links if link not in unknown) if len(unknown) <= unnamed else links


def with_volatile_links(before: Hardware, after: Hardware) -> Hardware:
    """Return `after` with a mark on the cards that only `before` identifies as having a random address."""
    stable = _comparable_links(after, before)
    links = (link if link in stable else evolve(link, is_volatile=True) for link in after.links)
    return evolve(after, links=tuple(links))


def differences(before: Hardware, after: Hardware) -> Iterator[str]:
    """Yield a phrase for each change of hardware, like `16 GiB less memory`. Unknown values are skipped."""
    if before.identity and after.identity and before.identity != after.identity:
        yield f"another machine, {after.product or 'of an unknown model'}"
    if before.memory_mib and after.memory_mib:
        gib = round((after.memory_mib - before.memory_mib) / 1024 / (1 - KERNEL_SHARE), 1)
        if abs(gib) >= LEAST_GIB:
            yield f"{abs(gib):g} GiB {'more' if gib > 0 else 'less'} memory"
    for name, old, new in (
        ("processor", before.processor, after.processor),
        ("firmware", before.firmware, after.firmware),
    ):
        if old and new and old != new:
            yield f"{name} {new} instead of {old}"
    yield from _exchanged("disk", before.disks or (), after.disks or ())
    yield from _exchanged("network card", _comparable_links(before, after), _comparable_links(after, before))
    if before.gpus is not None and after.gpus is not None:
        yield from (f"new GPU {gpu.described}" for gpu in _missing_in(before.gpus, after.gpus))
        yield from (f"missing GPU {gpu.described}" for gpu in _missing_in(after.gpus, before.gpus))
    versions = {disk.key: disk.firmware for disk in before.disks or ()}
    for disk in after.disks or ():
        last = versions.get(disk.key)
        if last and disk.firmware and last != disk.firmware:
            yield f"firmware {disk.firmware} instead of {last} on {disk.described}"


def _exchanged[Part: (Disk, Link, Gpu)](
    name: str, before: tuple[Part, ...], after: tuple[Part, ...]
) -> Iterator[str]:
    """Yield a phrase for each disk or NIC that is new or missing. Yields nothing if either list is empty."""
    if before and after:
        yield from (f"new {name} {part.described}" for part in _missing_in(before, after))
        yield from (f"missing {name} {part.described}" for part in _missing_in(after, before))


def _missing_in[Part: (Disk, Link, Gpu)](these: Iterable[Part], others: Iterable[Part]) -> Iterator[Part]:
    """Yield the parts of `others` that `these` lack. Parts with the same key are counted."""
    left = Counter(part.key for part in these)
    for part in others:
        left[part.key] -= 1
        if left[part.key] < 0:
            yield part
