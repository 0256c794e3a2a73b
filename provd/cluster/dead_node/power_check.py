"""Asks whether the old system of an offline member is really off. Offline is not dead."""

from collections.abc import Callable, Mapping
from contextlib import suppress

import trio
from attrs import Factory, frozen

from provd.baremetal.power.control import POWER_SECONDS, PowerControl
from provd.domain.baremetal.power import PowerFailed, PowerState
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.recognition import NodeMachine
from provd.domain.errors import ClusterFailed
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import State
from provd.domain.provisioning.manual_install import ManualInstall
from provd.proxmox.api.client import check_certificate
from provd.proxmox.read.node_machines import PROBE_SECONDS, NodeMachines
from provd.store.cluster import node_machines
from provd.system.ports import listening

RECENT_SECONDS = 30.0
"""A machine that has started since then runs no guest before the cluster lists it as online."""


@frozen(kw_only=True)
class SignsOfLife:
    answers: bool = False
    """Its API has the member's certificate. Or API or SSH answer, and provd has installed nothing there."""
    power: PowerState = PowerState.UNKNOWN
    driver: str = ""
    """The name of the power driver that says so."""


@frozen(eq=False)
class OldMachines:
    members: NodeMachines
    power: PowerControl
    ports: Callable[[], tuple[int, ...]]
    """Of the API and of SSH."""
    _seen: dict[HostId, tuple[float, SignsOfLife]] = Factory(dict)
    _looking: trio.Lock = Factory(trio.Lock)

    async def look(self, host: Host, new: ManualInstall | None = None) -> SignsOfLife:
        """The questions run at once, because a dead machine lets each of them time out.

        `new` is its confirmed successor, which can have the old address.
        """
        answered = trio.Event()

        async def ask_api() -> None:
            if await self.api_answers(host.hostname, new):
                answered.set()

        async def knock() -> None:
            addresses = [one for one in self._addresses(host) if not await self._is_at(new, one)]
            if await listening(addresses, self.ports(), PROBE_SECONDS):
                answered.set()

        async with trio.open_nursery() as nursery:
            nursery.start_soon(ask_api)
            if host.state is State.READY and host.ip is not None:
                nursery.start_soon(knock)
            power, driver = await self.power_of(host)
        life = SignsOfLife(answers=answered.is_set(), power=power, driver=driver)
        if new is None:
            self._seen[host.id] = trio.current_time(), life
        return life

    async def api_answers(self, name: str, new: ManualInstall | None) -> bool:
        """An earlier attempt can have given the node's address and certificate to `new`."""
        if new is not None and new.is_resumed:
            own = name.lower(), new.address, new.fingerprint
            known = self.members.connection.remembered()
            if any((one.name.lower(), one.address, one.fingerprint) == own for one in known):
                return False
        return await self.members.is_running(NodeMachine(name=name))

    async def _is_at(self, new: ManualInstall | None, address: str) -> bool:
        if new is not None and new.address == address:
            with trio.move_on_after(PROBE_SECONDS), suppress(ClusterFailed):
                await check_certificate(address, self.members.connection.section.api_port, new.fingerprint)
                return True
        return False

    async def recent_check(self, host: Host) -> SignsOfLife:
        """For a rescue, which has looked for its plan, and asks again before each guest."""
        async with self._looking:
            if (seen := self._seen.get(host.id)) and trio.current_time() < seen[0] + RECENT_SECONDS:
                return seen[1]
            return await self.look(host)

    def _addresses(self, host: Host) -> list[str]:
        """A node may have moved since its installation, and another machine may have its former address."""
        known = self.members.store.read(node_machines.current)
        listed = [address for one in known if one.is_called(host.hostname) for address in one.addresses]
        # An offline node may be listed only with its corosync links, which provd need not reach.
        remembered = self.members.connection.remembered()
        used = [one.address for one in remembered if one.name.lower() == host.hostname]
        return used if used and str(host.ip) not in listed else [str(host.ip)]

    async def power_of(self, host: Host) -> tuple[PowerState, str]:
        """With the name of the driver that says so."""
        for driver in self.power.drivers(host):
            with trio.move_on_after(POWER_SECONDS), suppress(PowerFailed):
                if (
                    driver.reports_state
                    and (state := await self.power.state(host, driver)) != PowerState.UNKNOWN
                ):
                    return state, driver.name
        return PowerState.UNKNOWN, ""

    async def running(self, addresses: Mapping[str, str]) -> list[str]:
        """The names of those at whose address the API or SSH answers, whoever it is."""
        found = await listening(addresses.values(), self.ports(), PROBE_SECONDS)
        return sorted(name for name, address in addresses.items() if address in found)


def votes_to_lower(cluster: Cluster, node: str) -> int:
    """The expected votes with which the others have quorum again, if only this member is missing. Else 0."""
    rest = cluster.without_node(node)
    is_only_one = cluster.node(node) is not None and not rest.offline and not cluster.qdevice_votes
    return rest.votes_without() if is_only_one and not cluster.quorate else 0
