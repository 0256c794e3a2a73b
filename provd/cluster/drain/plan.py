"""Decides what becomes of each guest of the node. The checks, the move and the last look use this plan."""

from collections.abc import Iterator, Sequence
from types import MappingProxyType

from attrs import evolve, frozen

from provd.cluster.drain.placement import Placement, Refusals, Way, plan
from provd.cluster.ok_to_stop.data_locations import Places
from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.cluster.ok_to_stop.replies import NodeView
from provd.domain.cluster.cluster import Guest
from provd.domain.guests.migration import Migration
from provd.domain.operations import Guests
from provd.domain.recovery.failback import OldVolume
from provd.domain.recovery.old_volume_names import endangers


@frozen(kw_only=True)
class GuestPlan:
    """Each guest of the node is in one of these, unless the operator has given it up."""

    moves: Sequence[Placement] = ()
    """They have to go, in this order. Some may have no place."""
    staying: Sequence[Guest] = ()
    """They are stopped, and lose nothing."""
    shut_down: Sequence[Guest] = ()
    """They cannot move, so they are off while the node restarts."""
    sitting_out: Sequence[Guest] = ()
    """They do not move, so they are off while the node is installed. A backup has what is erased."""
    busy: Sequence[Guest] = ()
    """A running task has locked them, so they are planned when it has ended."""
    left: Sequence[Guest] = ()
    """They have to go, but provd does not move them."""

    @property
    def interrupted(self) -> Sequence[Guest]:
        """Those of `moves` that do not migrate live. A container never does."""
        return [one.guest for one in self.moves if one.way is not Way.MOVES or one.guest.kind == "lxc"]

    @property
    def restarted(self) -> Sequence[Guest]:
        """Those of `interrupted` that run."""
        return [one for one in self.interrupted if one.status != "stopped"]

    @property
    def stopping(self) -> Sequence[Guest]:
        return [*self.interrupted, *self.shut_down, *self.sitting_out, *self.staying, *self.left]


def plan_guests(
    stop_request: StopRequest,
    facts: StopFacts,
    refusals: Refusals = MappingProxyType({}),
    *,
    after_ha: bool = False,
) -> GuestPlan:
    """`after_ha`: HA has moved what it moves by itself."""
    places = Places(stop_request, facts)
    chosen = [one for one in facts.guests if _is_chosen(places, one)]
    here = [one for one in facts.guests if not stop_request.gives_up(one.vmid) and one not in chosen]
    found = _plan(places, here, refusals, after_ha=after_ha)
    if stop_request.sit_out is None:
        return found
    return evolve(found, shut_down=(), sitting_out=[*chosen, *found.shut_down])


def _plan(places: Places, here: Sequence[Guest], refusals: Refusals, *, after_ha: bool) -> GuestPlan:
    stop_request, facts, found = places.stop_request, places.facts, places.facts.migrations
    if not facts.moves_guests(stop_request) or isinstance(found, str) or not facts.targets:
        staying = [one for one in here if _may_stay(places, one)]
        is_unread = isinstance(found, str) and facts.moves_guests(stop_request)
        down = [one for one in here if one not in staying and _may_shut_down(places, one) and not is_unread]
        return GuestPlan(
            staying=staying, shut_down=down, left=[one for one in here if one not in staying + down]
        )
    wanted = {one.vmid for one in here}
    each = [_with_ties(places, one) for one in found.each if one.guest.vmid in wanted]
    staying = [one.guest for one in each if _may_stay(places, one.guest) and _need_not_move(places, one)]
    busy = [one.guest for one in each if one.guest not in staying and _is_busy(facts, one)]
    survey = facts.node_survey
    services = () if after_ha or survey is None else survey.ha_services or ()
    by_ha = {one.vmid for one in services if not one.stays}
    last, down = _last_choice(stop_request, facts), []
    while True:
        moving = [one for one in each if one.guest not in (*staying, *busy, *down)]
        moves = plan(
            evolve(found, each=moving, last_choice=last), facts.targets, by_ha=by_ha, refusals=refusals
        )
        stuck = [one.guest for one in moves if one.way is Way.STAYS and _may_stay(places, one.guest)]
        held = [
            one.guest
            for one in moves
            if one.guest not in stuck and _may_shut_down(places, one.guest) and _is_held(places, one, down)
        ]
        if not stuck and not held:
            return GuestPlan(moves=moves, staying=staying, shut_down=down, busy=busy)
        staying += stuck
        down += held


def _last_choice(stop_request: StopRequest, facts: StopFacts) -> frozenset[str]:
    """Proxmox VE supports no migration to older packages, and the guests also have to return."""
    outdated = frozenset(name for name in facts.targets if name.lower() in facts.away.outdated)
    stays_outdated = facts.name.lower() in facts.away.outdated and not (
        stop_request.is_updated or stop_request.leaves
    )
    return frozenset(facts.targets) - outdated if stays_outdated else outdated


