"""Chooses the VLAN tag and the bond with which a new system reaches its switch."""

import re
from collections.abc import Iterable, Mapping

from provd.domain.errors import Invalid
from provd.domain.provisioning.first_network import FirstNetwork
from provd.domain.provisioning.network import parse_vids
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore import network
from provd.host_os.restore.uplinks import Uplink, guest_uplinks

BRIDGE = "vmbr0"
ALL_VLANS = "2-4094"
SPARE_BOND = "bond99"
"""The fallback name of the bond.

It must differ from that of an Open vSwitch bond, which takes its place later.
"""


def simplest_uplinks(uplinks: Iterable[Uplink], preferred: str | None = None) -> list[Uplink]:
    """Return the uplinks of one wired connection to the switch: those with the same VLAN tag and bond.

    The connection with the NIC `preferred` wins, and that NIC comes first. Otherwise one without a tag wins,
    and then one without LACP.
    """

    def rank(uplink: Uplink) -> tuple[bool, bool, str, bool, str]:
        """Return the sort key: the preferred NIC first, then those without a tag, then those without LACP."""
        return uplink.card != preferred, bool(uplink.tag), uplink.tag, uplink.lacp, uplink.card

    wired = sorted((uplink for uplink in uplinks if not uplink.is_wireless), key=rank)
    return [
        uplink
        for uplink in wired
        if (uplink.tag, uplink.bond, uplink.bond_mode) == (wired[0].tag, wired[0].bond, wired[0].bond_mode)
    ]


def tag_number(tag: str) -> int | None:
    """Return a VLAN tag as a number, or None unless it is one plain ID from 1 to 4094."""
    return int(tag) if re.fullmatch("[0-9]{1,4}", tag) and 0 < int(tag) < 4095 else None


def first_network(system: SystemFiles, way: list[Uplink], cards: Mapping[str, str]) -> FirstNetwork | None:
    """Return the VLAN tag and bond that a new system sets up at its first boot, to use the uplinks `way`.

    `cards` says how the new system finds each NIC of the old `system`. Returns None if neither a tag nor a
    bond is needed, so that the installer's network stays.
    """
    if not way:
        return None
    tag = tag_number(way[0].tag)
    mode = way[0].bond_mode
    if tag is None and mode is None:
        return None
    bond = way[0].bond if re.fullmatch("bond[0-9]{1,4}", way[0].bond) else SPARE_BOND
    return FirstNetwork(
        cards=tuple(cards[uplink.card] for uplink in way if uplink.card in cards),
        tag=tag,
        bridge_vids=_bridge_vids(system, tag) if tag else "",
        bond=bond if mode else "",
        bond_mode=mode,
    )


def keeps_guest_network(system: SystemFiles, way: Iterable[Uplink], first: FirstNetwork) -> bool:
    """Whether vmbr0 of the `first` network connects guests to the same NIC and VLAN as in the old `system`.

    `way` are the uplinks of the old management address. It is also true if `system` has no vmbr0.
    """
    stanzas = network.stanzas(system)
    tag = "" if first.bridge_vids else str(first.tag)
    before = {(uplink.card, uplink.tag) for uplink in guest_uplinks(stanzas, BRIDGE)}
    return all(stanza.name != BRIDGE for stanza in stanzas) or any(
        (uplink.card, tag) in before for uplink in way
    )


def _bridge_vids(system: SystemFiles, tag: int) -> str:
    """Return `bridge-vids` for the new vmbr0: the VLANs of the old one (or else all), including `tag`.

    Empty if the bridge must not be VLAN aware, because `tag` is 1 or the old vmbr0 is on top of that VLAN. A
    new node and a clean system keep this network, so guests on vmbr0 must land in the same VLANs.
    """
    stanzas = network.stanzas(system)
    # A bridge would send VLAN 1 without its tag.
    if tag == 1 or any(uplink.tag == str(tag) for uplink in guest_uplinks(stanzas, BRIDGE)):
        return ""
    words = [word for stanza in stanzas if stanza.name == BRIDGE for word in stanza.values("bridge-vids")]
    try:
        vids = parse_vids(" ".join(words).replace(",", " "))
    except Invalid:
        return ALL_VLANS
    ranges = (span.split("-") for span in vids.split())
    return vids if any(int(bounds[0]) <= tag <= int(bounds[-1]) for bounds in ranges) else f"{vids} {tag}"
