"""What provd can run on a machine besides the Proxmox installer."""

from enum import StrEnum


class BootChoice(StrEnum):
    """How the owner wants a machine to boot the installer."""

    AUTO = "auto"
    """With as much of provd's live system as can run there. The default."""
    ORIGINAL = "original"
    """With Proxmox's unchanged initrd. The system disks must be named by their serial numbers."""


class BootMode(StrEnum):
    LIVE = "live"
    """The live system runs first, and starts the relay. If it gets stuck, the next boot is RELAY."""
    RELAY = "relay"
    """The boot loader starts the installer. The relay sends the installer's disk list and log."""
    PLAIN = "plain"
    """The boot loader starts the installer. provd sees neither disks nor log."""
    ORIGINAL = "original"
    """Like PLAIN, but the initrd keeps its own /init. Only the owner chooses it."""

    @property
    def has_relay(self) -> bool:
        """Whether provd gets the installer's disk list and log, and can reboot the machine from there."""
        return self in (BootMode.LIVE, BootMode.RELAY)


def edit_command(host: str, choice: BootChoice) -> str:
    """Return the command that gives a host this boot mode, in backticks.

    It names no disk: the next plan says which serial numbers it needs.
    """
    return f"`provd host edit {host} --boot-mode {choice}`"
