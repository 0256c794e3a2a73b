"""Learns which machines the members of the cluster are, so that none is erased under another name."""

from collections.abc import Mapping
from contextlib import suppress
from datetime import timedelta

import trio
from attrs import evolve, field, frozen

from provd.domain.baremetal.identity import Identity
from provd.domain.cluster.cluster import Cluster, Survey
from provd.domain.cluster.recognition import Lookup, NodeMachine
from provd.domain.errors import ClusterFailed, StoreUnavailable
from provd.domain.hosts import Host
from provd.domain.text.secrets import Secret
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.api.client import check_certificate
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.nics import read_cards, read_cards_in_report
from provd.store import hosts
from provd.store.baremetal import identities
from provd.store.cluster import departures, node_machines
from provd.store.database import Db, Store, now

READ_SECONDS = 30.0
"""Time limit for reading all members."""
REFRESH_SECONDS = 5.0
"""How long a registration waits for the cluster."""
PROBE_SECONDS = 5.0
READ_AGAIN = timedelta(days=1)
REPORT_AGAIN_SECONDS = 600.0
"""Pause after a system report that failed. Each one occupies one of the three API workers of its node."""
AT_ONCE = 4


@frozen(eq=False)
class NodeMachines:
    store: Store
    connection: ClusterConnection
    admin: ClusterAdmin
    _next_report: dict[str, float] = field(init=False, factory=dict)

    async def look_up(self, host: Host, survey: Survey | str | None, password: Secret | None) -> Lookup:
        """Search the machine of `host` among the members. `survey` is as in `Lookup`."""
        unread: Mapping[str, str] = {}
        if isinstance(survey, Survey) and survey.cluster is not None:
            unread = await self.learn(survey.cluster, password)
        elif survey is None and self.store.read(node_machines.current):
            await self.store.write(node_machines.retire)
        current = self.store.read(node_machines.current)
        return Lookup(
            namesake=next((one.machine for one in current if one.is_called(host.hostname)), Identity()),
            survey=survey,
            found=self.store.read(lambda db: node_machines.of_host(db, host)),
            unread={name: why for name, why in unread.items() if name.lower() != host.hostname.lower()},
        )

    async def refresh(self) -> None:
        """Learn what the cluster tells within a short time. The checks report what is missing."""
        with trio.move_on_after(REFRESH_SECONDS), suppress(ClusterFailed):
            await self.learn(await self.admin.cluster(None), quickly=True)

    async def learn(
        self, cluster: Cluster, password: Secret | None = None, *, quickly: bool = False
    ) -> Mapping[str, str]:
        """Read new members, and the others once a day. Returns why the cards of some are still unknown."""
        if self.store.read(lambda db: set(_listed(db, cluster)) != set(node_machines.everyone(db))):
            await self.store.write(lambda db: node_machines.replace_all(db, _listed(db, cluster)))
        changing = {name.lower() for name in self.store.read(departures.changing)}
        reasons: dict[str, str] = {}
        limit = trio.CapacityLimiter(AT_ONCE)

        async def read(member: NodeMachine) -> None:
            reasons[member.name] = f"no response within {READ_SECONDS:.0f} s"
            try:
                async with limit:
                    machine = await self._read(member, password, quickly=quickly)
                await self.store.write(lambda db: _update(db, member, machine))
            except (ClusterFailed, StoreUnavailable) as exc:
                reasons[member.name] = str(exc)

        with trio.move_on_after(READ_SECONDS):
            async with trio.open_nursery() as nursery:
                for member in self.store.read(node_machines.current):
                    node = cluster.node(member.name)
                    if node is None or member.name.lower() in changing:
                        continue
                    if not node.online:
                        reasons[member.name] = "it is offline"
                    elif member.read_at is None or now() - member.read_at > READ_AGAIN:
                        nursery.start_soon(read, member)
        known = {one.name for one in self.store.read(node_machines.current) if one.machine.links}
        return {name: reason for name, reason in reasons.items() if name not in known}

    async def is_running(self, member: NodeMachine) -> bool:
        """Whether its API answers now with its own certificate. Needs no credentials."""
        known = next((one for one in self.connection.remembered() if member.is_called(one.name)), None)
        if known is not None and not member.former:
            with trio.move_on_after(PROBE_SECONDS), suppress(ClusterFailed):
                await check_certificate(known.address, self.connection.section.api_port, known.fingerprint)
                return True
        return False

    async def _read(self, member: NodeMachine, password: Secret | None, *, quickly: bool) -> Identity:
        """Only SSH has the serial numbers. Raises `ClusterFailed`."""
        machine = await self.admin.machine_of(member.name)
        if machine is not None and machine.identity.links:
            return evolve(machine.identity, disks=())
        asked = await self.connection.member(password)
        cards = await read_cards(asked, member.name)
        if not cards and member.machine.links:
            return member.machine
        if not cards:
            if quickly or trio.current_time() < self._next_report.get(member.name, 0):
                raise ClusterFailed("provd could read them neither over SSH nor from its system report")
            try:
                cards = await read_cards_in_report(asked, member.name)
            finally:
                if not cards:
                    self._next_report[member.name] = trio.current_time() + REPORT_AGAIN_SECONDS
        is_same = any(member.machine.has(card.mac) for card in cards)
        return evolve(member.machine if is_same else Identity(), links=cards)


def _listed(db: Db, cluster: Cluster) -> list[NodeMachine]:
    return [
        one if one.machine.links or one.former else evolve(one, machine=_installed(db, one))
        for one in node_machines.as_listed(db, cluster)
    ]


def _installed(db: Db, member: NodeMachine) -> Identity:
    """The machine that provd has installed with the name and address of `member`, if there is one."""
    for host in hosts.everyone(db):
        if member.is_called(host.hostname) and str(host.ip) in member.addresses:
            return identities.get(db, host.id).known or Identity()
    return Identity()


def _update(db: Db, before: NodeMachine, machine: Identity) -> None:
    """The member may have left or been rebuilt while provd read it."""
    if before in node_machines.current(db):
        node_machines.put(db, evolve(before, machine=machine, read_at=now()))
