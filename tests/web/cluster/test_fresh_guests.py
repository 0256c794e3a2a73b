"""The pages show the guests of the cluster's last check, so one follows each operation that starts guests."""

from functools import partial

import pytest
import trio
import trio.testing

from provd.cluster.status import monitor
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Outcome
from provd.store import operations
from timeouts import TIMEOUT
from web.page_lab import end, host_in


@pytest.mark.parametrize("ends_during_a_check", [False, True])
async def test_two_checks_follow_a_recovery_of_guests(parts, nursery, monkeypatch, ends_during_a_check):
    """Proxmox VE can still list a guest as stopped in the first one."""
    answer, answers = trio.open_memory_channel(0)

    async def look(self):
        return await answers.receive()

    monkeypatch.setattr(monitor, "SOON", 0)
    monkeypatch.setattr(monitor, "AGAIN", 0)
    monkeypatch.setattr(monitor.ClusterMonitor, "can_check", True)
    monkeypatch.setattr(monitor.ClusterMonitor, "look", look)
    checked = partial(answer.send, monitor.ClusterSnapshot(at=None, survey=None, failure="", checks=()))
    host = await host_in(parts, State.READY)
    recovery = await parts.fleet.change(
        lambda it: operations.open_(it.db, host, Kind.GUESTS, "a test", it.at)
    )
    nursery.start_soon(parts.cluster_monitor.serve)
    await trio.testing.wait_all_tasks_blocked()

    if not ends_during_a_check:
        await checked()
    await parts.fleet.change(lambda change: end(change, recovery, Outcome.DONE))
    with trio.fail_after(TIMEOUT):
        for _ in range(2 + ends_during_a_check):
            await checked()
    await trio.testing.wait_all_tasks_blocked()
    assert answers.statistics().tasks_waiting_receive == 0
