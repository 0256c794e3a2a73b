"""Finds through which NICs an interface reaches the switch, and with which VLAN tag."""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from attrs import evolve, frozen

from provd.domain.provisioning.network import BondMode
from provd.host_os.restore.interfaces import Stanza

UNKNOWN_TAG = "?"
"""Stands for a tag that is not one plain 802.1Q tag, or that a command sets."""

_VLAN = re.compile(r"(?:(?P<lower>.+)\.|vlan)0*(?P<tag>\d+)")
_OWN_VLAN = "own-vlan"
"""Stands for the command that puts a Linux bridge's own address into a VLAN. No option does that."""
_SWITCH_MODES = {
    "0": BondMode.BALANCE_RR,
    "2": BondMode.BALANCE_XOR,
    "3": BondMode.BROADCAST,
    "4": BondMode.LACP,
}
"""The modes for which the switch groups its ports, by their numbers in Linux."""


@frozen
class Uplink:
    """A NIC through which an interface reaches the switch, with its VLAN tag and bond."""

    card: str
    tag: str = ""
    """The VLAN tag that the switch sees. Empty if there is none."""
    bond: str = ""
    """The name of its Linux bond."""
    bond_mode: BondMode | None = None
    """The bond mode as the switch sees it: all modes that need nothing of it count as active-backup."""
    is_wireless: bool = False

    @property
    def lacp(self) -> bool:
        """Whether the NIC is in a bond with LACP."""
        return self.bond_mode is BondMode.LACP


def uplinks(stanzas: Sequence[Stanza], name: str) -> frozenset[Uplink]:
    """Return the NICs through which the interface `name` reaches the switch, each with its VLAN tag and bond.

    The result is empty if the files name no NIC beneath it.
    """
    known = _merged(stanzas)
    name = name.partition(":")[0]
    own = known.get(name) or Stanza(name, "", [])
    tag = _ovs_tag(own) if own.values("ovs-ports") else _first(own, _OWN_VLAN)
    return frozenset(_beneath(known, Uplink(name, tag), frozenset()))


def guest_uplinks(stanzas: Sequence[Stanza], bridge: str) -> frozenset[Uplink]:
    """Return the uplinks of a guest without a VLAN tag on `bridge`, or none if that bridge is unknown.

    They can differ from those of the bridge's own address.
    """
    known = _merged(stanzas)
    return frozenset(_beneath(known, Uplink(bridge), frozenset()) if bridge in known else ())


def _merged(stanzas: Sequence[Stanza]) -> Mapping[str, Stanza]:
    """Return one stanza per interface name, with all that the files say about it.

    That includes the ports that name it as their bond or bridge, and the VLANs that commands set.
    """
    merged: dict[str, Stanza] = {}
    for stanza in stanzas:
        merged.setdefault(stanza.name, Stanza(stanza.name, stanza.method, [])).options.extend(stanza.options)
        if bond := _first(stanza, "bond-master"):
            merged.setdefault(bond, Stanza(bond, "", [])).options.append(("bond-slaves", stanza.name))
        if (bridge := _first(stanza, "ovs-bridge")) and _first(stanza, "ovs-type") in ("OVSPort", "OVSBond"):
            merged.setdefault(bridge, Stanza(bridge, "", [])).options.append(("ovs-ports", stanza.name))
        for name, option in _set_by_commands(stanza):
            merged.setdefault(name, Stanza(name, "", [])).options.insert(0, option)
    return merged


def _set_by_commands(stanza: Stanza) -> Iterator[tuple[str, tuple[str, str]]]:
    """Yield each interface whose VLAN a stanza's `up` commands change, with the option of the same effect."""
    script = ";".join(value for key, value in stanza.options if key in ("pre-up", "up", "post-up"))
    for command in re.split("[;&|]", re.sub(r"\$\{?IFACE\}?", lambda _: stanza.name, script)):
        words = command.split()
        after = dict(pairwise(words))
        if after.get("vlan") == "add" and "pvid" in words and {"dev", "vid"} <= after.keys():
            yield after["dev"], (_OWN_VLAN if "self" in words else "bridge-pvid", after["vid"])
        elif "ovs-vsctl" in command:
            for name, options in re.findall(r"\bset [Pp]ort (\S+)((?: \S+=\S+)+)", command):
                yield name, ("ovs-options", options)


