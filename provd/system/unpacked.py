"""Where provd has the files that it sends to hosts. `provd/setup/amd64_packages.py` unpacks them."""

from collections.abc import Mapping
from pathlib import Path

PACKAGED = Path(__file__).is_relative_to("/usr/lib/provd")
"""Whether this is the Debian package, which contains these files and its unit."""
UNPACKED = "/usr/lib/provd" if PACKAGED else "/usr/local/lib/provd"
AMD64 = f"{UNPACKED}/amd64"
UNPACKED_IPXE = Path(AMD64, "ipxe")
INSTALLED_IPXE = Path("/usr/lib/ipxe")


def live_programs(environ: Mapping[str, str]) -> Path:
    """Return the directory with the live system's programs and libraries. The labs name their own."""
    return Path(environ.get("PROVD_LIVE_PROGRAMS") or f"{AMD64}/live")
