"""The contacts of a machine between power-on and its new system."""

from datetime import datetime
from enum import StrEnum

from attrs import frozen

from provd.domain.hosts import Mac


class Hop(StrEnum):
    """The steps of a PXE boot in order. Some are optional."""

    DISCOVER = "discover"
    """The firmware sent a DHCP request, and provd replied (port 67)."""
    BOOT_SERVER = "boot_server"
    """It requested its boot file on port 4011."""
    SHIM = "shim"
    """It downloaded shim or GRUB, which start iPXE or, with Secure Boot, the installer."""
    LOADER = "loader"
    """It downloaded iPXE by TFTP or HTTP."""
    IPXE = "ipxe"
    """iPXE runs: it downloaded autoexec.ipxe, or requested the address of its script by DHCP."""
    SCRIPT = "script"
    KERNEL = "kernel"
    LIVE_SYSTEM = "live_system"
    """The live system runs: it downloaded its file, or reports what it does."""
    INITRD = "initrd"
    """Everything that the kernel needs, including the ISO."""
    ANSWER = "answer"
    FIRST_BOOT_SCRIPT = "first_boot_script"
    REPORT = "report"
    PHONE_HOME = "phone_home"


FIRST_HOPS = frozenset({Hop.DISCOVER, Hop.BOOT_SERVER, Hop.SHIM, Hop.LOADER, Hop.IPXE, Hop.SCRIPT})
"""The steps that can start a boot. Later ones may repeat within one boot, because iPXE tries again."""


@frozen(kw_only=True)
class BootContact:
    """A machine reached `hop`. `message` is one sentence without the machine's name."""

    mac: Mac
    hop: Hop
    message: str
    address: str = ""
    """Its IP address, if it has one."""
    firmware: str = ""
    """Its firmware type, if known from this contact."""
    label: str = ""
    """Its serial number or UUID, if known from this contact."""
    model: str = ""
    """Its manufacturer and model, if known from this contact."""
    loader: str = ""
    """The file name of the boot loader that it has requested, or of GRUB if that asks for its script."""


@frozen(kw_only=True)
class TimedContact:
    """A contact from a booting machine, with its time."""

    contact: BootContact
    at: datetime
