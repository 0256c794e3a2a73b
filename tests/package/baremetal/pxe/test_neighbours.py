"""Which MAC uses which IP address, from DHCP packets and the kernel's ARP table."""

from ipaddress import IPv4Address
from pathlib import Path

import pytest

from provd.baremetal.pxe.neighbours import ARP_TABLE, CAPACITY, Neighbours
from provd.domain.hosts import Mac

ARP = """\
IP address       HW type     Flags       HW address            Mask     Device
10.9.0.7         0x1         0x2         52:54:00:00:00:07     *        vmbr0
10.9.0.70        0x1         0x2         52:54:00:00:00:70     *        vmbr0
10.9.0.8         0x1         0x0         00:00:00:00:00:00     *        vmbr0
10.9.0.9         0x1         0x6         52:54:00:00:00:09     *        vmbr0
10.9.0.10        0x1         0x2         00:00:00:00:00:00     *        lo
10.9.0.11
"""


@pytest.fixture
def neighbours(tmp_path: Path) -> Neighbours:
    table = tmp_path / "arp"
    table.write_text(ARP)
    return Neighbours(table)


def test_the_latest_packet_wins(neighbours: Neighbours) -> None:
    """If another machine takes over an address. The ARP table is only a fallback."""
    address = IPv4Address("10.9.0.7")
    for last in ("52:54:00:00:00:aa", "52:54:00:00:00:bb"):
        neighbours.on_contact(address, Mac(last))
        assert neighbours.mac_of(address) == Mac(last)


@pytest.mark.parametrize(
    ("address", "mac"),
    [
        ("10.9.0.7", "52:54:00:00:00:07"),
        ("10.9.0.70", "52:54:00:00:00:70"),
        ("10.9.0.9", "52:54:00:00:00:09"),
        ("10.9.0.8", None),
        ("10.9.0.10", None),
        ("10.9.0.11", None),
        ("10.9.0.1", None),
    ],
)
def test_falls_back_to_the_arp_table_of_the_kernel(
    neighbours: Neighbours, address: str, mac: str | None
) -> None:
    """Only complete entries with a unicast MAC count."""
    assert neighbours.mac_of(IPv4Address(address)) == (mac and Mac(mac))


def test_works_without_an_arp_table(tmp_path: Path) -> None:
    """A missing ARP table counts as empty."""
    assert Neighbours(tmp_path / "none").mac_of(IPv4Address("10.9.0.7")) is None


@pytest.mark.skipif(not ARP_TABLE.exists(), reason="this kernel has no /proc/net/arp")
def test_reads_the_real_arp_table() -> None:
    """Loopback has no ARP entry."""
    assert Neighbours().mac_of(IPv4Address("127.0.0.1")) is None


def test_drops_the_least_recently_seen_address_above_the_limit(neighbours: Neighbours) -> None:
    """Forged addresses cannot fill the memory."""
    first = IPv4Address("172.16.0.0")
    for number in range(CAPACITY):
        neighbours.on_contact(first + number, Mac("52:54:00:00:00:01"))
    neighbours.on_contact(first, Mac("52:54:00:00:00:02"))
    neighbours.on_contact(first + CAPACITY, Mac("52:54:00:00:00:03"))
    assert neighbours.mac_of(first) == Mac("52:54:00:00:00:02")
    assert neighbours.mac_of(first + 1) is None
    assert neighbours.mac_of(first + 2) is not None
