"""Asks the nodes which of them are online."""

from collections.abc import Collection
from contextlib import suppress

import trio
from attrs import Factory, frozen

from provd.domain.errors import ClusterFailed
from provd.domain.health import Contact
from provd.proxmox.api.client import CertificateChanged, ClusterStatus, check_certificate
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.cluster.survey import read_ha_maintenance
from provd.store.cluster.nodes import KnownNode

# Time limits for the node that provd asks first, and for asking all of them at once.
FIRST_SECONDS = 5.0
ALL_SECONDS = 15.0


@frozen(kw_only=True)
class NodeAnswer:
    """What one node says about the cluster."""

    name: str
    status: ClusterStatus
    ha_maintenance: frozenset[str] | None = None
    """The nodes in HA maintenance, or None if it did not say or was not asked."""

    @property
    def online(self) -> frozenset[str]:
        """The lowercase names of the nodes that this node reports as online."""
        return frozenset(node.name.lower() for node in self.status.nodes if node.online)


@frozen(kw_only=True)
class Poll:
    """The result of asking the nodes which of them are online. The names of nodes are in lower case."""

    answers: dict[str, NodeAnswer] = Factory(dict)
    running: set[str] = Factory(set)
    """The nodes that have shown their certificate."""
    refusals: dict[str, str] = Factory(dict)
    """Why provd has no answer from a machine that listens at the address of a node."""
    renewed: list[KnownNode] = Factory(list)
    """The nodes that serve another certificate than the pinned one."""

    def refusal(self, name: str) -> str:
        """Return why provd cannot tell whether the node is online."""
        if self.answers:
            return self.refusals.get(name, "there is no answer, and no node with quorum to ask")
        return next(iter(self.refusals.values()), "")

    @property
    def best(self) -> NodeAnswer | None:
        """The most trustworthy answer: that of the majority, else of the largest part of the cluster.

        An old list comes last. It is None if no node answered.
        """

        def rank(answer: NodeAnswer) -> tuple[bool, bool, int]:
            """Return an answer's sort key: quorum, whether its list is confirmed, and how many nodes are."""
            online = self._confirmed(answer)
            return answer.status.quorate, online == answer.online, len(online)

        return max(self.answers.values(), key=rank, default=None)

    def _confirmed(self, answer: NodeAnswer) -> frozenset[str]:
        """Return the nodes that the answer calls online and that can be trusted to be: with quorum, all.

        Without quorum, its list can be old (see `Cluster.is_frozen`), so only running nodes that do not
        contradict it count.
        """
        if answer.status.quorate:
            return answer.online
        running = answer.online & self.running
        confirmed = frozenset(
            node for node in running if answer.name in self.answers.get(node, answer).online
        )
        is_alone_with_old_list = confirmed == {answer.name} and confirmed != answer.online
        return frozenset() if is_alone_with_old_list else confirmed

    def contact(self, name: str) -> Contact:
        """Return what the poll says about the node: online, cut off, offline, unlisted or unknown, or silent
        if no node responded at all.
        """
        if (best := self.best) is None:
            return Contact.UNKNOWN if self.refusals else Contact.SILENT
        if name in self._confirmed(best):
            return Contact.ONLINE
        if all(node.name.lower() != name for node in best.status.nodes):
            return Contact.UNLISTED
        if name in self.running:
            return Contact.CUT_OFF
        return Contact.UNKNOWN if name in best.online else Contact.OFFLINE


async def poll(connection: ClusterConnection, before: ClusterStatus | None = None) -> Poll:
    """Ask the nodes which of them are online. One is enough while it has quorum and sees all others;
    otherwise all are asked.

    If it also says the same as `before`, it is asked neither for certificates nor for HA maintenance.
    """
    result = Poll()
    nodes = connection.remembered()

    async def ask(avoid: Collection[str], before: ClusterStatus | None = None) -> None:
        """Record the cluster status from a node not in `avoid` and, if unlike `before`, HA maintenance."""
        reached = await connection.reach(avoid=avoid, before=before)
        api = reached.api
        status = reached.status
        name = reached.api.node_name.lower()
        if not status.is_of_cluster:
            raise ClusterFailed(f"{api.node_name} is not in a cluster, or its corosync has not started")
        result.running.add(name)
        result.answers[name] = NodeAnswer(name=name, status=status)
        if status.is_like(before):
            return
        with suppress(ClusterFailed):
            closed = frozenset(node.lower() for node in await read_ha_maintenance(api))
            result.answers[name] = NodeAnswer(name=name, status=status, ha_maintenance=closed)

    async def ask_only(cluster_node: KnownNode) -> None:
        """Check the certificate of this node and ask it for the cluster status.

        Record why if it listens but gives no answer.
        """
        name = cluster_node.name.lower()
        try:
            await check_certificate(
                cluster_node.address, connection.section.api_port, cluster_node.fingerprint
            )
        except CertificateChanged as exc:
            result.refusals[name] = str(exc)
            result.renewed.append(cluster_node)
            return
        except ClusterFailed:
            return
        result.running.add(name)
        result.refusals[name] = f"{cluster_node.name} did not respond within {ALL_SECONDS:.0f} s"
        try:
            await ask([other.name for other in nodes if other is not cluster_node])
        except ClusterFailed as exc:
            result.refusals[name] = str(exc)

    with trio.move_on_after(FIRST_SECONDS), suppress(ClusterFailed):
        await ask((), before if before is not None and _is_fully_online(before) else None)
    first = result.best
    if first is None or not _is_fully_online(first.status):
        with trio.move_on_after(ALL_SECONDS):
            async with trio.open_nursery() as nursery:
                for node in (node for node in nodes if node.name.lower() not in result.running):
                    nursery.start_soon(ask_only, node)
    return result


def _is_fully_online(status: ClusterStatus) -> bool:
    return status.quorate and all(node.online for node in status.nodes)
