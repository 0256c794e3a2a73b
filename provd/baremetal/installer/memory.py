"""Memory that a machine needs for an installation over the network, by release.

Kernel, initrd and ISO are loaded into memory, the ISO twice: as loaded by iPXE and as a file in a tmpfs,
which is limited to half of the memory. With too little memory the installer fails with "no device with valid
ISO found" or "No space left on device".
"""

from provd.baremetal.images.installer_mode import version_of

NEEDED_MIB = (((9, 0), 8 * 1024), ((8, 2), 6 * 1024))
"""The MiB needed from each release on, newest first.

Measured: 8.4-1 starts with 5.5 GiB, but not with 4; 9.2-1 with 6, but not with 5.5. With 7 GiB, 9.x ran out
of space during the installation.
"""
RESERVED_SHARE = 0.1
"""Share of the installed memory that firmware and graphics may reserve."""


def memory_needed(release: str) -> int:
    """Return the MiB of installed memory that the installer of `release` ("9.2-1") needs.

    Raises `Invalid`.
    """
    version = version_of(release)
    return next((mib for since, mib in NEEDED_MIB if version >= since), NEEDED_MIB[-1][1])


def fits(release: str, memory_mib: int | None) -> bool:
    """Whether a machine with this reported memory can install `release`. True if unknown."""
    return memory_mib is None or memory_mib >= memory_needed(release) * (1 - RESERVED_SHARE)


def fits_every_release(memory_mib: int | None) -> bool:
    """Whether a machine is known to have enough memory for each installer."""
    return memory_mib is not None and memory_mib >= max(mib for _, mib in NEEDED_MIB) * (1 - RESERVED_SHARE)
