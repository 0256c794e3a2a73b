"""Checks that the power drivers of all hosts respond. It only queries the power state."""

from collections.abc import Iterable

import trio

from provd.baremetal.power.control import PowerControl
from provd.domain.baremetal.power import PowerDriver, PowerFailed, WakeOnLan
from provd.domain.checks import Check, ok, warning
from provd.domain.hosts import Host
from provd.store import hosts

CHECK = "power"


async def check_power(power: PowerControl) -> Iterable[Check]:
    """Query the power state through each host's drivers, except Wake-on-LAN. Return a warning for each that
    fails, or else one OK.
    """
    drivers = [
        (host, driver)
        for host in power.app_state.store.read(hosts.everyone)
        for driver in power.drivers(host)
        if not isinstance(driver, WakeOnLan)
    ]
    problems: list[Check] = []

    async def ask(host: Host, driver: PowerDriver) -> None:
        """Query the host's power state through the driver, and record a warning if that fails."""
        try:
            await power.state(host, driver)
        except PowerFailed as exc:
            advice = "Correct `power` of this host or of its server type."
            problems.append(warning(CHECK, f"{host.hostname}: {exc}.", advice=advice))

    async with trio.open_nursery() as nursery:
        for host, driver in drivers:
            nursery.start_soon(ask, host, driver)
    if not drivers:
        return [ok(CHECK, "No power driver is set. Hosts start by Wake-on-LAN or by hand.")]
    return problems or [ok(CHECK, f"Power drivers that answer: {len(drivers)}.")]
