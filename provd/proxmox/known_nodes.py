"""Stores the names, addresses and certificates that the cluster reports for its nodes."""

from collections.abc import Sequence
from contextlib import suppress
from datetime import timedelta
from math import inf

import trio
from attrs import define, evolve, field, frozen

from provd.config.provisioning import ProxmoxSection
from provd.domain.errors import ClusterFailed, NotFound
from provd.proxmox.access import ClusterAccess
from provd.proxmox.api.client import ApiClient, ClusterStatus, NodeStatus, read_clock
from provd.store import hosts
from provd.store.admin import accounts
from provd.store.cluster import created_cluster, departures, node_machines, nodes, way_back
from provd.store.cluster.nodes import KnownNode
from provd.store.database import Db, Store, now

REMEMBER_AGAIN = timedelta(minutes=10)
"""How old `seen_at` can be if nothing else has changed: each write is an fsync."""

PROBE_SECONDS = 3
PROBE_AGAIN_SECONDS = 60.0
"""The pause after a probe that has found no move. A node with two networks always has two addresses."""


@frozen
class ApiEndpoint:
    """An address and a certificate with which provd may reach a node of the cluster."""

    name: str
    """Empty for the configured node until its name is known."""
    address: str
    fingerprint: str
    configured: bool = False

    def __str__(self) -> str:
        return f"{self.name} ({self.address})" if self.name else self.address


