"""The last hardware report of each host, and its earlier hardware."""

from collections.abc import Callable
from datetime import datetime

from attrs import evolve, frozen

from provd.domain.baremetal.hardware import Hardware, differences, with_volatile_links
from provd.domain.hosts import HostId
from provd.store.database import Db, parse_timestamp, timestamp
from provd.store.json_columns import from_json, to_json

HISTORY_KEPT = 20
"""The number of history entries to keep per host."""


@frozen
class Reported:
    """A hardware report and its time."""

    hardware: Hardware
    at: datetime


def get(db: Db, host_id: HostId) -> Reported | None:
    """Return the host's last hardware report, or None if the machine has not sent one yet."""
    row = db.execute("SELECT report, reported_at FROM hardware WHERE host_id = ?", (host_id,)).fetchone()
    if row is None:
        return None
    return Reported(from_json(row["report"], Hardware), parse_timestamp(row["reported_at"]))


def keep(db: Db, host_id: HostId, hardware: Hardware, at: datetime) -> None:
    """Store the report from the installer. It has only a part, so the rest of the same machine is kept."""
    before = get(db, host_id)
    if before is not None and before.hardware.identity == hardware.identity:
        hardware = evolve(
            before.hardware, product=hardware.product, installer=hardware.installer, links=hardware.links
        )
    _write(db, host_id, hardware, at)


def update(db: Db, host_id: HostId, step: Callable[[Hardware], Hardware], at: datetime) -> None:
    """Apply `step` to the host's stored hardware, to add a later report. Does nothing if none is stored."""
    if (before := get(db, host_id)) is not None:
        _write(db, host_id, step(before.hardware), at)


@frozen(kw_only=True)
class HardwareRecord:
    """Hardware that a machine had for some time."""

    hardware: Hardware
    first_at: datetime
    last_at: datetime
    """When it was last reported."""


def history(db: Db, host_id: HostId) -> list[HardwareRecord]:
    """Return the hardware that the host has had, newest first."""
    rows = db.execute("SELECT * FROM hardware_history WHERE host_id = ? ORDER BY id DESC", (host_id,))
    return [
        HardwareRecord(
            hardware=from_json(row["report"], Hardware),
            first_at=parse_timestamp(row["first_at"]),
            last_at=parse_timestamp(row["last_at"]),
        )
        for row in rows
    ]


def remember(db: Db, host_id: HostId, at: datetime) -> str:
    """Add the host's complete report to the history, and return a message with the changes.

    Without changes, it refreshes the newest entry. The message is then empty, as for the first report.
    """
    if (reported := get(db, host_id)) is None:
        return ""
    before = next(iter(history(db, host_id)), None)
    if before is not None:
        reported = evolve(reported, hardware=with_volatile_links(before.hardware, reported.hardware))
    changes = "; ".join(differences(before.hardware, reported.hardware)) if before is not None else ""
    if before is not None and not changes:
        db.execute(
            """UPDATE hardware_history SET last_at = ?, report = ?
                WHERE id = (SELECT max(id) FROM hardware_history WHERE host_id = ?)""",
            (timestamp(at), to_json(reported.hardware), host_id),
        )
        return ""
    db.execute(
        "INSERT INTO hardware_history (host_id, first_at, last_at, report) VALUES (?, ?, ?, ?)",
        (host_id, timestamp(at), timestamp(at), to_json(reported.hardware)),
    )
    db.execute(
        """DELETE FROM hardware_history WHERE host_id = ? AND id NOT IN
           (SELECT id FROM hardware_history WHERE host_id = ? ORDER BY id DESC LIMIT ?)""",
        (host_id, host_id, HISTORY_KEPT),
    )
    return f"hardware changed since {before.last_at:%-d %B %Y}: {changes}" if before is not None else ""


def _write(db: Db, host_id: HostId, hardware: Hardware, at: datetime) -> None:
    db.execute(
        """INSERT INTO hardware (host_id, reported_at, report) VALUES (?, ?, ?)
           ON CONFLICT (host_id)
           DO UPDATE SET reported_at = excluded.reported_at, report = excluded.report""",
        (host_id, timestamp(at), to_json(hardware)),
    )
