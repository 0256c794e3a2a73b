"""Decides what becomes of each guest of the node. The checks, the move and the final check use this plan."""

from collections.abc import Iterator, Sequence

from attrs import evolve, frozen

from provd.cluster.drain.placement import MigrationMode, Placement, Refusals, plan
from provd.cluster.ok_to_stop.data_locations import Places
from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.cluster.ok_to_stop.replies import NodeView
from provd.domain.cluster.cluster import Guest
from provd.domain.failures import NoAnswer
from provd.domain.guests.migration import Migration
from provd.domain.operations import Guests
from provd.domain.recovery.failback import OldVolume
from provd.domain.recovery.old_volume_names import endangers


@frozen(kw_only=True)
class GuestPlan:
    """What happens to a node's guests while it is away.

    Each guest is in one group, unless the operator has discarded it.
    """

    moves: Sequence[Placement] = ()
    """The guests that have to migrate, in this order. Some may have no target."""
    staying: Sequence[Guest] = ()
    """The guests that stay because they are stopped and lose nothing."""
    shut_down: Sequence[Guest] = ()
    """The guests that cannot move, and are off while the node reboots."""
    via_backup: Sequence[Guest] = ()
    """The guests that do not move, and are off while the node is installed.

    A final backup has what is erased.
    """
    busy: Sequence[Guest] = ()
    """The guests that a running task has locked. They are planned when it has ended."""
    left: Sequence[Guest] = ()
    """The guests that have to leave the node, but that provd does not move."""

    @property
    def interrupted(self) -> Sequence[Guest]:
        """The guests in `moves` that do not migrate live. A container never does."""
        return [
            move.guest
            for move in self.moves
            if move.way is not MigrationMode.MOVES or move.guest.kind == "lxc"
        ]

    @property
    def restarted(self) -> Sequence[Guest]:
        """The guests in `moves` that are running and do not migrate live."""
        return [guest for guest in self.interrupted if guest.status != "stopped"]

    @property
    def stopping(self) -> Sequence[Guest]:
        """The guests that stop or stay off: all but those that migrate live and the busy ones."""
        return [*self.interrupted, *self.shut_down, *self.via_backup, *self.staying, *self.left]


def plan_guests(
    stop_request: StopRequest,
    facts: StopFacts,
    refusals: Refusals = frozendict(),
    *,
    after_ha: bool = False,
) -> GuestPlan:
    """Decide for each guest of the node whether it migrates, stays, is shut down or gets a final backup.

    `refusals` are the migrations that have failed. `after_ha` says that HA has moved what it moves by itself.
    """
    places = Places(stop_request, facts)
    chosen = [guest for guest in facts.guests if _is_chosen(places, guest)]
    here = [guest for guest in facts.guests if not stop_request.discards(guest.vmid) and guest not in chosen]
    guest_plan = _plan(places, here, refusals, after_ha=after_ha)
    if stop_request.final_backup_plan is None:
        return guest_plan
    return evolve(guest_plan, shut_down=(), via_backup=[*chosen, *guest_plan.shut_down])


def _plan(places: Places, here: Sequence[Guest], refusals: Refusals, *, after_ha: bool) -> GuestPlan:
    """Sort the guests `here` into those that migrate, stay stopped, are shut down, are busy or are left.

    The placement is repeated without the guests that turn out to stay, until no more of them do.
    """
    stop_request = places.stop_request
    facts = places.facts
    found = places.facts.migrations
    if not facts.moves_guests(stop_request) or isinstance(found, NoAnswer) or not facts.targets:
        staying = [guest for guest in here if _may_stay(places, guest)]
        is_unread = isinstance(found, NoAnswer) and facts.moves_guests(stop_request)
        down = [
            guest
            for guest in here
            if guest not in staying and _may_shut_down(places, guest) and not is_unread
        ]
        return GuestPlan(
            staying=staying, shut_down=down, left=[guest for guest in here if guest not in staying + down]
        )
    wanted = {guest.vmid for guest in here}
    migrations = [
        _with_obstacles(places, migration) for migration in found.each if migration.guest.vmid in wanted
    ]
    staying = [
        migration.guest
        for migration in migrations
        if _may_stay(places, migration.guest) and _need_not_move(places, migration)
    ]
    busy = [
        migration.guest
        for migration in migrations
        if migration.guest not in staying and _is_busy(facts, migration)
    ]
    survey = facts.node_survey
    services = () if after_ha or survey is None else survey.ha_services or ()
    by_ha = {service.vmid for service in services if not service.stays}
    last = _last_choice(stop_request, facts)
    down = []
    while True:
        moving = [migration for migration in migrations if migration.guest not in (*staying, *busy, *down)]
        moves = plan(
            evolve(found, each=moving, last_choice=last), facts.targets, by_ha=by_ha, refusals=refusals
        )
        stuck = [
            move.guest for move in moves if move.way is MigrationMode.STAYS and _may_stay(places, move.guest)
        ]
        held = [
            move.guest
            for move in moves
            if move.guest not in stuck and _may_shut_down(places, move.guest) and _is_held(places, move, down)
        ]
        if not stuck and not held:
            return GuestPlan(moves=moves, staying=staying, shut_down=down, busy=busy)
        staying += stuck
        down += held


def _last_choice(stop_request: StopRequest, facts: StopFacts) -> frozenset[str]:
    """Return the target nodes to avoid because their packages are older or newer than this node's will be.

    Proxmox VE supports no migration to older packages, and the guests also have to return.
    """
    outdated = frozenset(name for name in facts.targets if name.lower() in facts.away.outdated)
    stays_outdated = facts.name.lower() in facts.away.outdated and not (
        stop_request.is_updated or stop_request.leaves
    )
    return frozenset(facts.targets) - outdated if stays_outdated else outdated