@define(eq=False)
class KnownNodes:
    """The stored names, addresses and certificates of the cluster's nodes."""

    _access: ClusterAccess
    _store: Store
    _probed_at: dict[tuple[str, str, str], float] = field(init=False, factory=dict)
    """When provd last probed for a move, by former address, listed address and certificate."""

    def listed_last(self) -> list[KnownNode]:
        """Return the nodes that the cluster listed most recently.

        `remembered` also keeps some that have left.
        """
        known = self.remembered()
        newest = max((node.seen_at for node in known), default=None)
        return [node for node in known if node.seen_at == newest]

    def has_only(self, name: str) -> bool:
        """Whether the cluster had no other node than this one when it was last listed."""
        return all(node.name.lower() == name.lower() for node in self.listed_last())

    def has_all(self, status: ClusterStatus) -> bool:
        """Whether the nodes in `status` are exactly those that were stored most recently."""
        return {node.name for node in self.listed_last()} == {node.name for node in status.nodes}

    def remembered(self) -> tuple[KnownNode, ...]:
        """Return the stored nodes, or none if they belong to another cluster than the configured one.

        Those that are leaving, or have just been removed, come last.
        """
        everyone = self._store.read(nodes.everyone)
        if not any(is_configured(self._access.section, node) for node in everyone):
            return ()
        leaving = self._leaving()
        return tuple(sorted(everyone, key=lambda node: node.name.lower() in leaving))

    def _leaving(self) -> set[str]:
        """Return the lower-case names of the nodes that an operation is removing and may power off."""
        return {name.lower() for name in self._store.read(departures.released)}

    async def forget(self, name: str) -> None:
        """Forget a node with its machine and SSH host key. Raises `NotFound`.

        The configured node only loses its host key, because it identifies the cluster.
        """
        known = self._store.read(nodes.everyone)
        node = next((node for node in known if node.name.lower() == name.lower()), None)
        had_machine = await self._store.write(lambda db: node_machines.forget(db, name))
        if node is None:
            if had_machine:
                return
            names = ", ".join(other.name for other in known) or "none"
            raise NotFound(f"provd knows no node {name}; known nodes: {names}")

        def write(db: Db) -> None:
            for host in hosts.everyone(db):
                # A host that is not ready needs the keys from its installation for the join.
                if host.hostname == node.name.lower() and way_back.has_known_system(db, host):
                    hosts.set_host_keys(db, host.id, ())
            if is_configured(self._access.section, node):
                nodes.pin_host_keys(db, node.name, [])
            else:
                nodes.forget(db, [node.name])

        await self._store.write(write)

    def candidates(self) -> Sequence[ApiEndpoint]:
        """Return the nodes to try: the configured one first, then the known ones, without duplicates.

        Raises `ClusterFailed` if there is no cluster.
        """
        address = self._access.section.existing_node
        if address is None:
            raise ClusterFailed("there is no cluster: connect or create one")
        others = self.remembered()
        name = next((node.name for node in others if node.address == str(address)), "")
        first = ApiEndpoint(name, str(address), self._access.section.join_fingerprint, configured=True)
        unique = {(first.address, first.fingerprint): first}
        for node in others:
            unique.setdefault(
                (node.address, node.fingerprint), ApiEndpoint(node.name, node.address, node.fingerprint)
            )
        return list(unique.values())

    async def remember(
        self, candidate: ApiEndpoint, api: ApiClient, status: ClusterStatus, fingerprints: dict[str, str]
    ) -> None:
        """Store the nodes, addresses and certificates that `candidate` reported, and forget removed nodes."""
        known = {node.name.lower(): node for node in self.remembered()}
        ours = str(self._access.section.existing_node)
        configured = next((name for name, node in known.items() if node.address == ours), "")
        if candidate.configured:
            configured = api.node_name.lower()
        at = now()
        seen: list[KnownNode] = []
        for node in status.nodes:
            old = known.get(node.name.lower())
            old_address = old.address if old is not None else None
            address = str(node.ip) if node.ip is not None else old_address
            if node.name.lower() == configured and (
                candidate.configured or not await self._has_moved(node, ours, fingerprints.get(node.name))
            ):
                address = ours  # its address in the cluster's own network can differ
            # Nodes without a certificate or address are unusable.
            if address is not None and (fingerprint := fingerprints.get(node.name)):
                seen.append(KnownNode(name=node.name, address=address, fingerprint=fingerprint, seen_at=at))
        # Keep the configured node even after its removal: it shows that the others belong to this cluster.
        # Also keep those that are leaving, because their old system must still be rebooted.
        listed = {node.name.lower() for node in status.nodes}
        kept = (listed | self._leaving()) & set(known) | {configured}
        gone = [node.name for node in self._store.read(nodes.everyone) if node.name.lower() not in kept]
        identity = self._new_identity(seen, api)
        certificates = self._new_certificates(candidate, seen)
        created = self._access.created
        name = status.name or ""
        # A standalone node has become a cluster, or the other way around.
        is_renamed = created is not None and created.exists and bool(created.name) != bool(name)

        def write(db: Db) -> None:
            nodes.forget(db, gone)
            nodes.remember(db, seen)
            accounts.add_certificates(db, certificates)
            if identity is not None:
                self._access.identify_by(db, identity)
            if is_renamed:
                created_cluster.rename(db, name)

        is_changed = is_renamed or any(_is_changed(node, known.get(node.name.lower())) for node in seen)
        if gone or identity is not None or is_changed or certificates or len(self.listed_last()) != len(seen):
            await self._store.write(write)

    async def _has_moved(self, node: NodeStatus, former: str, fingerprint: str | None) -> bool:
        """Whether the configured node answers at its listed address, and not at `former`.

        An address from the configuration file never counts as moved.
        """
        if self._access.created is None or not (node.online and node.ip and fingerprint):
            return False
        listed = str(node.ip)
        key = (former, listed, fingerprint)
        if listed == former or trio.current_time() < self._probed_at.get(key, -inf) + PROBE_AGAIN_SECONDS:
            return False

        async def answers(address: str) -> bool:
            """Whether the API at this address responds in time with the node's certificate."""
            with suppress(ClusterFailed), trio.move_on_after(PROBE_SECONDS):
                await read_clock(address, self._access.section.api_port, fingerprint)
                return True
            return False

        if not await answers(former) and await answers(listed):
            return True
        self._probed_at = {key: trio.current_time()}
        return False

    def _new_certificates(self, asked: ApiEndpoint, seen: Sequence[KnownNode]) -> set[str]:
        """Return the fingerprints in `seen` that are not yet stored for the sign-in.

        Returns none if `asked` belongs to a former cluster, which had a node at the same address.
        """
        known = self._store.read(accounts.certificates)
        return {node.fingerprint for node in seen} - known if asked.fingerprint in known else set()

    def _new_identity(self, seen: Sequence[KnownNode], served_by: ApiClient) -> KnownNode | None:
        """Return the node to identify a created or connected cluster, if the former one has changed or left.

        Returns None otherwise. For other clusters, the administrator has to change the configuration.
        """
        address = str(self._access.section.existing_node)
        fingerprint = self._access.section.join_fingerprint
        if self._access.created is None or any(
            (node.address, node.fingerprint) == (address, fingerprint) for node in seen
        ):
            return None
        rebuilt = next((node for node in seen if node.address == address), None)
        return rebuilt or next((node for node in seen if node.name == served_by.node_name), None)


def is_configured(section: ProxmoxSection, node: KnownNode) -> bool:
    """Whether the node has the address or the certificate that the settings name for the cluster."""
    return node.address == str(section.existing_node) or node.fingerprint == section.join_fingerprint


def _is_changed(node: KnownNode, old: KnownNode | None) -> bool:
    """Whether a node has to be stored again: it is new, has changed, or was last stored too long ago."""
    if old is None or node.seen_at - old.seen_at > REMEMBER_AGAIN:
        return True
    return evolve(node, ssh_host_keys=old.ssh_host_keys, seen_at=old.seen_at) != old
