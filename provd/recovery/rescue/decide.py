"""Decides the plan of a rescue. It reads nothing, and `placement.plan` chooses the targets."""

from collections.abc import Collection, Iterator, Mapping, Sequence

from attrs import evolve, frozen

from provd.cluster.dead_node.is_dead import OLD_SYSTEM, is_dead
from provd.cluster.dead_node.power_check import votes_to_lower
from provd.cluster.drain import placement
from provd.cluster.drain.placement import Placement, Way
from provd.domain.checks import Check, impossible, warning
from provd.domain.cluster.cluster import Cluster, Guest
from provd.domain.errors import Invalid
from provd.domain.guests.infrastructure_guests import Proof, Role
from provd.domain.guests.migration import Affinity, Migration, Needs
from provd.domain.guests.recovery_options import GuestCondition
from provd.domain.recovery.forecast.words import forecast_hint
from provd.domain.recovery.rescue import PlannedGuest, RescuePlan, RescueRequest, Source, real_losses
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed
from provd.recovery.rescue import explain
from provd.recovery.rescue.candidates import Option, best_option
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts
from provd.recovery.rescue.quorum import quorum_for_rescue
from provd.recovery.rescue.sources import copies


def decide(facts: RescueFacts, request: RescueRequest) -> RescuePlan:
    """Raises `Invalid`."""
    plan = RescuePlan(node=facts.node, at=facts.at, request=request, checks=())
    name, cluster = facts.node.lower(), facts.cluster
    if isinstance(cluster, str):
        advice = (
            "A rescue needs another node that runs: see `provd cluster check`. "
            f"If none is left, run `provd host replace {name} --dry-run`."
        )
        return evolve(
            plan, checks=(impossible("cluster", "provd cannot read the cluster.", cluster, advice),)
        )
    if facts.node in facts.survivors:
        advice = f"If its guests do not run, see `provd host guests {name}`. {forecast_hint(name)}"
        return evolve(
            plan, checks=(impossible(OLD_SYSTEM, f"{name} is online in the cluster.", advice=advice),)
        )
    if cluster.node(name) is None and not facts.guests:
        message, advice = f"{name} is no node of the cluster, and has no guests there.", "See `provd status`."
        return evolve(plan, checks=(impossible("member", message, advice=advice),))
    _check_request(facts, request)
    dead = is_dead(name, None, facts.life, declared_off=request.old_system_is_off, other_machine=False)
    quorum = quorum_for_rescue(
        name, cluster, may_lower=request.lower_expected_votes, conf=facts.corosync_conf
    )
    return evolve(
        plan,
        checks=(dead, quorum, *_other_nodes(name, cluster), *_backup_jobs(facts), *_unread(facts)),
        guests=_guests(facts, request),
        lowers_votes=votes_to_lower(cluster, name) > 0,
        needs_word=dead.blocks and not facts.life.answers,
    )


def _other_nodes(name: str, cluster: Cluster) -> Iterator[Check]:
    if others := cluster.without_node(name).offline:
        message = f"Also offline: {listed(others)}. This plan keeps no room for the guests there."
        yield warning(
            "other nodes", message, advice=f"See `provd host rescue {others[0].lower()} --dry-run`."
        )


def _backup_jobs(facts: RescueFacts) -> Iterator[Check]:
    if facts.backup_jobs and facts.guests:
        jobs = one_line(listed(facts.backup_jobs))
        yield warning(
            "backup jobs",
            f"These backup jobs only run on {facts.node}, so they save no rescued guest: {jobs}.",
            advice="After the rescue, add a job for those guests under Datacenter > Backup in Proxmox VE.",
        )


def _unread(facts: RescueFacts) -> Iterator[Check]:
    """It does not block, because the guests are down meanwhile."""
    if facts.guests and (unread := sorted({**facts.offers.unread, **facts.unread}.items())):
        yield warning(
            "unread",
            f"provd could not read {listed([one_line(what) for what, _ in unread])}, and plans without that.",
            "; ".join(dict.fromkeys(one_line(why) for _, why in unread)),
            "Look at it in Proxmox VE, and ask for a new plan before you accept a loss.",
        )


