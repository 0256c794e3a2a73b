"""How long the owner's confirmation that a node is off lasts for an operation that resumes."""

from datetime import timedelta
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from package.operations.step_lab import FakeServices
from provd.cluster.dead_node.confirmation import is_recent, why_ended
from provd.cluster.dead_node.power_check import OldMachines
from provd.domain.baremetal.power import PowerState
from provd.store.database import now


@pytest.mark.parametrize(("hours_ago", "counts"), [(0, True), (11, True), (13, False), (-1, False)])
def test_it_ends_after_twelve_hours_or_if_the_clock_was_set_back(hours_ago, counts):
    assert is_recent(SimpleNamespace(started_at=now() - timedelta(hours=hours_ago))) == counts


@pytest.mark.parametrize(("power", "has_ended"), [(None, True), (PowerState.OFF, False)])
async def test_only_a_power_driver_helps_after_the_clock_was_set_back(power, has_ended):
    context = AsyncMock(operation=SimpleNamespace(started_at=now() + timedelta(hours=1)), node="pve3")
    context.store.read = lambda _: False
    context.services = FakeServices()
    context.services[OldMachines].power_of.return_value = power, ""
    assert ("clock was set back" in await why_ended(context)) == has_ended
