"""Through which network cards an interface reaches the switch, and with which VLAN tag."""

import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve, frozen

from provd.profile.restore.interfaces import Stanza

UNKNOWN_TAG = "?"

_VLAN = re.compile(r"(?:(?P<lower>.+)\.|vlan)0*(?P<tag>\d+)")


@frozen
class Uplink:
    card: str
    tag: str = ""
    """As the switch sees it. Empty: none."""
    lacp: bool = False
    is_wireless: bool = False


def uplinks(stanzas: Sequence[Stanza], name: str) -> frozenset[Uplink]:
    """Empty if the files name no card beneath `name`."""
    merged: dict[str, Stanza] = {}
    for one in stanzas:
        merged.setdefault(one.name, Stanza(one.name, one.method, [])).options.extend(one.options)
        if bond := _first(one, "bond-master"):
            merged.setdefault(bond, Stanza(bond, "", [])).options.append(("bond-slaves", one.name))
    return frozenset(_beneath(merged, Uplink(name.partition(":")[0]), frozenset()))


def _beneath(known: Mapping[str, Stanza], way: Uplink, above: frozenset[str]) -> Iterator[Uplink]:
    """`way` has got as far as the interface `way.card`."""
    if way.card in above or way.card == "none":
        return
    own = known.get(way.card) or Stanza(way.card, "", [])
    lower, tag = _lower(own)
    is_lacp = _first(own, "bond-mode") in ("802.3ad", "4") or _ovs(own, "lacp") in ("active", "passive")
    way = evolve(way, tag=tag or way.tag, lacp=way.lacp or is_lacp)
    if not lower:
        yield evolve(way, is_wireless=own.name.startswith("wl") or bool(own.values("wpa-ssid", "wpa-conf")))
    for name in lower:
        port = known.get(name) or Stanza(name, "", [])
        if _first(port, "ovs-type") != "OVSIntPort" and (left := _leaving(own, port, way.tag)) is not None:
            yield from _beneath(known, evolve(way, card=name, tag=left), above | {way.card})


def _lower(own: Stanza) -> tuple[Sequence[str], str]:
    """The interfaces directly beneath it, and the tag that it adds."""
    kind = _first(own, "ovs-type")
    if own.ports:
        return own.ports, _ovs(own, "tag") if own.values("ovs-ports") else ""
    if own.values("ovs-bridge") and kind != "OVSPort" and (kind == "OVSIntPort" or own.addresses):
        return own.values("ovs-bridge"), _ovs(own, "tag")
    named, device = _VLAN.fullmatch(own.name), _first(own, "vlan-raw-device")
    if named is None and not device:
        return (), ""
    device = device or (named["lower"] if named else "")
    return [device] if device else (), _first(own, "vlan-id") or (named["tag"] if named else UNKNOWN_TAG)


def _leaving(bridge: Stanza, port: Stanza, tag: str) -> str | None:
    """The tag with which a frame leaves through `port`. None: that port is in another VLAN."""
    if bridge.values("ovs-ports"):
        native = _ovs(port, "tag")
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


def _ovs(stanza: Stanza, key: str) -> str:
    options = (one.partition("=") for one in stanza.values("ovs-options"))
    return next((value for name, _, value in options if name == key), "")
