"""The step that only switches a node to the no-subscription repository."""

import pytest

from package.operations.step_lab import context_on
from provd.domain.errors import ProfileFailed
from provd.provisioning.rebuild.steps.set_up import FREE_REPOSITORY
from support.fake_root import FakeRoot

SOURCES = "etc/apt/sources.list.d"
ENTERPRISE = (
    "Types: deb\nURIs: https://enterprise.proxmox.com/debian/pve\nSuites: "
    "trixie\nComponents: pve-enterprise\n"
)
OWN = "deb http://packages.example/debian trixie main\n"


@pytest.fixture
def node(tmp_path):
    node = FakeRoot(tmp_path / "node")
    node.put("etc/os-release", "VERSION_CODENAME=trixie\n")
    node.put(f"{SOURCES}/pve-enterprise.sources", ENTERPRISE)
    node.put(f"{SOURCES}/own.list", OWN)
    node.program("apt-get")
    return node


async def test_it_keeps_other_repositories_and_downloads_nothing(parts, node):
    await FREE_REPOSITORY.do(await context_on(parts, node))
    assert "pve-no-subscription" in "".join(node.files().values())
    assert "Enabled: no" in node.read(f"{SOURCES}/pve-enterprise.sources")
    assert node.read(f"{SOURCES}/own.list") == OWN
    assert node.calls() == []


async def test_a_failure_is_an_error_that_names_the_way_by_hand(parts, node):
    node.program("mv", "echo Read-only file system >&2; exit 1")
    with pytest.raises(ProfileFailed, match="Updates → Repositories"):
        await FREE_REPOSITORY.do(await context_on(parts, node))
    assert node.read(f"{SOURCES}/pve-enterprise.sources") == ENTERPRISE
