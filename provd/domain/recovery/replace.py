"""What an operator has decided about the replacement of a dead node."""

from collections.abc import Collection, Mapping, Sequence
from typing import Annotated

from attrs import frozen
from cattrs import override

from provd.domain.baremetal.hardware import Hardware, Link
from provd.domain.baremetal.identity import HostIdentity
from provd.domain.errors import Invalid
from provd.domain.guests.infrastructure_guests import GuestRole
from provd.domain.hosts import Mac
from provd.domain.provisioning.layout import Layout
from provd.domain.recovery.last_node import Revival


@frozen
class ShownBackup:
    volume: str
    timestamp: int
    declined_replica: int | None = None
    """The timestamp of the newer replica of which the plan has warned, or 0. None: not recorded."""


@frozen
class SeenReplica:
    node: str
    timestamp: int
    volume_keys: tuple[str, ...]


@frozen(kw_only=True)
class GuestRestore:
    vmid: int
    backup: str = ""
    """Its volume ID. Empty: the newest verified one at the time of the restore."""
    shown: ShownBackup | None = None
    """The best one that the plan has found. No older one takes its place."""
    replica: SeenReplica | None = None
    """The one that provd has seen at the start, unless the owner has declined it."""
    start: bool = False
    """Start it afterwards, unless the backup lacks one of its volumes."""
    needs_all_data: bool = False
    """If its backup lacks a volume, it stays off and on the list, and that is no failure."""
    was_off: bool = False
    """It was off on purpose, so it needs no attention after its restore."""


@frozen(kw_only=True)
class NewMachine:
    mac: Mac
    identity: HostIdentity
    cards: tuple[Link, ...]
    """Its NICs with the old names that they take."""


@frozen(kw_only=True)
class Replacement:
    machine: NewMachine | None = None
    """None: the same machine."""
    server_type: str
    config_backup_id: Annotated[int | None, override(rename="snapshot_id")] = None
    disks: tuple[str, ...] = ()
    """The serial numbers of the new system disks, if the operator has named them."""
    declared_off: bool = False
    """The operator has said that the old system is off. Otherwise a power driver has to."""
    lower_votes: bool = False
    root_key: str = ""
    """The public SSH key of root on the old system, without type and comment."""
    restores: tuple[GuestRestore, ...] = ()
    stopped: tuple[int, ...] = ()
    """The guests that were off when the node was last seen."""
    infrastructure_guests: Annotated[tuple[GuestRole, ...], override(rename="servers")] = ()
    """The roles of the guests that have died with the node."""
    starts: tuple[int, ...] = ()
    """Those of them that provd starts, in order."""
    revival: Revival | None = None


@frozen(kw_only=True)
class FormerSystem:
    ip: str | None
    host_keys: tuple[str, ...]
    layout: Layout | None
    hardware: Hardware | None


@frozen(kw_only=True)
class FormerHost:
    """What a replacement changes before the old system is locked out."""

    mac: Mac
    server_type: str
    identity: HostIdentity
    memory_mib: int | None
    options: str
    """The host's options, as the store has them."""
    cards: dict[str, str] | None
    """The NIC names of the pinned configuration backup."""
    unfinished: Annotated[tuple[str, ...], override(rename="leftovers")]
    system: FormerSystem | None = None
    """Only if a system that the owner has installed takes its place."""


def propose_nic_mapping(
    old: Sequence[Link], used: Collection[str], new: Sequence[Link], boot: Link
) -> Mapping[str, Mac]:
    """Propose which new NIC takes each old interface name, as MAC addresses by name.

    `boot` pairs the new boot NIC with the name that it should get. A NIC that has moved along keeps its name.
    The others go by their own name, then by their order.
    """
    wired = sorted((nic for nic in new if not nic.name.startswith("wl")), key=lambda nic: nic.name)
    names = sorted((nic.name for nic in old), key=lambda name: (name not in used, name))
    candidates = [
        *(former for former in old if any(former.mac == nic.mac for nic in new)),
        boot,
        *wired,
        *(Link(name, nic.mac) for name in names for nic in wired),
    ]
    macs: dict[str, Mac] = {}
    for candidate in candidates:
        # A spare name must not take the NIC that a used one needs.
        is_free = (
            candidate.name in names and candidate.name not in macs and candidate.mac not in macs.values()
        )
        left = sum(nic.mac not in macs.values() for nic in wired)
        needed = sum(name in used and name not in macs for name in names)
        if is_free and (candidate.name in used or candidate == boot or left > needed):
            macs[candidate.name] = candidate.mac
    return {name: macs[name] for name in sorted(macs)}


def check_nic_mapping(cards: Mapping[str, Mac], old: Sequence[Link], new: Sequence[Link] | None) -> None:
    """Raise `Invalid` if the mapping of old names to new NICs has an unknown name or NIC, or a NIC twice.

    `new` is None if the NICs of the new machine are unknown.
    """
    names = [nic.name for nic in old]
    macs = list(cards.values())
    for name, mac in cards.items():
        if name not in names:
            known = ", ".join(sorted(names)) or "none"
            raise Invalid(f"the old system had no network card {name[:40]!r}. It had: {known}", "cards")
        if macs.count(mac) > 1:
            raise Invalid(f"the network card {mac} can take only one name", "cards")
        if new is not None and all(nic.mac != mac for nic in new):
            known = ", ".join(nic.described for nic in new)
            raise Invalid(f"the new machine has no network card {mac}. It has: {known}", "cards")
