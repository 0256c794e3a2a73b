"""Paths in a lab machine, as prepared by the scripts in `scripts/`."""

from pathlib import Path

BUSYBOX = Path("/run/provd/busybox")
"""For programs that this computer may not have: mkdosfs, ip, brctl."""
ISO = Path("/run/provd/iso")
LEASES = Path("/run/provd/lease")
"""One file for each link that got an address."""
TARGET = Path("/run/provd/target")
"""The mount point of the new root file system during the installation."""

WHOLE = Path("/run/provd/whole")
"""The installed system's `/` mounted a second time, so that files can be renamed in it."""
POWER = Path("/run/initctl")
"""A FIFO for the commands `reboot` and `poweroff`, written by `machine.programs`."""

# Exit statuses for the scripts. With any other, the machine stops.
REBOOT = 0
POWER_OFF = 3


SYSTEM = "system"
"""On the disk: the overlay for this computer's root."""
FIRST_BOOT = "var/lib/proxmox-first-boot"
"""In the installed system. Copied from `machine.root_directory`, which takes seconds to import here."""
FRESH = "var/lib/provd-vm/fresh"
"""In the installed system, until its first start."""
