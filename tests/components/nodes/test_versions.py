"""The step that brings a new system to the cluster's versions, with real apt, dpkg and dkms."""

from datetime import timedelta
from types import SimpleNamespace

import pytest
from attrs import frozen

from components.nodes.node import Node, needs_nodes
from components.nodes.owner import CHANGES
from components.nodes.stand_ins import KERNEL, NEWER_KERNEL, NEWER_RELEASE, RELEASE
from components.nodes.updatable_node import customize
from components.nodes.updatable_node import node as node
from package.web.page_lab import host_in
from provd.cluster.join import match_versions
from provd.domain.errors import Incomplete, UpdateFailed
from provd.domain.lifecycle import State
from provd.operations.context import Context
from provd.store import operations
from provd.store.database import now

pytestmark = needs_nodes

NEWER = {"pve-manager": NEWER_RELEASE, "proxmox-kernel-6.14": NEWER_KERNEL.removesuffix("-pve")}


@frozen(kw_only=True)
class OnNode(Context):
    machine: Node

    async def run(self, command, stdin=b""):
        return await self.machine.run(command, stdin)

    async def with_password(self):
        return self


@pytest.fixture
async def match(parts, node, monkeypatch):
    """Takes the step in a cluster that has these versions."""
    host = await host_in(parts, State.FIRST_BOOT)
    operation = parts.store.read(lambda db: operations.active_on(db, host.id))

    async def match(wanted, key_lasts=timedelta(days=1)):
        async def read_wanted(_):
            return wanted, []

        monkeypatch.setattr(match_versions, "_read_wanted", read_wanted)
        services = SimpleNamespace(
            access=SimpleNamespace(creates=lambda _: False),
            keys=SimpleNamespace(expiry=lambda _: now() + key_lasts),
        )
        context = OnNode(
            app_state=parts.app_state, operation=operation, password=None, services=services, machine=node
        )
        return await match_versions.MATCH_VERSIONS.do(context)

    return match


def version_of(node, name):
    return node.sh(f"dpkg-query -W -f '${{Version}}' {name}")


async def test_it_takes_no_newer_version_than_the_cluster_has(node, match):
    customize(node)
    assert await match(NEWER | {"proxmox-kernel-6.14": KERNEL.removesuffix("-pve")}) == (
        f"updated to pve-manager {NEWER_RELEASE}"
    )
    assert node.sh("ls /boot/vmlinuz-*").split() == [f"/boot/vmlinuz-{KERNEL}"]


async def test_a_new_kernel_gets_the_drivers_and_a_restart(node, match):
    customize(node, CHANGES["driver-by-hand"].script, "apt-get -qy remove proxmox-headers-6.14")
    await match(NEWER)
    assert "installed" in node.sh(f"dkms status igc -k {NEWER_KERNEL}; ls /run/provd-restart-wanted")


async def test_a_hold_is_named_and_respected(node, match):
    customize(node, "apt-mark hold pve-manager")
    with pytest.raises(Incomplete, match="apt-mark unhold pve-manager"):
        await match(NEWER)
    assert version_of(node, "pve-manager") == RELEASE


async def test_apt_does_not_start_shortly_before_the_key_expires(node, match):
    customize(node)
    with pytest.raises(Incomplete, match="key expires too soon"):
        await match(NEWER, key_lasts=timedelta(hours=1))
    assert version_of(node, "pve-manager") == RELEASE


async def test_a_system_with_unfinished_packages_does_not_go_on(node, match):
    customize(node, "get flaky=1.0")
    with pytest.raises(UpdateFailed, match="apt failed") as caught:
        await match(NEWER)
    assert "dpkg --configure -a" in caught.value.reason.advice[0]
    node.sh("rm -r /run/provd-update-*")  # A retry is another operation, which has not started apt.
    with pytest.raises(UpdateFailed, match="has unfinished packages"):
        await match(NEWER)
