"""Python's fork server ignores a module that it cannot import. The tests would only become slower."""

import sys

import pytest

pytestmark = pytest.mark.real


def refuse_to_compile_routes(patch):
    shared = sys.modules["tests.package.web.shared_routes"]
    assert shared.MAPS
    patch.setattr(shared, "deepcopy", None)


async def test_a_daemon_finds_its_routes_compiled(world):
    world.before = refuse_to_compile_routes
    await world.start()
    assert (await world.call("GET", "/api/hosts"))["hosts"] == []
