"""Decides the plan of a rescue. It reads nothing, and `placement.plan` chooses the targets."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from functools import cache, partial

from attrs import evolve, frozen

from provd.cluster.dead_node.is_dead import OLD_SYSTEM, is_dead
from provd.cluster.dead_node.power_check import votes_to_lower
from provd.cluster.drain import placement
from provd.cluster.drain.placement import MigrationMode, Placement
from provd.domain.checks import Check, impossible, warning
from provd.domain.cluster.cluster import Cluster, Guest
from provd.domain.errors import Invalid
from provd.domain.failures import NoAnswer, NoPlan
from provd.domain.guests.condition import GuestCondition
from provd.domain.guests.data_sources import RankReason, Source, awaited_servers, rank_sources
from provd.domain.guests.infrastructure_guests import InfrastructureRole, RoleEvidence
from provd.domain.guests.migration import Affinity, Migration, Needs
from provd.domain.recovery.forecast.words import forecast_hint
from provd.domain.recovery.rescue import (
    GuestChoice,
    PlannedGuest,
    RescuePlan,
    RescueRequest,
    Verdict,
    real_losses,
)
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed
from provd.recovery.rescue import explain
from provd.recovery.rescue.candidates import Option, best_option
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts
from provd.recovery.rescue.old_data import old_data_checks, old_data_of
from provd.recovery.rescue.quorum import quorum_for_rescue
from provd.recovery.rescue.sources import ReachableSource, reachable_sources


def decide(facts: RescueFacts, request: RescueRequest) -> RescuePlan:
    """Build the rescue plan from the facts: the checks, and a target and source for each guest.

    The plan has only a blocking check if the cluster is unreadable, or if the node is online, or unknown and
    without guests. Raises `Invalid` if the request does not fit the facts.
    """
    plan = RescuePlan(node=facts.node, at=facts.at, request=request, checks=())
    name = facts.node.lower()
    cluster = facts.cluster
    if isinstance(cluster, NoAnswer):
        advice = (
            "A rescue needs another node that runs. "
            "If the others have HA services and have lost quorum, HA has "
            "probably reset them: try again in three minutes. Otherwise see `provd cluster check`. "
            f"If none is left, run `provd host replace {name} --dry-run`."
        )
        return evolve(
            plan, checks=(impossible("cluster", "provd cannot read the cluster.", cluster.reason, advice),)
        )
    if facts.node in facts.survivors:
        advice = f"If its guests do not run, see `provd host guests {name}`. {forecast_hint(name)}"
        return evolve(
            plan, checks=(impossible(OLD_SYSTEM, f"{name} is online in the cluster.", advice=advice),)
        )
    if cluster.node(name) is None and not facts.guests:
        message = f"{name} is no node of the cluster, and has no guests there."
        advice = "See `provd status`."
        return evolve(plan, checks=(impossible("member", message, advice=advice),))
    _check_request(facts, request)
    dead = is_dead(name, None, facts.life, declared_off=request.old_system_is_off, other_machine=False)
    quorum = quorum_for_rescue(
        name, cluster, may_lower=request.lower_expected_votes, conf=facts.corosync_conf
    )
    guests = _guests(facts, request)
    old_data = tuple(old_data_of(facts, request, guests))
    warnings = (*_other_nodes(name, cluster), *_backup_jobs(facts), *_unread(facts))
    plan = evolve(
        plan,
        checks=(quorum, *warnings, *old_data_checks(facts.node, old_data)),
        guests=guests,
        lowers_votes=votes_to_lower(cluster, name) > 0,
        old_data=old_data,
    )
    if old_data and not (plan.accepted() or plan.lowers_votes):
        return plan  # No guest moves or starts, so the old system may run.
    return evolve(
        plan, checks=(dead, *plan.checks), needs_off_confirmation=dead.blocks and not facts.life.answers
    )


def _other_nodes(name: str, cluster: Cluster) -> Iterator[Check]:
    """Yield a warning if other nodes are offline too, since the plan keeps no room for their guests."""
    if others := cluster.without_node(name).offline:
        message = f"Also offline: {listed(others)}. This plan keeps no room for the guests there."
        yield warning(
            "other nodes", message, advice=f"See `provd host rescue {others[0].lower()} --dry-run`."
        )


def _backup_jobs(facts: RescueFacts) -> Iterator[Check]:
    """Yield a warning if some backup jobs run only on the dead node, and so miss the rescued guests."""
    if facts.backup_jobs and facts.guests:
        jobs = one_line(listed(facts.backup_jobs))
        yield warning(
            "backup jobs",
            f"These backup jobs only run on {facts.node}, so they save no rescued guest: {jobs}.",
            advice="After the rescue, add a job for those guests under Datacenter > Backup in Proxmox VE.",
        )


def _unread(facts: RescueFacts) -> Iterator[Check]:
    """Yield a warning that lists what provd could not read for the plan.

    It does not block, because the guests are down meanwhile.
    """
    if facts.guests and (unread := sorted({**facts.offers.unread, **facts.unread}.items())):
        yield warning(
            "unread",
            f"provd could not read {listed([one_line(what) for what, _ in unread])}, and plans without that.",
            "; ".join(dict.fromkeys(one_line(why) for _, why in unread)),
            "Look at it in Proxmox VE, and ask for a new plan before you accept a loss.",
        )


def _check_request(facts: RescueFacts, request: RescueRequest) -> None:
    """Raise `Invalid` if the request names an unknown guest, target, volume or backup, or a guest twice.

    A backup for a guest whose disks have survived is refused too.
    """
    if request.keep_old_data and request.discard_old_data:
        raise Invalid("either keep or discard the old data", "keep_old_data")
    known = {guest.vmid: guest for guest in facts.guests}
    chosen = [choice.vmid for choice in request.guests]
    for field, vmids in (("leave_out", request.leave_out), ("guests", chosen)):
        if unknown := [str(vmid) for vmid in vmids if vmid not in known]:
            raise Invalid(f"{facts.node} has no guest {listed(unknown)}", field)
    if len(set(chosen)) < len(chosen):
        raise Invalid("name each guest only once", "guests")
    for choice in (choice for choice in request.guests if choice.vmid not in request.leave_out):
        if choice.target.lower() not in ("", *map(str.lower, facts.survivors)):
            message = f"“{one_line(choice.target)}” is no running node. These are: {listed(facts.survivors)}"
            raise Invalid(message, "guests")
        affected = known[choice.vmid]
        if keys := sorted(choice.storages.keys() - {disk.key for disk in affected.stored.disks}):
            raise Invalid(f"{affected.guest.label} has no volume “{one_line(keys[0])}”", "guests")
        if choice.from_replica and choice.backup:
            raise Invalid(f"choose either a backup or the replica of {affected.guest.label}", "guests")
        is_in_place = affected.guest.has_moved and (affected.guest.is_whole or affected.guest.runs)
        if choice.from_replica and affected.guest.replica is None and not is_in_place:
            raise Invalid(f"provd has found no replica of {affected.guest.label}", "guests")
        if not choice.backup or is_in_place:
            continue
        if affected.guest.is_whole:
            raise Invalid(
                f"the disks of {affected.guest.label} have survived, so provd restores no backup", "guests"
            )
        may_exist = choice.backup.partition(":")[0] in affected.guest.unsearched
        if not may_exist and choice.backup not in {backup.volume for backup in affected.backups}:
            raise Invalid(f"{affected.guest.label} has no backup “{one_line(choice.backup)}”", "guests")


@frozen(kw_only=True)
class _Candidate:
    """A guest that has a copy to come from, with its options on each surviving node."""

    affected: AffectedGuest
    options: Mapping[str, Option]
    refused: Mapping[str, str]
    """Why each node cannot take the guest. It includes the nodes of `options` that were not chosen."""
    starts: bool
    starts_for: tuple[int, ...]
    """The guests that need this one, for which it is started although it was off."""
    overcommits: bool
    depth: int
    """The guest's rank in the start order. It is higher than that of each server it waits for."""


