"""The remembered cluster nodes: one row per name, and permanent host keys."""

from datetime import timedelta

from attrs import evolve

from provd.store.cluster import nodes
from provd.store.cluster.nodes import KnownNode
from provd.store.database import Store, now


def cluster_node(name: str) -> KnownNode:
    return KnownNode(name=name, address="10.0.0.1", fingerprint="AA:BB", seen_at=now())


async def test_lists_the_most_recently_seen_nodes_first(store: Store) -> None:
    """With all fields."""
    old = evolve(cluster_node("pve1"), seen_at=now() - timedelta(days=1))
    new = cluster_node("pve2")
    await store.write(lambda db: nodes.remember(db, [old, new]))
    assert store.read(nodes.everyone) == (new, old)


async def test_a_name_has_one_row_and_keeps_its_host_keys(store: Store) -> None:
    """Names are case-insensitive. An update from the cluster does not change pinned host keys."""
    await store.write(lambda db: nodes.remember(db, [cluster_node("pve1")]))
    await store.write(lambda db: nodes.pin_host_keys(db, "PVE1", ["ssh-ed25519 AAAA"]))
    renewed = evolve(cluster_node("Pve1"), address="10.0.0.9", fingerprint="CC")
    await store.write(lambda db: nodes.remember(db, [renewed]))
    assert store.read(nodes.everyone) == (evolve(renewed, ssh_host_keys=("ssh-ed25519 AAAA",)),)


async def test_returns_the_number_of_deleted_nodes(store: Store) -> None:
    """Their host keys are deleted too."""
    await store.write(lambda db: nodes.remember(db, [cluster_node("pve1"), cluster_node("pve2")]))
    await store.write(lambda db: nodes.pin_host_keys(db, "pve1", ["ssh-ed25519 AAAA"]))
    assert await store.write(lambda db: nodes.forget(db, ["PVE1", "pve9"])) == 1
    await store.write(lambda db: nodes.remember(db, [cluster_node("pve1")]))
    assert {node.name: node.ssh_host_keys for node in store.read(nodes.everyone)} == {"pve1": (), "pve2": ()}
    assert await store.write(lambda db: nodes.forget(db, [])) == 0
