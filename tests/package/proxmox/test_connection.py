"""Connections to simulated nodes over real HTTPS: any online node with a known certificate."""

from datetime import timedelta
from functools import partial
from ipaddress import ip_address
from pathlib import Path

import pytest
import trio
from attrs import evolve

from package.proxmox.connection_lab import open_lab
from package.proxmox.served_cluster import NET, PASSWORD, TOKEN
from provd.domain.errors import ClusterFailed, NotFound
from provd.domain.text.secrets import Secret
from provd.proxmox import known_nodes
from provd.proxmox.api.client import ApiClient, LoginRefused, read_clock
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials.api_token import ApiToken
from provd.store.admin import accounts
from provd.store.cluster import created_cluster, nodes
from provd.store.cluster.created_cluster import CreatedCluster
from provd.store.database import now
from provd.system.keys import KeyPair, Seal

WRONG = ":".join(["AB"] * 32)


# --- whom to ask ----------------------------------------------------------------------------------


async def test_learns_all_nodes_from_the_configured_one(tmp_path: Path) -> None:
    """After one connection, all addresses and certificates are stored."""
    async with open_lab(tmp_path) as lab:
        assert await lab.served_by() == "pve1"
        assert lab.remembered() == {
            f"pve{n}": (f"{NET}.{n}", lab.cluster.fingerprint(f"pve{n}")) for n in (1, 2, 3)
        }


async def test_uses_another_node_if_the_configured_one_is_down(tmp_path: Path) -> None:
    """After at least one connection."""
    async with open_lab(tmp_path) as lab:
        await lab.served_by()
        with lab.cluster.edit() as state:
            state.faults.peer_down = ["pve1"]
            state.nodes["pve1"].online = False
        assert await lab.served_by() in ("pve2", "pve3")
        assert await lab.served_by(avoid=("PVE2",)) == "pve3"


