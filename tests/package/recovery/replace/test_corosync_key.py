"""A new corosync key reaches all nodes or none. Real shells run in directories that replace `/`."""

from contextlib import asynccontextmanager

import pytest

from provd.domain.cluster.cluster import Cluster, Node
from provd.domain.errors import ClusterFailed, SshFailed
from provd.recovery.replace.corosync_key import KeyUnchanged, renew_key, uses_key
from support.fake_root import FakeRoot

KEY = "etc/corosync/authkey"
OLD = "the old key"
NODES = tuple(Node(name=f"pve{number}", nodeid=number, online=number != 3) for number in (1, 2, 3, 4))
CLUSTER = Cluster(name="lab", version=1, quorate=True, nodes=NODES)


class ClusterNodes:
    def __init__(self, directory):
        self.roots = {name: FakeRoot(directory / name) for name in ("pve1", "pve2", "pve4")}
        self.unreachable = set()
        for root in self.roots.values():
            root.put(KEY, OLD, 0o400)
            root.program("corosync-cfgtool", f'cksum "$PROVD_ROOT"/../*/{KEY} >"$PROVD_ROOT/../loaded"')

    @asynccontextmanager
    async def open_node(self, name):
        if name in self.unreachable:
            raise SshFailed("no route to host")
        yield self.roots[name]

    async def run(self, command, *, avoid):
        return await self.roots["pve1"].run(command)

    def files(self):
        """The content of each file in /etc/corosync, without repetitions."""
        found = (file for root in self.roots.values() for file in (root.root / KEY).parent.iterdir())
        return {(file.name, file.read_bytes(), file.stat().st_mode & 0o777) for file in found}

    def reloads(self):
        return [call for root in self.roots.values() for call in root.calls() if "cfgtool" in call]


@pytest.fixture
def nodes(tmp_path):
    return ClusterNodes(tmp_path)


async def no_obstacle():
    return ""


async def test_corosync_reloads_once_after_all_nodes_have_the_same_new_key(nodes, tmp_path):
    await renew_key(nodes, CLUSTER, no_obstacle)
    [(name, key, mode)] = nodes.files()
    assert name == "authkey"
    assert len(key) == 256
    assert mode == 0o400
    assert nodes.reloads() == ["corosync-cfgtool -R"]
    assert len({line.split()[0] for line in (tmp_path / "loaded").read_text().splitlines()}) == 1


async def test_no_key_changes_if_a_node_does_not_answer(nodes):
    nodes.unreachable = {"pve4"}
    with pytest.raises(ClusterFailed, match="pve4"):
        await renew_key(nodes, CLUSTER, no_obstacle)
    assert {root.read(KEY) for root in nodes.roots.values()} == {OLD}
    assert nodes.reloads() == []


async def test_the_others_get_the_old_key_back_if_one_cannot_take_the_new_one(nodes):
    nodes.roots["pve2"].program("mv", "echo 'Read-only file system' >&2; exit 1")
    with pytest.raises(KeyUnchanged, match="pve2: Read-only file system"):
        await renew_key(nodes, CLUSTER, no_obstacle)
    assert nodes.files() == {("authkey", OLD.encode(), 0o400)}
    assert nodes.reloads() == []


async def test_another_attempt_repairs_an_interrupted_exchange(nodes):
    nodes.roots["pve1"].put(f"{KEY}.provd-old", OLD)
    (nodes.roots["pve1"].root / KEY).unlink()
    nodes.roots["pve1"].put(KEY, "of the interrupted attempt")
    nodes.roots["pve2"].put(f"{KEY}.provd-new", "of the interrupted attempt", 0o400)
    await renew_key(nodes, CLUSTER, no_obstacle)
    [(name, key, _)] = nodes.files()
    assert name == "authkey"
    assert len(key) == 256


@pytest.mark.parametrize(
    ("totem", "expected"),
    [("secauth: on", True), ("crypto_hash: sha256", True), ("secauth: off", False), ("#secauth: on", False)],
)
async def test_a_key_counts_only_if_corosync_authenticates(nodes, totem, expected):
    nodes.roots["pve1"].put("etc/corosync/corosync.conf", f"totem {{\n  {totem}\n}}\n")
    assert await uses_key(nodes, avoid="pve3") is expected


async def test_the_key_stays_if_the_last_look_after_the_logins_objects(nodes):
    def files():
        return {name: root.files("usr", "run") for name, root in nodes.roots.items()}

    async def look():
        assert all("etc/corosync/authkey.provd-new" in file for file in files().values())
        return "pve3 runs again"

    before = files()
    with pytest.raises(ClusterFailed, match="runs again"):
        await renew_key(nodes, CLUSTER, look)
    assert files() == before
