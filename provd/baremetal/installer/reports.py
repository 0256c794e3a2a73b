"""Parses the reports of machines: the installer's system information and result, the call of the first-boot
script, and the disks that the live system finds.

All of this is untrusted. This module checks only its form; callers check whether it is true. Unknown keys are
ignored, because newer installers send more.
"""

import hashlib
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from ipaddress import ip_address
from typing import Annotated

from attrs import Factory, evolve, frozen
from cattrs import override

from provd.domain.baremetal.gpus import Gpu, parse_gpus
from provd.domain.baremetal.hardware import MAX_NAME, BootedHardware, Disk, Hardware, Link, hardware_name
from provd.domain.baremetal.identity import Identity, real_serials, real_uuid
from provd.domain.baremetal.wipe import DiskState, WipedDisk, with_unique_names
from provd.domain.disks.names import family
from provd.domain.disks.pool_member import PoolMember
from provd.domain.disks.volumes import Volume, contents_of, has_empty_pool, identifies, is_other_system
from provd.domain.errors import BadDocument, Invalid
from provd.domain.hosts import IPAddress, Mac
from provd.domain.provisioning.products import installer_release
from provd.domain.provisioning.ssh_keys import parse_ssh_public_key
from provd.domain.text import input_parser, wording
from provd.domain.text.input_parser import InputErrors, KeyPath
from provd.domain.text.secrets import Secret
from provd.domain.text.untrusted_json import one_line, parse_json

Objects = tuple[Mapping[str, object], ...]

PARSER = input_parser.new_parser(strict=False)

MAX_HOST_KEYS = 16
MAX_REMEMBERED = 64
"""NICs, and disks, that provd stores for one machine."""

_BROADCAST = ip_address("255.255.255.255")
_RELEASE = re.compile(r"([0-9]{1,4})\.([0-9]{1,4})(?:[.-].{0,40})?", re.DOTALL)
MOST_MEMORY_MIB = 1 << 30


def _release(text: str) -> tuple[int, int]:
    """Parse a release like `9.2` into (major, minor). Raises `Invalid`."""
    match = _RELEASE.fullmatch(text)
    if match is None:
        raise Invalid(f"{text[:40]!r} is not a release like 9.2")
    return int(match[1]), int(match[2])


def _links(entries: Objects) -> tuple[Link, ...]:
    """Return the reported NICs that have a name and a valid unicast MAC address."""
    return tuple(link for entry in entries if (link := _link(entry)) is not None)


def _connected(entries: Objects) -> tuple[Link, ...]:
    """Return the valid reported NICs that have a carrier."""
    return _links(tuple(entry for entry in entries if _is_true(entry.get("carrier"))))


def _drivers(entries: Objects) -> Mapping[Mac, str]:
    """Return the driver of each valid reported NIC."""
    return {link.mac: hardware_name(entry.get("driver")) for entry in entries if (link := _link(entry))}


def _link(entry: Mapping[str, object]) -> Link | None:
    """Return name and MAC of a reported NIC, or None if either is missing or invalid.

    The system information has the name as `link`, the installation report as `name`.
    """
    name = entry.get("link", entry.get("name"))
    mac = entry.get("mac")
    with suppress(Invalid):
        if isinstance(name, str) and isinstance(mac, str):
            return Link(name, Mac.parse(mac), _is_true(entry.get("volatile")))
    return None


def _boot_entries(numbers: tuple[int, ...]) -> tuple[int, ...]:
    """Return the valid (16-bit) numbers of UEFI boot entries, at most `MAX_REMEMBERED`."""
    return tuple(number for number in numbers if 0 <= number <= 0xFFFF)[:MAX_REMEMBERED]


def _mac(text: str) -> Mac | None:
    with suppress(Invalid):
        return Mac.parse(text)
    return None


def _management(entries: Objects) -> Link | None:
    """Return the first valid NIC that the installer marks as the management interface, or None."""
    managed = (_link(entry) for entry in entries if entry.get("is-management") is True)
    return next(filter(None, managed), None)