def _guests(facts: RescueFacts, request: RescueRequest) -> tuple[PlannedGuest, ...]:
    """Plan each guest of the dead node: where it goes and from which copy, or why it stays.

    A guest with an old replica waits for its backup server. A restore needs space and a replica does not, so
    the plan takes those old replicas without which fewer guests would come.
    """
    plan = cache(partial(_plan_guests, facts, request, _settled(facts, request)))
    rows = plan(frozenset())
    synced = {
        affected.vmid: affected.guest.replica.at
        for affected in facts.guests
        if affected.guest.replica is not None and affected.guest.backups_wait_for
    }
    staying = {row.vmid for row in rows if row.verdict is Verdict.CANNOT_COME}
    if not synced or not staying:
        return rows

    def count_placed(vmids: frozenset[int]) -> int:
        return sum(bool(row.target) for row in plan(vmids))

    # Of equally good sets, the first and smallest one wins.
    from_replica = max(frozenset(), frozenset(staying & set(synced)), frozenset(synced), key=count_placed)
    for vmid in sorted(from_replica, key=lambda vmid: (synced[vmid], vmid)):
        from_replica = max(from_replica - {vmid}, from_replica, key=count_placed)
    return plan(from_replica)


def _settled(facts: RescueFacts, request: RescueRequest) -> dict[int, PlannedGuest]:
    """Return the rows of the guests that need no place: done, left out, undecided, or not confirmed."""
    rows = {
        guest.vmid: row
        for guest in facts.guests
        if (row := explain.settled(guest, request) or _undecided(facts, guest, request.choice(guest.vmid)))
    }
    if request.only_chosen:
        chosen = {*rows, *(choice.vmid for choice in request.guests)}
        free = (
            _guests(facts, RescueRequest(leave_out=request.leave_out))
            if len(chosen) < len(facts.guests)
            else ()
        )
        shown = {guest.vmid: guest for guest in free}
        rows |= {
            guest.vmid: explain.unconfirmed(guest, shown[guest.vmid])
            for guest in facts.guests
            if guest.vmid not in chosen
        }
    return rows


