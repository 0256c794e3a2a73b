"""What the operator has decided for each replacement."""

import json

from provd.domain.cluster.replacement import Replacement
from provd.domain.hosts import HostId, OperationId
from provd.store.database import Db
from provd.store.machines.hardware import PARSER, to_json


def put(db: Db, operation_id: OperationId, replacement: Replacement) -> None:
    db.execute("INSERT INTO replacements VALUES (?, ?)", (operation_id, to_json(replacement)))


def of_host(db: Db, host_id: HostId) -> list[Replacement]:
    """Newest first."""
    rows = db.execute(
        """SELECT replacement FROM replacements JOIN operations ON id = operation_id
            WHERE host_id = ? ORDER BY id DESC""",
        (host_id,),
    )
    return [PARSER.structure(json.loads(row["replacement"]), Replacement) for row in rows]
