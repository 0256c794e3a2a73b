"""Which SSH host keys provd exports."""

from ipaddress import ip_address

import pytest

from package.web.page_lab import host_in, html
from provd.domain.baremetal.identity import Identity
from provd.domain.lifecycle import State
from provd.store import hosts
from provd.store.cluster import node_machines, nodes
from provd.store.database import now

REPORTED = "ssh-ed25519 AAAAreported"
PINNED = "ssh-ed25519 AAAApinned"


async def entries(parts):
    text = await html(parts, "/api/hosts/known-hosts")
    return [line for line in text.splitlines() if line and not line.startswith("#")]


async def installed(parts, state):
    host = await host_in(parts, state)
    await parts.store.write(lambda db: hosts.set_host_keys(db, host.id, (REPORTED,)))
    await parts.store.write(lambda db: hosts.set_address(db, host.id, ip_address("192.0.2.7"), None, None))


async def pin(parts, name, address):
    node = nodes.KnownNode(name=name, address=address, fingerprint="AA", seen_at=now())
    machine = node_machines.NodeMachine(name=name, machine=Identity())
    await parts.store.write(lambda db: node_machines.put(db, machine))
    await parts.store.write(lambda db: nodes.remember(db, [node]))
    await parts.store.write(lambda db: nodes.pin_host_keys(db, name, [f"{PINNED} root@pve\n"]))


async def test_the_keys_of_an_installation_replace_an_older_pin(parts):
    await installed(parts, State.READY)
    await pin(parts, "pve1", "10.9.0.7")
    assert await entries(parts) == [f"pve1,pve1.home.arpa,192.0.2.7,10.9.0.7 {REPORTED}"]


async def test_an_imported_node_has_its_pinned_keys(parts):
    await host_in(parts, State.REGISTERED)
    await pin(parts, "PVE1", "192.0.2.7")
    assert await entries(parts) == [f"pve1,pve1.home.arpa,192.0.2.7 {PINNED}"]


@pytest.mark.parametrize("state", [State.INSTALLED, State.FIRST_BOOT, State.FAILED])
async def test_an_unfinished_installation_is_left_out(parts, state):
    await installed(parts, state)
    assert await entries(parts) == []


@pytest.mark.parametrize("name", ["*", "a,b", "a\n@cert-authority"])
async def test_the_name_of_a_node_is_no_pattern(parts, name):
    await pin(parts, name, "192.0.2.7")
    assert await entries(parts) == [f"192.0.2.7 {PINNED}"]


async def test_a_node_that_has_left_is_left_out(parts):
    await pin(parts, "pve1", "192.0.2.7")
    await parts.store.write(lambda db: node_machines.forget(db, "pve1"))
    assert await entries(parts) == []


@pytest.mark.parametrize(("state", "is_linked"), [(State.READY, True), (State.FAILED, False)])
async def test_the_result_of_an_installation_links_the_keys(parts, state, is_linked):
    await installed(parts, state)
    assert ("/api/hosts/known-hosts" in await html(parts, "/ops/1")) == is_linked
