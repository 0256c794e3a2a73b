"""Reads from a node how it has booted, and what it has for a virtual machine."""

import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from enum import StrEnum
from importlib.resources import files
from ipaddress import IPv4Interface

from attrs import frozen

from provd.domain.cluster.storage_content import takes_disks_of
from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.ssh.shell import shell

FIRMWARE = files(__package__).joinpath("firmware.sh").read_text()
_NODE = files(__package__).joinpath("node.sh").read_text()

_CANNOT_ALLOCATE = ("iscsi", "iscsidirect")


class Firmware(StrEnum):
    BIOS = "bios"
    UEFI = "uefi"
    SECURE_BOOT = "secure-boot"


@frozen
class StorageSpace:
    name: str
    free: int
    """Bytes."""
    shared: bool = False


@frozen(kw_only=True)
class Offer:
    firmware: Firmware | None
    """None: the node cannot tell."""
    processor: str
    has_kvm: bool
    bridges: Mapping[str, bool]
    """Whether each can give a port its own VLAN."""
    vlans: Mapping[str, tuple[str, int]]
    """The parent and the ID of each VLAN interface."""
    addresses: Sequence[tuple[str, IPv4Interface]]
    storages: Sequence[StorageSpace]
    """Those that are active, and take the disks of virtual machines."""


def offer_command() -> str:
    return shell(FIRMWARE + _NODE)


def parse_firmware(found: Mapping[str, Sequence[str]]) -> Firmware | None:
    return next((one for one in Firmware if one in found["firmware"]), None)


def parse_offer(found: Mapping[str, Sequence[str]], node: str) -> Offer:
    """Raises `ClusterFailed`."""
    vlans = (words for line in found["vlan"] if len(words := line.split()) == 3)
    return Offer(
        firmware=parse_firmware(found),
        processor=one_line("".join(found["processor"])),
        has_kvm=bool(found["kvm"]),
        bridges={line.partition(" ")[0]: line.endswith(" vlans") for line in found["bridge"]},
        vlans={name: (parent, int(number)) for name, number, parent in vlans},
        addresses=tuple(_addresses(found["address"])),
        storages=_storages("".join(found["storages"]), node),
    )


def _addresses(lines: Sequence[str]) -> Iterator[tuple[str, IPv4Interface]]:
    for name, _, address in (line.partition(" ") for line in lines):
        with suppress(ValueError):
            yield name, IPv4Interface(address)


def _storages(text: str, node: str) -> list[StorageSpace]:
    try:
        return [
            StorageSpace(
                str(row["storage"]),
                int(row.get("maxdisk", 0)) - int(row.get("disk", 0)),
                bool(row.get("shared")),
            )
            for row in json.loads(text)
            if (row.get("type"), row.get("node"), row.get("status")) == ("storage", node, "available")
            and takes_disks_of("qemu", row.get("content", ""))
            and row.get("plugintype") not in _CANNOT_ALLOCATE
        ]
    except (ValueError, TypeError, KeyError, AttributeError) as exc:
        raise ClusterFailed("provd does not understand its list of storages") from exc
