"""What an operator has decided about the replacement of a dead member."""

from collections.abc import Collection, Mapping, Sequence

from attrs import frozen

from provd.domain.baremetal.hardware import Hardware, Link
from provd.domain.baremetal.identity import HostIdentity
from provd.domain.errors import Invalid
from provd.domain.guests.infrastructure_guests import Server
from provd.domain.hosts import Mac
from provd.domain.provisioning.layout import Layout
from provd.domain.recovery.last_node import Revival


@frozen
class ShownBackup:
    volume: str
    timestamp: int


@frozen(kw_only=True)
class GuestRestore:
    vmid: int
    backup: str = ""
    """Its volume ID. Empty: the newest verified one at the time of the restore."""
    shown: ShownBackup | None = None
    """The best one that the plan has found. No older one takes its place."""
    start: bool = False
    """Start it afterwards, unless the backup lacks one of its volumes."""


@frozen(kw_only=True)
class NewMachine:
    mac: Mac
    identity: HostIdentity
    cards: tuple[Link, ...]
    """Its cards with the old names that they take."""


@frozen(kw_only=True)
class Replacement:
    machine: NewMachine | None = None
    """None: the same machine."""
    server_type: str
    snapshot_id: int | None = None
    disks: tuple[str, ...] = ()
    """The serial numbers of the new system disks, if the operator has named them."""
    declared_off: bool = False
    """The operator has said that the old system is off. Otherwise a power driver has to."""
    lower_votes: bool = False
    root_key: str = ""
    """The public SSH key of root on the old system, without type and comment."""
    restores: tuple[GuestRestore, ...] = ()
    servers: tuple[Server, ...] = ()
    """The roles of the guests that have died with the member."""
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
    """As the store has them."""
    cards: dict[str, str] | None
    """Of the pinned snapshot."""
    leftovers: tuple[str, ...]
    system: FormerSystem | None = None
    """Only if a system that the owner has installed takes its place."""


def propose_cards(
    old: Sequence[Link], used: Collection[str], new: Sequence[Link], boot: Link
) -> Mapping[str, Mac]:
    """Which new card takes each old name. `boot` pairs the new boot card with the name that it should get.

    A card that has moved along keeps its name. The others go by their own name, then by their order.
    """
    wired = sorted((one for one in new if not one.name.startswith("wl")), key=lambda one: one.name)
    names = sorted((one.name for one in old), key=lambda name: (name not in used, name))
    candidates = [
        *(one for one in old if any(one.mac == card.mac for card in new)),
        boot,
        *wired,
        *(Link(name, card.mac) for name in names for card in wired),
    ]
    found: dict[str, Mac] = {}
    for one in candidates:
        # A spare name must not take the card that a used one needs.
        is_free = one.name in names and one.name not in found and one.mac not in found.values()
        left = sum(card.mac not in found.values() for card in wired)
        needed = sum(name in used and name not in found for name in names)
        if is_free and (one.name in used or one == boot or left > needed):
            found[one.name] = one.mac
    return {name: found[name] for name in sorted(found)}


def check_cards(cards: Mapping[str, Mac], old: Sequence[Link], new: Sequence[Link] | None) -> None:
    """Raises `Invalid` for a mapping that cannot work. `new` is None if the cards are unknown."""
    names, macs = [one.name for one in old], list(cards.values())
    for name, mac in cards.items():
        if name not in names:
            known = ", ".join(sorted(names)) or "none"
            raise Invalid(f"the old system had no network card {name[:40]!r}. It had: {known}", "cards")
        if macs.count(mac) > 1:
            raise Invalid(f"the network card {mac} can take only one name", "cards")
        if new is not None and all(one.mac != mac for one in new):
            known = ", ".join(one.described for one in new)
            raise Invalid(f"the new machine has no network card {mac}. It has: {known}", "cards")
