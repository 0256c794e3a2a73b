import pytest

from support.daemon.world import open_world


@pytest.fixture
async def world(tmp_path):
    """The lab in which the snapshot `data` was taken, without a running daemon."""
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        yield world
