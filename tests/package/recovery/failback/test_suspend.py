"""What a return puts back after a storage server has restarted."""

from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from package.operations.step_lab import context_on
from provd.domain.errors import ClusterFailed
from provd.recovery.failback.suspend import CLIENT, SERVICE, GuestSuspension, step_of


@pytest.mark.parametrize("ha_state", ["started", "stopped"])
async def test_a_client_that_stays_off_does_not_keep_its_server_out_of_ha(parts, monkeypatch, ha_state):
    monkeypatch.setattr(GuestSuspension, "stored", AsyncMock(side_effect=ClusterFailed("no response")))
    context = await context_on(parts, None)
    step = step_of(100)
    await SERVICE.take(context, {"ct:100": ha_state, "vm:1100": "started"}, step)
    await CLIENT.take(context, {"1100": "running"}, step)
    admin = context.services.admin
    admin.cluster.return_value = SimpleNamespace(nodes=())
    admin.services.return_value = [SimpleNamespace(sid=sid, state="ignored") for sid in ("ct:100", "vm:1100")]
    with pytest.raises(ClusterFailed, match="no response"):
        await GuestSuspension(context, 100).put_back()
    assert [call.args[0].split()[-2:] for call in admin.run.call_args_list] == [["ct:100", ha_state]]
    assert context.unfinished() == {step: "Guest 1100 may be off. HA ignores vm:1100."}


async def test_a_late_repair_keeps_the_state_that_the_owner_has_chosen_since(parts):
    context = await context_on(parts, None)
    await SERVICE.take(context, {"vm:100": "started"}, step_of(100))
    admin = context.services.admin
    admin.cluster.return_value = SimpleNamespace(nodes=())
    admin.services.return_value = [SimpleNamespace(sid="vm:100", state="disabled")]
    await GuestSuspension(context, 100).put_back()
    assert (admin.run.call_args_list, context.unfinished()) == ([], {})
