"""How long provd waits for a node after its reboot."""

from unittest.mock import AsyncMock, MagicMock, Mock

import pytest
import trio

from provd.domain.errors import DeadlinePassed
from provd.host_os.running_services import JOBS_COMMAND
from provd.system.ssh.ssh_client import Completed
from provd.updates.steps import verify


class Node:
    """Its boot takes `seconds`. Afterwards pveproxy runs, unless it `fails`."""

    def __init__(self, seconds, fails=False):
        self.booted_at = trio.current_time() + seconds
        self.fails = fails
        self.full_readings = []

    async def ask(self, command):
        is_booting = trio.current_time() < self.booted_at
        if command == JOBS_COMMAND:
            return Completed(0, "130 pveproxy.service   start running\n" if is_booting else "", "")
        self.full_readings.append(trio.current_time())
        return Completed(0, "stopped pveproxy\nend\n" if is_booting or self.fails else "end\n", "")


async def verified(node, monkeypatch):
    context = MagicMock(ask=node.ask, report=AsyncMock(), avoided_node="", node="pve2")
    context.services.admin.cluster = AsyncMock(return_value=Mock())
    context.services[None].release = AsyncMock()
    monkeypatch.setattr(verify, "update_progress", lambda _: Mock(before_restart=None, before_apt=None))
    await verify.VERIFY_NODE.do(context)


async def test_a_slow_boot_gets_its_time_and_is_not_slowed_down(autojump_clock, monkeypatch):
    node = Node(2 * verify.SETTLE_SECONDS)
    await verified(node, monkeypatch)
    assert min(node.full_readings) >= node.booted_at


@pytest.mark.parametrize(
    ("seconds", "problem", "waited"),
    [(0, "do not run: pveproxy", 0), (10**6, "still starts pveproxy", verify.START_SECONDS)],
)
async def test_the_wait_ends_for_a_service_that_fails_or_hangs(
    autojump_clock, monkeypatch, seconds, problem, waited
):
    began = trio.current_time()
    with pytest.raises(DeadlinePassed, match=problem):
        await verified(Node(seconds, fails=True), monkeypatch)
    assert trio.current_time() - began == pytest.approx(waited + verify.SETTLE_SECONDS)
