"""Reads what a new node has to fit: the settings of the other nodes, and the guests of the cluster."""

from collections import defaultdict
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from functools import partial
from urllib.parse import quote

import trio
from attrs import frozen

from provd.domain.cluster.cluster import Guest, Node
from provd.domain.cluster.traffic_networks import TrafficNetwork
from provd.domain.errors import ClusterFailed
from provd.domain.failures import NoAnswer
from provd.domain.provisioning.node_settings import NodeSettings, OtherNodes
from provd.domain.text.secrets import Secret
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.api.responses import rows
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.cluster.survey import AT_ONCE
from provd.proxmox.read.cluster.traffic import read_traffic_networks
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import read_guests
from provd.proxmox.read.node.settings import read_node_settings
from provd.proxmox.read.probe import each
from provd.proxmox.read_limit import CLUSTER, SEARCH_SECONDS, reading

SSH_SECONDS = 10.0
"""After this time, the API is asked instead."""


@frozen(eq=False)
class OtherNodesReader:
    """Reads from the nodes beside the new one, `name`. It raises nothing, but leaves out what has failed."""

    admin: ClusterAdmin
    connection: ClusterConnection

    async def guest_configs(
        self, name: str, guests: Sequence[Guest], password: Secret | None
    ) -> Mapping[int, GuestConfig]:
        """Return the configurations of the guests by ID. Without SSH, those on offline nodes are missing."""
        configs: dict[int, GuestConfig] = {}
        limit = trio.CapacityLimiter(AT_ONCE)

        async def read_by_api(guest: Guest) -> None:
            path = f"/nodes/{quote(guest.node, safe='')}/{guest.kind}/{guest.vmid}/config"
            async with limit:
                with suppress(ClusterFailed):
                    [settings] = rows([await api.get(path)], path)
                    texts = {key: str(value) for key, value in settings.items()}
                    configs[guest.vmid] = GuestConfig(texts, has_snapshots=False)

        if not guests:
            return configs
        with suppress(ClusterFailed), reading(CLUSTER, "the guests' configurations"):
            with trio.move_on_after(SSH_SECONDS), suppress(ClusterFailed):
                run = partial(self.admin.run, avoid=name)
                stored = await read_guests(run, "", [guest.vmid for guest in guests])
                return {guest.vmid: guest.config for guest in stored}
            api = await self.connection.api_client(password, avoid={name})
            await each(read_by_api, [guest for guest in guests if guest.status != "unknown"])
        return configs

    async def traffic_networks(
        self, name: str, password: Secret | None
    ) -> Sequence[TrafficNetwork] | NoAnswer:
        """Return the networks that the datacenter's options prescribe, or why they are unknown."""
        try:
            with reading(CLUSTER, "its options", silence=SEARCH_SECONDS):
                api = await self.connection.api_client(password, avoid={name})
                return await read_traffic_networks(api.get)
        except ClusterFailed as exc:
            return NoAnswer(str(exc))

    async def read(
        self,
        name: str,
        nodes: Collection[Node],
        guests: Sequence[Guest] | None,
        configs: Mapping[int, GuestConfig],
        password: Secret | None,
    ) -> OtherNodes:
        """Return the settings of `nodes`, and the bridges that `guests` use. None: those are unknown."""
        settings: dict[str, NodeSettings] = {}
        unread = {node.name: "it is offline" for node in nodes if not node.online}
        limit = trio.CapacityLimiter(AT_ONCE)

        async def read_node(node: str) -> None:
            async with limit:
                try:
                    settings[node] = await read_node_settings(api.get, node)
                except ClusterFailed as exc:
                    unread[node] = str(exc)

        online = [node.name for node in nodes if node.online]
        try:
            with reading(CLUSTER, "the settings of its nodes", silence=SEARCH_SECONDS):
                api = await self.connection.api_client(password, avoid={name})
                await each(read_node, online)
        except ClusterFailed as exc:
            unread |= {node: str(exc) for node in online if node not in settings and node not in unread}
        if guests is None or any(guest.node in online and guest.vmid not in configs for guest in guests):
            unread["the bridges of all guests"] = "their configurations did not arrive"
        users = defaultdict[str, list[str]](list)
        for guest in guests or ():
            for bridge in configs[guest.vmid].needs(0).bridges if guest.vmid in configs else ():
                users[bridge].append(guest.label)
        return OtherNodes(settings=settings, unread=unread, bridge_users=dict(users))
