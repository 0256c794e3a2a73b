"""Searches the provisioning LAN for other servers that answer a PXE boot, as the doctor does."""

import errno
import math
from collections.abc import Collection, Iterable, Sequence
from ipaddress import IPv4Address

import trio
from attrs import define, field

from provd.admin.doctor.checks import LISTENING, probe_failed
from provd.admin.doctor.dhcp import check_boot_options, check_proxy_offers
from provd.baremetal.pxe import interfaces
from provd.baremetal.pxe.boot_servers import NetworkBoot
from provd.baremetal.pxe.dhcp import probe
from provd.config.provisioning import Config
from provd.domain.checks import Check, Result

FRESH_SECONDS = 60.0
"""How long a result is reused, so that a plan, its start and the nodes of a rollout wait for one search."""


@define(eq=False)
class OtherBootServers:
    _config: Config
    _boot: NetworkBoot
    _lock: trio.Lock = field(init=False, factory=trio.Lock)
    _found: Sequence[Check] = field(init=False, default=())
    _fresh_until: float = field(init=False, default=-math.inf)

    async def find(self) -> Sequence[Check]:
        """Return the doctor's findings about other boot servers. Empty if provd answers no PXE boot."""
        if self._boot.address is None or not self._config.network_confirmed:
            return ()
        async with self._lock:
            if trio.current_time() >= self._fresh_until:
                self._found = await self._search()
                self._fresh_until = trio.current_time() + FRESH_SECONDS
            return self._found

    async def _search(self) -> Sequence[Check]:
        """Send a test DISCOVER. If that fails, the only finding has an unknown result."""
        try:
            nics = await trio.to_thread.run_sync(interfaces.interfaces)
            lan = next((nic for nic in nics if nic.name == self._config.pxe.interface), None)
            if lan is None:
                raise OSError(errno.ENODEV, "the interface is gone")
            servers = await probe.ask(lan, LISTENING)
        except OSError as exc:
            return [probe_failed(exc)]
        return _findings(servers, {address.ip for nic in nics for address in nic.addresses})


def _findings(servers: Iterable[probe.DhcpServer], own: Collection[IPv4Address]) -> list[Check]:
    """Return a check for each offer that can lead a machine away from provd, whose addresses are `own`."""
    checks: list[Check] = []
    for server in servers:
        checks += check_boot_options(server, [offer for offer in server.offers if offer.address], own)
        if proxies := [offer for offer in server.offers if offer.proxy]:
            checks.append(check_proxy_offers(server, proxies, own))
    return [check for check in checks if check.result is not Result.OK]
