"""Finds the manufacturer of a NIC by its MAC prefix, in scapy's copy of the IEEE registry."""

import re
from functools import lru_cache

lazy from scapy.libs.manuf import DATA  # `scapy.data` has a dictionary of it that takes 30 MiB.

from provd.domain.hosts import Mac

LOCALLY_ADMINISTERED = 0x02
"""IEEE 802: an address not assigned by a manufacturer, as in virtual machines and random MACs."""

WELL_KNOWN = {"52:54:00": "QEMU virtual machine"}
"""Common prefixes that are not in the registry."""


@lru_cache(1000)
def vendor_of(mac: Mac) -> str:
    """Return the manufacturer of a MAC address, or `locally administered`. Empty if it is unknown."""
    if name := WELL_KNOWN.get(mac.text[:8]):
        return name
    if int(mac.text[:2], 16) & LOCALLY_ADMINISTERED:
        return "locally administered"
    for block in blocks(mac.text.upper()):
        if line := re.search(rf"\n{block}\s.*\t(.*)", DATA):
            return line[1]
    return ""


def blocks(address: str) -> tuple[str, str, str]:
    """Return the registry keys of the blocks of 2^24, 2^20 and 2^12 addresses that contain this MAC.

    At most one is registered.
    """
    return address[:8], f"{address[:10]}0/28", f"{address[:13]}0/36"
