"""A node that hangs in its reboot is reset only if that is safe, and starts its old kernel."""

from unittest.mock import AsyncMock, Mock

import pytest
import trio

from deploy.lab.machine.kernels import FIRST_KERNEL, NEW_KERNEL
from package.operations.step_lab import context_on
from package.provisioning.preflight.rebuild_facts import cluster
from provd.baremetal.pxe.start_machine import NetworkStart
from provd.domain.baremetal.power import PowerAction, PowerFailed, PowerState
from provd.domain.errors import ClusterFailed, DeadlinePassed
from provd.domain.updates.packages import Running
from provd.store.updates import pending
from provd.updates import kernel_trial
from provd.updates.kernel_trial import Trial, TrialState
from provd.updates.steps import reboot


async def hang(parts, monkeypatch, mock_clock, *, has_one_time_entry, is_online=False, failure=None):
    """Let pve1 try a new kernel, and never answer. Return the orders to its power control, and the advice."""
    context = await context_on(parts, None)
    admin = context.services.admin
    power = context.services[NetworkStart].power
    admin.node_to_avoid = lambda node: node
    admin.cluster.return_value = cluster(3) if is_online else cluster(3, 1)
    admin.ask.side_effect = ClusterFailed("no response")
    power.drivers = Mock(return_value=[Mock()])
    power.state.return_value = PowerState.ON
    power.send.side_effect = failure
    trial = Trial(
        state=TrialState.ARMED, new_kernel=NEW_KERNEL, old_kernel=FIRST_KERNEL, reset_helps=has_one_time_entry
    )
    monkeypatch.setattr(kernel_trial, "arm", AsyncMock(return_value=trial))

    async def pause(_):  # `autojump_clock` would also jump while the store writes.
        mock_clock.jump(60)
        await trio.lowlevel.checkpoint()

    monkeypatch.setattr(reboot.Pauses, "wait", pause)

    def begin(db):
        pending.begin(db, context.operation.id, may_restart=True)
        pending.set_before_restart(db, context.operation.id, Running(boot_id="1"))

    await context.store.write(begin)
    await reboot._arm(context)
    with pytest.raises(DeadlinePassed, match="pve1 did not come back") as raised:
        await reboot.WAIT_FOR_BOOT.do(context)
    return [call.args[-1] for call in power.send.await_args_list], " ".join(raised.value.reason.advice)


async def test_without_a_one_time_entry_the_owner_chooses_the_old_kernel(parts, monkeypatch, mock_clock):
    orders, advice = await hang(parts, monkeypatch, mock_clock, has_one_time_entry=False)
    assert orders == []
    assert f"choose kernel {FIRST_KERNEL} in the boot menu" in advice


async def test_with_a_one_time_entry_the_node_is_reset_once(parts, monkeypatch, mock_clock):
    orders, advice = await hang(parts, monkeypatch, mock_clock, has_one_time_entry=True)
    assert orders == [PowerAction.RESET]
    assert f"it starts kernel {FIRST_KERNEL}" in advice


async def test_a_node_that_the_others_see_online_is_not_reset(parts, monkeypatch, mock_clock):
    orders, _ = await hang(parts, monkeypatch, mock_clock, has_one_time_entry=True, is_online=True)
    assert orders == []


async def test_a_reset_that_may_have_failed_is_not_repeated(parts, monkeypatch, mock_clock):
    failure = PowerFailed("no reply")
    orders, _ = await hang(parts, monkeypatch, mock_clock, has_one_time_entry=True, failure=failure)
    assert orders == [PowerAction.RESET]
