"""Stores the names, addresses and certificates that the cluster reports for its members."""

from collections.abc import Sequence
from contextlib import suppress
from datetime import timedelta
from math import inf

import trio
from attrs import evolve, frozen

from provd.config.provisioning import ProxmoxSection
from provd.domain.errors import ClusterFailed, NotFound
from provd.domain.lifecycle import State
from provd.proxmox.access import ClusterAccess
from provd.proxmox.api.client import ApiClient, ClusterStatus, NodeStatus, read_clock
from provd.store import hosts
from provd.store.admin import accounts
from provd.store.cluster import departures, node_machines, nodes
from provd.store.cluster.nodes import KnownNode
from provd.store.database import Db, Store, now

REMEMBER_AGAIN = timedelta(minutes=10)
"""How old `seen_at` can be if nothing else has changed: each write is an fsync."""

PROBE_SECONDS = 3
PROBE_AGAIN_SECONDS = 60.0
"""The pause after a probe that has found no move. A member with two networks always has two addresses."""


@frozen
class Candidate:
    """A possible member."""

    name: str
    """Empty for the configured member until its name is known."""
    address: str
    fingerprint: str
    configured: bool = False

    def __str__(self) -> str:
        return f"{self.name} ({self.address})" if self.name else self.address


class KnownNodes:
    def __init__(self, access: ClusterAccess, store: Store) -> None:
        self._access = access
        self._store = store
        self._probed_at: dict[tuple[str, str, str], float] = {}
        """By former address, listed address and certificate."""

    def listed_last(self) -> list[KnownNode]:
        """`remembered` also keeps some that have left."""
        known = self.remembered()
        newest = max((one.seen_at for one in known), default=None)
        return [one for one in known if one.seen_at == newest]

    def has_all(self, status: ClusterStatus) -> bool:
        return {one.name for one in self.listed_last()} == {node.name for node in status.nodes}

    def remembered(self) -> tuple[KnownNode, ...]:
        """The known members; none if they belong to another cluster than the configured one.

        Those that are leaving, or have just been removed, come last.
        """
        everyone = self._store.read(nodes.everyone)
        if not any(is_configured(self._access.section, one) for one in everyone):
            return ()
        leaving = self._leaving()
        return tuple(sorted(everyone, key=lambda one: one.name.lower() in leaving))

    def _leaving(self) -> set[str]:
        return {name.lower() for name in self._store.read(departures.released)}

    async def forget(self, name: str) -> None:
        """Forget a member with its machine and SSH host key. Raises `NotFound`.

        The configured member only loses its host key, because it identifies the cluster.
        """
        known = self._store.read(nodes.everyone)
        one = next((one for one in known if one.name.lower() == name.lower()), None)
        had_machine = await self._store.write(lambda db: node_machines.forget(db, name))
        if one is None:
            if had_machine:
                return
            names = ", ".join(one.name for one in known) or "none"
            raise NotFound(f"provd knows no node {name}; known nodes: {names}")

        def write(db: Db) -> None:
            for host in hosts.everyone(db):
                # A host that is not ready needs the keys from its installation for the join.
                if host.hostname == one.name.lower() and host.state is State.READY:
                    hosts.set_host_keys(db, host.id, ())
            if is_configured(self._access.section, one):
                nodes.pin_host_keys(db, one.name, [])
            else:
                nodes.forget(db, [one.name])

        await self._store.write(write)

    def candidates(self) -> Sequence[Candidate]:
        """The configured member first, then the known ones, without duplicates."""
        address = self._access.section.existing_node
        if address is None:
            raise ClusterFailed("there is no cluster: connect or create one")
        others = self.remembered()
        name = next((one.name for one in others if one.address == str(address)), "")
        first = Candidate(name, str(address), self._access.section.join_fingerprint, configured=True)
        ways = {(first.address, first.fingerprint): first}
        for one in others:
            ways.setdefault((one.address, one.fingerprint), Candidate(one.name, one.address, one.fingerprint))
        return list(ways.values())

    async def remember(
        self, candidate: Candidate, member: ApiClient, status: ClusterStatus, fingerprints: dict[str, str]
    ) -> None:
        known = {one.name.lower(): one for one in self.remembered()}
        ours = str(self._access.section.existing_node)
        configured = next((name for name, one in known.items() if one.address == ours), "")
        if candidate.configured:
            configured = member.node_name.lower()
        at = now()
        seen: list[KnownNode] = []
        for node in status.nodes:
            old = known.get(node.name.lower())
            address = str(node.ip) if node.ip is not None else old.address if old is not None else None
            if node.name.lower() == configured and (
                candidate.configured or not await self._has_moved(node, ours, fingerprints.get(node.name))
            ):
                address = ours  # its address in the cluster's own network can differ
            # Members without a certificate or address are unusable.
            if address is not None and (fingerprint := fingerprints.get(node.name)):
                seen.append(KnownNode(name=node.name, address=address, fingerprint=fingerprint, seen_at=at))
        # Keep the configured member even after its removal: it shows that the others belong to this cluster.
        # Also keep those that are leaving, because their old system must still be restarted.
        listed = {node.name.lower() for node in status.nodes}
        kept = (listed | self._leaving()) & set(known) | {configured}
        gone = [one.name for one in self._store.read(nodes.everyone) if one.name.lower() not in kept]
        identity = self._new_identity(seen, member)
        certificates = self._new_certificates(candidate, seen)

        def write(db: Db) -> None:
            nodes.forget(db, gone)
            nodes.remember(db, seen)
            accounts.add_certificates(db, certificates)
            if identity is not None:
                self._access.identify_by(db, identity)

        is_changed = any(_is_changed(one, known.get(one.name.lower())) for one in seen)
        if gone or identity is not None or is_changed or certificates or len(self.listed_last()) != len(seen):
            await self._store.write(write)

    async def _has_moved(self, node: NodeStatus, former: str, fingerprint: str | None) -> bool:
        """Whether it answers only at its listed address. One from the configuration file always stays."""
        if self._access.created is None or not (node.online and node.ip and fingerprint):
            return False
        listed = str(node.ip)
        key = (former, listed, fingerprint)
        if listed == former or trio.current_time() < self._probed_at.get(key, -inf) + PROBE_AGAIN_SECONDS:
            return False

        async def answers(address: str) -> bool:
            with suppress(ClusterFailed), trio.move_on_after(PROBE_SECONDS):
                await read_clock(address, self._access.section.api_port, fingerprint)
                return True
            return False

        if not await answers(former) and await answers(listed):
            return True
        self._probed_at = {key: trio.current_time()}
        return False

    def _new_certificates(self, asked: Candidate, seen: Sequence[KnownNode]) -> set[str]:
        """None if `asked` belongs to a former cluster, which had a node at the same address."""
        known = self._store.read(accounts.certificates)
        return {one.fingerprint for one in seen} - known if asked.fingerprint in known else set()

    def _new_identity(self, seen: Sequence[KnownNode], served_by: ApiClient) -> KnownNode | None:
        """The member that identifies a created or connected cluster, if the former one has changed or left.

        For other clusters, the administrator has to change the configuration.
        """
        address, fingerprint = str(self._access.section.existing_node), self._access.section.join_fingerprint
        if self._access.created is None or any(
            (one.address, one.fingerprint) == (address, fingerprint) for one in seen
        ):
            return None
        rebuilt = next((one for one in seen if one.address == address), None)
        return rebuilt or next((one for one in seen if one.name == served_by.node_name), None)


def is_configured(section: ProxmoxSection, one: KnownNode) -> bool:
    return one.address == str(section.existing_node) or one.fingerprint == section.join_fingerprint


def _is_changed(one: KnownNode, old: KnownNode | None) -> bool:
    if old is None or one.seen_at - old.seen_at > REMEMBER_AGAIN:
        return True
    return evolve(one, ssh_host_keys=old.ssh_host_keys, seen_at=old.seen_at) != old
