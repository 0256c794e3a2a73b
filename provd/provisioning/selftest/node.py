"""Reads from a node how it has booted, and what it has for a virtual machine."""

import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from importlib.resources import files
from ipaddress import IPv4Interface

from attrs import frozen

from provd.domain.cluster.cluster import CANNOT_ALLOCATE
from provd.domain.cluster.storage_content import takes_disks_of
from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.read.node.firmware import FIRMWARE, FirmwareState, parse_firmware
from provd.proxmox.ssh.shell import shell

_NODE = files(__package__).joinpath("node.sh").read_text()


@frozen
class StorageSpace:
    name: str
    free: int
    """Bytes."""
    shared: bool = False


@frozen(kw_only=True)
class NodeOffer:
    """What a node has for a virtual machine, and the firmware mode in which it has booted."""

    firmware: FirmwareState | None
    """The node's firmware mode. None if it cannot tell."""
    processor: str
    has_kvm: bool
    bridges: Mapping[str, bool]
    """The node's bridges, and whether each can give a port its own VLAN."""
    vlans: Mapping[str, tuple[str, int]]
    """The parent and the ID of each VLAN interface."""
    addresses: Sequence[tuple[str, IPv4Interface]]
    storages: Sequence[StorageSpace]
    """The storages that are active, and take the disks of virtual machines."""


def offer_command() -> str:
    """Return the shell command that prints a node's firmware mode, processor, KVM, network and storages."""
    return shell(FIRMWARE + _NODE)


def parse_offer(output: Mapping[str, Sequence[str]], node: str) -> NodeOffer:
    """Parse the output of `offer_command` into what the node has for a virtual machine.

    Raises `ClusterFailed` if its list of storages is malformed.
    """
    vlans = (words for line in output["vlan"] if len(words := line.split()) == 3)
    return NodeOffer(
        firmware=parse_firmware(output),
        processor=one_line("".join(output["processor"])),
        has_kvm=bool(output["kvm"]),
        bridges={line.partition(" ")[0]: line.endswith(" vlans") for line in output["bridge"]},
        vlans={name: (parent, int(number)) for name, number, parent in vlans},
        addresses=tuple(_addresses(output["address"])),
        storages=_storages("".join(output["storages"]), node),
    )


def _addresses(lines: Sequence[str]) -> Iterator[tuple[str, IPv4Interface]]:
    """Yield the interface name and IPv4 address of each line `NAME ADDRESS`, and skip invalid ones."""
    for name, _, address in (line.partition(" ") for line in lines):
        with suppress(ValueError):
            yield name, IPv4Interface(address)


def _storages(text: str, node: str) -> list[StorageSpace]:
    """Parse a JSON list of cluster resources into the node's available storages for VM disks.

    Each has its free space. Raises `ClusterFailed` if the list is malformed.
    """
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
            and row.get("plugintype") not in CANNOT_ALLOCATE
        ]
    except (ValueError, TypeError, KeyError, AttributeError) as exc:
        raise ClusterFailed("provd does not understand its list of storages") from exc
