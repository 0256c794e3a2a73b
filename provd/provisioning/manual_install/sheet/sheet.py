"""Builds the installer sheet. It is a pure function of what provd has stored, so it needs no running node."""

from collections.abc import Iterator, Sequence
from typing import TypedDict

from attrs import Factory, frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.hosts import StaticAddress
from provd.domain.provisioning.layout import Layout
from provd.provisioning.manual_install.sheet.console import console_commands, network_advice
from provd.provisioning.manual_install.sheet.disks import SparedDisk, disk_advice, spared_disks

READ_FINGERPRINT = (
    "To read its fingerprint, log in as root at its console, run `pvenode cert info`, and look at "
    "pve-ssl.pem."
)


@frozen(kw_only=True)
class SheetFacts:
    """The facts from which an installer sheet is built. Empty values are unknown."""

    node: str = ""
    is_new: bool = False
    """Whether the host has never been a node. Then the other values are those of the cluster."""
    is_online: bool = False
    has_settings: bool = True
    release: str = ""
    layout: Layout = Factory(Layout)
    address: StaticAddress | None = None
    macs: Sequence[str] = ()
    """The MAC addresses of the NICs that carry the management address."""
    tag: str = ""
    lacp: bool = False
    disks: Sequence[Disk] = ()


class SheetEntry(TypedDict):
    name: str
    """release, filesystem, timezone, password, card, fqdn, address, gateway or dns."""
    label: str
    value: str
    """Empty: you choose it, or provd does not know it."""
    hint: str


class InstallerSheet(TypedDict):
    hostname: str
    address: str | None
    """The IP address of a system that is installed like this."""
    warnings: Sequence[str]
    disks: Sequence[SparedDisk]
    """Leave these alone. Empty: provd does not know the disks."""
    disk_advice: Sequence[str]
    entries: Sequence[SheetEntry]
    """In the order of the installer's questions."""
    network_advice: str
    console_commands: Sequence[str]
    """They make the system reachable on a tagged VLAN or a bond."""
    fingerprint_advice: str
    command: str
    """The next step."""


def installer_sheet(facts: SheetFacts) -> InstallerSheet:
    """Build the sheet that tells the owner what to enter in the installer, and which command to run next."""
    address = str(facts.address.cidr.ip) if facts.address is not None and not facts.is_new else None
    if facts.is_new:
        command = "provd host join --onto ADDRESS"
    else:
        command = f"provd host replace {facts.node.lower()} --onto {address or 'ADDRESS'}"
    return InstallerSheet(
        hostname=facts.node,
        address=address,
        warnings=list(_warnings(facts)),
        disks=spared_disks(facts.disks),
        disk_advice=list(disk_advice(facts.disks, had_system=not facts.is_new)),
        entries=[*_system(facts), *_network(facts)],
        network_advice=network_advice(facts.tag, lacp=facts.lacp),
        console_commands=console_commands(facts.tag, lacp=facts.lacp),
        fingerprint_advice=READ_FINGERPRINT,
        command=command,
    )


def _warnings(facts: SheetFacts) -> Iterator[str]:
    """Yield the sheet's warnings: that the node may still run, and that it has no configuration backup."""
    if facts.is_online:
        yield (
            f"{facts.node} was online when provd last looked. If it still runs, first run "
            f"`provd host move {facts.node.lower()}`, which takes care of its guests. To install on the "
            "same disk, see `provd manual usb-stick`."
        )
    if not facts.is_new and not facts.has_settings:
        yield f"provd has no readable configuration backup of {facts.node}, so this sheet can be incomplete."


def _entry(name: str, label: str, value: object, otherwise: str, hint: str = "") -> SheetEntry:
    """Build one row of the sheet. Its hint is `hint` if `value` is known, and `otherwise` if it is not."""
    return SheetEntry(name=name, label=label, value=str(value or ""), hint=hint if value else otherwise)


def _system(facts: SheetFacts) -> Iterator[SheetEntry]:
    """Yield the sheet's rows for the release, file system, time zone and password."""
    layout = facts.layout
    major = facts.release.partition(".")[0]
    yield _entry(
        "release", "Proxmox VE ISO", facts.release, "the release of your cluster", f"or a later {major}.x"
    )
    raid = f" ({layout.raid.upper()})" if layout.raid else ""
    filesystem = layout.filesystem and layout.filesystem + raid
    yield _entry(
        "filesystem",
        "Filesystem",
        filesystem,
        "unknown: zfs for local-zfs, ext4 for local-lvm",
        "under Options",
    )
    yield _entry("timezone", "Time zone", layout.timezone, "your own")
    yield _entry("password", "Password", "", "your choice; provd asks for it once")


def _network(facts: SheetFacts) -> Iterator[SheetEntry]:
    """Yield the sheet's rows for the management NIC, host name, IP address, gateway and DNS server."""
    address = facts.address
    domain = facts.layout.domain or "home.arpa"
    cabled = "the card with the cable to your nodes' network"
    yield _entry(
        "card",
        "Management Interface",
        " or ".join(facts.macs),
        cabled,
        "in another machine, the card with that cable",
    )
    yield _entry(
        "fqdn", "Hostname (FQDN)", facts.node and f"{facts.node}.{domain}", f"a new name, like NAME.{domain}"
    )
    free = f"a free one in {address.cidr.network if address else 'the network of your nodes'}"
    own = address.cidr if address is not None and not facts.is_new else None
    otherwise = f"{free}, outside the range of DHCP" if facts.is_new else "the one that it had"
    yield _entry("address", "IP Address (CIDR)", own, otherwise)
    yield _entry("gateway", "Gateway", address and address.gateway, "your router", "even if it is down")
    yield _entry("dns", "DNS Server", address and address.dns, "your DNS server", "even if it is down")
