"""Runs the plans of a rescue and a replacement for nodes that still run. All share one observation."""

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from functools import partial

import trio
from attrs import Factory, define, evolve, frozen

from provd.admin.self_backup.write import BackupWriter
from provd.cluster.dead_node.backup_search import BACKUPS_READ, UNFIT_READ
from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.guests import RecoveryReader
from provd.cluster.dead_node.lost_storages import known_servers
from provd.cluster.dead_node.power_check import votes_to_lower
from provd.cluster.dead_node.saved_config import dead_node, known_addresses
from provd.domain.cluster.cluster import NOT_IN_CLUSTER, Node, Survey
from provd.domain.errors import ClusterFailed, NotFound, ProfileFailed, SshFailed
from provd.domain.failures import NoAnswer
from provd.domain.hosts import Host
from provd.domain.recovery.forecast.result import Effect, Failure, NodeForecast, Scenario, Way
from provd.domain.recovery.rescue import GuestChoice, PlannedGuest, RescuePlan, RescueRequest
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.proxmox.read.backups import BackupContent, ListedBackup, why_unfit
from provd.proxmox.read.cache import one_dry_run
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.probe import ClusterObservation, each, run_on
from provd.recovery.forecast import obstacles
from provd.recovery.forecast.assume_dead import AssumedDeath
from provd.recovery.forecast.causes import Causes
from provd.recovery.forecast.guests import RecoverySimulation, after_ha
from provd.recovery.forecast.side_effects.effects import what_else_stops
from provd.recovery.forecast.side_effects.own_facts import OwnFacts, read_own_facts
from provd.recovery.forecast.timeouts import StorageTimeouts
from provd.recovery.replace.collect import ReplacementReader
from provd.recovery.rescue.collect import RescueReader
from provd.recovery.rescue.decide import decide
from provd.recovery.rescue.facts import RescueFacts
from provd.store.admin import first_steps
from provd.store.admin.first_steps import Guide

SPARE_SECONDS = 10.0
"""How long before its caller's deadline the forecast stops and returns what it has."""

HOSTS_AT_ONCE = 3
"""Each holds the configuration backup of its node, which can be large."""

_CONFIRMED = RescueRequest(old_system_is_off=True, lower_expected_votes=True)


@define
class _Plans:
    """A cache for the last rescue plan.

    A plan tries each guest on each node, and both kinds of failure often leave the same facts.
    """

    _last: tuple[RescueFacts, RescuePlan] | None = None

    def of(self, facts: RescueFacts) -> RescuePlan:
        """Return the rescue plan for these facts, reusing the last one if the facts are equal."""
        if self._last is None or self._last[0] != facts:
            self._last = facts, _first_rescue(facts)
        return self._last[1]