def _is_chosen(places: Places, guest: Guest) -> bool:
    """A guest that is not back from an earlier attempt may have no disks to migrate."""
    if (backed_up_guests := places.stop_request.backed_up_guests) is not None:
        return guest.vmid in backed_up_guests
    return guest.vmid in places.facts.away.sitting_out and _can_get_final_backup(places, guest)


def _can_get_final_backup(places: Places, guest: Guest) -> bool:
    """Whether provd knows where its data is, and can have it backed up."""
    return isinstance(places.facts.view, NodeView) and guest.vmid in places.configs and bool(places.storages)


def _may_shut_down(places: Places, guest: Guest) -> bool:
    """A paused guest does not react to that."""
    if places.stop_request.backed_up_guests is None:
        return _can_get_final_backup(places, guest)
    return places.stop_request.shuts_down and guest.status == "running"


def _is_held(places: Places, one: Placement, down: Sequence[Guest]) -> bool:
    """Whether it cannot move, may not, or would lose a storage that is served by a guest that is off."""
    may_not = one.way is Way.RESTARTS and places.stop_request.guests is not Guests.RESTART
    return one.way is Way.STAYS or may_not or any(use.place.guest in down for use in places.uses(one.guest))


def loses_nothing(places: Places, guest: Guest) -> bool:
    """Whether provd knows that all its data outlives the absence."""
    is_known = guest.vmid in places.configs and bool(places.storages)
    return is_known and not any(use.is_data and places.is_lost(use.place) for use in places.uses(guest))


def _may_stay(places: Places, guest: Guest) -> bool:
    stop_request, survey = places.stop_request, places.facts.node_survey
    if guest.status != "stopped" or guest.vmid in places.facts.in_transit:
        return False
    if stop_request.purpose is not Purpose.REBUILD:
        return not stop_request.leaves
    # HA recovers the stopped services of a node that is gone, and leaves their disks behind.
    services = survey.ha_services if survey is not None else None
    is_left_alone = services is not None and all(
        one.state in ("disabled", "ignored") for one in services if one.vmid == guest.vmid
    )
    return is_left_alone and loses_nothing(places, guest)


def _need_not_move(places: Places, one: Migration) -> bool:
    """The others that may stay move if they can, so that they can start while the node is away."""
    if places.stop_request.purpose is Purpose.REBUILD and not one.replicas:
        return any(use.is_data and use.place.is_kept for use in places.uses(one.guest))
    return places.stop_request.purpose is Purpose.RESTART


def _is_busy(facts: StopFacts, one: Migration) -> bool:
    survey = facts.node_survey
    has_task = survey is not None and any(facts.is_this_host(task.node) for task in survey.tasks or ())
    return one.under_way or (has_task and one.lock not in ("", "suspended", "mounted"))


def is_endangered(places: Places, vmid: int, old: OldVolume) -> bool:
    """Whether a failed migration of the guest to the node with this old volume can delete that."""
    name, config = old.name.partition(":")[0], places.configs.get(vmid)
    kind = storage.kind if (storage := places.storages.get(name)) else ""
    arriving = [it.name for it in config.all_volumes() if it.storage == name] if config else [old.name]
    return any(endangers(one, old.name, kind) for one in arriving)


def _with_ties(places: Places, one: Migration) -> Migration:
    obstacle = "; ".join(filter(None, [one.obstacle, *_ties(places, one.guest)]))
    refused = {
        node: f"a failed migration could delete its old volume on {node} (use `provd host return {host}`, "
        f"or if the guest stays for good, `provd host volumes {host} --give-up {vmid}`)"
        for host, vmid, old in places.facts.away.old_volumes
        if vmid == one.guest.vmid and is_endangered(places, vmid, old)
        for node in places.facts.targets
        if node.lower() == host
    }
    return evolve(one, obstacle=obstacle, refused={**refused, **one.refused})


def _ties(places: Places, guest: Guest) -> Iterator[str]:
    """Why the guest depends on its node, although Proxmox VE would move it."""
    for use in places.uses(guest):
        if not (use.stays_behind and use.place.on_node):
            continue
        if use.storage and (use.is_data or use.is_open):
            yield f"{use.key} is on the storage {use.storage}, which is not shared while {guest.node} is away"
        elif use.is_data and places.is_lost(use.place):
            yield f"it uses {use.name} of {guest.node}, which would be lost: move that, and change {use.key}"
        elif use.is_open:
            yield f"it uses {use.name} of {guest.node} while it runs"
