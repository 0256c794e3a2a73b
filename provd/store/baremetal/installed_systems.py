"""What provd knows about the systems that it has installed."""

from collections.abc import Iterator, Sequence
from datetime import datetime
from hashlib import sha256

from attrs import frozen

from provd.domain.baremetal.hardware import Disk, Hardware
from provd.domain.baremetal.wipe import DiskState
from provd.domain.hosts import Host, Mac, OperationId
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.store.baremetal import wipes
from provd.store.database import Db, timestamp
from provd.store.json_columns import from_json
from provd.store.rows import from_row


@frozen(kw_only=True)
class Installation:
    """An operation that has sent an answer file, or has taken over a system."""

    operation_id: OperationId
    started_at: datetime
    line: int
    """The line of the log at which it began."""


def installations(db: Db, host: Host) -> list[Installation]:
    """Return the host's installations, the oldest first.

    The log has the moment of each answer file. The steps of operations stay after the log is pruned.
    """
    rows = db.execute(
        """SELECT operation_id, min(started_at) AS started_at, coalesce(min(line), 0) AS line FROM (
               SELECT operation_id, steps.started_at, line FROM steps JOIN operations ON id = operation_id
                WHERE host_id = ?1 AND steps.started_at NOTNULL
                  AND (name = 'install' OR (name = 'take_over' AND steps.outcome = 'done'))
               UNION ALL
               SELECT operation_id, at, id FROM activity
                WHERE host_id = ?1 AND operation_id NOTNULL AND after = 'installing' AND before IS NOT after)
           GROUP BY operation_id ORDER BY operation_id""",
        (host.id,),
    )
    return [from_row(row, Installation) for row in rows]


def was_node(db: Db, host: Host) -> bool:
    """Whether provd has read or watched the host as a node, which the cluster may have removed since."""
    found = db.execute(
        """SELECT 1 FROM snapshots WHERE host_id = ?1
           UNION ALL SELECT 1 FROM activity WHERE host_id = ?1 AND event LIKE 'node.%'""",
        (host.id,),
    )
    return host.layout is not None or found.fetchone() is not None


def was_set_up(db: Db, host: Host, installation: Installation) -> bool:
    """Whether the host has joined, was ready, or has run as a node since an installation."""
    found = db.execute(
        """SELECT 1 FROM steps JOIN operations ON id = operation_id
            WHERE host_id = ?1 AND id >= ?2 AND name = 'join' AND steps.outcome = 'done'
           UNION ALL SELECT 1 FROM activity WHERE host_id = ?1 AND id > ?3 AND after = 'ready'""",
        (host.id, installation.operation_id, installation.line),
    )
    return found.fetchone() is not None or _has_run_since(db, host, timestamp(installation.started_at))


def was_used(db: Db, host: Host) -> bool:
    """Whether the host has ever had a system that was set up."""
    is_known = host.state is State.READY or was_node(db, host)
    return is_known or any(was_set_up(db, host, installation) for installation in installations(db, host))


def of_other_hosts(db: Db, host: Host) -> Iterator[tuple[Mac, list[Disk]]]:
    """Yield the MAC address and the known system disks of each other host, also if it was removed."""
    rows = db.execute(
        """SELECT mac, hardware FROM removed_hosts WHERE had_system
           UNION ALL SELECT mac, report FROM hosts JOIN hardware ON host_id = id WHERE id != ?""",
        (host.id,),
    )
    for mac, report in rows.fetchall():
        disks = from_json(report, Hardware).disks if report is not None else None
        yield Mac(mac), [disk for disk in disks or () if disk.system]


def is_erased(
    db: Db,
    host: Host,
    installation: Installation | None,
    system_disks: Sequence[Disk],
    *,
    has_no_others: bool = False,
) -> bool:
    """Whether a wipe has erased all internal disks, and kept none of `system_disks`, since the host last ran.

    If it `has_no_others` with a system, erasing `system_disks` is enough.
    """
    since = installation.operation_id if installation is not None else OperationId(0)
    system = [disk.serial for disk in system_disks]
    rows = db.execute(
        """SELECT id, finished_at FROM operations
            WHERE host_id = ? AND id > ? AND kind = ? AND outcome = 'done'""",
        (host.id, since, Kind.WIPE),
    )
    for row in rows.fetchall():
        if (wipe := wipes.find(db, row["id"])) is None or _has_run_since(db, host, row["finished_at"]):
            continue
        kept = wipe.in_state(DiskState.KEPT)
        if any(disk.serial in system for disk in kept):
            continue
        erased = {disk.serial for disk in wipe.in_state(DiskState.ERASED)} - {""}
        if all(disk.usb for disk in kept) or (has_no_others and system and erased.issuperset(system)):
            return True
    return False


def _has_run_since(db: Db, host: Host, moment: str) -> bool:
    """Whether the host became ready after that moment, or provd has backed up its configuration."""
    found = db.execute(
        """SELECT 1 FROM snapshots WHERE host_id = ?1 AND operation_id IS NULL AND taken_at > ?2
           UNION ALL SELECT 1 FROM activity WHERE host_id = ?1 AND after = 'ready' AND at > ?2""",
        (host.id, moment),
    )
    return found.fetchone() is not None


def note_root_hash(db: Db, password_hash: str) -> None:
    """Remember that provd has put this hash into an answer file."""
    db.execute("INSERT OR IGNORE INTO installed_root_hashes (digest) VALUES (?)", (_digest(password_hash),))


def has_installed_root_hash(db: Db, password_hash: str) -> bool:
    found = db.execute("SELECT 1 FROM installed_root_hashes WHERE digest = ?", (_digest(password_hash),))
    return found.fetchone() is not None


def _digest(password_hash: str) -> str:
    """Return what is stored of a hash. It lacks the salt, so nobody can try passwords against it."""
    return sha256(password_hash.encode()).hexdigest()
