"""Learns which physical machine each node of the cluster is, so that none is erased under another name."""

from collections.abc import Mapping
from contextlib import suppress
from datetime import timedelta

import trio
from attrs import evolve, field, frozen

from provd.domain.baremetal.identity import Identity
from provd.domain.cluster.cluster import Cluster, Survey
from provd.domain.cluster.recognition import Lookup, NodeMachine
from provd.domain.errors import ClusterFailed, StoreUnavailable
from provd.domain.failures import NoAnswer
from provd.domain.hosts import Host
from provd.domain.text.secrets import Secret
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.api.client import check_certificate
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.node.nics import read_nics, read_nics_in_report
from provd.proxmox.read_limit import reading
from provd.store import hosts
from provd.store.baremetal import identities
from provd.store.cluster import departures, node_machines
from provd.store.database import Db, Store, now

SILENT_SECONDS = 30.0
SSH_SECONDS = 10.0
"""It leaves time to ask the API instead."""
REFRESH_SECONDS = 5.0
"""How long a registration waits for the cluster."""
PROBE_SECONDS = 5.0
READ_AGAIN = timedelta(days=1)
REPORT_AGAIN_SECONDS = 600.0
"""Pause after a system report that failed. Each one occupies one of the three API workers of its node."""
AT_ONCE = 4


@frozen(eq=False)
class NodeMachines:
    """Reads and stores the hardware identity of each node: its MAC addresses and serial numbers."""

    store: Store
    connection: ClusterConnection
    admin: ClusterAdmin
    _next_report: dict[str, float] = field(init=False, factory=dict)

    async def look_up(self, host: Host, survey: Survey | NoAnswer | None, password: Secret | None) -> Lookup:
        """Update the stored identities, and search them for the machine of `host`.

        `survey` is a text if the cluster could not be read. It is None if it was not asked. If provd has
        no cluster, the stored nodes are marked as former ones.
        """
        unread: Mapping[str, str] = {}
        if isinstance(survey, Survey) and survey.cluster is not None:
            unread = await self.learn(survey.cluster, password)
        elif survey is None and not self.admin.has_cluster and self.store.read(node_machines.current):
            await self.store.write(node_machines.mark_all_former)
        current = self.store.read(node_machines.current)
        return Lookup(
            namesake=next((node.machine for node in current if node.is_called(host.hostname)), Identity()),
            survey=survey,
            found=self.store.read(lambda db: node_machines.of_host(db, host)),
            unread={name: why for name, why in unread.items() if name.lower() != host.hostname.lower()},
        )

    async def refresh(self) -> None:
        """Update the stored identities as far as that works within a few seconds.

        The checks report what is missing.
        """
        with trio.move_on_after(REFRESH_SECONDS), suppress(ClusterFailed):
            await self.learn(await self.admin.cluster(None), quickly=True)

    async def learn(
        self, cluster: Cluster, password: Secret | None = None, *, quickly: bool = False
    ) -> Mapping[str, str]:
        """Read and store the identities of new nodes, and those of the others once a day.

        Returns the reason for each node whose NICs are still unknown. `quickly` skips the slow system report.
        """
        if self.store.read(lambda db: set(_listed(db, cluster)) != set(node_machines.everyone(db))):
            await self.store.write(lambda db: node_machines.replace_all(db, _listed(db, cluster)))
        changing = {name.lower() for name in self.store.read(departures.changing)}
        reasons: dict[str, str] = {}
        limit = trio.CapacityLimiter(AT_ONCE)

        async def read(cluster_node: NodeMachine) -> None:
            """Read and store one node's identity, or record why that failed."""
            try:
                async with limit:
                    with reading(cluster_node.name, "its network cards", silence=SILENT_SECONDS):
                        machine = await self._read(cluster_node, password, quickly=quickly)
                await self.store.write(lambda db: _update(db, cluster_node, machine))
            except (ClusterFailed, StoreUnavailable) as exc:
                reasons[cluster_node.name] = str(exc)

        async with trio.open_nursery() as nursery:
            for stored in self.store.read(node_machines.current):
                node = cluster.node(stored.name)
                if node is None or stored.name.lower() in changing:
                    continue
                if not node.online:
                    reasons[stored.name] = "it is offline"
                elif stored.read_at is None or now() - stored.read_at > READ_AGAIN:
                    nursery.start_soon(read, stored)
        known = {stored.name for stored in self.store.read(node_machines.current) if stored.machine.links}
        return {name: reason for name, reason in reasons.items() if name not in known}

    async def is_running(self, cluster_node: NodeMachine) -> bool:
        """Whether the node's API answers now with its known certificate. Needs no credentials."""
        known = next(
            (node for node in self.connection.remembered() if cluster_node.is_called(node.name)), None
        )
        if known is not None and not cluster_node.former:
            with trio.move_on_after(PROBE_SECONDS), suppress(ClusterFailed):
                await check_certificate(known.address, self.connection.section.api_port, known.fingerprint)
                return True
        return False

    async def _read(self, node: NodeMachine, password: Secret | None, *, quickly: bool) -> Identity:
        """Read a node's identity over SSH, or else its NICs through the API. Only SSH has the serial numbers.

        Raises `ClusterFailed`.
        """
        machine = await self.admin.machine_of(node.name, SSH_SECONDS)
        if machine is not None and machine.identity.links:
            return evolve(machine.identity, disks=())
        api = await self.connection.api_client(password)
        nics = await read_nics(api, node.name)
        if not nics and node.machine.links:
            return node.machine
        if not nics:
            if quickly or trio.current_time() < self._next_report.get(node.name, 0):
                raise ClusterFailed("provd could read them neither over SSH nor from its system report")
            try:
                nics = await read_nics_in_report(api, node.name)
            finally:
                if not nics:
                    self._next_report[node.name] = trio.current_time() + REPORT_AGAIN_SECONDS
        is_same = any(node.machine.has(nic.mac) for nic in nics)
        return evolve(node.machine if is_same else Identity(), links=nics)


def _listed(db: Db, cluster: Cluster) -> list[NodeMachine]:
    """Return the stored machines, updated with the nodes that `cluster` lists. Writes nothing.

    A node without known NICs gets the identity from its installation by provd, if there was one.
    """
    return [
        node if node.machine.links or node.former else evolve(node, machine=_installed(db, node))
        for node in node_machines.as_listed(db, cluster)
    ]


def _installed(db: Db, node: NodeMachine) -> Identity:
    """Return the identity of the host with the node's name and address, or an empty one."""
    for host in hosts.everyone(db):
        if node.is_called(host.hostname) and str(host.ip) in node.addresses:
            return identities.get(db, host.id).known or Identity()
    return Identity()


def _update(db: Db, before: NodeMachine, machine: Identity) -> None:
    """Store a node's new identity, unless its record has changed.

    The node may have left or been rebuilt while provd read it.
    """
    if before in node_machines.current(db):
        node_machines.put(db, evolve(before, machine=machine, read_at=now()))