def _disks(value: object) -> tuple[Disk, ...]:
    """Parse the disks of an installation report, and skip those without a device name.

    The report is valid without any.
    """
    entries = value if isinstance(value, list) else []
    disks = [
        evolve(Disk.of_udev(properties), system=_is_true(entry.get("is-bootdisk")))
        for entry in entries[:MAX_REMEMBERED]
        if isinstance(entry, dict) and isinstance(properties := entry.get("udev-properties"), dict)
    ]
    return tuple(disk for disk in disks if disk.device)


def _unicast(address: IPAddress) -> IPAddress:
    """Return `address` if it identifies one host.

    Raises `Invalid` for a multicast, broadcast or unspecified address, or one with an IPv6 zone.
    """
    if address.is_multicast or address.is_unspecified or address == _BROADCAST or "%" in str(address):
        raise Invalid(f"{address} is not the address of one host")
    return address


def _host_keys(lines: Iterable[object]) -> tuple[str, ...]:
    """Return the distinct valid SSH public keys as `type base64`, without comments.

    Anything else is skipped.
    """
    keys: dict[str, None] = {}
    for line in lines:
        with suppress(Invalid):
            keys[" ".join(parse_ssh_public_key(line if isinstance(line, str) else "").split()[:2])] = None
    return tuple(keys)[:MAX_HOST_KEYS]


def _keys_by_type(keys: Mapping[str, object]) -> tuple[str, ...]:
    """Return the valid SSH host keys in a mapping from key type to key, as `type base64`."""
    return _host_keys(keys.values())


def _keys_listed(keys: tuple[object, ...]) -> tuple[str, ...]:
    """Return the valid SSH host keys in a list, as `type base64`. Raises `Invalid` if there are none."""
    if not (valid := _host_keys(keys)):
        raise Invalid("has no SSH host keys, so provd could not verify the host over SSH")
    return valid


def _is_true(value: object) -> bool:
    """Whether `value` is the boolean True, and not only truthy."""
    return value is True


def _memory(value: object) -> int | None:
    """Return a reported memory size in MiB, or None unless it is a plausible integer."""
    return value if type(value) is int and 0 < value <= MOST_MEMORY_MIB else None


@frozen(kw_only=True)
class Dmi:
    """What the firmware reports about the machine. Often empty, or a placeholder of the vendor."""

    uuid: str = ""
    serial: str = ""
    product_name: str = ""


def _dmi(value: object) -> Dmi:
    """Parse UUID, serial number and product name from the DMI section `system`.

    Values that are missing or not text are empty.
    """
    system = value if isinstance(value, dict) else {}
    uuid, serial, name = (
        text.strip() if isinstance(text := system.get(key), str) else "" for key in ("uuid", "serial", "name")
    )
    return Dmi(uuid=uuid, serial=serial, product_name=name)


def _serials(dmi: object) -> tuple[str, ...]:
    """Return the serial numbers of system, mainboard and chassis in the DMI data, without placeholders."""
    # The order is fixed, because the first one goes to the inventory.
    sections = map(dmi.get, ("system", "baseboard", "chassis")) if isinstance(dmi, dict) else ()
    texts = (section.get("serial") for section in sections if isinstance(section, dict))
    return real_serials(map(hardware_name, texts))


@frozen(kw_only=True)
class MachineInfo:
    """What the installer and the live system say about their machine."""

    links: Annotated[tuple[Link, ...], override(rename="network_interfaces"), _links]
    """The NICs in the kernel's order. The one that the machine booted from is not marked."""
    dmi: Annotated[Dmi, override(rename="dmi.system"), _dmi] = Dmi()
    serials: Annotated[tuple[str, ...], override(rename="dmi"), _serials] = ()

    @property
    def model(self) -> str:
        """The product name from the firmware, escaped and limited in length."""
        return one_line(self.dmi.product_name, MAX_NAME)

    @property
    def stored_links(self) -> tuple[Link, ...]:
        """The NICs as provd stores them: with escaped names, and limited in size and number."""
        return tuple(evolve(link, name=one_line(link.name, MAX_NAME)) for link in self.links[:MAX_REMEMBERED])

    @property
    def identity(self) -> Identity:
        """What identifies the machine: its UUID, serial numbers, model and NICs."""
        uuid = real_uuid(self.dmi.uuid) or ""
        return Identity(uuid=uuid, serials=self.serials, product=self.model, links=self.stored_links)


