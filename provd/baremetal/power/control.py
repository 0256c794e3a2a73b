"""Switches machines on and off with the drivers of their server type."""

from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager

import trio
from attrs import frozen

from provd.baremetal.power.confirmation import wait_for_state
from provd.baremetal.power.driver import Driver
from provd.baremetal.power.open_driver import open_driver
from provd.baremetal.power.passwords import PowerPasswords
from provd.baremetal.power.pinned_client import origin_of
from provd.baremetal.power.wake_on_lan import Lan, WakeOnLanDriver
from provd.config.server_types import ServerTypes
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.power import (
    Commands,
    HttpCalls,
    PowerAction,
    PowerDriver,
    PowerFailed,
    PowerState,
    WakeOnLan,
    expand,
)
from provd.domain.errors import Conflict, Superseded
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import State
from provd.store import hosts
from provd.store.baremetal import power, wipes
from provd.store.host_changes import AppState

POWER_SECONDS = 8.0
"""Time limit for the power driver of the host."""

BY_HAND = "start or reboot the machine by hand, and choose PXE boot (F12 on most machines)"
ACTION_NEEDED = f"Action needed: {BY_HAND}"
"""The words of each log line with which provd waits for someone to start the machine."""

DRIVER_SECONDS = 60.0
"""The time limit for one action of a driver. BMCs are slow, but not slower than this."""

PERFORM: Mapping[PowerAction, Callable[[Driver], Awaitable[None]]] = {
    PowerAction.ON: lambda driver: driver.on(),
    PowerAction.OFF: lambda driver: driver.off(),
    PowerAction.RESET: lambda driver: driver.reset(),
    PowerAction.NETWORK_BOOT: lambda driver: driver.boot_from_network_once(),
}

STATE_AFTER = {
    PowerAction.ON: PowerState.ON,
    PowerAction.OFF: PowerState.OFF,
    PowerAction.RESET: PowerState.ON,
}

CUTS_POWER = frozenset({PowerAction.OFF, PowerAction.RESET})


