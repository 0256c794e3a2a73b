"""The way back of each host whose rebuild has not sent its answer file. It outlives a failed rebuild."""

from typing import Any

from attrs import evolve

from provd.domain.cluster.old_system import Observation
from provd.domain.cluster.way_back import WayBack, hold_message
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import Fact, State
from provd.domain.operations import Stage
from provd.store import holds, unfinished_steps
from provd.store.cluster import departures
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json

DISABLED = "old_system_disabled"
NO_AUTOSTART = "no_autostart"
IGNORED = "ha_ignored"
STOPPED = "stopped"
"""Kinds of holds. Those on guests are listed with the old system, because they matter if that returns."""
_END_THE_HOLD = (Fact.INSTALL_REPORTED, Fact.PHONED_HOME, Fact.JOIN_STARTED, Fact.COMPLETED, Fact.ERASED)
"""The facts which show that the old system is replaced or erased."""


def everyone(db: Db) -> dict[HostId, WayBack]:
    rows = db.execute("SELECT * FROM ways_back")
    return {HostId(row["host_id"]): from_json(row["record"], WayBack) for row in rows}


def of(db: Db, host_id: HostId) -> WayBack | None:
    row = db.execute("SELECT record FROM ways_back WHERE host_id = ?", (host_id,)).fetchone()
    return from_json(row["record"], WayBack) if row is not None else None


def is_back(db: Db, host_id: HostId) -> bool:
    """Whether the host's last rebuild has ended early, and its old system has come back since."""
    record = of(db, host_id)
    return record is not None and record.is_back


def has_failed_early(db: Db, host: Host) -> bool:
    """Whether the host is `failed`, but its rebuild has sent no answer file and left a way back."""
    return host.state is State.FAILED and of(db, host.id) is not None


def has_known_system(db: Db, host: Host) -> bool:
    """Whether the host has a complete system: it is ready, or its rebuild has failed before erasing it."""
    return host.state is State.READY or has_failed_early(db, host)


def put(db: Db, host_id: HostId, record: WayBack) -> None:
    """Store the record, and a hold unless the old system is back."""
    db.execute("INSERT OR REPLACE INTO ways_back VALUES (?, ?)", (host_id, to_json(record)))
    if record.is_back:
        unfinished_steps.resolve(db, host_id, unfinished_steps.RETURN_OLD_SYSTEM)
    else:
        step = unfinished_steps.RETURN_OLD_SYSTEM
        holds.put(db, host_id, step, DISABLED, {record.node: ""})
        ignored = ", ".join(
            hold.subject for hold in holds.select(db, host_id=host_id, kind=IGNORED, step=step)
        )
        unfinished_steps.put(db, host_id, step, record.message + (ignored and f" HA ignores {ignored}."))


def update(db: Db, host_id: HostId, *observations: Observation, **fields: Any) -> None:
    """Change the state and other fields of the host's record, if it still has one."""
    if (record := of(db, host_id)) is not None:
        put(db, host_id, evolve(record.after(*observations), **fields))


def forget(db: Db, host_id: HostId) -> None:
    db.execute("DELETE FROM ways_back WHERE host_id = ?", (host_id,))
    unfinished_steps.resolve(db, host_id, unfinished_steps.RETURN_OLD_SYSTEM)


def follow(db: Db, host_id: HostId, fact: Fact) -> None:
    """Forget the record if this fact ends the way back, or begins a new attempt after the return.

    An only node has left then, because no other node could remove it. Its old system can survive, so the
    hold on its guests stays listed until that is gone.
    """
    record = of(db, host_id)
    is_over = fact in (Fact.ANSWER_SENT, Fact.TAKEN_OVER, Fact.ERASED)
    if record is not None and (is_over or (fact is Fact.REBUILD_STARTED and record.is_back)):
        forget(db, host_id)
        if record.is_only_node and not record.is_back:
            departures.set_stage(db, record.operation_id, Stage.LEFT)
            message = hold_message(record.node.lower())
            unfinished_steps.put(db, host_id, unfinished_steps.RELEASE_GUESTS, message)
            holds.put(db, host_id, unfinished_steps.RELEASE_GUESTS, NO_AUTOSTART, {record.node: ""})
    if fact in _END_THE_HOLD:
        unfinished_steps.resolve(db, host_id, unfinished_steps.RELEASE_GUESTS)
