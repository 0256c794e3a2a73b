"""A kept SSH login ends when the node reboots, or when the way to it changes."""

from contextlib import suppress

import pytest
from attrs import evolve

from package.proxmox.admin_lab import open_admin
from package.proxmox.traffic import counting
from provd.domain.errors import HostKeyMismatch
from provd.proxmox.ssh import kept_login
from provd.store.cluster import nodes
from provd.system.keys import KeyPair
from provd.system.ssh.ssh_client import AuthRefused
from support.timeouts import TIMEOUT

pytestmark = pytest.mark.real


async def session_of(admin):
    async with admin.open_node("pve2") as session:
        assert (await session.run("echo yes")).stdout == "yes\n"
        return session


@pytest.fixture
async def lab(tmp_path, monkeypatch):
    for limit in ("IDLE_SECONDS", "REUSE_SECONDS", "RESPONSE_SECONDS"):
        monkeypatch.setattr(kept_login, limit, TIMEOUT)
    async with open_admin(tmp_path) as lab:
        assert await session_of(lab.admin) is await session_of(lab.admin)
        yield lab


async def test_a_reboot_causes_no_failure(lab):
    before = await session_of(lab.admin)
    await lab.off("pve2")
    await lab.nodes.up("pve2")
    assert await session_of(lab.admin) is not before


async def test_another_key_or_pinned_host_key_needs_a_new_login(lab):
    other = KeyPair.generate("another")
    with pytest.raises(AuthRefused):
        await session_of(lab.admin_with(other))
    await lab.store.write(lambda db: nodes.pin_host_keys(db, "pve2", [other.public_line]))
    with pytest.raises(HostKeyMismatch):
        await session_of(lab.admin)


async def test_another_address_needs_a_new_login(lab):
    [node] = [node for node in lab.connection.remembered() if node.name == "pve2"]
    moved = evolve(node, address=lab.nodes.nodes["pve3"].ip)
    await lab.store.write(lambda db: nodes.remember(db, [moved]))
    with counting() as traffic, suppress(HostKeyMismatch):
        await session_of(lab.admin)
    assert traffic.logins == {moved.address: 1}


@pytest.mark.parametrize(
    "command",
    [': >"${PROVD_ROOT:?}/etc/pve/priv/authorized_keys"', "systemctl stop pve-cluster"],
    ids=["takeover", "pmxcfs"],
)
async def test_a_login_ends_with_the_key_in_etc_pve(lab, command):
    await lab.admin.ask("pve2", command, seconds=TIMEOUT)
    with pytest.raises(AuthRefused):
        await session_of(lab.admin)
