"""The hold on a guest that provd has migrated off its node."""

from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from functools import partial

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.cluster.cluster import Guest
from provd.domain.hosts import HostId
from provd.operations.context import Context
from provd.operations.holds import HoldKind, Holds
from provd.store import hosts, operations, unfinished_steps
from provd.store.cluster import departures, maintenance
from provd.store.database import Db
from provd.store.guests import guests_away, known_guests
from provd.store.guests.guests_away import Away
from provd.store.host_changes import Change
from provd.store.json_columns import to_json
from provd.store.recovery import failback

GUESTS_AWAY = "Its guests are on other nodes"
"""How the message of its unfinished step begins."""
_MIGRATE_OPTIONS = {"qemu": "--online 1 --with-local-disks 1", "lxc": "--restart 1"}


def put_guest(db: Db, host_id: HostId, vmid: int, node: str, *, may_restart: bool) -> None:
    """Record that a guest of the host is on `node`, or on its way if that is empty, and has to return."""
    GUEST_AWAY.put(db, host_id, {str(vmid): to_json(Away(node, may_restart))}, replaces=True)


def forget_guest(db: Db, host_id: HostId, vmid: int) -> None:
    GUEST_AWAY.drop(db, host_id, [str(vmid)])


def misplaced(
    db: Db, guests: Iterable[Guest], seen_at: datetime
) -> Iterator[tuple[HostId, int, Away | None]]:
    """Yield each record that the cluster's list of guests contradicts: host, guest ID and the right record.

    None: the guest was deleted or is back. In a maintenance, one that is back keeps its record, because it
    has to leave again. Nothing is yielded if an operation may have moved a guest since the list was read.
    """
    recorded = guests_away.of(db, None)
    if not recorded or departures.affected(db) or operations.has_ended_since(db, seen_at):
        return
    nodes = {guest.vmid: guest.node for guest in guests}
    for vmid, away in recorded.items():
        if (host_id := guests_away.home_of(db, vmid)) is None or operations.active_on(db, host_id):
            continue
        node = nodes.get(vmid)
        if node is None and operations.active(db):  # A restore moves its configuration aside for a while.
            continue
        is_home = node is not None and node.lower() == hosts.get(db, host_id).hostname
        if is_home and not away.node:  # Its migration can outlast the operation.
            continue
        if node is None or (is_home and not maintenance.is_on(db, host_id)):
            yield host_id, vmid, None
        elif node != away.node:
            yield host_id, vmid, Away(node, away.may_restart)


def follow_guests(change: Change, guests: Sequence[Guest], seen_at: datetime) -> None:
    """Correct the records of guests that were moved or deleted without provd.

    A deleted guest is logged and forgotten, because a new guest can get its ID.
    """
    db = change.db
    existing = {guest.vmid for guest in guests}
    for host_id, vmid, away in list(misplaced(db, guests, seen_at)):
        if vmid not in existing:
            message = f"{known_guests.label(db, vmid)} will not return, because the cluster no longer has it"
            change.note(
                NewActivity(event=Event.GUEST_STAYS, message=message, level=Level.WARNING, host_id=host_id)
            )
        if away is None:
            forget_guest(db, host_id, vmid)
        else:
            put_guest(db, host_id, vmid, away.node, may_restart=away.may_restart)


def _describe(db: Db, held: Holds) -> str:
    label = partial(known_guests.label, db)
    recorded = guests_away.of(db, held.host_id)
    places = ", ".join(
        f"{label(vmid)} on {away.node}" if away.node else f"possibly {label(vmid)}"
        for vmid, away in recorded.items()
        if away.node != held.node
    )
    back = known_guests.labels(db, (vmid for vmid, away in recorded.items() if away.node == held.node))
    sentences = [places and f"{GUESTS_AWAY}: {places}.", back and f"Back on {held.node}: {back}."]
    return " ".join(filter(None, sentences))


def _with_old_volumes(db: Db, host_id: HostId) -> set[int]:
    """Return the guests whose migration to the host could overwrite a volume that provd protects there."""
    name = hosts.get(db, host_id).hostname
    paused = {vmid for host, vmid in unfinished_steps.guests_with_paused_replication(db) if host == name}
    return paused | {old.guest.vmid for old in failback.old_volumes(db, host_id)}


def with_warning(db: Db, held: Holds, command: str) -> str:
    """Put a warning before a command that brings guests to a node with old volumes of theirs."""
    at_risk = known_guests.labels(db, _with_old_volumes(db, held.host_id))
    warning = (
        f"First save the old volumes of {at_risk} on {held.node}, because a migration can overwrite them"
    )
    return ". ".join(filter(None, [at_risk and warning, command]))


def _command(db: Db, held: Holds) -> str:
    """Return the migration of each guest that was last seen on another node, unless that may cost data."""
    places = guests_away.of(db, held.host_id)
    safe = places.keys() - _with_old_volumes(db, held.host_id)
    migrations = "; ".join(
        f"pvesh create /nodes/{node}/{guest.kind}/{guest.vmid}/migrate --target {held.node} "
        + _MIGRATE_OPTIONS[guest.kind]
        for guest in known_guests.everyone(db)
        if guest.vmid in safe and (node := places[guest.vmid].node or guest.node) != held.node
    )
    command = migrations and f"To migrate its guests back, run `{migrations}`"
    return command if safe == places.keys() else with_warning(db, held, command)


def _on_cancel(context: Context, held: Holds) -> str:
    if context.awaits_old_system:  # They return with that.
        return ""
    places = context.store.read(lambda db: _describe(db, held))
    return f"{places} They stay there until you repair or rebuild {held.node}."


GUEST_AWAY = HoldKind(
    name=guests_away.KIND,
    describe=_describe,
    command=_command,
    release=None,
    step=unfinished_steps.RETURN_GUESTS,
    needs_node=True,
    on_cancel=_on_cancel,
    order=90,
)
