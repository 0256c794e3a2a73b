"""Drivers whose steps the operator has set: a URL or a command for `on`, `off` and so on."""

from abc import ABC, abstractmethod
from typing import Any

import trio

from provd.baremetal.power.confirmation import wait_for_state
from provd.baremetal.power.driver import Driver
from provd.domain.baremetal.power import (
    Commands,
    DriverSettings,
    HttpCalls,
    NotSupported,
    PowerFailed,
    PowerState,
)

PAUSE_SECONDS = 10.0
"""The pause between off and on at an outlet: power supplies hold some charge."""


async def power_cycle(driver: Driver, settings: DriverSettings) -> None:
    """Reset a machine in steps: off, a pause, then on.

    If the driver reports states but does not confirm the off state, raises `PowerFailed` after switching on.
    """
    await driver.off()
    unconfirmed = None
    if settings.reports_state:
        try:
            await wait_for_state(driver, settings.name, PowerState.OFF)
        except PowerFailed as exc:
            unconfirmed = exc  # The state may be wrong, and a reset must not leave the machine off.
    await trio.sleep(PAUSE_SECONDS)
    await driver.on()
    if unconfirmed is not None:
        raise unconfirmed


class StepDriver(ABC):
    """The base of the drivers that perform each action by a configured URL or command."""

    settings: HttpCalls | Commands

    @abstractmethod
    async def state(self) -> PowerState: ...

    @abstractmethod
    async def run(self, step: Any) -> object:
        """Request the URL or run the command `step`, which is a value from the settings.

        Raises `PowerFailed`.
        """

    async def on(self) -> None:
        await self._run("on")

    async def off(self) -> None:
        await self._run("off")

    async def reset(self) -> None:
        """Run the configured `reset` step, or without one switch the machine off, pause, and switch it on."""
        if self.settings.reset is not None:
            await self._run("reset")
        else:
            await power_cycle(self, self.settings)

    async def boot_from_network_once(self) -> None:
        await self._run("network_boot")

    async def _run(self, name: str) -> None:
        """Run the URL or command that is configured for the action `name`.

        Raises `NotSupported` if there is none.
        """
        step = getattr(self.settings, name)
        if step is None:
            raise NotSupported(f"{self.settings.name} has no setting for `{name}`")
        await self.run(step)
