"""The guests that the checks of an operation have found, for decisions that cannot wait for the cluster."""

from provd.domain.hosts import HostId, OperationId
from provd.domain.provisioning.found_guests import FoundGuests
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def put(db: Db, operation_id: OperationId, guests: FoundGuests) -> None:
    db.execute("INSERT INTO found_guests VALUES (?, ?)", (operation_id, to_json(guests)))


def of(db: Db, host_id: HostId) -> FoundGuests | None:
    """Return what the plan of the host's last operation has found, or None if it has not looked.

    A retry from the join has no plan, so that of the installation before it counts.
    """
    row = db.execute(
        """SELECT record FROM found_guests WHERE operation_id =
               (SELECT max(id) FROM operations WHERE host_id = ? AND kind != 'rejoin')""",
        (host_id,),
    ).fetchone()
    return from_json(row["record"], FoundGuests) if row else None
