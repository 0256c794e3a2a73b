"""The interface between the boot servers (DHCP, TFTP) and the part of provd that knows the hosts."""

from typing import Protocol

from attrs import frozen

from provd.domain.baremetal.machine_contacts import Contact
from provd.domain.hosts import Discovery, Mac
from provd.domain.lifecycle import Boots


@frozen(kw_only=True)
class Policy:
    """What a machine with this MAC may boot from the network."""

    boots: Boots | None
    """None: the MAC is not registered."""
    discovery: Discovery = Discovery.OFFER
    loader: str | None = None
    """File name of this host's iPXE build. None: the default for its architecture."""
    looping: bool = False
    """It loads iPXE again and again, because provd does not recognize it as iPXE."""


class BootPolicy(Protocol):
    """Neither call may block: firmware times out within seconds."""

    def policy(self, mac: Mac) -> Policy: ...

    def heard(self, contact: Contact) -> None:
        """Record a contact from a machine. Repeated contacts are merged."""
