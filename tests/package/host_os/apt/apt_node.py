"""A node with scripted answers of apt."""

import pytest

from deploy.lab.machine import packages
from deploy.lab.machine.packages import KERNEL, TOOLS, offer_updates
from provd.host_os.apt import commands
from provd.host_os.apt.replies import parse_updates
from support.fake_root import FakeRoot


@pytest.fixture
def node(tmp_path):
    root = FakeRoot(tmp_path)
    root.program("apt-get", packages.APT_GET)
    for name in ("dpkg", "systemctl"):
        root.program(name)
    packages.boot_kernel(tmp_path)
    offer_updates(tmp_path, [*TOOLS, *KERNEL])
    return root


async def read(node):
    return parse_updates(await node.run(commands.read_command(refresh=True)))
