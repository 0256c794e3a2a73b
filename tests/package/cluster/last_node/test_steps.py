"""The old system of the last node can return at any time of its replacement."""

from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest
import trio

from package.operations.step_lab import FakeServices
from provd.baremetal.progress.deadlines import HostDeadlines
from provd.cluster.dead_node.power_check import OldMachines
from provd.cluster.last_node import steps
from provd.domain.errors import CannotInstall, HostKeyMismatch, JoinFailed
from provd.operations.step import Step
from provd.recovery.replace.operation import REPLACE


def context_with(is_running):
    context = Mock(
        node="pve1", run=AsyncMock(), services=FakeServices({OldMachines: Mock(), HostDeadlines: Mock()})
    )
    context.app_state.change = AsyncMock()
    machines = context.services[OldMachines]
    machines.api_answers = machines.node_machines.is_running = is_running
    return context


@pytest.mark.parametrize("name", ["start_installer", "install", "start_system"])
async def test_the_installation_ends_when_it_answers(name, autojump_clock):
    context = context_with(AsyncMock(side_effect=[False, False, True]))
    context.services[HostDeadlines].wait_while = lambda *_: trio.Event().wait()
    with trio.fail_after(10), pytest.raises(CannotInstall, match="runs again"):
        await REPLACE.steps[name].do(context)


@pytest.mark.parametrize(("runs", "error"), [(True, CannotInstall), (False, HostKeyMismatch)])
async def test_it_is_named_as_the_cause_of_a_failed_login_only_if_it_answers(runs, error):
    step = Step(name="log_in", title="", do=AsyncMock(side_effect=HostKeyMismatch("another key")))
    with pytest.raises(error):
        await steps.while_old_system_is_off(step).do(context_with(AsyncMock(return_value=runs)))


async def test_the_last_look_tells_both_systems_apart_by_their_certificates(monkeypatch):
    context = context_with(AsyncMock(return_value=True))
    context.services[OldMachines].node_machines.connection.remembered = lambda: [
        SimpleNamespace(fingerprint="old")
    ]
    monkeypatch.setattr(steps.certificate, "parse_fingerprint", Mock(side_effect=["old", "new"]))
    await steps._require_old_system_off(context)
    with pytest.raises(JoinFailed, match="runs again"):
        await steps._require_old_system_off(context)
