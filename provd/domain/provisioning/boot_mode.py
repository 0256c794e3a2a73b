"""What provd can run on a machine besides the Proxmox installer."""

from enum import StrEnum


class BootMode(StrEnum):
    LIVE = "live"
    """The live system runs first, and starts the relay. If it cannot reach provd, the next boot is RELAY."""
    RELAY = "relay"
    """The boot loader starts the installer. The relay sends the installer's disk list and log."""
    PLAIN = "plain"
    """The boot loader starts the installer. provd sees neither disks nor log."""
