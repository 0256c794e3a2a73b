"""Reads from a running system how it has booted."""

from collections.abc import Mapping, Sequence
from enum import StrEnum
from importlib.resources import files

from provd.proxmox.ssh.shell import shell

FIRMWARE = files(__package__).joinpath("firmware.sh").read_text()


class FirmwareState(StrEnum):
    BIOS = "bios"
    UEFI = "uefi"
    SECURE_BOOT = "secure-boot"


def firmware_command() -> str:
    """Return the shell command that prints only the firmware mode."""
    return shell(f"{FIRMWARE}echo end")


def parse_firmware(output: Mapping[str, Sequence[str]]) -> FirmwareState | None:
    """Return the firmware mode in a script's output, or None if it names none."""
    return next((mode for mode in FirmwareState if mode in output["firmware"]), None)
