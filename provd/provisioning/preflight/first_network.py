"""Chooses the VLAN tag and the bond with which a new system reaches its switch."""

import re
from collections.abc import Iterable, Mapping

from provd.domain.errors import Invalid
from provd.domain.provisioning.first_network import FirstNetwork
from provd.domain.provisioning.network import parse_vids
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.restore import network
from provd.host_os.restore.uplinks import Uplink, guest_uplinks

BRIDGE = "vmbr0"
ALL_VLANS = "2-4094"
SPARE_BOND = "bond99"
"""It must not have the name of a bond of Open vSwitch, which takes its place later."""


def simplest(found: Iterable[Uplink], preferred: str | None = None) -> list[Uplink]:
    """The cards of one wired way to the switch, with the `preferred` one first."""
    wired = sorted(
        (one for one in found if not one.is_wireless),
        key=lambda one: (one.card != preferred, bool(one.tag), one.tag, one.lacp, one.card),
    )
    return [
        one
        for one in wired
        if (one.tag, one.bond, one.bond_mode) == (wired[0].tag, wired[0].bond, wired[0].bond_mode)
    ]


def tag_number(tag: str) -> int | None:
    return int(tag) if re.fullmatch("[0-9]{1,4}", tag) and 0 < int(tag) < 4095 else None


def first_network(system: Settings, way: list[Uplink], cards: Mapping[str, str]) -> FirstNetwork | None:
    """`cards` says how the new system finds each card of `system`. None: the installer's network stays."""
    if not way:
        return None
    tag, mode = tag_number(way[0].tag), way[0].bond_mode
    if tag is None and mode is None:
        return None
    bond = way[0].bond if re.fullmatch("bond[0-9]{1,4}", way[0].bond) else SPARE_BOND
    return FirstNetwork(
        cards=tuple(cards[one.card] for one in way if one.card in cards),
        tag=tag,
        bridge_vids=_bridge_vids(system, tag) if tag else "",
        bond=bond if mode else "",
        bond_mode=mode,
    )


def keeps_guest_network(system: Settings, way: Iterable[Uplink], first: FirstNetwork) -> bool:
    """Whether vmbr0 leads guests where it does in `system`, whose management address takes `way`."""
    stanzas, tag = network.stanzas(system), "" if first.bridge_vids else str(first.tag)
    before = {(one.card, one.tag) for one in guest_uplinks(stanzas, BRIDGE)}
    return all(one.name != BRIDGE for one in stanzas) or any((one.card, tag) in before for one in way)


def _bridge_vids(system: Settings, tag: int) -> str:
    """A new node and a clean system keep this network, so guests on vmbr0 must land in the same VLANs."""
    stanzas = network.stanzas(system)
    # A bridge would send VLAN 1 without its tag.
    if tag == 1 or any(one.tag == str(tag) for one in guest_uplinks(stanzas, BRIDGE)):
        return ""
    words = [word for one in stanzas if one.name == BRIDGE for word in one.values("bridge-vids")]
    try:
        vids = parse_vids(" ".join(words).replace(",", " "))
    except Invalid:
        return ALL_VLANS
    ranges = (one.split("-") for one in vids.split())
    return vids if any(int(one[0]) <= tag <= int(one[-1]) for one in ranges) else f"{vids} {tag}"
