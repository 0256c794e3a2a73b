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
ON_SECONDS = 60.0
"""How long a reset tries to switch the machine on again."""
ON_PAUSES = (2.0, 5.0, 10.0)


async def power_cycle(driver: Driver, settings: DriverSettings) -> None:
    """Reset a machine in steps: off, a pause, then on. Raises `PowerFailed`.

    It also switches on after a failure or a cancellation, because only the reply to `off` may be lost.
    """
    try:
        await driver.off()
        try:
            if settings.reports_state:
                await wait_for_state(driver, settings.name, PowerState.OFF)
        finally:
            await trio.sleep(PAUSE_SECONDS)
    finally:
        await _switch_on_again(driver)


async def _switch_on_again(driver: Driver) -> None:
    """Switch the machine on, in several attempts that no cancellation ends. Raises `PowerFailed`."""
    failure = f"no answer within {ON_SECONDS:.0f} s"
    with trio.move_on_after(ON_SECONDS, shield=True):
        for pause in (0, *ON_PAUSES):
            await trio.sleep(pause)
            try:
                return await driver.on()
            except PowerFailed as exc:
                failure = str(exc)
    raise PowerFailed(f"{failure}. The reset may have left the machine off: switch it on")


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
        elif self.settings.off is None:
            raise NotSupported(f"{self.settings.name} has no setting for `off`")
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
