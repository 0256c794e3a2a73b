"""Asks the nodes which of them are online."""

from collections.abc import Collection
from contextlib import suppress

import trio
from attrs import Factory, frozen

from provd.domain.errors import ClusterFailed
from provd.domain.health import Contact
from provd.proxmox.api.client import CertificateChanged, ClusterStatus, check_certificate
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.survey import read_ha_maintenance
from provd.store.cluster.nodes import KnownNode

FIRST_SECONDS, ALL_SECONDS = 5.0, 15.0
"""Time limits for the node that provd asks first, and for asking all of them at once."""


@frozen(kw_only=True)
class Answer:
    name: str
    status: ClusterStatus
    ha_maintenance: frozenset[str] | None = None
    """None: it did not say, or was not asked."""

    @property
    def online(self) -> frozenset[str]:
        return frozenset(node.name.lower() for node in self.status.nodes if node.online)


@frozen(kw_only=True)
class Poll:
    """By the names of the nodes, in lower case."""

    answers: dict[str, Answer] = Factory(dict)
    running: set[str] = Factory(set)
    """These have shown their certificate."""
    refusals: dict[str, str] = Factory(dict)
    """Why provd has no answer from a machine that listens at the address of a node."""
    renewed: list[KnownNode] = Factory(list)
    """Those that serve another certificate than the pinned one."""

    def refusal(self, name: str) -> str:
        """Why the contact of a node is unknown."""
        if self.answers:
            return self.refusals.get(name, "there is no answer, and no node with quorum to ask")
        return next(iter(self.refusals.values()), "")

    @property
    def best(self) -> Answer | None:
        """That of the majority, else of the largest part of the cluster. An old list comes last."""

        def rank(answer: Answer) -> tuple[bool, bool, int]:
            online = self._confirmed(answer)
            return answer.status.quorate, online == answer.online, len(online)

        return max(self.answers.values(), key=rank, default=None)

    def _confirmed(self, answer: Answer) -> frozenset[str]:
        """Of the nodes that it calls online. Without quorum, its list can be old: see `Cluster.is_frozen`."""
        if answer.status.quorate:
            return answer.online
        running = answer.online & self.running
        confirmed = frozenset(one for one in running if answer.name in self.answers.get(one, answer).online)
        is_alone_with_old_list = confirmed == {answer.name} and confirmed != answer.online
        return frozenset() if is_alone_with_old_list else confirmed

    def contact(self, name: str) -> Contact:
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
    """One node is enough while it has quorum and sees all others.

    If it also says the same as `before`, it is asked neither for certificates nor for HA maintenance.
    """
    found, members = Poll(), connection.remembered()

    async def ask(avoid: Collection[str], before: ClusterStatus | None = None) -> None:
        reached = await connection.reach(avoid=avoid, before=before)
        member, status, name = reached.member, reached.status, reached.member.node_name.lower()
        if status.name is None:
            raise ClusterFailed(f"{member.node_name} is not in a cluster")
        found.running.add(name)
        found.answers[name] = Answer(name=name, status=status)
        if status.is_like(before):
            return
        with suppress(ClusterFailed):
            closed = frozenset(one.lower() for one in await read_ha_maintenance(member))
            found.answers[name] = Answer(name=name, status=status, ha_maintenance=closed)

    async def ask_only(member: KnownNode) -> None:
        name = member.name.lower()
        try:
            await check_certificate(member.address, connection.section.api_port, member.fingerprint)
        except CertificateChanged as exc:
            found.refusals[name] = str(exc)
            found.renewed.append(member)
            return
        except ClusterFailed:
            return
        found.running.add(name)
        found.refusals[name] = f"{member.name} did not respond within {ALL_SECONDS:.0f} s"
        try:
            await ask([one.name for one in members if one is not member])
        except ClusterFailed as exc:
            found.refusals[name] = str(exc)

    with trio.move_on_after(FIRST_SECONDS), suppress(ClusterFailed):
        await ask((), before if before is not None and _is_whole(before) else None)
    first = found.best
    if first is None or not _is_whole(first.status):
        with trio.move_on_after(ALL_SECONDS):
            async with trio.open_nursery() as nursery:
                for member in (one for one in members if one.name.lower() not in found.running):
                    nursery.start_soon(ask_only, member)
    return found


def _is_whole(status: ClusterStatus) -> bool:
    return status.quorate and all(node.online for node in status.nodes)
