"""What each power driver can do. A method that a driver does not support raises `NotSupported`.

A new driver needs its settings in `domain/baremetal/power.py`, a module here, and a case in `open_driver.py`.
"""

from typing import Protocol

from provd.domain.baremetal.power import PowerState


class Driver(Protocol):
    """Controls the power of one machine.

    All methods raise `PowerFailed`. An action returns when the device has accepted it.
    """

    async def state(self) -> PowerState: ...

    async def on(self) -> None: ...

    async def off(self) -> None:
        """Switch the machine off at once, without asking the operating system."""

    async def reset(self) -> None:
        """Reset the machine at once. It must be on."""

    async def boot_from_network_once(self) -> None:
        """Select PXE boot for the machine's next start, but do not start it."""