async def test_an_offline_node_comes_last_until_it_is_back(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked = []
    ask = ClusterConnection._ask

    async def counted(self, candidate, login):
        asked.append(candidate.name)
        return await ask(self, candidate, login)

    async with open_lab(tmp_path) as lab:
        await lab.served_by()
        with lab.cluster.edit() as state:
            state.faults.peer_down = ["pve1"]
            state.nodes["pve1"].online = False
        other = await lab.served_by()
        monkeypatch.setattr(ClusterConnection, "_ask", counted)
        assert await lab.served_by() == other
        assert asked == [other]
        with lab.cluster.edit() as state:
            state.faults.peer_down = []
            state.nodes["pve1"].online = True
        await lab.served_by()
        assert asked[:3] == [other, other, "pve1"]  # Its API may not listen again yet.


async def test_skips_nodes_to_avoid(tmp_path: Path) -> None:
    """By name, including the configured one."""
    async with open_lab(tmp_path) as lab:
        with pytest.raises(ClusterFailed, match="knows no other cluster node than pve1"):
            await lab.served_by(avoid=("pve1",))
        await lab.served_by()
        assert await lab.served_by(avoid=("pve1",)) in ("pve2", "pve3")


async def test_all_nodes_are_down(tmp_path: Path) -> None:
    """The error lists every node."""
    async with open_lab(tmp_path) as lab:
        await lab.served_by()
        with lab.cluster.edit() as state:
            state.faults.peer_down = ["pve1", "pve2", "pve3"]
        with pytest.raises(ClusterFailed) as caught:
            await lab.served_by()
        assert all(f"{NET}.{number}:" in str(caught.value) for number in (1, 2, 3))


async def test_skips_a_node_that_hangs(simulation, tmp_path: Path) -> None:
    """After a timeout."""
    async with open_lab(tmp_path) as lab, trio.open_nursery() as nursery:
        await lab.served_by()
        asked = trio.Event()

        async def hang(stream: trio.SocketStream) -> None:
            asked.set()
            await trio.sleep_forever()

        await nursery.start(partial(trio.serve_tcp, hang, lab.cluster.read().api_port, host=f"{NET}.9"))
        connection = lab.open_link(existing_node=ip_address(f"{NET}.9"))
        node = await connection.api_client(PASSWORD)
        assert node.node_name == "pve1"  # under the address that was remembered
        assert asked.is_set()
        nursery.cancel_scope.cancel()


async def test_falls_back_to_a_node_without_quorum(tmp_path: Path) -> None:
    """If there is no better one. The caller decides what to do with its data."""
    async with open_lab(tmp_path, size=1) as lab:
        with lab.cluster.edit() as state:
            state.faults.peer_no_quorum = True
        node = await lab.connection.api_client(PASSWORD)
        assert not (await node.status()).quorate


async def test_without_a_cluster(tmp_path: Path) -> None:
    """No request is sent. The error names the missing key."""
    async with open_lab(tmp_path, size=1) as lab:
        alone = lab.open_link(existing_node=None, join_fingerprint="")
        with pytest.raises(ClusterFailed, match=r"there is no cluster"):
            await alone.api_client(PASSWORD)


async def test_compares_the_clock_with_any_known_node(tmp_path: Path) -> None:
    """Without a login. None if no node is known or responds."""
    async with open_lab(tmp_path) as lab:
        assert await lab.connection.clock_difference() is None
        await lab.served_by()
        with lab.cluster.edit() as state:
            state.faults.peer_down = ["pve1", "pve3"]
            state.faults.clock_ahead = -1200
        difference = await lab.connection.clock_difference()
        assert difference is not None
        assert abs(difference + timedelta(minutes=20)) < timedelta(seconds=30)
        with lab.cluster.edit() as state:
            state.faults.peer_down = ["pve1", "pve2", "pve3"]
        assert await lab.connection.clock_difference() is None
        assert "no node answers" in await lab.connection.clock_doubt()


async def test_the_node_that_shares_its_clock_with_provd_does_not_confirm_it_alone(tmp_path, monkeypatch):
    async def read_clock(*_):
        if not hours:
            raise ClusterFailed("it is off")
        return now() + timedelta(hours=hours.pop(0))

    async with open_lab(tmp_path) as lab:
        await lab.served_by()
        monkeypatch.setattr("provd.proxmox.connection.read_clock", read_clock)
        for answers, is_wrong in (([0, 9, 9], True), ([0, -9], True), ([9, 0, 0], False), ([0], False)):
            hours = list(answers)
            assert bool(await lab.connection.clock_doubt()) is is_wrong, answers


# --- logging in -----------------------------------------------------------------------------------


async def test_uses_the_last_login(tmp_path: Path) -> None:
    """Until the node no longer accepts it. Another password is checked."""
    async with open_lab(tmp_path, size=1) as lab:
        first = await lab.connection.api_client(PASSWORD)
        assert await lab.connection.api_client(PASSWORD) is first
        with pytest.raises(LoginRefused):
            await lab.connection.api_client(Secret("a guess"))

        (lab.cluster.pve / "priv/authkey.key").write_bytes(b"replaced")
        second = await lab.connection.api_client(PASSWORD)
        assert second is not first
        assert await lab.connection.api_client(PASSWORD) is second


async def test_uses_the_token_where_the_password_is_refused(tmp_path: Path) -> None:
    """A rebuilt node has another root password."""
    async with open_lab(tmp_path, size=2) as lab:
        await lab.served_by()
        both = lab.open_link(token=TOKEN, password=PASSWORD)
        with lab.cluster.edit() as state:
            state.nodes["pve1"].root_password = "another"
        node = await both.api_client()
        assert node.node_name == "pve2"
        assert node.is_root is True
        with lab.cluster.edit() as state:
            state.nodes["pve2"].root_password = "another"
        both = lab.open_link(token=TOKEN, password=PASSWORD)
        node = await both.api_client()
        assert node.node_name == "pve1"
        assert node.is_root is False


async def test_reads_with_the_token(tmp_path: Path) -> None:
    """Without a password. Requests that need root fail with their status."""
    async with open_lab(tmp_path) as lab:
        node = await lab.open_link(TOKEN).api_client()
        assert (await node.status()).quorate
        with pytest.raises(ClusterFailed, match="403"):
            await node.delete_node("pve3")
    assert "pve3" in lab.cluster.read().nodes


async def test_without_credentials(tmp_path: Path) -> None:
    """The error names the settings."""
    async with open_lab(tmp_path, size=1) as lab:
        with pytest.raises(ClusterFailed, match="provd cluster connect"):
            await lab.connection.api_client()


async def test_tries_the_password_on_every_node(tmp_path: Path) -> None:
    """Root passwords can differ. It is wrong only if all nodes reject it."""
    async with open_lab(tmp_path) as lab:
        await lab.served_by()
        with lab.cluster.edit() as state:
            state.nodes["pve1"].root_password = "another one"
        lab.connection = lab.open_link()
        assert await lab.served_by() in ("pve2", "pve3")
        with pytest.raises(LoginRefused, match="password"):
            await lab.connection.api_client(Secret("a guess"))
        other = lab.open_link(ApiToken.parse(Secret("provd@pve!other=6650a1b2-0000-4000-8000-000000000001")))
        with pytest.raises(LoginRefused, match=r"provd@pve!other.*cluster_token_file"):
            await other.api_client()


async def test_removes_a_node(tmp_path: Path) -> None:
    """With root's password, via any other node. It is forgotten afterwards."""
    async with open_lab(tmp_path) as lab:
        node = await lab.connection.api_client(PASSWORD, avoid=["pve3"])
        await node.delete_node("pve3")
        assert "pve3" not in lab.cluster.read().nodes
        await lab.served_by()
        assert sorted(lab.remembered()) == ["pve1", "pve2"]


async def refused(api: ApiClient, name: str) -> str:
    with pytest.raises(ClusterFailed) as caught:
        await api.delete_node(name)
    return str(caught.value)


async def test_cannot_remove_a_node(tmp_path: Path) -> None:
    """Itself, an unknown one, or any without quorum. The error has the message of the node."""
    async with open_lab(tmp_path) as lab:
        node = await lab.connection.api_client(PASSWORD)
        assert "Cannot delete myself" in await refused(node, "pve1")
        assert "not a known host" in await refused(node, "pve9")
        assert "answered 501" in await refused(node, "../pve2")
        with lab.cluster.edit() as state:
            state.faults.peer_no_quorum = True
        assert "no quorum" in await refused(node, "pve3")
        assert sorted(lab.cluster.read().nodes) == ["pve1", "pve2", "pve3"]


# --- certificates ---------------------------------------------------------------------------------


async def test_an_outdated_fingerprint_in_the_configuration(tmp_path: Path) -> None:
    """Another node confirms the new certificate. One log line has the new value."""
    async with open_lab(tmp_path) as lab:
        await lab.served_by()
        with lab.cluster.edit() as state:
            state.faults.peer_other_cert = ["pve1"]
        new = lab.cluster.fingerprint("pve1")
        assert await lab.served_by() in ("pve2", "pve3")
        [warning] = lab.told()
        assert warning.startswith(f"pve1 ({NET}.1) has a new certificate, which the cluster confirms")
        assert warning.endswith(new)
        assert lab.connection.confirmed_section.join_fingerprint == new

        assert lab.remembered()["pve1"] == (f"{NET}.1", new)
        await lab.served_by()
        assert len(lab.told()) == 1
        assert await lab.served_by(avoid=("pve2", "pve3")) == "pve1"  # vouched for by the others


async def test_a_created_cluster_needs_no_configuration(tmp_path: Path) -> None:
    """provd stores the new certificate of its first node, and uses another one after its removal."""
    async with open_lab(tmp_path) as lab:
        old = lab.cluster.fingerprint("pve1")
        key = Seal(bytes(32)).seal(KeyPair.generate("a test").seed, "created_cluster/key")
        created = CreatedCluster(
            name="lab", first_host=None, sealed_key=key, address=f"{NET}.1", fingerprint=old
        )
        await lab.store.write(lambda db: created_cluster.put(db, created))
        lab.connection = lab.open_link(existing_node=None, join_fingerprint="")
        assert await lab.served_by() == "pve1"
        with lab.cluster.edit() as state:
            state.faults.peer_other_cert = ["pve1"]
        assert await lab.served_by() in ("pve2", "pve3")
        assert lab.connection.section.join_fingerprint == lab.cluster.fingerprint("pve1") != old
        assert await lab.served_by() == "pve1"
        with lab.cluster.edit() as state:
            state.faults.peer_down = ["pve1"]
            del state.nodes["pve1"]
        name = await lab.served_by()
        assert lab.connection.section.join_fingerprint == lab.cluster.fingerprint(name)
        assert lab.store.read(lambda db: accounts.belong_to(db, lab.cluster.fingerprint(name)))
        assert lab.told() == []


@pytest.mark.parametrize(("down", "number"), [([], 1), (["pve1"], 99)])
@pytest.mark.simulated
async def test_follows_the_connected_node_if_it_answers_at_a_new_address(tmp_path, monkeypatch, down, number):
    probed = []

    async def probe(address, *rest):
        probed.append(address)
        return await read_clock(address, *rest)

    monkeypatch.setattr(known_nodes, "read_clock", probe)
    async with open_lab(tmp_path) as lab:
        await lab.served_by()
        [first] = [
            evolve(node, address=f"{NET}.99") for node in lab.connection.remembered() if node.name == "pve1"
        ]
        key = Seal(bytes(32)).seal(KeyPair.generate("a test").seed, "created_cluster/key")
        created = CreatedCluster(
            name="lab", first_host=None, sealed_key=key, address=first.address, fingerprint=first.fingerprint
        )
        await lab.store.write(lambda db: (created_cluster.put(db, created), nodes.remember(db, [first])))
        lab.connection = lab.open_link(existing_node=None, join_fingerprint="")
        with lab.cluster.edit() as state:
            state.faults.peer_down = down
        for _ in range(2):
            await lab.served_by()
            assert lab.remembered()["pve1"] == (f"{NET}.{number}", first.fingerprint)
        assert probed == [f"{NET}.99", f"{NET}.1"]

        with lab.cluster.edit() as state:
            state.faults.peer_down = []
        await trio.sleep(known_nodes.PROBE_AGAIN_SECONDS)
        await lab.served_by()
        assert lab.remembered()["pve1"] == (f"{NET}.1", first.fingerprint)


async def test_a_changed_certificate_without_another_node(tmp_path: Path) -> None:
    """The error has both fingerprints and the name of the setting."""
    async with open_lab(tmp_path, size=1) as lab:
        old = lab.cluster.fingerprint("pve1")
        with lab.cluster.edit() as state:
            state.faults.peer_other_cert = ["pve1"]
        with pytest.raises(ClusterFailed, match=r"proxmox\.join_fingerprint") as caught:
            await lab.served_by()
        assert old in str(caught.value)
        assert lab.cluster.fingerprint("pve1") in str(caught.value)


async def test_another_node_renewed_its_certificate(tmp_path: Path) -> None:
    """The cluster reports the new one, which replaces the old one without a warning."""
    async with open_lab(tmp_path) as lab:
        await lab.served_by()
        with lab.cluster.edit() as state:
            state.faults.peer_other_cert = ["pve2"]
        await lab.served_by()
        assert lab.remembered()["pve2"][1] == lab.cluster.fingerprint("pve2")
        assert lab.told() == []
        assert await lab.served_by(avoid=("pve1", "pve3")) == "pve2"


# --- memory ---------------------------------------------------------------------------------------


async def test_keeps_pinned_host_keys(tmp_path: Path) -> None:
    """When a node is updated. If nothing changed, nothing is written."""
    async with open_lab(tmp_path) as lab:
        await lab.served_by()
        await lab.store.write(lambda db: nodes.pin_host_keys(db, "pve2", ["ssh-ed25519 AAAA"]))
        before = lab.connection.remembered()
        await lab.served_by()
        assert lab.connection.remembered() == before

        long_ago = [evolve(node, seen_at=now() - timedelta(hours=1)) for node in before]
        await lab.store.write(lambda db: nodes.remember(db, long_ago))
        await lab.served_by()
        after = {node.name: node for node in lab.connection.remembered()}
        assert all(now() - node.seen_at < timedelta(minutes=1) for node in after.values())
        assert after["pve2"].ssh_host_keys == ("ssh-ed25519 AAAA",)


async def test_another_cluster_is_configured(tmp_path: Path) -> None:
    """Nodes of the old cluster are not used, and are forgotten after the first connection."""
    async with open_lab(tmp_path / "new", size=2) as lab:
        outsider = nodes.KnownNode(name="pve2", address="127.78.9.9", fingerprint=WRONG, seen_at=now())
        await lab.store.write(lambda db: nodes.remember(db, [outsider, evolve(outsider, name="old")]))
        await lab.store.write(lambda db: nodes.pin_host_keys(db, "pve2", ["ssh-ed25519 AAAA"]))
        assert lab.connection.remembered() == ()
        await lab.served_by()
        assert sorted(lab.remembered()) == ["pve1", "pve2"]
        assert all(node.ssh_host_keys == () for node in lab.connection.remembered())


async def test_the_configured_node_was_removed(tmp_path: Path) -> None:
    """Other nodes are used. This happens in the middle of its rebuild."""
    async with open_lab(tmp_path) as lab:
        await lab.served_by()
        node = await lab.connection.api_client(PASSWORD, avoid=["pve1"])
        await node.delete_node("pve1")
        for _ in range(2):
            assert await lab.served_by(avoid=("pve1",)) in ("pve2", "pve3")
        assert await lab.served_by() in ("pve2", "pve3")


async def test_forget_drops_a_node_with_its_host_keys(tmp_path: Path) -> None:
    """Case-insensitive. The configured node only loses its host keys. An unknown name is an error."""
    async with open_lab(tmp_path, size=2) as lab:
        await lab.served_by()
        for name in ("pve1", "pve2"):
            await lab.store.write(lambda db, name=name: nodes.pin_host_keys(db, name, ["ssh-rsa AA"]))
            await lab.connection.known.forget(name.upper())
        assert [(node.name, node.ssh_host_keys) for node in lab.store.read(nodes.everyone)] == [("pve1", ())]
        with pytest.raises(NotFound, match="known nodes: pve1"):
            await lab.connection.known.forget("pve2")
