"""Whether an inspection, an erasure or a hardware test can have the live system, and what to do if not."""

from datetime import datetime

from attrs import frozen

from provd.baremetal.images.installer_access import InstallerAccess
from provd.config.server_types import ServerTypes
from provd.domain.errors import Conflict
from provd.domain.hosts import Host
from provd.domain.provisioning.boot_mode import BootChoice, edit_command
from provd.store import images
from provd.store.database import Db
from provd.store.images import Image


@frozen(eq=False)
class LiveImages:
    """Decides whether a host can boot the live system, and from which image."""

    _server_types: ServerTypes
    _installer_access: InstallerAccess

    def require(self, db: Db, host: Host, *instead: str) -> Image:
        """Return the image whose live system the host boots.

        Raises `Conflict` if there is none. `instead` is the advice on how to do without it.
        """
        if problem := self._ruled_out(host):
            raise Conflict(problem, advice=instead)
        return self.require_any(db, *instead)

    def require_any(self, db: Db, *instead: str) -> Image:
        """Return an image that has the live system. Raises `Conflict` like `require`."""
        if (image := self._installer_access.find_live_image(db)) is None:
            raise Conflict(
                f"no machine can boot the live system: {self._installer_access.live_problem(db)}",
                advice=instead if self._installer_access.has_installer(db) else (),
            )
        return image

    def require_test(self, db: Db, host: Host) -> None:
        """Raise `Conflict` unless the host can test its hardware before an installation."""
        image = images.default(db, self._server_types.product_of(host))
        if problem := self._ruled_out(host) or self._installer_access.test_problem(image):
            raise Conflict(f"provd cannot test the hardware: {problem}")

    def _ruled_out(self, host: Host) -> str:
        """Return why the host's own settings rule the live system out. Empty if they do not."""
        if self._server_types.boot_choice(host) is not BootChoice.ORIGINAL:
            return ""
        return (
            f"{host.hostname} has the boot mode original, which has no live system. To change that, run "
            f"{edit_command(host.hostname, BootChoice.AUTO)}"
        )


def without_inspection(host: str, *, registration: str = "") -> str:
    """Return the advice on how to install a machine without an inspection.

    `registration` has the options with which the machine has yet to be registered.
    """
    first = f"register {host} {registration}" if registration else f"edit {host}"
    return (
        "To install it without an inspection, name each system disk by the serial number on its label: run "
        f"`provd host {first} --disk SERIAL`, and then `provd host rebuild {host}`."
    )


def no_report(until: datetime) -> str:
    """Return the sentence for a live system that has not reported in time."""
    return f"No live system has reported by {until:%Y-%m-%d %H:%M} UTC."
