"""Where `provd setup` keeps the files of the Debian packages that it unpacks instead of installing them."""

from pathlib import Path

UNPACKED = "/usr/local/lib/provd"
UNPACKED_BUSYBOX = Path(UNPACKED, "busybox-static/busybox")
UNPACKED_IPXE = Path(UNPACKED, "ipxe")
INSTALLED_IPXE = Path("/usr/lib/ipxe")
