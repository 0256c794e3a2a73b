"""The names that a cluster has used are found if either SSH or the API answers."""

from unittest.mock import AsyncMock, Mock

import pytest
import trio

from provd.provisioning.hosts.used_names import UsedNames
from provd.proxmox.read.node.node_machines import REFRESH_SECONDS


async def hang(*_, **__):
    await trio.sleep_forever()


@pytest.mark.parametrize(
    ("hanging", "names"),
    [(["run"], {"listed"}), (["guests"], {"directory"}), (["run", "guests"], {"stored"})],
)
async def test_one_way_that_hangs_does_not_hide_the_other(autojump_clock, hanging, names):
    ways = {
        "run": AsyncMock(return_value=Mock(stdout="directory")),
        "guests": AsyncMock(return_value=[Mock(node="listed")]),
    }
    admin = Mock(**ways | dict.fromkeys(hanging, hang))
    nodes = Mock(admin=admin, refresh=AsyncMock(), store=Mock(read=lambda _: [Mock(node="stored")]))
    assert await UsedNames(nodes).read() == names
    assert trio.current_time() <= REFRESH_SECONDS