def _check_request(facts: RescueFacts, request: RescueRequest) -> None:
    known, chosen = {one.vmid: one for one in facts.guests}, [one.vmid for one in request.guests]
    for field, vmids in (("leave_out", request.leave_out), ("guests", chosen)):
        if strangers := [str(vmid) for vmid in vmids if vmid not in known]:
            raise Invalid(f"{facts.node} has no guest {listed(strangers)}", field)
    if len(set(chosen)) < len(chosen):
        raise Invalid("name each guest only once", "guests")
    for choice in (one for one in request.guests if one.vmid not in request.leave_out):
        if choice.target.lower() not in ("", *map(str.lower, facts.survivors)):
            message = f"“{one_line(choice.target)}” is no running node. These are: {listed(facts.survivors)}"
            raise Invalid(message, "guests")
        one = known[choice.vmid]
        if keys := sorted(choice.storages.keys() - {it.key for it in one.stored.disks}):
            raise Invalid(f"guest {one.vmid} has no volume “{one_line(keys[0])}”", "guests")
        if not choice.backup or (one.guest.has_moved and (one.guest.is_whole or one.guest.runs)):
            continue
        if one.guest.is_whole:
            raise Invalid(
                f"the disks of guest {one.vmid} have survived, so provd restores no backup", "guests"
            )
        may_exist = choice.backup.partition(":")[0] in one.guest.unsearched
        if not may_exist and choice.backup not in {it.volume for it in one.backups}:
            raise Invalid(f"guest {one.vmid} has no backup “{one_line(choice.backup)}”", "guests")


@frozen(kw_only=True)
class _Candidate:
    affected: AffectedGuest
    options: Mapping[str, Option]
    refused: Mapping[str, str]
    """Also has the nodes of `options` that the owner has not chosen."""
    starts: bool
    starts_for: tuple[int, ...]
    overcommits: bool
    depth: int
    """It is higher than that of each server for which it waits."""


def _guests(facts: RescueFacts, request: RescueRequest) -> tuple[PlannedGuest, ...]:
    """If a server finds no place, its clients may need another source, and take no room without one."""
    found = {one.vmid: row for one in facts.guests if (row := explain.settled(one, request))}
    if request.only_chosen:
        chosen = {*found, *(one.vmid for one in request.guests)}
        free = (
            _guests(facts, RescueRequest(leave_out=request.leave_out))
            if len(chosen) < len(facts.guests)
            else ()
        )
        shown = {one.vmid: one for one in free}
        found |= {
            one.vmid: explain.unconfirmed(one, shown[one.vmid])
            for one in facts.guests
            if one.vmid not in chosen
        }
    while True:
        candidates = _candidates(facts, request, [one for one in facts.guests if one.vmid not in found])
        placed = _place(facts, candidates)
        stuck = [
            it for it in placed if it.way is Way.STAYS and candidates[it.guest.vmid].affected.guest.serves
        ]
        if not stuck:
            break
        found[stuck[0].guest.vmid] = _row(facts, candidates[stuck[0].guest.vmid], stuck[0], {})
    for place in sorted(placed, key=lambda it: candidates[it.guest.vmid].depth):
        found[place.guest.vmid] = _row(facts, candidates[place.guest.vmid], place, found)
    rest = [explain.without_source(facts, one, request) for one in facts.guests if one.vmid not in found]
    return tuple(
        sorted([*found.values(), *rest], key=lambda it: (not it.target, 0 if it.target else it.vmid))
    )


def _candidates(
    facts: RescueFacts, request: RescueRequest, guests: Sequence[AffectedGuest]
) -> dict[int, _Candidate]:
    """Those with a source. A guest only counts on servers from an earlier round, so there is no cycle."""
    found: dict[int, _Candidate] = {}
    wanted = [one for one in facts.guests if one.vmid not in request.leave_out]
    waiting = {one.vmid: one.guest.waits_for for one in wanted if not one.was_off or not one.guest.backup}

    def add(group: Sequence[AffectedGuest]) -> bool:
        earlier = dict(found)
        for one in group:
            if one.vmid not in found and (new := _candidate(facts, request, one, earlier, waiting)):
                found[one.vmid] = new
        return len(found) > len(earlier)

    while add([one for one in guests if one.guest.serves]):
        pass
    add(guests)
    return found