@frozen(eq=False)
class Forecaster:
    """Computes for each node what would happen to its guests and the cluster if it died."""

    replacements: ReplacementReader
    rescues: RescueReader
    copies: BackupWriter
    live_settings: Callable[[str], SystemFiles] | None = None
    """Without an installed provd: returns the settings that were just read from a node, or raises
    `ProfileFailed`. The forecast then leaves out provd itself, its alerts, and its checks of a replacement.
    """
    _opened: dict[ListedBackup, BackupContent] = Factory(dict)
    _storages: dict[str, StorageDefinition] = Factory(dict)
    """The storage definitions as they were when those backups were opened."""

    async def observe(self, hosts: Sequence[Host]) -> list[NodeForecast]:
        """Read the cluster once, and return a recovery forecast for each host.

        Shortly before its caller's deadline it stops, and the remaining hosts get a problem instead of a
        result. Raises `ClusterFailed`.
        """
        connection, admin = self.rescues.old_system.connection, self.rescues.old_system.admin
        survey = await connection.survey()
        if survey.cluster is None:
            raise ClusterFailed(f"{survey.asked} is not in the cluster", advice=[NOT_IN_CLUSTER])
        if survey.guests is None or survey.ha_services is None:
            raise ClusterFailed("the cluster does not list its guests and HA services")
        run = StorageTimeouts(partial(run_on, admin)).run
        vmids = [guest.vmid for guest in survey.guests]
        view = ClusterObservation.of(survey, admin.future_dates)
        with one_dry_run():  # The forecasts of all hosts share their reads.
            guests, reader = await RecoveryReader.open(
                run, view, node="", others=vmids, api=admin.api_reader_among(view.online)
            )
            self._prune_cache(reader.storages, guests)
            reader = evolve(reader, opened=self._opened)
            addresses = {guest.vmid: guest.config.addresses for guest in guests}
            connection.own_guest.recognize(survey.guests, addresses)
            own = None
            if self.live_settings is None:
                own = await read_own_facts(self.copies, reader.probe, reader.view.online)
            late = "the check ran out of time, because nodes or storages were slow to answer"
            forecasts = [NodeForecast(node=host.hostname, at=survey.at, problem=late) for host in hosts]
            waiting = enumerate(hosts)

            async def take_in_order(_: int) -> None:
                for index, host in waiting:
                    forecasts[index] = await self._try_forecast(host, survey, reader, guests, own)

            with trio.move_on_at(trio.current_effective_deadline() - SPARE_SECONDS):
                await each(take_in_order, range(HOSTS_AT_ONCE))
            return forecasts

    def _prune_cache(self, storages: Mapping[str, StorageDefinition], guests: Sequence[StoredGuest]) -> None:
        """Drop cached backup contents whose storage has changed, whose guest is gone, or that are too many.

        With another key, a backup may not open. Each storage keeps the newest ones of a guest.
        """
        by_id = {guest.vmid: guest for guest in guests}
        counts = Counter[tuple[str, str, int, int]]()
        for listed in sorted(self._opened, key=lambda listed: listed.at, reverse=True):
            name = listed.storage
            guest = by_id.get(listed.vmid)
            limit = UNFIT_READ if guest and why_unfit(self._opened[listed], guest) else BACKUPS_READ
            counts[key := (*listed.place, listed.vmid, limit)] += 1
            has_changed = _access(storages.get(name)) != _access(self._storages.get(name))
            if has_changed or guest is None or counts[key] > limit:
                del self._opened[listed]
        self._storages.update(storages)

    async def _try_forecast(
        self,
        host: Host,
        survey: Survey,
        reader: RecoveryReader,
        guests: Sequence[StoredGuest],
        own: OwnFacts | None,
    ) -> NodeForecast:
        """Return a host's forecast. It only names a problem if the node is offline or a read fails."""
        node = survey.cluster.node(host.hostname) if survey.cluster else None
        if node is None or not node.online:
            problem = "the node is offline" if node else "the cluster does not list the node"
            return NodeForecast(node=node.name if node else host.hostname, at=survey.at, problem=problem)
        try:
            dead = await self._as_dead(host, node)
            reader = evolve(reader, node=node.name, dead=dead)
            if not any(service.node == host.hostname for service in reader.infrastructure_guests.services):
                servers = known_servers(
                    reader.infrastructure_guests, (), reader.storages.values(), node.name, dead.settings
                )
                reader = evolve(reader, infrastructure_guests=servers)
            return await self._of_node(host, AssumedDeath(survey=survey, today=reader, guests=guests), own)
        except (ClusterFailed, SshFailed, ProfileFailed, NotFound) as exc:
            return NodeForecast(node=node.name, at=survey.at, problem=str(exc))

    async def _as_dead(self, host: Host, node: Node) -> DeadNode:
        """Return what provd would know about the disks, mounts and addresses of the node after its death."""
        if self.live_settings is None:
            return await dead_node(self.rescues.old_system, host, node)
        settings = self.live_settings(node.name)
        return DeadNode(settings, None, known_addresses(host, node, settings))

    async def _foresee_replacement(
        self, host: Host, death: AssumedDeath
    ) -> tuple[tuple[Effect, ...], datetime | None]:
        """Return what would hinder the node's replacement, and the time of its configuration backup."""
        if self.live_settings is not None:
            return (), None
        facts = await self.replacements.foresee(
            host.id, death.afterwards if death.survivors else NoAnswer("no node is left")
        )
        uses_pxe = self.rescues.old_system.store.read(first_steps.chosen) is not Guide.WITHOUT_NETWORK_BOOT
        in_the_way = tuple(
            obstacles.of_replacement(facts, loses_qdevice=death.loses_qdevice, uses_pxe=uses_pxe)
        )
        return in_the_way, facts.current_at if facts.old is not None else None

    async def _of_node(self, host: Host, death: AssumedDeath, own: OwnFacts | None) -> NodeForecast:
        """Simulate each kind of failure of the node, and return its forecast: guests, effects, obstacles."""
        cluster = death.afterwards.cluster
        in_the_way, settings_at = await self._foresee_replacement(host, death)
        plans = _Plans()
        followed = [await self._follow(host, death, failure, plans) for failure in Failure]
        causes = Causes(death, {ways.failure: ways.moment(Way.REPLACEMENT) for ways, _ in followed})
        [without_machine] = (ways for ways, _ in followed if ways.failure is Failure.MACHINE)
        limited = tuple(obstacles.of_limited_storages(death, without_machine.known))
        scenarios = [
            evolve(
                scenario,
                guests=tuple(await each(causes.explain, ways.in_order())),
                stops=(
                    *scenario.stops,
                    *obstacles.of_other_guests(death, ways.known),
                    *what_else_stops(own, host, death, ways.known),
                ),
                obstacles=(
                    *scenario.obstacles,
                    *obstacles.of_restores(await ways.missing_room(), ways.known),
                    *limited,
                    *obstacles.of_missing_replicas(death, self.rescues.old_system.admin.paused_replication),
                    *in_the_way,
                ),
            )
            for ways, scenario in followed
        ]
        return NodeForecast(
            node=death.node,
            at=death.survey.at,
            scenarios=tuple(scenarios),
            settings_at=settings_at,
            lowers_votes=cluster is not None and votes_to_lower(cluster, death.node) > 0,
            backup_places=await causes.backup_places(),
        )

    async def _follow(
        self, host: Host, death: AssumedDeath, failure: Failure, plans: _Plans
    ) -> tuple[RecoverySimulation, Scenario]:
        """Simulate the rescue and then the replacement for one kind of failure.

        Return each guest's best recovery, and a scenario that only has what the rescue plan says.
        """
        ways = RecoverySimulation(death, failure)
        if not death.survivors:
            await ways.follow_replacement()
            return ways, Scenario(failure=failure)
        read = partial(self.rescues.facts, host, _CONFIRMED, stopped=death.stopped, among=death.guests)
        facts = await read(death.own, ways.moment(Way.RESCUE))
        plan = plans.of(facts)
        if left := await ways.follow_rescue(plan.guests, facts):
            facts, plan = _second_rescue(facts, plan, await read(left, ways.moment(Way.RESCUE)))
            vmids = {guest.vmid for guest in left}
            await ways.follow_rescue([row for row in plan.guests if row.vmid in vmids], facts, is_last=True)
        await ways.follow_replacement()
        return ways, Scenario(
            failure=failure,
            stops=tuple(obstacles.of_quorum(death, plan)),
            obstacles=tuple(obstacles.of_rescue(facts, plan, ways.known)),
            fits=not obstacles.unplaced_guests(facts, plan),
            resets=obstacles.reset_by_ha(death),
        )


