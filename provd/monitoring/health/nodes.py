"""Gathers from the database what decides about the health of each node."""

from collections.abc import Mapping
from datetime import datetime

from attrs import evolve, frozen

from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.guests.guest_progress import GuestStage
from provd.domain.health import Contact, Health, NodeState, Reading, health_of
from provd.domain.hosts import Host
from provd.domain.lifecycle import SETTLED, State
from provd.domain.operations import Kind
from provd.domain.updates.packages import UpdateReport, Updates
from provd.domain.updates.support import Support, ended_support
from provd.store import hosts, operations, unfinished_steps
from provd.store.cluster import maintenance, way_back
from provd.store.database import Db, now
from provd.store.guests import guest_progress
from provd.store.host_os import config_backup
from provd.store.monitoring import node_readings
from provd.store.recovery import move as moves
from provd.store.recovery import replace
from provd.store.updates import pending as updates

_FOR_A_NODE_THAT_IS_OFF = (Kind.REPLACE, Kind.DECOMMISSION, Kind.WIPE)


@frozen(kw_only=True)
class NodeReport:
    """What provd knows about one node: its last reading, health, updates and configuration backup."""

    name: str
    host: Host | None
    """The registered host, or None if the node is not a host of provd."""
    reading: Reading
    health: Health
    pending_updates: int | None = None
    """The number of pending updates, or None if it is unknown."""
    updates: UpdateReport | None = None
    ended_support: Support | None = None
    needs_restart: bool = False
    """Whether it needs a reboot, now or after the pending updates."""
    pinned_kernel: str | None = None
    """The pinned kernel, only if it holds a newer one back."""
    saved_at: datetime | None = None
    """When its configuration backup was last known to be current."""
    has_outdated_move: bool = False
    has_old_system_back: bool = False
    """Whether it has come back from a rebuild that ended before the answer file."""
    was_rescued: bool = False
    """Whether, since it went offline, a rescue has brought up each guest for which it had a target."""
    warning: str = ""
    """Why it must not be started now, and what to do first."""


def states(db: Db, readings: Mapping[str, Reading]) -> dict[str, tuple[NodeState, Host | None]]:
    """Return each node's state, from its reading, operation and maintenance, with its host, by name.

    Nodes that have left the cluster for good are left out.
    """
    if not readings:
        return {}
    by_name = {host.hostname: host for host in hosts.everyone(db) if host.hostname in readings}
    active = {operation.host_id: operation for operation in operations.active(db)}
    away = Away.read(db)
    changing = {name.lower() for name in away.changing}
    emptied = away.drained_by_operator([name for name, reading in readings.items() if reading.ha_maintenance])
    by_node = {}
    for name, reading in readings.items():
        host = by_name.get(name)
        if reading.contact is Contact.UNLISTED and (host is None or _was_erased(db, host)):
            continue
        operation = active.get(host.id) if host is not None else None
        is_taken = host is not None and host.state not in SETTLED
        is_given_up = operation is not None and operation.kind in _FOR_A_NODE_THAT_IS_OFF
        is_locked_out = (
            host is not None
            and reading.contact is not Contact.ONLINE
            and replace.LOCKED_OUT in unfinished_steps.steps(db, host.id)
        )
        # A node that has run since its move was prepared has started its guests again.
        is_missed = (
            host is not None and reading.contact is not Contact.ONLINE and _has_outdated_move(db, host)
        )
        state = NodeState(
            name=name,
            reading=evolve(reading, is_locked_out=is_locked_out),
            operation=operation,
            may_go_down=name in changing or is_taken or is_given_up,
            in_maintenance=name in emptied and not is_missed,
            is_moving=name in emptied and host is not None and maintenance.waits_for_hardware(db, host.id),
        )
        by_node[name] = state, host
    return by_node


def _has_outdated_move(db: Db, host: Host) -> bool:
    """Whether the host waits for new hardware, but has run again since its move was prepared."""
    move = moves.of(db, host.id)
    return move is not None and move.has_run_again and maintenance.waits_for_hardware(db, host.id)


def _was_erased(db: Db, host: Host) -> bool:
    """Whether the host is only registered, and its last operation was a wipe."""
    return host.state is State.REGISTERED and operations.last_kind(db, host.id) is Kind.WIPE


def reports(db: Db, unsaved: Mapping[str, Reading] | None = None) -> Mapping[str, NodeReport]:
    """Return the report of each node by name, from the `unsaved` readings or else the stored ones.

    It is cheap enough for each change of the database.
    """
    by_node = states(db, node_readings.everyone(db) if unsaved is None else unsaved)
    return {name: _report(db, state, host) for name, (state, host) in by_node.items()}


def _report(db: Db, state: NodeState, host: Host | None) -> NodeReport:
    """Build a node's report: health and, if it has a host, updates, configuration backup, move and rescue."""
    name = state.name
    health = health_of(state)
    ended = ended_support(state.reading.release, now())
    if host is None:
        return NodeReport(name=name, host=None, reading=state.reading, health=health, ended_support=ended)
    last = updates.report_of(db, host.id)
    pending = last.updates if last is not None and isinstance(last.updates, Updates) else None
    readable = [at for at, backup in config_backup.dated_history(db, host.id) if not backup.damaged]
    return NodeReport(
        name=name,
        host=host,
        reading=state.reading,
        health=health,
        pending_updates=pending.count if pending is not None else None,
        updates=last,
        ended_support=ended,
        needs_restart=pending is not None and bool(pending.restart_expected),
        pinned_kernel=pending.next_kernel if pending is not None and pending.pin else None,
        saved_at=max(readable, default=None),
        has_old_system_back=host is not None and host.state is State.FAILED and way_back.is_back(db, host.id),
        has_outdated_move=_has_outdated_move(db, host),
        was_rescued=_was_rescued(db, host, state.reading.away_since),
    )


def _was_rescued(db: Db, host: Host, away_since: datetime | None) -> bool:
    """Whether the host's last operation is a rescue that ended after `away_since` and brought up each guest
    that had a target. False without `away_since`.
    """
    if away_since is None or operations.last_kind(db, host.id) is not Kind.RESCUE:
        return False
    [last] = operations.latest(db, 1, host_id=host.id)
    planned = {guest.stage for guest in guest_progress.of(db, last.id) if guest.node}
    return last.finished_at is not None and last.finished_at >= away_since and planned == {GuestStage.DONE}
