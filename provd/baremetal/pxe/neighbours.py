"""Maps IP addresses to MACs: who sent a request.

This identifies clients for people. It never authenticates one, because any machine can claim an address and a
MAC. But it can prove that a request did not come from a certain machine.
"""

from contextlib import suppress
from ipaddress import IPv4Address
from pathlib import Path

from attrs import define, field

from provd.domain.errors import Invalid
from provd.domain.hosts import Mac

ARP_TABLE = Path("/proc/net/arp")
"""Its columns (proc(5)): IP address, hardware type, flags, hardware address, mask, device."""
COMPLETE = 0x2
"""Flag of a resolved entry (ATF_COM)."""

CAPACITY = 4096
"""Addresses to remember; the least recently seen are dropped first."""


@define
class Neighbours:
    """The MACs of IPv4 addresses, from DHCP requests and the kernel's ARP table."""

    _arp_table: Path = field(default=ARP_TABLE)
    _macs: dict[IPv4Address, Mac] = field(factory=dict, init=False)

    def on_contact(self, ip: IPv4Address, mac: Mac) -> None:
        """Remember that `mac` uses `ip`, as its DHCP request says."""
        self._macs.pop(ip, None)
        self._macs[ip] = mac
        if len(self._macs) > CAPACITY:
            del self._macs[next(iter(self._macs))]

    def mac_of(self, ip: IPv4Address) -> Mac | None:
        """Return the MAC last seen at `ip` in a DHCP request, else the one in the ARP table, else None."""
        return self._macs.get(ip) or self.by_arp(ip)

    def addresses_of(self, mac: Mac) -> list[IPv4Address]:
        """Return the IPv4 addresses that `mac` uses, according to DHCP requests and the ARP table."""
        listed = {IPv4Address(address): owner for address, owner in self._read_arp().items()}
        return [ip for ip, owner in (self._macs | listed).items() if owner == mac]

    def other_sender(self, ip: IPv4Address, expected: Mac) -> Mac | None:
        """Return the MAC of the client at `ip` if it is certainly not the NIC `expected`, otherwise None.

        The client has completed a TCP handshake, so frames to the MAC in the ARP table reach it. But behind a
        router, NAT or relay, this is the MAC of that device. So there is no evidence, and the result is None,
        unless `expected` itself is on this network segment.
        """
        table = self._read_arp()
        sender = table.get(str(ip))
        return sender if sender != expected and expected in table.values() else None

    def by_arp(self, ip: IPv4Address) -> Mac | None:
        """Return the MAC of `ip` in the kernel's ARP table, or None."""
        return self._read_arp().get(str(ip))

    def _read_arp(self) -> dict[str, Mac]:
        """Return the resolved entries of the kernel's ARP table, by IP address.

        Empty if it cannot be read.
        """
        try:
            lines = self._arp_table.read_text(errors="replace").splitlines()[1:]
        except OSError:
            return {}
        table = {}
        for line in lines:
            match line.split():
                case [address, _, flags, mac, *_]:
                    with suppress(Invalid, ValueError):
                        if int(flags, 16) & COMPLETE:
                            table[address] = Mac.parse(mac)
        return table
