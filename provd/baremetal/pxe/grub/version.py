"""Whether a build of GRUB can boot from provd."""

import re

OLDEST = (2, 12)
"""Debian's earlier network builds ignore the offer of a DHCP proxy, and lack the module `http`."""

_SBAT_ENTRY = re.compile(rb"\ngrub,\d+,[^,\n]*,[^,\n]*,((\d{1,3})\.(\d{1,3}))")
"""The line of upstream GRUB in the section .sbat: component, generation, vendor, package and version."""


def grub_problem(program: bytes) -> str:
    """Describe a GRUB that provd must not offer, to complete “It is …”. Empty if it is usable."""
    entry = _SBAT_ENTRY.search(program)
    if entry is None:
        return "a GRUB of unknown version, and PXE boot from provd needs 2.12 or later"
    if (int(entry[2]), int(entry[3])) < OLDEST:
        return f"GRUB {entry[1].decode()}, and versions before 2.12 ignore a DHCP proxy such as provd"
    return ""