def _undecided(facts: RescueFacts, affected: AffectedGuest, choice: GuestChoice) -> PlannedGuest | None:
    """Return the row for a guest whose source only the owner can choose, or None if provd can."""
    if choice.backup or choice.from_replica or affected.guest.ha_target:
        return None
    everyone = [guest.vmid for guest in facts.guests]
    sources = reachable_sources(facts, affected, everyone, everyone, without=choice.without)
    if sources and sources[0].data.reason is RankReason.UNORDERED:
        return explain.undecided(facts, affected, sources[0].data)
    return None


def _plan_guests(
    facts: RescueFacts,
    request: RescueRequest,
    settled: Mapping[int, PlannedGuest],
    from_replica: Collection[int],
) -> tuple[PlannedGuest, ...]:
    """Return the rows of the plan. Guests with a target come first, servers before their clients.

    If a server fits on no node, the others are planned again without it: its clients may need another source,
    and take no room without one. The guests in `from_replica` take their replica at any age.
    """
    rows = dict(settled)
    while True:
        unplanned = [guest for guest in facts.guests if guest.vmid not in rows]
        candidates = _candidates(facts, request, unplanned, from_replica)
        placed = _place(facts, candidates)
        stuck = [
            place
            for place in placed
            if place.way is MigrationMode.STAYS and candidates[place.guest.vmid].affected.guest.serves
        ]
        if not stuck:
            break
        server = stuck[0]
        rows[server.guest.vmid] = _row(facts, candidates[server.guest.vmid], server, {})
    for place in sorted(placed, key=lambda place: candidates[place.guest.vmid].depth):
        rows[place.guest.vmid] = _row(facts, candidates[place.guest.vmid], place, rows)
    rest = [explain.without_source(facts, guest, request) for guest in facts.guests if guest.vmid not in rows]
    return tuple(sorted([*rows.values(), *rest], key=_row_order))


def _row_order(row: PlannedGuest) -> tuple[bool, int]:
    """Return a sort key that keeps the rows with a target first, in their order, and sorts the rest by ID."""
    return not row.target, 0 if row.target else row.vmid


