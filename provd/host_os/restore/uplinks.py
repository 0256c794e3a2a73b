"""Through which network cards an interface reaches the switch, and with which VLAN tag."""

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from attrs import evolve, frozen

from provd.domain.provisioning.network import BondMode
from provd.host_os.restore.interfaces import Stanza

UNKNOWN_TAG = "?"
"""It is not one plain 802.1Q tag, or a command sets it."""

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
    card: str
    tag: str = ""
    """As the switch sees it. Empty: none."""
    bond: str = ""
    """The name of its Linux bond."""
    bond_mode: BondMode | None = None
    """As the switch sees it: all modes that need nothing of it count as active-backup."""
    is_wireless: bool = False

    @property
    def lacp(self) -> bool:
        return self.bond_mode is BondMode.LACP


def uplinks(stanzas: Sequence[Stanza], name: str) -> frozenset[Uplink]:
    """Empty if the files name no card beneath `name`."""
    known, name = _merged(stanzas), name.partition(":")[0]
    own = known.get(name) or Stanza(name, "", [])
    tag = _ovs_tag(own) if own.values("ovs-ports") else _first(own, _OWN_VLAN)
    return frozenset(_beneath(known, Uplink(name, tag), frozenset()))


def guest_uplinks(stanzas: Sequence[Stanza], bridge: str) -> frozenset[Uplink]:
    """Those of a guest without a tag, which can differ from those of the bridge's own address."""
    known = _merged(stanzas)
    return frozenset(_beneath(known, Uplink(bridge), frozenset()) if bridge in known else ())


def _merged(stanzas: Sequence[Stanza]) -> Mapping[str, Stanza]:
    """Each interface with all that the files say about it."""
    merged: dict[str, Stanza] = {}
    for one in stanzas:
        merged.setdefault(one.name, Stanza(one.name, one.method, [])).options.extend(one.options)
        if bond := _first(one, "bond-master"):
            merged.setdefault(bond, Stanza(bond, "", [])).options.append(("bond-slaves", one.name))
        if (bridge := _first(one, "ovs-bridge")) and _first(one, "ovs-type") in ("OVSPort", "OVSBond"):
            merged.setdefault(bridge, Stanza(bridge, "", [])).options.append(("ovs-ports", one.name))
        for name, option in _set_by_commands(one):
            merged.setdefault(name, Stanza(name, "", [])).options.insert(0, option)
    return merged


def _set_by_commands(stanza: Stanza) -> Iterator[tuple[str, tuple[str, str]]]:
    """The interfaces whose VLAN its commands change, each with the option that has the same effect."""
    script = ";".join(value for key, value in stanza.options if key in ("pre-up", "up", "post-up"))
    for command in re.split("[;&|]", re.sub(r"\$\{?IFACE\}?", lambda _: stanza.name, script)):
        words = command.split()
        after = dict(pairwise(words))
        if after.get("vlan") == "add" and "pvid" in words and {"dev", "vid"} <= after.keys():
            yield after["dev"], (_OWN_VLAN if "self" in words else "bridge-pvid", after["vid"])
        elif "ovs-vsctl" in command:
            for name, options in re.findall(r"\bset [Pp]ort (\S+)((?: \S+=\S+)+)", command):
                yield name, ("ovs-options", options)


def _beneath(known: Mapping[str, Stanza], way: Uplink, above: frozenset[str]) -> Iterator[Uplink]:
    """`way` has got as far as the interface `way.card`."""
    if way.card in above or way.card == "none":
        return
    own = known.get(way.card) or Stanza(way.card, "", [])
    lower, tag = _lower(own)
    if tag:
        way = evolve(way, tag=UNKNOWN_TAG if way.tag else tag)
    if mode := _bond_mode(own):
        way = evolve(way, bond="" if own.values("ovs-bonds") else own.name, bond_mode=mode)
    if not lower:
        yield evolve(way, is_wireless=own.name.startswith("wl") or bool(own.values("wpa-ssid", "wpa-conf")))
    for name in lower:
        port = known.get(name) or Stanza(name, "", [])
        if _first(port, "ovs-type") != "OVSIntPort" and (left := _leaving(own, port, way.tag)) is not None:
            yield from _beneath(known, evolve(way, card=name, tag=left), above | {way.card})


def _bond_mode(own: Stanza) -> BondMode | None:
    if own.values("ovs-bonds"):
        return BondMode.LACP if _ovs(own, "lacp") in ("active", "passive") else BondMode.ACTIVE_BACKUP
    if not own.values("bond-slaves", "bond-ports", "slaves"):
        return None
    given = _first(own, "bond-mode") or "0"
    return next((one for key, one in _SWITCH_MODES.items() if given in (key, one)), BondMode.ACTIVE_BACKUP)


def _lower(own: Stanza) -> tuple[Sequence[str], str]:
    """The interfaces directly beneath it, and the tag that it adds."""
    kind = _first(own, "ovs-type")
    if own.ports:
        return own.ports, ""
    if own.values("ovs-bridge") and kind != "OVSPort" and (kind == "OVSIntPort" or own.addresses):
        return own.values("ovs-bridge"), _ovs_tag(own)
    named, device = _VLAN.fullmatch(own.name), _first(own, "vlan-raw-device")
    if named is None and not device:
        return (), UNKNOWN_TAG if "type vlan" in " ".join(own.values("pre-up", "up")) else ""
    device = device or (named["lower"] if named else "")
    tag = _first(own, "vlan-id").lstrip("0") or (named["tag"] if named else UNKNOWN_TAG)
    if _first(own, "vlan-protocol").lower() == "802.1ad":
        tag = UNKNOWN_TAG
    return [device] if device else (), tag


def _leaving(bridge: Stanza, port: Stanza, tag: str) -> str | None:
    """The tag with which a frame leaves through `port`. None: that port is in another VLAN."""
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
    return next(iter(stanza.values(key)), "")


def _ovs_tag(stanza: Stanza) -> str:
    """VLAN 0 is the traffic without a tag."""
    return _ovs(stanza, "tag").lstrip("0")


def _ovs(stanza: Stanza, key: str) -> str:
    options = (one.partition("=") for one in stanza.values("ovs-options", "ovs-extra"))
    return next((value.strip('"') for name, _, value in options if name == key), "")