@frozen(kw_only=True)
class SystemInfo(MachineInfo):
    """The body of the installer's request for an answer, since 8.2."""

    release: Annotated[tuple[int, int], override(rename="iso.release"), _release]
    """The release of the product, e.g. (9, 2)."""
    product: Annotated[str, override(rename="product.product")]
    """The short name of the product, e.g. `pve`."""

    @property
    def installer(self) -> tuple[int, int]:
        """The release of Proxmox VE that has the same installer as this product and release."""
        return installer_release(self.product, self.release)

    @property
    def digest(self) -> str:
        """A hash of the firmware data, to recognize requests from the same machine.

        Machines without real DMI data share it, so callers compare the MAC too.
        """
        firmware = repr((self.dmi.uuid.lower(), self.dmi.serial, self.dmi.product_name))
        return hashlib.sha256(firmware.encode()).hexdigest()[:32]

    @property
    def hardware(self) -> Hardware:
        """The hardware record that provd stores for the machine, escaped and limited in size."""
        return Hardware(
            identity=self.digest,
            product=self.model,
            installer=self.installer,
            links=self.stored_links,
        )


def _volumes(reported: tuple[Volume, ...]) -> tuple[Volume, ...]:
    """Return the reported volumes with texts that are safe to store."""
    return tuple(
        evolve(
            volume,
            kind=hardware_name(volume.kind),
            label=hardware_name(volume.label),
            uuid=hardware_name(volume.uuid),
            table=hardware_name(volume.table),
            last_mount=hardware_name(volume.last_mount),
        )
        for volume in reported[:MAX_REMEMBERED]
    )


@frozen(kw_only=True)
class LiveDisk:
    """A disk as Linux describes it in /sys."""

    device: Annotated[str, hardware_name]
    model: Annotated[str, hardware_name]
    serial: Annotated[str, hardware_name]
    wwid: Annotated[str, hardware_name]
    size: int
    """In bytes."""
    usb: bool
    vendor: Annotated[str, hardware_name] = ""
    usb_serial: Annotated[str, hardware_name] = ""
    rotational: bool = True
    volumes: Annotated[tuple[Volume, ...] | None, _volumes] = None
    """The disk unless it is empty, and its partitions. None: they were not read."""
    root_pool: tuple[str, ...] = ()
    """The labels of its partitions that belong to a pool `rpool`."""

    @property
    def wwn(self) -> str:
        """The disk's World Wide Name as udev spells it: with `0x` in place of `naa.`."""
        return f"0x{self.wwid.removeprefix('naa.')}" if self.wwid.startswith("naa.") else self.wwid

    @property
    def disk(self) -> Disk:
        """This report converted to provd's `Disk` model, with what its volumes tell about its contents."""
        volumes = self.volumes or ()
        return Disk(
            device=self.device,
            model=self.model,
            serial=self.serial or self.usb_serial,
            other_serial=self.usb_serial,
            wwn="" if self.wwid.startswith("t10.") else self.wwn,  # That kind only repeats the serial number.
            as_in_udev=family(self.device) == "nvme" or (self.vendor == "ATA" and not self.usb),
            size=self.size,
            rotational=self.rotational,
            usb=self.usb,
            contents=None if self.volumes is None else contents_of(volumes),
            root_pool=tuple(map(PoolMember.parse, self.root_pool[:32])),
            uuids=tuple(volume.uuid for volume in volumes if volume.uuid and identifies(volume.kind)),
            table=next((volume.table for volume in volumes if not volume.partition_type), ""),
            has_other_system=is_other_system(volumes),
            has_empty_pool=has_empty_pool(volumes),
        )

    @property
    def wiped_disk(self) -> WipedDisk:
        """This disk as an undecided entry of an erasure, named like udev's ID_SERIAL_SHORT and ID_WWN."""
        return WipedDisk(
            names=tuple(filter(None, (self.serial, self.wwn))),
            device=self.device,
            model=self.model,
            serial=self.serial,
            size=self.size,
            usb=self.usb,
            state=DiskState.UNDECIDED,
        )