def _candidates(
    facts: RescueFacts, request: RescueRequest, guests: Sequence[AffectedGuest], from_replica: Collection[int]
) -> dict[int, _Candidate]:
    """Return the guests that have a copy to come from, by ID, with servers before their clients.

    A guest only relies on servers from an earlier round, so there is no cycle.
    """
    candidates: dict[int, _Candidate] = {}
    wanted = [guest for guest in facts.guests if guest.vmid not in request.leave_out]
    waiting = {
        guest.vmid: awaited_servers(guest.guest)
        for guest in wanted
        if not guest.was_off or not guest.guest.backup
    }

    def add(group: Sequence[AffectedGuest]) -> bool:
        """Add the guests of `group` that have a source by now, and return whether any was added."""
        earlier = dict(candidates)
        for guest in group:
            if guest.vmid not in candidates and (
                new := _candidate(facts, request, guest, earlier, waiting, from_replica)
            ):
                candidates[guest.vmid] = new
        return len(candidates) > len(earlier)

    while add([guest for guest in guests if guest.guest.serves]):
        pass
    add(guests)
    return candidates


def _candidate(
    facts: RescueFacts,
    request: RescueRequest,
    affected: AffectedGuest,
    earlier: Mapping[int, _Candidate],
    waiting: Mapping[int, Collection[int]],
    from_replica: Collection[int],
) -> _Candidate | None:
    """Work out a guest's rescue options on every surviving node, or return None if it has no usable copy.

    `earlier` are the candidates that come before it. `waiting` maps guests to the servers they wait for.
    """
    choice = request.choice(affected.vmid)
    coming = [vmid for vmid, candidate in earlier.items() if candidate.starts]
    whole = [
        vmid
        for vmid in coming
        if any(not real_losses(option.losses) for option in earlier[vmid].options.values())
    ]
    if choice.backup and not affected.guest.is_whole:
        sources = [
            evolve(source, backup=choice.backup)
            for source in reachable_sources(facts, affected, coming, whole)
            if source.data.kind is Source.BACKUP
        ]
    elif choice.from_replica and not affected.guest.is_whole:
        found = reachable_sources(facts, affected, coming, whole, takes_old_replica=True)
        sources = [source for source in found if source.data.kind is Source.REPLICA]
    elif request.only_chosen and choice.target:
        sources = _confirmed_copies(facts, affected, choice, coming, whole)
    else:
        sources = reachable_sources(
            facts,
            affected,
            coming,
            whole,
            without=choice.without,
            takes_old_replica=affected.vmid in from_replica,
        )
    # A backup that may not be the newest does not stand in for a replica whose node cannot take the guest.
    sources = [
        source for source in sources if choice.backup or not (source.backup and source.data.is_order_in_doubt)
    ]
    if not sources:
        return None
    starts_for = tuple(
        vmid for vmid, servers in waiting.items() if affected.was_off and affected.vmid in servers
    )
    starts = not affected.guest.is_template and (not affected.was_off or bool(starts_for))
    by_node = {
        node: best_option(facts, affected, sources, choice, node, starts=starts) for node in facts.survivors
    }
    refused = {node: option.reason for node, option in by_node.items() if isinstance(option, NoPlan)}
    others = [node for node in by_node if choice.target.lower() not in ("", node.lower())]
    return _Candidate(
        affected=affected,
        options={node: option for node, option in by_node.items() if isinstance(option, Option)},
        refused=refused | dict.fromkeys(others, f"{choice.target} was chosen"),
        starts=starts,
        starts_for=starts_for,
        overcommits=choice.overcommit,
        depth=len(earlier),
    )


