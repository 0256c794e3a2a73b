"""What a return puts back after a storage server has restarted."""

from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from provd.domain.errors import ClusterFailed
from provd.domain.recovery.failback import PendingUndo, RescuedGuest
from provd.recovery.failback.suspend import GuestSuspension
from provd.store.database import now


@pytest.mark.parametrize("ha_state", ["started", "stopped"])
async def test_a_client_that_stays_off_does_not_keep_its_server_out_of_ha(monkeypatch, ha_state):
    server = ("ct:100", ha_state)
    client = ("vm:1100", "started")
    pending_undo = PendingUndo(services=(server, client), clients=(1100,))
    record = RescuedGuest(vmid=100, kind="lxc", name="", at=now(), settings={}, pending_undo=pending_undo)
    monkeypatch.setattr(GuestSuspension, "record", record)
    monkeypatch.setattr(GuestSuspension, "stored", AsyncMock(side_effect=ClusterFailed("no response")))
    monkeypatch.setattr(GuestSuspension, "_save", save := AsyncMock())
    context = AsyncMock()
    admin = context.services.admin
    admin.cluster.return_value = SimpleNamespace(nodes=())
    admin.services.return_value = [SimpleNamespace(sid=sid) for sid, _ in pending_undo.services]
    with pytest.raises(ClusterFailed, match="no response"):
        await GuestSuspension(context, 100).put_back()
    assert [call.args[0].split()[-2:] for call in admin.run.call_args_list] == [list(server)]
    assert save.call_args.args[0].pending_undo == PendingUndo(services=(client,), clients=(1100,))