@frozen(kw_only=True)
class LiveInfo(MachineInfo):
    """What the live system reports about its machine, including the disks."""

    boot: str
    """A random id of this boot."""
    disks: tuple[LiveDisk, ...]
    memory_mib: Annotated[int | None, _memory] = None
    connected: Annotated[tuple[Link, ...], override(rename="network_interfaces"), _connected] = ()
    """The NICs that have a link."""
    network_entries: Annotated[tuple[int, ...], _boot_entries] = ()
    bios: bool | None = None
    read_only: bool = False
    """Whether the machine would follow no order to erase, as before a hardware test."""
    processor: Annotated[str, hardware_name] = ""
    firmware: Annotated[str, hardware_name] = ""
    drivers: Annotated[Mapping[Mac, str], override(rename="network_interfaces"), _drivers] = Factory(dict)
    gpus: Annotated[tuple[Gpu, ...] | None, parse_gpus] = None

    def booted_hardware(self, mac: Mac) -> BootedHardware:
        """Return the hardware of a machine that has booted from the NIC `mac`."""
        return BootedHardware(
            processor=self.processor,
            firmware=self.firmware,
            memory_mib=self.memory_mib,
            driver=self.drivers.get(mac, ""),
        )

    @property
    def described(self) -> str:
        """A summary of the inspected machine for the log: identity, memory, GPUs and NICs, but not the disks.

        NICs are listed by MAC, because the installer changes their names.
        """
        nics = (f"{nic.mac} ({'link' if nic in self.connected else 'no link'})" for nic in self.links[:8])
        memory = f"; {wording.size(self.memory_mib << 20)} of memory" if self.memory_mib else ""
        gpus = "".join(f"; GPU {gpu.described}" for gpu in (self.gpus or ())[:8])
        return f"inspected {self.identity.described}{memory}{gpus}; network cards: {', '.join(nics)}"

    @property
    def wiped_disks(self) -> list[WipedDisk]:
        """All disks as undecided entries of an erasure.

        A disk without a serial number of its own gets a name that is only valid during this boot.
        """
        return with_unique_names([disk.wiped_disk for disk in self.disks], self.boot)


@frozen(kw_only=True)
class InstallReport:
    """The body of the post-installation webhook, since 8.3.

    Since 9.2.5 the installer sends "unknown" or nothing for what it could not read.
    """

    fqdn: str
    host_keys: Annotated[tuple[str, ...], override(rename="ssh-public-host-keys"), _keys_by_type] = ()
    """`type base64` lines of the new system's SSH host keys."""
    management: Annotated[Link | None, override(rename="network-interfaces"), _management] = None
    """The management NIC. None if the installer marked none (9.1 and 9.2 do not, with pinned names)."""
    disks: Annotated[tuple[Disk, ...], _disks] = ()
    """The disks without their size: the installer reports the space that it was told to use."""
    processor: Annotated[str, override(rename="cpu-info.model"), hardware_name] = ""
    secure_boot: Annotated[bool, override(rename="boot-info.secureboot"), _is_true] = False


@frozen(kw_only=True)
class PhoneHome:
    """What the first-boot script posts from the new system.

    `ip` may be any unicast address: the caller checks whether it is the sender's.
    """

    ip: Annotated[IPAddress, _unicast]
    uuid: Annotated[str | None, real_uuid]
    mac: Annotated[Mac | None, _mac] = None
    host_keys: Annotated[tuple[str, ...], _keys_listed]
    memory_mib: Annotated[int | None, _memory] = None
    """The machine's memory. None if the script is older than this field, or the kernel did not report it."""
    firmware: Annotated[str, hardware_name] = ""
    """Version and date of BIOS or UEFI."""
    gpus: Annotated[tuple[Gpu, ...] | None, parse_gpus] = None

    def validation_errors(self) -> Iterator[tuple[KeyPath, str]]:
        """Yield an error if the report has neither a UUID nor a MAC address."""
        if self.uuid is None and self.mac is None:
            yield ("mac",), "must be a MAC address where the firmware has no UUID"

    @property
    def hardware_id(self) -> str:
        """The id of the machine: its firmware UUID, or else `mac-` and its MAC address."""
        return self.uuid or f"mac-{self.mac}"