def _confirmed_copies(
    facts: RescueFacts,
    affected: AffectedGuest,
    choice: GuestChoice,
    coming: Collection[int],
    whole: Collection[int],
) -> list[ReachableSource]:
    """Return the sources of a guest whose confirmed plan names no backup. None has older data than it showed.

    With storages, the plan has shown a backup that could not be read yet. The replica cannot stand in for it,
    but a backup can if its server has come up meanwhile. Otherwise no backup takes the place of newer data.
    """
    guest = affected.guest
    is_superseded = rank_sources(guest).replica_supersedes_backup
    is_found_now = bool(choice.storages) and not guest.unsearched and not is_superseded

    def usable(servers: Collection[int]) -> list[ReachableSource]:
        return [
            copy
            for copy in reachable_sources(
                facts,
                affected,
                coming,
                servers,
                without=choice.without,
                takes_old_replica=not choice.storages,
            )
            if (is_found_now or not copy.backup)
            and not (choice.storages and copy.data.kind is Source.REPLICA)
        ]

    sources = usable(whole)
    return sources if any(set(copy.data.lacks) <= set(choice.without) for copy in sources) else usable(coming)


def _place(facts: RescueFacts, candidates: Mapping[int, _Candidate]) -> Sequence[Placement]:
    """Assign the candidates to the surviving nodes, taking capacity and HA rules into account."""
    rules = facts.offers.migrations.services
    migrations = [
        _migration(candidate, rules.get(vmid, Affinity())) for vmid, candidate in candidates.items()
    ]
    return placement.plan(evolve(facts.offers.migrations, each=migrations), facts.survivors)


def _passed_over_by_ha(guest: GuestCondition, nodes: Collection[str], rules: Affinity) -> dict[str, str]:
    """Return, by node, why HA would not recover the guest there. HA follows priorities, not free memory.

    The result is empty unless the guest is managed by HA, has all its disks and has not moved.
    """
    if not (guest.is_whole and guest.is_managed_by_ha) or guest.has_moved:
        return {}
    highest = max(map(rules.priority, nodes), default=0)
    preferred = [node for node in nodes if rules.priority(node) == highest]
    return {node: f"its HA rule prefers {listed(preferred)}" for node in nodes if node not in preferred}


def _migration(candidate: _Candidate, rules: Affinity) -> Migration:
    """Convert a candidate to the input of the placement planner: allowed nodes, memory and priority."""
    guest = candidate.affected.guest
    status = "running" if candidate.starts else "stopped"
    options = {node: option for node, option in candidate.options.items() if node not in candidate.refused}
    roles = [
        list(InfrastructureRole).index(server.role)
        + (len(InfrastructureRole) if server.proof is RoleEvidence.NAME else 0)
        for server in guest.serves
    ]
    try:
        memory = candidate.affected.stored.config.memory if candidate.starts else 0
        obstacle = ""
    except ValueError:
        memory = 0
        obstacle = "its setting `memory` is no number"
    return Migration(
        guest=Guest(vmid=guest.vmid, kind=guest.kind, node=guest.node, name=guest.name, status=status),
        nodes=frozenset(options),
        refused={**candidate.refused, **_passed_over_by_ha(guest, options, rules)},
        needs=Needs(memory=memory),
        obstacle=obstacle,
        overcommits=candidate.overcommits,
        priority=(
            not candidate.affected.has_its_room,
            not candidate.starts,
            not (guest.is_whole and guest.is_managed_by_ha),  # HA takes its room without asking.
            not roles,
            candidate.depth,
            min(roles, default=0),
            guest.vmid
            if candidate.overcommits
            else 0,  # These come last, in an order that a confirmation keeps.
            all(option.needs_consent for option in options.values()),
        ),
        drawbacks={node: (*option.drawbacks, -rules.priority(node)) for node, option in options.items()},
        restored={node: option.volumes for node, option in options.items()},
    )


def _row(
    facts: RescueFacts, candidate: _Candidate, place: Placement, before: Mapping[int, PlannedGuest]
) -> PlannedGuest:
    """Build a guest's row of the plan from its placement. `before` has the rows of its servers."""
    if place.way is MigrationMode.STAYS:
        row = explain.without_place(facts, candidate.affected, place)
    else:
        option = candidate.options[place.target]
        row = explain.placed(
            facts, candidate.affected, option, place, [before[vmid] for vmid in option.copy.after]
        )
    row = evolve(row, needs_overcommit=place.needs_overcommit or bool(place.shortages))
    starts = candidate.starts and bool(row.target)
    return evolve(
        row,
        targets=tuple(candidate.options),
        starts=starts,
        starts_for=candidate.starts_for if starts else (),
    )
