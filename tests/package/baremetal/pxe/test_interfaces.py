"""The network interfaces of this machine."""

import socket
from ipaddress import IPv4Address, IPv4Interface, IPv4Network

import pytest

from provd.baremetal.pxe.interfaces import LocalInterface, address_in, broadcast_of, find, interfaces
from provd.domain.errors import ConfigError


def test_finds_loopback_with_index_and_address() -> None:
    """Index, state and address match those of the kernel."""
    lo = find("lo")
    assert lo.name == "lo"
    assert lo.index == socket.if_nametoindex("lo")
    assert lo.up is True
    assert lo.loopback is True
    assert IPv4Interface("127.0.0.1/8") in lo.addresses


def test_lists_all_interfaces() -> None:
    """Including those without an address."""
    assert {(interface.index, interface.name) for interface in interfaces()} == set(socket.if_nameindex())


def test_the_error_for_a_missing_interface_lists_the_available_ones() -> None:
    """The error contains the requested name and all others except loopback."""
    with pytest.raises(ConfigError, match="'nope0'") as caught:
        find("nope0")
    for interface in interfaces():
        assert interface.loopback or interface.name in str(caught.value)


ETH0 = LocalInterface(
    name="eth0",
    index=2,
    up=True,
    addresses=(
        IPv4Interface("10.0.0.5/8"),
        IPv4Interface("192.168.1.10/24"),
        IPv4Interface("192.168.1.11/24"),
    ),
)


def test_selects_the_first_address_in_the_subnet() -> None:
    """Addresses in other subnets are skipped."""
    assert address_in(ETH0, IPv4Network("192.168.1.0/24")) == IPv4Interface("192.168.1.10/24")


def test_the_error_for_a_wrong_subnet_lists_the_addresses() -> None:
    """The error contains the interface, the subnet and all addresses."""
    with pytest.raises(ConfigError) as caught:
        address_in(ETH0, IPv4Network("172.16.0.0/12"))
    for word in ("eth0", "172.16.0.0/12", "10.0.0.5/8", "192.168.1.10/24"):
        assert word in str(caught.value)
    with pytest.raises(ConfigError, match="Its addresses: none"):
        address_in(LocalInterface(name="eth1", index=3, up=True), IPv4Network("172.16.0.0/12"))


@pytest.mark.parametrize(
    ("address", "broadcast"),
    [("192.168.1.10/24", "192.168.1.255"), ("10.0.0.1/30", "10.0.0.3"), ("10.0.0.1/31", "255.255.255.255")],
)
def test_the_broadcast_address(address: str, broadcast: str) -> None:
    """The last address of the network; 255.255.255.255 for a /31 (RFC 3021)."""
    assert broadcast_of(IPv4Interface(address)) == IPv4Address(broadcast)
