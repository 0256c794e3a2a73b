"""Reads the power state back, because devices accept commands that they do not carry out."""

import trio

from provd.baremetal.power.driver import Driver
from provd.domain.baremetal.power import PowerFailed, PowerState

CONFIRM_SECONDS = 30.0
POLL_SECONDS = 1.0


async def wait_for_state(driver: Driver, name: str, wanted: PowerState) -> None:
    """Poll the driver until it reports the power state `wanted`. Raises `PowerFailed` on timeout.

    The driver may fail meanwhile: a BMC that shares the machine's network port loses its link when the power
    changes.
    """
    deadline = trio.current_time() + CONFIRM_SECONDS
    while True:
        try:
            state = await driver.state()
        except PowerFailed as exc:
            seen = str(exc)
        else:
            if state is wanted:
                return
            seen = f"its state is {state}"
        if trio.current_time() >= deadline:
            raise PowerFailed(
                f"{name} accepted the command, but did not confirm within {CONFIRM_SECONDS:.0f} s that the"
                f" power is {wanted}: {seen}"
            )
        await trio.sleep(POLL_SECONDS)
