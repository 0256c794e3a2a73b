"""Migration from schema 12: the machines of ready hosts are known, those of running rebuilds are not."""

import json
import sqlite3
from contextlib import closing
from pathlib import Path

from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import HostIdentity, Identity
from provd.domain.hosts import HostId, Mac
from provd.store.baremetal import identities
from provd.store.database import migrate, migrations, open_store

UUID = "4c4c4544-0042-3510-8050-b4c04f564433"
MAC = "02:00:00:00:00:01"


def test_existing_hosts(tmp_path: Path) -> None:
    path = tmp_path / "provd.db"
    with closing(sqlite3.connect(path, isolation_level=None)) as db:
        migrate(db, migrations()[:12])
        for number, (state, hardware_id) in enumerate(
            (("ready", UUID), ("ready", f"mac-{MAC}"), ("installing", UUID)), start=1
        ):
            db.execute(
                "INSERT INTO hosts (id, hostname, mac, server_type, options, state, state_since, "
                "registered_at, hardware_id) VALUES (?, ?, ?, 'nuc', '{}', ?, '', '', ?)",
                (number, f"nuc{number}", f"02:00:00:00:00:0{number}", state, hardware_id),
            )
            report = {"product": "NUC", "links": [{"name": "eno1", "mac": MAC}]}
            db.execute("INSERT INTO hardware VALUES (?, '', ?)", (number, json.dumps(report)))
    with open_store(path) as store:
        first, second, third = (
            store.read(lambda db, number=number: identities.get(db, HostId(number))) for number in (1, 2, 3)
        )
    assert first == HostIdentity(known=Identity(uuid=UUID), confirmed=True)
    assert second == HostIdentity()
    assert third == HostIdentity(undecided=Identity(product="NUC", links=(Link("eno1", Mac(MAC)),)))