def _candidate(
    facts: RescueFacts,
    request: RescueRequest,
    one: AffectedGuest,
    earlier: Mapping[int, _Candidate],
    waiting: Mapping[int, Collection[int]],
) -> _Candidate | None:
    choice = request.choice(one.vmid)
    coming = [vmid for vmid, it in earlier.items() if it.starts]
    whole = [
        vmid
        for vmid in coming
        if any(not real_losses(option.losses) for option in earlier[vmid].options.values())
    ]
    sources = copies(facts, one, coming, whole)
    if choice.backup and not one.guest.is_whole:
        sources = [evolve(it, backup=choice.backup) for it in sources if it.source is Source.BACKUP]
    elif request.only_chosen and choice.target:
        # The confirmed plan has shown no backup, so none takes the place of newer data.
        sources = [it for it in sources if not it.backup]
        if not any(set(it.lacks) <= set(choice.without) for it in sources):
            sources = [it for it in copies(facts, one, coming, coming) if not it.backup]
    if not sources:
        return None
    starts_for = tuple(vmid for vmid, servers in waiting.items() if one.was_off and one.vmid in servers)
    starts = not one.guest.is_template and (not one.was_off or bool(starts_for))
    each = {node: best_option(facts, one, sources, choice, node, starts=starts) for node in facts.survivors}
    refused = {node: it for node, it in each.items() if isinstance(it, str)}
    others = [node for node in each if choice.target.lower() not in ("", node.lower())]
    return _Candidate(
        affected=one,
        options={node: it for node, it in each.items() if isinstance(it, Option)},
        refused=refused | dict.fromkeys(others, f"{choice.target} was chosen"),
        starts=starts,
        starts_for=starts_for,
        overcommits=choice.overcommit,
        depth=len(earlier),
    )


def _place(facts: RescueFacts, candidates: Mapping[int, _Candidate]) -> Sequence[Placement]:
    rules = facts.offers.members.services
    each = [_migration(candidate, rules.get(vmid, Affinity())) for vmid, candidate in candidates.items()]
    return placement.plan(evolve(facts.offers.members, each=each), facts.survivors)


def _passed_over_by_ha(guest: GuestCondition, nodes: Collection[str], rules: Affinity) -> dict[str, str]:
    """Return why HA would not recover it on some nodes. It follows priorities, not free memory."""
    if not (guest.is_whole and guest.is_managed_by_ha) or guest.has_moved:
        return {}
    highest = max(map(rules.priority, nodes), default=0)
    preferred = [node for node in nodes if rules.priority(node) == highest]
    return {node: f"its HA rule prefers {listed(preferred)}" for node in nodes if node not in preferred}


def _migration(one: _Candidate, rules: Affinity) -> Migration:
    guest, status = one.affected.guest, "running" if one.starts else "stopped"
    options = {node: it for node, it in one.options.items() if node not in one.refused}
    roles = [list(Role).index(it.role) + len(Role) * (it.proof is Proof.NAME) for it in guest.serves]
    try:
        memory, obstacle = one.affected.stored.config.memory if one.starts else 0, ""
    except ValueError:
        memory, obstacle = 0, "its setting `memory` is no number"
    return Migration(
        guest=Guest(vmid=guest.vmid, kind=guest.kind, node=guest.node, name=guest.name, status=status),
        nodes=frozenset(options),
        refused={**one.refused, **_passed_over_by_ha(guest, options, rules)},
        needs=Needs(memory=memory),
        obstacle=obstacle,
        overcommits=one.overcommits,
        turn=(
            not one.affected.has_its_room,
            not one.starts,
            not (guest.is_whole and guest.is_managed_by_ha),  # HA takes its room without asking.
            not roles,
            one.depth,
            min(roles, default=0),
            guest.vmid if one.overcommits else 0,  # These come last, in an order that a confirmation keeps.
            all(it.needs_consent for it in options.values()),
        ),
        drawbacks={node: (*option.drawbacks, -rules.priority(node)) for node, option in options.items()},
        restored={node: it.volumes for node, it in options.items()},
    )


def _row(
    facts: RescueFacts, one: _Candidate, place: Placement, before: Mapping[int, PlannedGuest]
) -> PlannedGuest:
    if place.way is Way.STAYS:
        row = explain.without_place(facts, one.affected, place)
    else:
        option = one.options[place.target]
        row = explain.placed(facts, one.affected, option, place, [before[vmid] for vmid in option.copy.after])
    row = evolve(row, needs_overcommit=place.needs_overcommit or bool(place.shortages))
    starts = one.starts and bool(row.target)
    return evolve(row, targets=tuple(one.options), starts=starts, starts_for=one.starts_for if starts else ())
