import pytest

from scenarios.selftest.bench import Bench
from support.daemon.world import open_world


@pytest.fixture
async def bench(tmp_path):
    """Of three nodes, pve3 is a host and can run virtual machines. The daemon is not started yet."""
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        yield Bench(world, world.hypervisor())
