"""Manufacturer lookup in the registry of the installed scapy."""

import pytest

from provd.baremetal.pxe.mac_vendors import vendor_of
from provd.domain.hosts import Mac


@pytest.mark.parametrize(
    ("mac", "name"),
    [
        ("bc:24:11:00:00:01", "Proxmox Server Solutions GmbH"),
        ("1c:69:7a:00:00:01", "EliteGroup Computer Systems Co., LTD"),
        ("52:54:00:00:00:01", "QEMU virtual machine"),
        ("02:00:00:00:00:01", "locally administered"),
        ("00:00:01:00:00:01", "Xerox Corporation"),
        ("00:1b:c5:00:01:33", "Converging Systems Inc."),
        ("00:1b:c5:00:11:33", "OpenRB.com, Direct SIA"),
        ("00:55:da:12:22:33", "KoolPOS Inc."),
        ("00:55:da:02:22:33", "Shinko Technos co.,ltd."),
        ("fc:ff:ff:00:00:01", ""),
    ],
)
def test_looks_up_the_manufacturer(mac: str, name: str) -> None:
    """Including shared address blocks and locally administered addresses."""
    assert vendor_of(Mac.parse(mac)) == name
