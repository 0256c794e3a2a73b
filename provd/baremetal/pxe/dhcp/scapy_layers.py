"""scapy's DHCP layers, without what scapy does for interactive use.

It takes up to a second and 40 MiB, so the daemon only loads it if PXE boot is enabled.
"""

import logging

from scapy.config import conf

# Before the layers are imported: scapy would read the routing tables, print warnings about them, and need a
# third more time.
conf.route_autoload = conf.route6_autoload = conf.ipv6_enabled = False
from scapy.layers.dhcp import BOOTP, DHCP  # noqa: E402

__all__ = ["BOOTP", "DHCP"]

log = logging.getLogger("scapy")
log.setLevel(logging.ERROR)
log.handlers.clear()  # scapy's own handler bypasses the journal
log.propagate = True
