"""The network that the checks of an operation have chosen for the first boot."""

from provd.domain.hosts import OperationId
from provd.domain.provisioning.first_network import FirstNetwork
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def put(db: Db, operation_id: OperationId, network: FirstNetwork) -> None:
    query = "INSERT INTO first_networks (operation_id, network) VALUES (?, ?)"
    db.execute(query, (operation_id, to_json(network)))


def of(db: Db, operation_id: OperationId) -> FirstNetwork | None:
    """Return the network chosen for the operation's first boot, or None."""
    row = db.execute("SELECT network FROM first_networks WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_json(row["network"], FirstNetwork) if row else None
