"""The interface between the boot servers (DHCP, TFTP) and the part of provd that knows the hosts."""

from typing import Protocol

from attrs import Factory, frozen

from provd.domain.baremetal.machine_contacts import BootContact
from provd.domain.hosts import Discovery, Mac
from provd.domain.lifecycle import Boots


@frozen(kw_only=True)
class Policy:
    """What a machine with this MAC may boot from the network."""

    boots: Boots | None
    """What the host boots. None if the MAC is not registered."""
    discovery: Discovery = Discovery.OFFER
    loader: str | None = None
    """File name of this host's boot loader. None: the default for its architecture."""
    http_loader: str | None = Factory(lambda self: self.loader, takes_self=True)
    """The same for UEFI HTTP boot."""
    looping: bool = False
    """Whether it loads iPXE again and again, because provd does not recognize it as iPXE."""
    hangs: bool = False
    """Whether a loader would keep it from the disk that it is to boot."""


class BootPolicy(Protocol):
    """Tells the boot servers what machines may boot, and receives their contacts.

    Neither call may block: firmware times out within seconds.
    """

    def policy(self, mac: Mac) -> Policy:
        """Return what the machine with this MAC may boot from the network."""

    def on_contact(self, contact: BootContact) -> None:
        """Record a contact from a machine. Repeated contacts are merged."""
