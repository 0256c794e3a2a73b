"""Remembers that the owner has confirmed that a host can PXE boot."""

from collections.abc import Iterable

from provd.domain.hosts import Host, OperationId
from provd.domain.operations import Outcome
from provd.store.database import Db


def put(db: Db, host: Host, operation_id: OperationId, doubts: Iterable[str]) -> None:
    """Record the doubts about PXE boot that the owner has accepted for the host's present NIC."""
    rows = [(host.id, str(host.mac), doubt, operation_id) for doubt in doubts]
    db.executemany("INSERT OR REPLACE INTO boot_consents VALUES (?, ?, ?, ?)", rows)


def of(db: Db, host: Host) -> frozenset[str]:
    """Return the doubts accepted for the host's present NIC, unless their last rebuild has failed."""
    rows = db.execute(
        """SELECT doubt FROM boot_consents LEFT JOIN operations ON id = operation_id
            WHERE boot_consents.host_id = ? AND boot_consents.mac = ? AND outcome IS NOT ?""",
        (host.id, str(host.mac), Outcome.FAILED),
    )
    return frozenset(row["doubt"] for row in rows)