def _is_chosen(places: Places, guest: Guest) -> bool:
    """Whether the guest is already chosen for a final backup, by this operation or an earlier attempt.

    A guest that is not back from an earlier attempt may have no disks to migrate.
    """
    if (backed_up_guests := places.stop_request.backed_up_guests) is not None:
        return guest.vmid in backed_up_guests
    return guest.vmid in places.facts.away.via_backup and _can_get_final_backup(places, guest)


def _can_get_final_backup(places: Places, guest: Guest) -> bool:
    """Whether provd knows where the guest's data is, and can have it backed up."""
    return isinstance(places.facts.view, NodeView) and guest.vmid in places.configs and bool(places.storages)


def _may_shut_down(places: Places, guest: Guest) -> bool:
    """Whether provd may shut the guest down instead of migrating it, for a final backup or for a reboot.

    A paused guest does not react to a shutdown request.
    """
    if places.stop_request.backed_up_guests is None:
        return _can_get_final_backup(places, guest)
    return places.stop_request.shuts_down and guest.status == "running"


def _is_held(places: Places, move: Placement, down: Sequence[Guest]) -> bool:
    """Whether the guest cannot move, may not restart to move, or needs a storage of a guest in `down`."""
    may_not = move.way is MigrationMode.RESTARTS and places.stop_request.guests is not Guests.RESTART
    return (
        move.way is MigrationMode.STAYS
        or may_not
        or any(use.place.guest in down for use in places.uses(move.guest))
    )


def loses_nothing(places: Places, guest: Guest) -> bool:
    """Whether provd knows that all data of the guest survives what happens to its node."""
    is_known = guest.vmid in places.configs and bool(places.storages)
    return is_known and not any(use.is_data and places.is_lost(use.place) for use in places.uses(guest))


def _may_stay(places: Places, guest: Guest) -> bool:
    """Whether the guest is stopped, and can safely remain on the node while that is away."""
    stop_request = places.stop_request
    survey = places.facts.node_survey
    if guest.status != "stopped" or guest.vmid in places.facts.in_transit:
        return False
    if stop_request.purpose is not Purpose.REBUILD:
        return not stop_request.leaves
    # HA recovers the stopped services of a node that is gone, and leaves their disks behind.
    services = survey.ha_services if survey is not None else None
    is_left_alone = services is not None and all(
        service.state in ("disabled", "ignored") for service in services if service.vmid == guest.vmid
    )
    return is_left_alone and loses_nothing(places, guest)


def _need_not_move(places: Places, migration: Migration) -> bool:
    """Whether a guest that may stay is not even migrated: in a reboot, or if a rebuild keeps its local data.

    The latter does not apply to a replicated guest. The others that may stay move if they can, so that they
    can start while the node is away.
    """
    if places.stop_request.purpose is Purpose.REBUILD and not migration.replicas:
        return any(use.is_data and use.place.is_kept for use in places.uses(migration.guest))
    return places.stop_request.purpose is Purpose.RESTART


def _is_busy(facts: StopFacts, migration: Migration) -> bool:
    """Whether the guest is migrating, or is locked while a task runs on its node."""
    survey = facts.node_survey
    has_task = survey is not None and any(facts.is_this_host(task.node) for task in survey.tasks or ())
    return migration.under_way or (has_task and migration.lock not in ("", "suspended", "mounted"))


def is_endangered(places: Places, vmid: int, old: OldVolume) -> bool:
    """Whether a failed migration of the guest to the node with this old volume can delete that."""
    name = old.name.partition(":")[0]
    config = places.configs.get(vmid)
    kind = storage.kind if (storage := places.storages.get(name)) else ""
    arriving = (
        [volume.name for volume in config.all_volumes() if volume.storage == name] if config else [old.name]
    )
    return any(endangers(new, old.name, kind) for new in arriving)


def _with_obstacles(places: Places, migration: Migration) -> Migration:
    """Add provd's own objections to a guest's migration data.

    These are its dependencies on its node, and the targets on which a failed migration could delete one of
    its old volumes.
    """
    obstacle = "; ".join(filter(None, [migration.obstacle, *_node_dependencies(places, migration.guest)]))
    refused = {
        node: f"a failed migration could delete its old volume on {node} (use `provd host return {host}`, "
        f"or if the guest stays for good, `provd host volumes {host} --give-up {vmid}`)"
        for host, vmid, old in places.facts.away.old_volumes
        if vmid == migration.guest.vmid and is_endangered(places, vmid, old)
        for node in places.facts.targets
        if node.lower() == host
    }
    return evolve(migration, obstacle=obstacle, refused={**refused, **migration.refused})


def _node_dependencies(places: Places, guest: Guest) -> Iterator[str]:
    """Yield the reasons why the guest depends on its node, although Proxmox VE would move it."""
    for use in places.uses(guest):
        if not (use.stays_behind and use.place.on_node):
            continue
        if use.storage and (use.is_data or use.is_open):
            yield f"{use.key} is on the storage {use.storage}, which is not shared while {guest.node} is away"
        elif use.is_data and places.is_lost(use.place):
            yield f"it uses {use.name} of {guest.node}, which would be lost: move that, and change {use.key}"
        elif use.is_open:
            yield f"it uses {use.name} of {guest.node} while it runs"