@frozen(eq=False)
class PowerControl:
    app_state: AppState
    server_types: ServerTypes
    passwords: PowerPasswords
    find_lan: Callable[[], Lan | None]
    """Returns the hosts' LAN, or None if provd has no address on it."""

    def drivers(self, host: Host) -> Sequence[PowerDriver]:
        """Return the settings of the host's power drivers, in the order in which they are tried.

        They are the host's own, or else its server type's. Without any, it is Wake-on-LAN, if that is
        possible.
        """
        server_type = self.server_types.of(host)
        found: Sequence[PowerDriver] = host.options.power or (server_type.power if server_type else ())
        if not found and not host.is_test and self.find_lan() is not None:
            found = [WakeOnLan()]
        return [expand(driver, host.hostname, str(host.mac)) for driver in found]

    async def act(self, host_id: HostId, action: PowerAction, by: str) -> str:
        """Perform a power action with the host's first driver that succeeds, log it, and return a message.

        Raises `PowerFailed` if all fail. Raises `Conflict` if there is no driver, or if the action would cut
        the power during an installation or erasure.
        """
        host = self.app_state.host(host_id)
        if action in CUTS_POWER and host.state is State.INSTALLING:
            raise Conflict(
                f"the installer is writing to the disks of {host.hostname}. Cancel the rebuild first"
            )
        if action in CUTS_POWER and self.app_state.store.read(lambda db: wipes.is_erasing(db, host.id)):
            raise Conflict(f"the disks of {host.hostname} are being erased. Cancel the erasure first")
        await self.app_state.authority.require()
        failures = []
        for driver in self.drivers(host):
            try:
                await self.perform(host, driver, action)
            except PowerFailed as exc:
                failures.append(str(exc))
                continue
            message = f"{action.label} sent through {driver.name}, which {_evidence(driver, action)}"
            await self.note(host, f"{message} (requested by {by})")
            return message
        if not failures:
            raise Conflict(
                f"{host.hostname} has no power driver: list one under `power` in its server type, or set"
                " pxe.enabled: true for Wake-on-LAN"
            )
        raise PowerFailed("; ".join(failures))

    async def trust_certificates(self, host_id: HostId, by: str) -> None:
        """Forget the pinned certificates of the host's drivers. The next connection pins the current ones."""
        host = self.app_state.host(host_id)
        urls = [driver.server for driver in self.drivers(host) if driver.server is not None]
        await self.app_state.store.write(lambda db: [power.unpin(db, origin_of(url)) for url in urls])
        await self.note(host, f"{by} trusts the current certificates of its power drivers")

    async def perform(self, host: Host, driver: PowerDriver, action: PowerAction) -> None:
        """Send a power action through one driver, and wait until it confirms the new state.

        Raises `PowerFailed`.
        """
        await self.send(host, driver, action)
        await self.confirm(host, driver, action)

    async def send(self, host: Host, driver: PowerDriver, action: PowerAction) -> None:
        """Send a power action through one driver, without waiting for the new state.

        Raises `PowerFailed`, also if there is no answer or another provd has superseded this one.
        """
        try:
            await self.app_state.authority.require()
        except Superseded as exc:
            raise PowerFailed(str(exc)) from exc
        with deadline(driver, steps=3 if action is PowerAction.RESET else 1):  # It may be off, wait and on.
            await PERFORM[action](self._open(host, driver))

    async def confirm(self, host: Host, driver: PowerDriver, action: PowerAction) -> None:
        """Wait for the state that follows an action, if the driver can tell. Raises `PowerFailed`."""
        if action in STATE_AFTER and driver.reports_state:
            with deadline(driver):
                await wait_for_state(self._open(host, driver), driver.name, STATE_AFTER[action])

    async def state(self, host: Host, driver: PowerDriver) -> PowerState:
        """Ask one driver for the host's power state. Raises `PowerFailed`, also if there is no answer."""
        with deadline(driver):
            return await self._open(host, driver).state()

    async def find_working(self, host: Host) -> PowerDriver | None:
        """Return the host's first power driver that answers, or None if it has none.

        Raises `PowerFailed` if all fail.
        """
        failures = []
        for driver in self.drivers(host):
            try:
                await self.state(host, driver)
            except PowerFailed as exc:
                failures.append(str(exc))
            else:
                return driver
        if failures:
            raise PowerFailed("; ".join(failures))
        return None

    async def note(
        self, host: Host, message: str, level: Level = Level.INFO, event: Event = Event.HOST_POWER
    ) -> None:
        """Write a message about the host to the activity log."""
        await self.app_state.note(NewActivity(event=event, message=message, level=level, host_id=host.id))

    def _open(self, host: Host, settings: PowerDriver) -> Driver:
        """Create the power driver for these settings, with its password.

        Raises `PowerFailed` if another host has the same settings, because they could control the wrong
        machine.
        """
        if isinstance(settings, WakeOnLan):
            return WakeOnLanDriver(mac=host.mac, lan=self.find_lan())
        for other in self.app_state.store.read(hosts.everyone):
            if other.id != host.id and settings in self.drivers(other):
                raise PowerFailed(
                    f"{settings.name} is set for {other.hostname} too, so provd cannot know which machine it"
                    " controls. Use {hostname} in the settings of a server type, or set `power` for each host"
                )
        store = self.app_state.store
        password = self.passwords.find(self.app_state.store, host, settings)
        return open_driver(settings, password, store)


def _evidence(driver: PowerDriver, action: PowerAction) -> str:
    """Return the end of a message that says whether the driver has confirmed a performed action."""
    if action in STATE_AFTER and driver.reports_state:
        return f"reports that the power is {STATE_AFTER[action]}"
    return "cannot confirm it" if isinstance(driver, HttpCalls | Commands | WakeOnLan) else "confirmed it"


@contextmanager
def deadline(driver: PowerDriver, steps: int = 1) -> Iterator[None]:
    """Limit the block to `DRIVER_SECONDS` for each step, and raise `PowerFailed` if it takes longer."""
    seconds = steps * DRIVER_SECONDS
    try:
        with trio.fail_after(seconds):
            yield
    except trio.TooSlowError as exc:
        raise PowerFailed(f"{driver.name} did not answer within {seconds:.0f} s") from exc