def parse_system_info(body: bytes) -> SystemInfo:
    """Parse the JSON body of the installer's request for an answer file. Raises `BadDocument`."""
    return _parse(SystemInfo, body)


def parse_live_info(body: bytes) -> LiveInfo:
    """Parse the live system's JSON report about its machine and disks. Raises `BadDocument`."""
    return _parse(LiveInfo, body)


def _udev_disks(devices: Mapping[str, Mapping[str, object]]) -> tuple[Disk, ...]:
    """Return the disks among udev's devices.

    Devices whose name is of no known family of disks are skipped.
    """
    return tuple(disk for disk in map(Disk.of_udev, devices.values()) if family(disk.device))


def _udev_macs(devices: Mapping[str, Mapping[str, object]]) -> tuple[Mac, ...]:
    """Return the MAC addresses of udev's NICs, from their property ID_NET_NAME_MAC."""
    return tuple(filter(None, (_mac(str(nic.get("ID_NET_NAME_MAC"))[3:]) for nic in devices.values())))


def _udev_drivers(devices: Mapping[str, Mapping[str, object]]) -> Mapping[Mac, str]:
    return {
        mac: hardware_name(nic.get("ID_NET_DRIVER", ""))
        for name, nic in devices.items()
        for mac in _udev_macs({name: nic})
    }


@frozen(kw_only=True)
class UdevInfo:
    """The installer's run-env-udev.json."""

    disks: Annotated[tuple[Disk, ...], _udev_disks]
    nics: Annotated[tuple[Mac, ...], _udev_macs] = ()
    drivers: Annotated[Mapping[Mac, str], override(rename="nics"), _udev_drivers] = Factory(dict)
    network_entries: Annotated[tuple[int, ...], _boot_entries] = ()
    """The numbers of the UEFI boot entries for PXE boot that lead the boot order. The relay adds them."""


def parse_udev_info(body: bytes) -> UdevInfo:
    """Parse the installer's run-env-udev.json, which lists disks and NICs. Raises `BadDocument`."""
    return _parse(UdevInfo, body)


def parse_install_report(body: bytes) -> InstallReport:
    """Parse the JSON body of the installer's post-installation webhook. Raises `BadDocument`."""
    return _parse(InstallReport, body)


def parse_phone_home(body: bytes) -> PhoneHome:
    """Parse the JSON that the first-boot script posts from the new system. Raises `BadDocument`."""
    return _parse(PhoneHome, body)


def _parse[T](kind: type[T], body: bytes) -> T:
    """Parse a JSON body into the class `kind`, whose fields may name nested keys as `section.key`.

    Raises `BadDocument`.
    """
    document = parse_json(body)
    if isinstance(document, dict):  # keys of the second level are called `iso.release`
        sections = [(name, section) for name, section in document.items() if isinstance(section, dict)]
        inner = {f"{name}.{key}": value for name, section in sections for key, value in section.items()}
        document = {**inner, **document}
    try:
        return input_parser.parse(kind, document, PARSER)
    except InputErrors as exc:
        raise BadDocument(str(exc)) from exc


def report_token(body: bytes) -> Secret:
    """Return the token in the body of an installation report. Empty if there is none.

    Since PVE 9.2, the report repeats the webhook's `auth-token`.
    """
    with suppress(BadDocument):
        document = parse_json(body)
        if isinstance(document, dict) and isinstance(token := document.get("token"), str):
            return Secret(token)
    return Secret("")
