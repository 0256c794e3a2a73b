"""The doctor inside the daemon: allows one check run at a time, rate limited, and keeps the last report."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import datetime, timedelta
from functools import partial
from ipaddress import IPv4Address, IPv4Network
from urllib.parse import urlsplit

import trio
from attrs import frozen

from provd.admin.doctor.checks import LISTENING, REMOTE, examine, in_thread, own_address, with_doctor_names
from provd.admin.doctor.power import check_power
from provd.admin.doctor.router_snippets import BootServer, Snippet, snippets
from provd.admin.doctor.runner import DoctorProbe
from provd.baremetal.power.control import PowerControl
from provd.baremetal.pxe.boot_servers import read_loaders
from provd.baremetal.pxe.ipxe.loaders import Loaders
from provd.config.provisioning import Config
from provd.domain.baremetal.architectures import Architecture
from provd.domain.checks import Check, Result
from provd.domain.errors import Conflict, Refused
from provd.system import clock

PAUSE = 10.0
"""Seconds between two runs: each sends broadcasts to the LAN."""

RECENT = timedelta(minutes=1)
"""A fault report uses results up to this age."""

USUAL_FILES = {Architecture.BIOS: "undionly.kpxe", Architecture.X64: "snponly.efi"}
"""The boot file names for router settings when no loader is installed."""


class TooSoon(Refused):
    """The last run has just ended. Try again in `seconds`."""

    def __init__(self, seconds: float) -> None:
        self.seconds = int(seconds) + 1
        super().__init__(f"the last check has just ended; try again in {self.seconds} s")


@frozen
class DoctorReport:
    """The results of one run of the checks, and when it ended."""

    at: datetime
    checks: Sequence[Check]

    def including(self, checks: Iterable[Check]) -> DoctorReport:
        """Return this report with current checks of the readiness list, under the doctor's names.

        One that is OK is left out if a probe of that name has found something, or could not look.
        """
        doubted = {check.name for check in self.checks if check.result is not Result.OK}
        named = with_doctor_names(checks)
        shown = (check for check in named if check.result is not Result.OK or check.name not in doubted)
        return DoctorReport(self.at, [*shown, *self.checks])


class Doctor:
    """Runs the doctor's probes inside the daemon, and keeps the last report.

    `updates` renew the stored results of the readiness list. `loader_url` returns the folder of the loaders
    for UEFI HTTP boot, or an empty text if there is none.
    """

    def __init__(
        self,
        config: Config,
        environ: Mapping[str, str],
        *,
        updates: Sequence[DoctorProbe] = (),
        loaders: Loaders | None = None,
        loader_url: Callable[[], str] = str,
        power: PowerControl | None = None,
    ) -> None:
        self.last: DoctorReport | None = None
        """It lacks the checks of the readiness list: see `DoctorReport.including`."""
        self.busy = False
        self._config = config
        self._environ = environ
        self._updates = updates
        self._loaders = loaders
        self._loader_url = loader_url
        self._more = (
            []
            if power is None
            else [DoctorProbe(name="power", seconds=REMOTE, run=partial(check_power, power))]
        )
        self._next = -1.0
        self._passive: DoctorReport | None = None
        self._passive_lock = trio.Lock()

    async def examine(self) -> DoctorReport:
        """Run all checks now. Raises `Conflict` while they run already, and `TooSoon`. Safe to cancel."""
        if self.busy:
            raise Conflict("the checks are running already; their results follow in a few seconds")
        if (wait := self._next - trio.current_time()) > 0:
            raise TooSoon(wait)
        self.busy = True
        try:
            self.last = await self._run(LISTENING, self._more)
            return self.last
        finally:
            self.busy = False
            self._next = trio.current_time() + PAUSE

    async def recent(self) -> DoctorReport:
        """Return a report that is less than a minute old.

        If there is none, run the checks without the DHCP test packet and the power drivers.
        """
        async with self._passive_lock:
            for report in (self.last, self._passive):
                if report is not None and abs(clock.now() - report.at) < RECENT:
                    return report
            self._passive = await self._run(None, ())
            return self._passive

    async def _run(self, listening: float | None, more: Sequence[DoctorProbe]) -> DoctorReport:
        """Run the checks and those in `more`, and return the report.

        `listening` is the seconds to wait for DHCP replies; with None, no test packet is sent.
        """
        probes = [*self._updates, *more]
        checks = await examine(self._config, self._environ, listening=listening, daemon_probes=probes)
        return DoctorReport(clock.now(), checks)

    async def snippets(self) -> Sequence[Snippet]:
        """Return the DHCP settings for PXE boot from provd, one snippet for each supported router."""
        return await in_thread(router_snippets, self._config, self._loaders, self._loader_url())


def router_snippets(
    config: Config, loaders: Loaders | None = None, loader_url: str = ""
) -> Sequence[Snippet]:
    """Return the DHCP settings for PXE boot from provd, one snippet for each supported router.

    There are none if provd's address on the LAN is unknown.
    """
    address = own_address(config) or parse_ipv4(urlsplit(config.server.public_url).hostname or "")
    if address is None:
        return ()
    server = BootServer(
        address=address,
        subnet=config.pxe.subnet or IPv4Network(f"{address}/24", strict=False),
        files=files_of(config, loaders),
        script_url=f"{config.server.public_url.rstrip('/')}/ipxe/${{mac:hexhyp}}",
        loader_url=loader_url,
    )
    return snippets(server)


def files_of(config: Config, loaders: Loaders | None) -> Mapping[Architecture, str]:
    """Return the boot loader file name for each architecture, or the usual names if none is installed."""
    known = loaders or read_loaders(config.pxe)
    return {kind: loader.name for kind, loader in known.usual.items()} or USUAL_FILES


def parse_ipv4(host: str) -> IPv4Address | None:
    try:
        return IPv4Address(host)
    except ValueError:
        return None
