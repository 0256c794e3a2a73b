"""Nodes are recognized by cards, serial numbers and addresses, but not by what several of them share."""

import pytest

from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import Identity, Match, compare
from provd.domain.cluster.recognition import NodeMachine, recognize
from provd.domain.hosts import Mac

BMC = 99
"""The USB network card of a BMC, which has the same address in all servers of a maker."""


def mac(number):
    return Mac(f"02:00:00:00:00:{number:02}")


def machine(*cards, serials=()):
    return Identity(serials=serials, links=tuple(Link(f"eth{card}", mac(card)) for card in cards))


NODES = [
    NodeMachine(name="pve1", addresses=("10.0.0.1",), machine=machine(1, 11, BMC, serials=("BRD1", "CASE"))),
    NodeMachine(name="pve2", machine=machine(2, BMC, serials=("BRD2", "CASE"))),
    NodeMachine(name="unread", addresses=("10.0.0.3",)),
    NodeMachine(name="old", machine=machine(2, 4), former=True),
]


@pytest.mark.parametrize(
    ("card", "seen", "address", "expected"),
    [
        (11, None, "", ("pve1", True)),
        (2, None, "", ("pve2", True)),
        (4, None, "", ("old", True)),
        (7, machine(7, 11), "", ("pve1", False)),
        (7, machine(7, serials=("BRD2", "CASE")), "", ("pve2", False)),
        (7, machine(serials=("brd-2",)), "", ("pve2", False)),
        (7, None, "10.0.0.3", ("unread", False)),
        (7, None, "10.0.0.1", None),
        (7, machine(7, BMC), "", None),
        (7, machine(serials=("CASE",)), "", None),
        (7, machine(7, serials=("BRD7", "CASE")), "", None),
    ],
)
def test_recognizes_a_node(card, seen, address, expected):
    found = recognize(NODES, "nuc1", mac(card), seen, [address])
    assert (found and (found.cluster_node.name, found.certain)) == expected


def test_a_shared_chassis_serial_is_no_match():
    known = machine(serials=("BRD7741A", "CHS55021"))
    assert compare(known, machine(serials=("BRD9902B", "CHS55021"))) is Match.OTHER
    assert compare(known, machine(serials=("CHS55021",))) is Match.UNCLEAR