def _first_rescue(facts: RescueFacts) -> RescuePlan:
    """Plan the first rescue after the death, with HA guests pinned to the nodes of their replicas.

    HA takes its room there even where the plan prefers a newer backup.
    """
    plan = _with_sources_chosen(facts, {})
    guests = {guest.vmid: guest.guest for guest in facts.guests}
    by_ha = [
        row for planned in plan.guests if (row := after_ha(planned, guests[planned.vmid])) is not planned
    ]
    return plan if all(row in plan.guests for row in by_ha) else _plan_around(facts, by_ha)


def _second_rescue(
    facts: RescueFacts, plan: RescuePlan, later: RescueFacts
) -> tuple[RescueFacts, RescuePlan]:
    """Plan a second rescue for the guests of `later`, in the room that the other guests of `plan` leave.

    Return the merged facts and the merged plan.
    """
    again = {guest.vmid: guest for guest in later.guests}
    guests = [again.get(guest.vmid, guest) for guest in facts.guests]
    facts = evolve(facts, guests=guests, offers=later.offers, present=facts.present | later.present)
    came = [row for row in plan.guests if row.target and row.vmid not in again]
    rows = {row.vmid: row for row in _plan_around(facts, came).guests}
    return facts, evolve(
        plan, guests=tuple(rows[row.vmid] if row.vmid in again else row for row in plan.guests)
    )


def _plan_around(facts: RescueFacts, rows: Sequence[PlannedGuest]) -> RescuePlan:
    """Plan a rescue in which the guests of `rows` are placed first and keep their targets and storages."""
    kept = {row.vmid: GuestChoice(vmid=row.vmid, target=row.target, storages=row.storages) for row in rows}
    guests = [evolve(guest, has_its_room=guest.vmid in kept) for guest in facts.guests]
    return _with_sources_chosen(evolve(facts, guests=guests), kept)


def _with_sources_chosen(facts: RescueFacts, choices: Mapping[int, GuestChoice]) -> RescuePlan:
    """Plan a rescue. Where the owner has to choose, assume a complete replica, or else the backup."""
    plan = decide(facts, evolve(_CONFIRMED, guests=tuple(choices.values())))
    if not (undecided := {row.vmid for row in plan.guests if row.is_undecided}):
        return plan
    chosen = dict(choices)
    for guest in (affected.guest for affected in facts.guests if affected.vmid in undecided):
        choice = chosen.get(guest.vmid, GuestChoice(vmid=guest.vmid))
        if guest.backup is None or (guest.replica is not None and not guest.replica_lacks):
            chosen[guest.vmid] = evolve(choice, from_replica=True)
        else:
            chosen[guest.vmid] = evolve(choice, backup=guest.backup.volume)
    return decide(facts, evolve(_CONFIRMED, guests=tuple(chosen.values())))


def _access(storage: StorageDefinition | None) -> StorageDefinition | None:
    """Return a storage definition without its content types and nodes, so that two can be compared.

    Proxmox VE lists those in any order.
    """
    return storage and evolve(storage, content="", nodes="")
