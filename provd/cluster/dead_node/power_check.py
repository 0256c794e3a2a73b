"""Probes whether the old system of an offline node is really off. Offline is not dead."""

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
from provd.domain.provisioning.manual_install import ManualInstall
from provd.proxmox.api.client import check_certificate
from provd.proxmox.read.node.node_machines import PROBE_SECONDS, NodeMachines
from provd.store.cluster import node_machines, way_back
from provd.system.ports import listening

RECENT_SECONDS = 30.0
"""How long a probe is reused. A machine that has booted since runs no guest before it is listed as online."""


@frozen(kw_only=True)
class SignsOfLife:
    """The result of probing whether a node's machine still runs."""

    answers: bool = False
    """Whether its API has the node's certificate, or API or SSH answer and provd has installed nothing there.
    """
    power: PowerState = PowerState.UNKNOWN
    driver: str = ""
    """The name of the power driver that reported `power`."""


@frozen(eq=False)
class OldMachines:
    """Probes the machines of offline nodes through their API, SSH and power drivers."""

    node_machines: NodeMachines
    power: PowerControl
    ports: Callable[[], tuple[int, ...]]
    """Returns the ports of the API and of SSH."""
    _seen: dict[HostId, tuple[float, SignsOfLife]] = Factory(dict)
    _observing: trio.Lock = Factory(trio.Lock)

    async def observe(self, host: Host, new: ManualInstall | None = None) -> SignsOfLife:
        """Probe the host's API, ports and power state, and return the signs that it still runs.

        The probes run concurrently, because a dead machine lets each of them time out. `new` is its confirmed
        successor, which can have the old address.
        """
        answered = trio.Event()

        async def ask_api() -> None:
            if await self.api_answers(host.hostname, new):
                answered.set()

        async def knock() -> None:
            addresses = [address for address in self._addresses(host) if not await self._is_at(new, address)]
            if await listening(addresses, self.ports(), PROBE_SECONDS):
                answered.set()

        async with trio.open_nursery() as nursery:
            nursery.start_soon(ask_api)
            if (
                self.node_machines.store.read(lambda db: way_back.has_known_system(db, host))
                and host.ip is not None
            ):
                nursery.start_soon(knock)
            power, driver = await self.power_of(host)
        life = SignsOfLife(answers=answered.is_set(), power=power, driver=driver)
        if new is None:
            self._seen[host.id] = trio.current_time(), life
        return life

    async def api_answers(self, name: str, new: ManualInstall | None) -> bool:
        """Whether the API of the node's old system answers.

        An earlier attempt can have given the node's address and certificate to `new`, which does not count.
        """
        if new is not None and new.is_resumed:
            own = name.lower(), new.address, new.fingerprint
            known = self.node_machines.connection.remembered()
            if any((node.name.lower(), node.address, node.fingerprint) == own for node in known):
                return False
        return await self.node_machines.is_running(NodeMachine(name=name))

    async def _is_at(self, new: ManualInstall | None, address: str) -> bool:
        """Whether the manually installed system `new` answers at this address with its own certificate."""
        if new is not None and new.address == address:
            with trio.move_on_after(PROBE_SECONDS), suppress(ClusterFailed):
                await check_certificate(
                    address, self.node_machines.connection.section.api_port, new.fingerprint
                )
                return True
        return False

    async def recent_check(self, host: Host) -> SignsOfLife:
        """Return the host's signs of life, and only probe again if the last probe is `RECENT_SECONDS` old.

        It is for a rescue, which has probed for its plan, and checks again before each guest.
        """
        async with self._observing:
            if (seen := self._seen.get(host.id)) and trio.current_time() < seen[0] + RECENT_SECONDS:
                return seen[1]
            return await self.observe(host)

    def _addresses(self, host: Host) -> list[str]:
        """Return the addresses to probe: the host's own, or those that provd last used for its node.

        A node may have moved since its installation, and another machine may have its former address.
        """
        known = self.node_machines.store.read(node_machines.current)
        listed = [
            address for machine in known if machine.is_called(host.hostname) for address in machine.addresses
        ]
        # An offline node may be listed only with its corosync links, which provd need not reach.
        remembered = self.node_machines.connection.remembered()
        used = [node.address for node in remembered if node.name.lower() == host.hostname]
        return used if used and str(host.ip) not in listed else [str(host.ip)]

    async def power_of(self, host: Host) -> tuple[PowerState, str]:
        """Return the host's power state and the first driver that reports it, or `UNKNOWN` and no name."""
        for driver in self.power.drivers(host):
            with trio.move_on_after(POWER_SECONDS), suppress(PowerFailed):
                if (
                    driver.reports_state
                    and (state := await self.power.state(host, driver)) != PowerState.UNKNOWN
                ):
                    return state, driver.name
        return PowerState.UNKNOWN, ""

    async def running(self, addresses: Mapping[str, str]) -> list[str]:
        """Return the names at whose address the API or SSH port answers, whichever machine that is."""
        answering = await listening(addresses.values(), self.ports(), PROBE_SECONDS)
        return sorted(name for name, address in addresses.items() if address in answering)


def votes_to_lower(cluster: Cluster, node: str) -> int:
    """Return the expected votes that give the other nodes quorum again, if only this node is missing.

    It is 0 if the cluster has quorum or a QDevice, or if another node is offline too.
    """
    rest = cluster.without_node(node)
    is_only_one = cluster.node(node) is not None and not rest.offline and not cluster.qdevice_votes
    return rest.votes_without() if is_only_one and not cluster.quorate else 0
