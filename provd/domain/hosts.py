"""Hosts and their options. A MAC identifies a host, but never authenticates it (CVE-2016-4985)."""

import re
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta
from enum import StrEnum
from ipaddress import IPv4Address, IPv4Interface, IPv6Address, IPv6Interface, ip_interface
from typing import NewType

from attrs import field, frozen

from provd.domain.baremetal.power import HostPowerDriver, host_driver_errors
from provd.domain.errors import Invalid, Problem
from provd.domain.lifecycle import State
from provd.domain.provisioning.boot_mode import BootChoice
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.products import Product
from provd.domain.provisioning.profile import Profile
from provd.domain.text.printable import printable

HostId = NewType("HostId", int)
OperationId = NewType("OperationId", int)
IPAddress = IPv4Address | IPv6Address
IPInterface = IPv4Interface | IPv6Interface

CLOCK_TOLERANCE = timedelta(minutes=1)
CLOCK_WRONG = timedelta(minutes=5)
"""A clock that differs more from the cluster's starts and deletes nothing."""

TEST_MACHINE = "test machine"
"""The server type of the machine of a test installation. No key of a real one has a space."""

_MAC_SHAPES = re.compile(
    r"""[0-9a-f]{2}([: -]?)[0-9a-f]{2}(\1[0-9a-f]{2}){4}  # Pairs, as computers print them.
      | [0-9a-f]{4}([.-])[0-9a-f]{4}\3[0-9a-f]{4}        # Three or two groups, as switches do.
      | [0-9a-f]{6}-[0-9a-f]{6}""",
    re.VERBOSE,
)
_FILE_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,100}", re.ASCII)
_LABEL = re.compile(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?", re.ASCII | re.IGNORECASE)


@frozen(order=True)
class Mac:
    """An Ethernet address in canonical form: six lower-case octets with colons.

    Installers up to PVE 9.1 send lower case, 9.2 sends upper case, and iPXE can send hyphens.
    """

    text: str

    @classmethod
    def parse(cls, text: str) -> Mac:
        """Parse a MAC address in any common notation. Raises `Invalid` unless it is a unicast address."""
        match = _MAC_SHAPES.fullmatch(text.strip().lower())
        if match is None:
            raise Invalid(f"{text[:40]!r} is not a MAC address like 52:54:00:12:34:56", "mac")
        octets = re.findall("[0-9a-f]{2}", match[0])
        if int(octets[0], 16) & 1 or set(octets) == {"00"}:
            raise Invalid(f"{':'.join(octets)} is a group or null address, not one machine's", "mac")
        return cls(":".join(octets))

    def __str__(self) -> str:
        return self.text


def parse_hostname(text: str) -> str:
    """Return a host name as one DNS label in lower case, or raise `Invalid`.

    See RFC 1123 §2.1. The installer rejects labels of digits only.
    """
    name = text.strip()
    first, _, domain = name.partition(".")
    if domain and _LABEL.fullmatch(first) and not first.isdigit():
        raise Invalid(
            f"{text[:70]!r} is not a host name: use {first}, and set the option `domain` to {domain[:70]!r}",
            "hostname",
        )
    if _LABEL.fullmatch(name) is None or name.isdigit():
        raise Invalid(
            f"{text[:70]!r} is not a host name: 1 to 63 letters, digits and hyphens, not digits alone",
            "hostname",
        )
    return name.lower()


def parse_reason(value: object) -> str:
    """Return the reason why a host is protected.

    Raises `Invalid` unless it is one line of up to 200 characters.
    """
    if isinstance(value, bool):
        raise Invalid(
            'takes a reason like "has the backups", not true or false. To end a protection, leave it out '
            "and run `provd host unprotect`",
            "reason",
        )
    if not isinstance(value, str) or not 0 < len(value.strip()) <= 200:
        raise Invalid("the reason must be one line of 1 to 200 characters", "reason")
    return printable(value.strip(), prose=True)


def one_of[W: StrEnum](words: type[W]) -> Callable[[str], W]:
    """Return a parser that turns text into a member of the enumeration, or raises `Invalid`."""

    def parse(text: str) -> W:
        try:
            return words(text.strip().lower())
        except ValueError as exc:
            raise Invalid(f"{text[:40]!r} is not one of {', '.join(words)}") from exc

    return parse


def parse_file_name(text: str) -> str:
    """Return the text if it is a plain file name without a path, or raise `Invalid`."""
    name = text.strip()
    if _FILE_NAME.fullmatch(name) is None:
        raise Invalid(f"{text[:60]!r} is not the plain name of a file, like ipxe.efi")
    return name


def parse_nodeid(value: object) -> int:
    """Parse a node's ID in its cluster (corosync.conf(5)), also from the text of a form. Raises `Invalid`."""
    text = str(value).strip()
    if re.fullmatch(r"[1-9][0-9]{0,8}", text, re.ASCII) is None:
        raise Invalid(f"{text[:20]!r} is not a node id: a whole number from 1 on")
    return int(text)


@frozen(kw_only=True)
class StaticAddress:
    """The host's permanent address. Without one, the installer keeps its DHCP lease as a static address."""

    cidr: IPInterface
    """The address with its prefix length, like `192.168.1.21/24`."""
    gateway: IPAddress
    """The address of the default gateway."""
    dns: IPAddress
    """The address of the DNS server."""


@frozen(kw_only=True)
class AddressPool:
    """Static addresses for new hosts."""

    first: IPInterface
    """The first address, with the prefix length, like `192.168.1.51/24`."""
    last: IPAddress
    """The last address, in the same network."""
    gateway: IPAddress
    """The default gateway of these hosts."""
    dns: IPAddress
    """The DNS server of these hosts."""

    def validation_errors(self) -> Iterator[Problem]:
        """Yield a problem if `last` is before `first`, or outside its network."""
        if self.last not in self.first.network or int(self.last) < int(self.first.ip):
            yield ("last",), f"must be an address after {self.first.ip} in {self.first.network}"

    def __contains__(self, ip: IPAddress) -> bool:
        return ip in self.first.network and int(self.first.ip) <= int(ip) <= int(self.last)

    def addresses(self) -> Iterator[IPAddress]:
        return (self.first.ip + number for number in range(int(self.last) - int(self.first.ip) + 1))

    def static(self, ip: IPAddress) -> StaticAddress:
        """Return `ip` as a static address with the pool's prefix length, gateway and DNS server."""
        cidr = ip_interface(f"{ip}/{self.first.network.prefixlen}")
        return StaticAddress(cidr=cidr, gateway=self.gateway, dns=self.dns)


class Discovery(StrEnum):
    """How the firmware of a host learns its boot file. No method works with all firmware."""

    OFFER = "offer"
    """In the DHCP offer, with option 43 (PXE 2.1 discovery control 8). The default."""
    BOOT_SERVER = "boot-server"
    """In a separate reply on port 4011, for UEFI that ignores offers with option 43."""
    OFF = "off"
    """provd does not reply to this host."""


class LocalBoot(StrEnum):
    """How iPXE starts the local disk on UEFI. On BIOS it always starts the first disk."""

    EXIT = "exit"
    """Exit with an error, so that the firmware continues with its boot order. The default."""
    SANBOOT = "sanboot"
    """Start the first disk from iPXE, for firmware that stops in its setup menu instead."""


class Membership(StrEnum):
    """Whether a host joins the cluster."""

    JOIN = "join"
    """The default, if there is a cluster."""
    NONE = "none"
    """It stays standalone and is ready without a join."""


@frozen(kw_only=True)
class HostOptions:
    """Options of one host. None: the value of its server type, then the default."""

    address: StaticAddress | None = None
    """The static address of the host. Default: the one that it has."""
    dhcp: bool = False
    """Give that address up: the next installation keeps the address that DHCP offers."""
    filesystem: str | None = None
    """Overrides `filesystem` of its server type."""
    raid: str | None = None
    """Overrides `raid` of its server type."""
    disks: tuple[str, ...] | None = None
    """The disks to erase and install on, instead of `boot_disk` and `disks` of its server type."""
    timezone: str | None = None
    """Overrides `timezone` of its server type."""
    keyboard: str | None = None
    """Overrides `keyboard` of its server type."""
    country: str | None = None
    """Overrides `country` of its server type."""
    mailto: str | None = None
    """Overrides `mailto` of its server type."""
    domain: str | None = None
    """Overrides `domain` of its server type."""
    discovery: Discovery | None = None
    """How its firmware learns the boot file: in the DHCP offer (the default), on port 4011, or not from
    provd.
    """
    local_boot: LocalBoot | None = None
    """How iPXE starts the disk on UEFI. By default it exits to the firmware. Use `sanboot` if the firmware
    then stops in its menu.
    """
    loader: str | None = None
    """The file name of another iPXE build, like ipxe.efi if snponly.efi fails."""
    boot_mode: BootChoice | None = None
    """Overrides `boot_mode` of its server type."""
    product: Product | None = None
    """What a rebuild installs."""
    cluster: Membership | None = None
    """Whether it joins the cluster, which is the default. With `none`, it stays standalone."""
    links: tuple[IPAddress, ...] | None = None
    """Its addresses for the second and further corosync links, in order."""
    nodeid: int | None = None
    """Its node ID in the cluster. Default: the previous one, or the lowest free one."""
    power: tuple[HostPowerDriver, ...] | None = None
    """How provd switches it on and off. It tries the drivers in this order."""
    profile: Profile | None = None
    """Settings that differ from the profile of its server type."""

    def validation_errors(self) -> Iterator[Problem]:
        """Yield a problem for DHCP beside an address, and for driver settings that only a type may have."""
        if self.dhcp and self.address is not None:
            yield ("dhcp",), "is not possible together with `address`: remove one of them"
        for number, driver in enumerate(self.power or ()):
            for path, reason in host_driver_errors(driver):
                yield ("power", number, *path), reason


@frozen(kw_only=True)
class MachineNeeds:
    """What the installer needs on one machine, as provd has read it from that machine's system."""

    kernel_arguments: tuple[str, ...] = ()
    """The arguments that work around its hardware, such as `nomodeset`."""
    management_mac: Mac | None = None
    """The NIC that has the management address, if that is not the one that boots."""


NO_NEEDS = MachineNeeds()
NO_OPTIONS = HostOptions()


@frozen(kw_only=True, cache_hash=True)
class Host:
    """A registered machine."""

    id: HostId
    hostname: str
    mac: Mac
    server_type: str
    options: HostOptions
    """Those that apply: what the owner has declared, and what provd has learned."""
    declared: HostOptions = NO_OPTIONS
    """What the owner has last said."""
    learned: HostOptions = NO_OPTIONS
    """The address and system disks that apply unless the owner names others."""
    state: State
    state_since: datetime
    registered_at: datetime
    ip: IPAddress | None = None
    hardware_id: str | None = None
    memory_mib: int | None = None
    """The memory in the last first-boot report. None: unknown."""
    inventory_pending: bool = False
    retry_until: datetime | None = None
    """Until when a failed join can be retried without a new installation."""
    armed_until: datetime | None = None
    """The end of the offer to install. Set once when a rebuild starts; a restart does not extend it."""

    protected: str = ""
    """Why an operator does not want it to be rebuilt. Empty: it may be."""

    layout: Layout | None = None
    """How it was installed when a rebuild last found it running."""

    needs: MachineNeeds = NO_NEEDS

    address_used_at: datetime | None = None
    """Since when provd knows that a system of it has had the option `address`. None: none has yet."""

    @property
    def is_test(self) -> bool:
        """Whether the host is the virtual machine of a test installation."""
        return self.server_type == TEST_MACHINE

    def is_armed(self, at: datetime) -> bool:
        """Whether the installer may be offered at the time `at`.

        A clock that is behind the host's last change is wrong, so the time may be over.
        """
        if self.armed_until is None or self.protected:
            return False
        return self.state_since - CLOCK_TOLERANCE <= at < self.armed_until


@frozen(kw_only=True)
class Sighting:
    """An unregistered machine that has contacted provd."""

    mac: Mac
    address: str
    via: str
    first_seen: datetime
    last_seen: datetime
    times: int = field(default=1)
    firmware: str = ""
    """Its firmware type, like `UEFI x64`; empty: unknown."""
    label: str = ""
    """Its serial number, else its UUID; empty: unknown."""
    model: str = ""
    """The manufacturer and model that it claims; empty: unknown."""
    ignored: bool = False
    """The operator has hidden it."""