def _beneath(known: Mapping[str, Stanza], uplink: Uplink, above: frozenset[str]) -> Iterator[Uplink]:
    """Follow the interface `uplink.card` down through bridges, bonds and VLANs, and yield an uplink per NIC.

    `uplink` has the tag and bond found so far. `above` has the interfaces passed, to stop at a loop.
    """
    if uplink.card in above or uplink.card == "none":
        return
    own = known.get(uplink.card) or Stanza(uplink.card, "", [])
    lower, tag = _lower(own)
    if tag:
        uplink = evolve(uplink, tag=UNKNOWN_TAG if uplink.tag else tag)
    if mode := _bond_mode(own):
        uplink = evolve(uplink, bond="" if own.values("ovs-bonds") else own.name, bond_mode=mode)
    if not lower:
        yield evolve(
            uplink, is_wireless=own.name.startswith("wl") or bool(own.values("wpa-ssid", "wpa-conf"))
        )
    for name in lower:
        port = known.get(name) or Stanza(name, "", [])
        if (
            _first(port, "ovs-type") != "OVSIntPort"
            and (outer := _egress_tag(own, port, uplink.tag)) is not None
        ):
            yield from _beneath(known, evolve(uplink, card=name, tag=outer), above | {uplink.card})


def _bond_mode(own: Stanza) -> BondMode | None:
    """Return a bond's mode as the switch sees it, or None if the interface is no bond.

    All modes that need nothing of the switch count as active-backup.
    """
    if own.values("ovs-bonds"):
        return BondMode.LACP if _ovs(own, "lacp") in ("active", "passive") else BondMode.ACTIVE_BACKUP
    if not own.values("bond-slaves", "bond-ports", "slaves"):
        return None
    given = _first(own, "bond-mode") or "0"
    return next((mode for key, mode in _SWITCH_MODES.items() if given in (key, mode)), BondMode.ACTIVE_BACKUP)


def _lower(own: Stanza) -> tuple[Sequence[str], str]:
    """Return the interfaces directly beneath an interface, and the VLAN tag it adds, or an empty text."""
    kind = _first(own, "ovs-type")
    if own.ports:
        return own.ports, ""
    if own.values("ovs-bridge") and kind != "OVSPort" and (kind == "OVSIntPort" or own.addresses):
        return own.values("ovs-bridge"), _ovs_tag(own)
    named = _VLAN.fullmatch(own.name)
    device = _first(own, "vlan-raw-device")
    if named is None and not device:
        return (), UNKNOWN_TAG if "type vlan" in " ".join(own.values("pre-up", "up")) else ""
    device = device or (named["lower"] if named else "")
    tag = _first(own, "vlan-id").lstrip("0") or (named["tag"] if named else UNKNOWN_TAG)
    if _first(own, "vlan-protocol").lower() == "802.1ad":
        tag = UNKNOWN_TAG
    return [device] if device else (), tag


def _egress_tag(bridge: Stanza, port: Stanza, tag: str) -> str | None:
    """Return the VLAN tag with which a frame in the VLAN `tag` leaves a bridge through `port`.

    An empty text means no tag. None means that the port is in another VLAN.
    """
    if bridge.values("ovs-ports"):
        native = _ovs_tag(port)
        mode = _ovs(port, "vlan_mode") or ("access" if native else "trunk")
        if tag == native and mode in ("access", "native-untagged"):
            return ""
        return None if mode == "access" else tag
    if _first(bridge, "bridge-vlan-aware") not in ("yes", "on", "1"):
        return tag
    access = _first(port, "bridge-access")
    native = access or _first(port, "bridge-pvid") or _first(bridge, "bridge-pvid") or "1"
    if not tag or (tag == native and _first(port, "bridge-allow-untagged") != "no"):
        return ""
    return None if access else tag


def _first(stanza: Stanza, key: str) -> str:
    """Return the first word of an option of an interface, or an empty text."""
    return next(iter(stanza.values(key)), "")


def _ovs_tag(stanza: Stanza) -> str:
    """Return the VLAN tag of an Open vSwitch port, or an empty text. VLAN 0 is the traffic without a tag."""
    return _ovs(stanza, "tag").lstrip("0")


def _ovs(stanza: Stanza, key: str) -> str:
    """Return the value of `key=…` in an interface's `ovs_options` or `ovs_extra`, or an empty text."""
    options = (word.partition("=") for word in stanza.values("ovs-options", "ovs-extra"))
    return next((value.strip('"') for name, _, value in options if name == key), "")
