"""Runs the plans of a rescue and of a replacement for nodes that still run. All share one look."""

from collections import Counter
from collections.abc import Mapping, Sequence
from functools import partial

import trio
from attrs import Factory, define, evolve, frozen

from provd.admin.self_backup.write import Copies
from provd.cluster.dead_node.backup_search import BACKUPS_READ, UNFIT_READ
from provd.cluster.dead_node.guests import RecoveryReader
from provd.cluster.dead_node.lost_storages import known_servers
from provd.cluster.dead_node.power_check import votes_to_lower
from provd.cluster.dead_node.saved_config import dead_node
from provd.domain.cluster.cluster import Survey
from provd.domain.errors import ClusterFailed, NotFound, ProfileFailed, SshFailed
from provd.domain.hosts import Host
from provd.domain.recovery.forecast.result import Failure, NodeForecast, Scenario, Way
from provd.domain.recovery.rescue import GuestChoice, PlannedGuest, RescuePlan, RescueRequest
from provd.proxmox.read.backups import BackupContent, ListedBackup, why_unfit
from provd.proxmox.read.cache import one_dry_run
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.probe import ClusterView, each, run_on
from provd.recovery.forecast import obstacles
from provd.recovery.forecast.assume_dead import Death
from provd.recovery.forecast.causes import Causes
from provd.recovery.forecast.guests import Ways, after_ha
from provd.recovery.forecast.side_effects.effects import what_else_stops
from provd.recovery.forecast.side_effects.own_facts import OwnFacts, read_own_facts
from provd.recovery.forecast.timeouts import StorageTimeouts
from provd.recovery.replace.collect import ReplacementReader
from provd.recovery.rescue.collect import RescueReader
from provd.recovery.rescue.decide import decide
from provd.recovery.rescue.facts import RescueFacts

SPARE_SECONDS = 10.0

_CONFIRMED = RescueRequest(old_system_is_off=True, lower_expected_votes=True)


@define
class _Plans:
    """A plan tries each guest on each node. Both failures often leave the same facts."""

    _last: tuple[RescueFacts, RescuePlan] | None = None

    def of(self, facts: RescueFacts) -> RescuePlan:
        if self._last is None or self._last[0] != facts:
            self._last = facts, _first_start(facts)
        return self._last[1]


