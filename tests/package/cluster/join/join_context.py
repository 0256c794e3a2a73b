"""The context of a step that joins a node."""

import pytest

from deploy.lab.cluster.versions import IMAGE, set_installed
from deploy.lab.machine import packages
from package.operations.step_lab import context_on
from package.provisioning.preflight.rebuild_facts import cluster
from support.fake_root import FakeRoot


@pytest.fixture
async def context(parts, tmp_path):
    node = FakeRoot(tmp_path / "node")
    node.put("var/lib/dpkg/status", "")
    set_installed(node.root, IMAGE)
    node.program("apt-get", packages.APT_GET)
    for name in ("apt-cache", "dpkg", "systemctl"):
        node.program(name)
    packages.boot_kernel(node.root)
    context = await context_on(parts, node)
    context.services.admin.cluster.return_value = cluster(3)
    context.services.admin.versions.return_value = IMAGE
    return context
