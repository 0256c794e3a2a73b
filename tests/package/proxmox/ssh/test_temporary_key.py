"""The temporary SSH keys of operations."""

from pathlib import Path

import pytest

from provd.config.provisioning import SshSection
from provd.domain.errors import ConfigError
from provd.domain.hosts import HostOptions, Mac
from provd.domain.operations import Kind, Operation, Outcome
from provd.proxmox.ssh.temporary_key import TemporaryKeys
from provd.store import hosts, operations
from provd.store.change_signal import ChangeSignal
from provd.store.database import open_store
from provd.store.host_changes import AppState, Change
from provd.system.keys import Seal


async def test_a_cancelled_operation_needs_no_sealing_key(tmp_path: Path) -> None:
    """If the key was lost, provd starts when all operations are paused or cancelled."""
    before, after = (TemporaryKeys(SshSection(), Seal(key.ljust(32))) for key in (b"before", b"after"))

    def begin(change: Change) -> Operation:
        mac = Mac("02:00:00:00:00:01")
        host = hosts.register(change.db, "pve1", mac, "compute", HostOptions(), change.at)
        operation = operations.open_(change.db, host, Kind.REBUILD, "a test", change.at)
        before.create(change, operation)
        return operation

    with open_store(tmp_path / "provd.db") as store:
        operation = await AppState(store, ChangeSignal()).change(begin)
        with pytest.raises(ConfigError, match="another database key"):
            after.check_all(store)
        await store.write(lambda db: operations.decide(db, operation, Outcome.CANCELLED))
        after.check_all(store)
