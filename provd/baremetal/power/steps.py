"""Drivers whose steps the operator has set: a URL or a command for `on`, `off` and so on."""

from abc import ABC, abstractmethod
from contextlib import suppress
from typing import Any

import trio

from provd.baremetal.power import confirmation
from provd.baremetal.power.confirmation import wait_for_state
from provd.baremetal.power.driver import Driver
from provd.domain.baremetal.power import (
    Commands,
    DriverSettings,
    HttpCalls,
    NotSupported,
    PowerFailed,
    PowerState,
    ReplyLost,
)

PAUSE_SECONDS = 7.0
"""The pause between off and on at an outlet, beside the first of `ON_PAUSES`: power supplies hold charge."""
ON_PAUSES = (3.0, 2.0, 5.0, 10.0)
"""The seconds before each attempt to switch the machine on again."""
ON_SECONDS = 60.0
MAY_BE_OFF = "The reset may have left the machine off: switch it on"


async def power_cycle(driver: Driver, settings: DriverSettings) -> None:
    """Reset a machine in steps: off, a pause, then on. Raises `PowerFailed`.

    It also switches on after a failure or a cancellation, unless `off` was refused: `on` may press a button.
    """
    doubt = None
    is_refused = False
    try:
        try:
            await driver.off()
        except PowerFailed as exc:
            doubt = exc
        if doubt is not None and not isinstance(doubt, ReplyLost):
            is_refused = True
            state = await _state(driver, settings)
            if state is PowerState.UNKNOWN and isinstance(settings, Commands):  # It may have cut the power.
                raise PowerFailed(f"{doubt}. {MAY_BE_OFF}")
            if state is not PowerState.OFF:
                raise doubt
            is_refused = False
        if settings.reports_state and doubt and await _state(driver, settings) is PowerState.UNKNOWN:
            await trio.sleep(
                confirmation.CONFIRM_SECONDS
            )  # With a wrong password, each poll would fail a login.
        elif settings.reports_state:
            try:
                await wait_for_state(driver, settings.name, PowerState.OFF)
                doubt = None
            except PowerFailed as exc:
                doubt = doubt or exc
        await trio.sleep(PAUSE_SECONDS)
    finally:
        if not is_refused:
            with trio.move_on_after(ON_SECONDS, shield=True) as limit:
                await _switch_on_again(driver, settings)
            if limit.cancelled_caught:
                raise PowerFailed(f"{settings.name} does not answer. {MAY_BE_OFF}")
    if doubt is not None:
        raise doubt


async def _switch_on_again(driver: Driver, settings: DriverSettings) -> None:
    """Switch the machine on. It repeats only an order that has had no effect. Raises `PowerFailed`."""
    failure: PowerFailed | None = None
    for pause in ON_PAUSES:
        await trio.sleep(pause)
        state = await _state(driver, settings) if failure is not None else PowerState.OFF
        if state is PowerState.ON:
            return
        if state is PowerState.OFF or not isinstance(failure, ReplyLost):
            try:
                await driver.on()
            except PowerFailed as exc:
                failure = exc
            else:
                return
    raise PowerFailed(f"{failure}. {MAY_BE_OFF}")


async def _state(driver: Driver, settings: DriverSettings) -> PowerState:
    with suppress(PowerFailed):
        if settings.reports_state:
            return await driver.state()
    return PowerState.UNKNOWN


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