@frozen(eq=False)
class Forecaster:
    replacements: ReplacementReader
    rescues: RescueReader
    copies: Copies
    _opened: dict[ListedBackup, BackupContent] = Factory(dict)
    _storages: dict[str, StorageDefinition] = Factory(dict)
    """As they were when those backups were opened."""

    async def look(self, hosts: Sequence[Host]) -> list[NodeForecast]:
        """Shortly before the deadline of its caller, it returns what it has. Raises `ClusterFailed`."""
        old_system = self.rescues.old_system
        survey = await old_system.connection.survey()
        if survey.cluster is None:
            raise ClusterFailed("the node is in no cluster. Run `provd cluster connect`")
        if survey.guests is None or survey.ha_services is None:
            raise ClusterFailed("the cluster does not list its guests and HA services")
        run, vmids = (
            StorageTimeouts(partial(run_on, old_system.admin)).run,
            [one.vmid for one in survey.guests],
        )
        with one_dry_run():
            guests, reader = await RecoveryReader.open(run, ClusterView.of(survey), "", vmids)
            self._forget(reader.storages, guests)
            reader = evolve(reader, opened=self._opened)
            cards = {one.vmid: one.config.addresses for one in guests}
            old_system.connection.own_guest.recognize(survey.guests, cards)
            own = await read_own_facts(self.copies, reader.probe, reader.view.online)
            late = "the check ran out of time, because nodes or storages were slow to answer"
            found = [NodeForecast(node=one.hostname, at=survey.at, problem=late) for one in hosts]
            with trio.move_on_at(trio.current_effective_deadline() - SPARE_SECONDS):
                # One after the other, because the saved settings of a node can be large.
                for index, host in enumerate(hosts):
                    found[index] = await self._try(host, survey, reader, guests, own)
            return found

    def _forget(self, storages: Mapping[str, StorageDefinition], guests: Sequence[StoredGuest]) -> None:
        """With another key, a backup no longer opens. Each storage keeps the newest ones of a guest."""
        by_id, counts = {guest.vmid: guest for guest in guests}, Counter[tuple[str, str, int, int]]()
        for listed in sorted(self._opened, key=lambda listed: listed.at, reverse=True):
            name, guest = listed.storage, by_id.get(listed.vmid)
            limit = UNFIT_READ if guest and why_unfit(self._opened[listed], guest) else BACKUPS_READ
            counts[key := (*listed.place, listed.vmid, limit)] += 1
            has_changed = _access(storages.get(name)) != _access(self._storages.get(name))
            if has_changed or guest is None or counts[key] > limit:
                del self._opened[listed]
        self._storages.update(storages)

    async def _try(
        self, host: Host, survey: Survey, reader: RecoveryReader, guests: Sequence[StoredGuest], own: OwnFacts
    ) -> NodeForecast:
        member = survey.cluster.node(host.hostname) if survey.cluster else None
        if member is None or not member.online:
            problem = "the node is offline" if member else "the cluster does not list the node"
            return NodeForecast(node=member.name if member else host.hostname, at=survey.at, problem=problem)
        try:
            dead = await dead_node(self.rescues.old_system, host, member)
            reader = evolve(reader, node=member.name, dead=dead)
            if not any(one.node == host.hostname for one in reader.servers.services):
                servers = known_servers(
                    reader.servers, (), reader.storages.values(), member.name, dead.settings
                )
                reader = evolve(reader, servers=servers)
            return await self._of_node(host, Death(survey=survey, today=reader, guests=guests), own)
        except (ClusterFailed, SshFailed, ProfileFailed, NotFound) as exc:
            return NodeForecast(node=member.name, at=survey.at, problem=str(exc))

    async def _of_node(self, host: Host, death: Death, own: OwnFacts) -> NodeForecast:
        cluster = death.afterwards.cluster
        facts = await self.replacements.foresee(
            host.id, death.afterwards if death.survivors else "no node is left"
        )
        in_the_way = tuple(obstacles.of_replacement(facts, loses_qdevice=death.loses_qdevice))
        plans = _Plans()
        followed = [await self._follow(host, death, one, plans) for one in Failure]
        causes = Causes(death, {ways.failure: ways.moment(Way.REPLACEMENT) for ways, _ in followed})
        scenarios = [
            evolve(
                one,
                guests=tuple(await each(causes.explain, ways.in_order())),
                stops=(
                    *one.stops,
                    *obstacles.of_other_guests(death, ways.known),
                    *what_else_stops(own, host, death, ways.known),
                ),
                obstacles=(
                    *one.obstacles,
                    *obstacles.of_restores(await ways.missing_room(), ways.known),
                    *in_the_way,
                ),
            )
            for ways, one in followed
        ]
        return NodeForecast(
            node=death.node,
            at=death.survey.at,
            scenarios=tuple(scenarios),
            settings_at=facts.current_at if facts.old is not None else None,
            lowers_votes=cluster is not None and votes_to_lower(cluster, death.node) > 0,
            backup_places=await causes.backup_places(),
        )

    async def _follow(
        self, host: Host, death: Death, failure: Failure, plans: _Plans
    ) -> tuple[Ways, Scenario]:
        """The scenario only has what the plan of the rescue says."""
        ways = Ways(death, failure)
        if not death.survivors:
            await ways.follow_replacement()
            return ways, Scenario(failure=failure)
        read = partial(self.rescues.facts, host, _CONFIRMED, stopped=death.stopped, among=death.guests)
        facts = await read(death.own, ways.moment(Way.RESCUE))
        plan = plans.of(facts)
        if left := await ways.follow_rescue(plan.guests, facts):
            facts, plan = _second_start(facts, plan, await read(left, ways.moment(Way.RESCUE)))
            vmids = {one.vmid for one in left}
            await ways.follow_rescue([one for one in plan.guests if one.vmid in vmids], facts, is_last=True)
        await ways.follow_replacement()
        return ways, Scenario(
            failure=failure,
            stops=tuple(obstacles.of_quorum(death, plan)),
            obstacles=tuple(obstacles.of_rescue(facts, plan, ways.known)),
            fits=not obstacles.homeless(facts, plan),
        )


def _first_start(facts: RescueFacts) -> RescuePlan:
    """HA takes its room beside the replica, also where the plan prefers a newer backup."""
    plan, guests = decide(facts, _CONFIRMED), {one.vmid: one.guest for one in facts.guests}
    by_ha = [row for one in plan.guests if (row := after_ha(one, guests[one.vmid])) is not one]
    return plan if all(one in plan.guests for one in by_ha) else _around(facts, by_ha)


def _second_start(facts: RescueFacts, plan: RescuePlan, later: RescueFacts) -> tuple[RescueFacts, RescuePlan]:
    """Plans the guests of `later` again, in the room that the other guests of `plan` leave."""
    again = {one.vmid: one for one in later.guests}
    guests = [again.get(one.vmid, one) for one in facts.guests]
    facts = evolve(facts, guests=guests, offers=later.offers, present=facts.present | later.present)
    came = [one for one in plan.guests if one.target and one.vmid not in again]
    rows = {one.vmid: one for one in _around(facts, came).guests}
    return facts, evolve(plan, guests=tuple(rows[it.vmid] if it.vmid in again else it for it in plan.guests))


def _around(facts: RescueFacts, rows: Sequence[PlannedGuest]) -> RescuePlan:
    """The guests of `rows` keep their places."""
    kept = {one.vmid: GuestChoice(vmid=one.vmid, target=one.target, storages=one.storages) for one in rows}
    guests = [evolve(one, has_its_room=one.vmid in kept) for one in facts.guests]
    return decide(evolve(facts, guests=guests), evolve(_CONFIRMED, guests=tuple(kept.values())))


def _access(storage: StorageDefinition | None) -> StorageDefinition | None:
    """Proxmox VE lists the content types and the nodes in any order."""
    return storage and evolve(storage, content="", nodes="")
