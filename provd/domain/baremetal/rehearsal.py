"""What the rehearsal of a rebuild has seen. It is stored as JSON, so a new field needs a default."""

from collections.abc import Iterator
from datetime import datetime

from attrs import frozen

from provd.domain.disks.selection import DiskSelection
from provd.domain.hosts import Mac


@frozen(kw_only=True)
class Rehearsal:
    mac: Mac
    image: str
    can_reboot: bool
    """Whether the relay runs beside the installer, and so can reboot the machine."""
    disks: DiskSelection
    """Those that a rebuild would erase. No answer file and no order to erase is made from them."""
    asked_at: datetime | None = None
    """When the installer has requested its answer file."""
    loader: str = ""
    nic: str = ""
    """The installer's name for the card with `mac`."""
    driver: str = ""
    product: str = ""
    """The model of the machine."""
    problem: str = ""
    """Why a rebuild would fail, as a sentence."""
    advice: tuple[str, ...] = ()
    """What to do about a boot that got stuck."""

    @property
    def has_result(self) -> bool:
        return self.asked_at is not None or bool(self.problem)

    @property
    def findings(self) -> dict[str, str]:
        """The report for people, by title."""
        card = f"{self.nic} ({self.mac})" if self.nic else str(self.mac)
        return {
            "Boot loader": self.loader or "none from provd",
            "Network card": f"{card}, driver {self.driver or 'unknown'}",
            "Image": self.image,
            "Would erase": self._erased,
            "Not proven": "; ".join(self._unproven()),
        }

    @property
    def _erased(self) -> str:
        if question := self.disks.question:
            return f"A rebuild would ask first: {question}"
        return "; ".join(disk.detailed for disk in self.disks.erased) or ", ".join(self.disks.names)

    def _unproven(self) -> Iterator[str]:
        if self.asked_at is None:
            yield "that the installer reaches provd"
        if self.disks.installer_disks is None:
            yield "that the installer sees these disks"
        yield "that it accepts the answer file and can write to the disks"
        yield "that the new system boots and joins"
