"""The pages show the guests of the cluster's last check, so one follows each operation that starts guests."""

import pytest
import trio
import trio.testing

from package.web.page_lab import end, host_in
from provd.cluster import monitor
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Outcome
from provd.store import operations


@pytest.mark.parametrize("ends_during_a_check", [False, True])
async def test_two_checks_follow_a_recovery_of_guests(
    parts, nursery, mock_clock, monkeypatch, ends_during_a_check
):
    """Proxmox VE can still list a guest as stopped in the first one, and in one that is hurried."""
    looks = []
    may_answer = trio.Event()

    async def observe(self, *, is_routine):
        looks.append(trio.current_time())
        await may_answer.wait()
        return monitor.ClusterReport(at=None, survey=None, failure="", checks=())

    async def wait(seconds):
        await trio.testing.wait_all_tasks_blocked()
        mock_clock.jump(seconds)
        await trio.testing.wait_all_tasks_blocked()

    monkeypatch.setattr(monitor, "SOON", 0)
    monkeypatch.setattr(monitor.ClusterMonitor, "can_check", True)
    monkeypatch.setattr(monitor.ClusterMonitor, "observe", observe)
    host = await host_in(parts, State.READY)
    recovery = await parts.app_state.change(
        lambda change: operations.open_(change.db, host, Kind.RESCUE, "a test", change.at)
    )
    nursery.start_soon(parts.monitoring.cluster_monitor.serve)
    if not ends_during_a_check:
        may_answer.set()
    await wait(0)
    await parts.app_state.change(lambda change: end(change, recovery, Outcome.DONE))
    may_answer.set()
    await wait(1)
    parts.monitoring.cluster_monitor.check_soon()
    for seconds in (monitor.AGAIN - 1, monitor.EVERY - 1):
        await wait(seconds)
    assert looks == [0, 0, 1, monitor.AGAIN]
