"""Changes to the cluster through its nodes, over real HTTPS and real SSH."""

from collections.abc import AsyncIterator, Awaitable, Callable
from ipaddress import ip_address
from pathlib import Path

import pytest
import trio

from deploy.lab.cluster.node import ssh_keys
from deploy.lab.cluster.state import Guest, HaResource, HaRule
from package.proxmox.admin_lab import KILL_OWN_SSHD, PASSWORD, Lab, open_admin
from provd.domain.errors import ClusterFailed
from provd.domain.hosts import HostOptions, Mac
from provd.domain.text.secrets import Secret
from provd.proxmox.admin import LOGIN_SECONDS, CleanedUp, ClusterAdmin
from provd.proxmox.api.client import CertificateChanged, LoginRefused
from provd.store import hosts
from provd.store.cluster import nodes as stored_nodes
from provd.store.database import Db, now
from provd.system.keys import KeyPair
from support.tiers import needs


@pytest.fixture
async def lab(tmp_path: Path) -> AsyncIterator[Lab]:
    async with open_admin(tmp_path) as lab:
        yield lab


def nodes(lab: Lab) -> list[str]:
    return sorted(lab.cluster.read().nodes)


# --- looking --------------------------------------------------------------------------------------


async def test_reads_the_cluster_via_another_node(lab: Lab) -> None:
    """Never via the one that leaves. Includes votes and links."""
    for name in ("pve1", "PVE2", "stranger"):
        cluster = await lab.admin.cluster(PASSWORD, avoid=name)
        assert [(node.name, node.votes, node.online) for node in cluster.nodes] == [
            ("pve1", 1, True),
            ("pve2", 1, True),
            ("pve3", 1, True),
        ]
        assert cluster.quorate
    await lab.off("pve2")
    seen = (await lab.admin.cluster(PASSWORD, avoid="pve1")).node("pve2")
    assert seen is not None
    assert not seen.online


@pytest.mark.parametrize("password", [None, PASSWORD], ids=["by key", "by password"])
async def test_adding_a_node_returns_what_it_needs(lab: Lab, password: Secret | None) -> None:
    """The configuration lists it, and the key is unchanged: it has bytes that are no text."""
    files = await lab.admin.add_node("pve5", {"link0": "127.77.0.5"}, password)
    assert files.authkey == (lab.cluster.directory / "authkey").read_bytes()
    assert files.conf == (lab.cluster.pve / "corosync.conf").read_bytes()
    assert b"name: pve5" in files.conf


async def test_rejects_a_node_without_a_cluster(tmp_path: Path) -> None:
    """It still has corosync.conf, so it is not standalone."""
    async with open_admin(tmp_path, size=1) as lab:
        with lab.cluster.edit() as state:
            state.name = None
        with pytest.raises(ClusterFailed, match="run `systemctl restart corosync pve-cluster` there"):
            await lab.admin.cluster(PASSWORD, avoid="pve5")


async def test_lists_the_ha_services_of_a_node(lab: Lab) -> None:
    """Those that run on it now."""
    with lab.cluster.edit() as state:
        for vmid, node in ((102, "pve3"), (101, "pve3"), (100, "pve1")):
            state.guests.append(Guest(vmid=vmid, node=node))
            state.ha_resources.append(HaResource(sid=f"vm:{vmid}", node=node))
    assert {service.sid for service in await lab.admin.services_on("PVE3", None)} == {"vm:101", "vm:102"}
    assert await lab.admin.services_on("pve2", PASSWORD) == []


async def test_the_only_node_lists_its_own_ha_services(tmp_path):
    async with open_admin(tmp_path, 1) as lab:
        with lab.cluster.edit() as state:
            state.guests.append(Guest(vmid=100, node="pve1"))
            state.ha_resources.append(HaResource(sid="vm:100", node="pve1"))
        await lab.admin.cluster(None)
        assert [service.sid for service in await lab.admin.services_on("pve1", None)] == ["vm:100"]


async def test_reads_a_file_of_any_node(lab: Lab) -> None:
    """Also one that is larger than the output of a command may be."""
    content = bytes(range(256)) * 5000
    for node in lab.nodes.nodes.values():
        (node.root / "usr/lib/shim").mkdir(parents=True, exist_ok=True)
        (node.root / "usr/lib/shim/shimx64.efi.signed").write_bytes(content)
    assert await lab.admin.read_file("/usr/lib/shim/shimx64.efi.signed") == content
    with pytest.raises(ClusterFailed, match="no such file"):
        await lab.admin.read_file("/usr/lib/shim/other")


async def test_compares_certificates(lab: Lab) -> None:
    """The one that a node serves with the one that other nodes know."""
    address = ip_address(lab.nodes.nodes["pve3"].ip)
    await lab.admin.compare_certificate("pve3", address, PASSWORD)
    with pytest.raises(CertificateChanged) as caught:
        await lab.admin.compare_certificate("pve3", ip_address(lab.nodes.nodes["pve2"].ip), PASSWORD)
    assert caught.value.expected == lab.cluster.fingerprint("pve3")
    assert caught.value.actual == lab.cluster.fingerprint("pve2")
    with pytest.raises(ClusterFailed, match="does not know the certificate of pve9"):
        await lab.admin.compare_certificate("pve9", address, PASSWORD)
    await lab.off("pve3")
    with pytest.raises(ClusterFailed, match="cannot connect"):
        await lab.admin.compare_certificate("pve3", address, PASSWORD)


# --- striking out and tidying up ------------------------------------------------------------------


@pytest.mark.parametrize("password", [PASSWORD, None], ids=["by API", "by SSH"])
async def test_removes_a_node_and_cleans_up(lab: Lab, password: Secret | None) -> None:
    """With password or SSH key. Its files are saved in a backup."""
    await lab.off("pve3")
    await lab.admin.remove_node("pve3", password)
    assert nodes(lab) == ["pve1", "pve2"]
    assert any(line.endswith(" root@pve3") for line in lab.cluster.authorized_keys())

    tidied = await lab.admin.clean_up("pve3", "17")
    assert tidied.guests == ()
    assert (lab.nodes.nodes[tidied.cluster_node].root / tidied.copy.lstrip("/")).stat().st_size > 0
    assert not (lab.cluster.pve / "nodes/pve3").exists()
    names = [line.split()[-1] for line in lab.cluster.authorized_keys() if line.startswith("ssh-rsa")]
    assert sorted(names) == ["root@pve1", "root@pve2"]
    assert await lab.admin.clean_up("pve3", "17") == CleanedUp(cluster_node=tidied.cluster_node)

    with pytest.raises(ClusterFailed, match="not a known host"):
        await lab.admin.remove_node("pve3", password)


@pytest.mark.parametrize("password", [PASSWORD, None], ids=["by API", "by SSH"])
async def test_cannot_remove_a_node_without_quorum(lab: Lab, password: Secret | None) -> None:
    """The error has the message of the node. Lowering the expected votes helps."""
    await lab.off("pve2")
    await lab.off("pve3")
    with pytest.raises(ClusterFailed, match="no quorum"):
        await lab.admin.remove_node("pve3", password)
    assert nodes(lab) == ["pve1", "pve2", "pve3"]
    with lab.cluster.edit() as state:
        state.timings.quorum_seen = 0.0  # nodes notice the regained quorum at once
    await lab.admin.expect_votes(1, avoid="pve3")
    await lab.admin.remove_node("pve3", password)
    assert nodes(lab) == ["pve1", "pve2"]


async def test_keeps_the_configurations_of_guests(lab: Lab) -> None:
    """They are listed, and everything else is removed."""
    guest = lab.cluster.pve / "nodes/pve3/qemu-server/100.conf"
    guest.parent.mkdir()
    guest.write_text("a machine")
    await lab.off("pve3")
    await lab.admin.remove_node("pve3", None)
    tidied = await lab.admin.clean_up("pve3", "17")
    assert tidied.guests == ("100",)
    assert tidied.copy != ""
    assert guest.read_text() == "a machine"


@pytest.mark.parametrize("password", [PASSWORD, None], ids=["password", "key"])
async def test_removes_a_node_from_ha_rules(lab: Lab, password) -> None:
    """The result describes the old rules, so that an operator can restore them."""
    with lab.cluster.edit() as state:
        state.ha_rules = [
            HaRule(rule="prefers", nodes=["pve3:2", "pve1"], resources=["vm:100"]),
            HaRule(rule="only", nodes=["pve3"], resources=["vm:101"]),
            HaRule(rule="others", nodes=["pve1", "pve2"], resources=["vm:102"]),
        ]
    said = await lab.admin.forget_in_ha_rules("pve3", password)
    assert sorted(said) == [
        "the HA rule only (nodes: pve3) was removed, because it named no other node",
        "the HA rule prefers (nodes: pve3:2,pve1) no longer names it",
    ]
    assert {rule.rule: rule.nodes for rule in lab.cluster.read().ha_rules} == {
        "prefers": ["pve1"],
        "others": ["pve1", "pve2"],
    }
    assert await lab.admin.forget_in_ha_rules("pve3", PASSWORD) == []


async def test_maintenance(lab: Lab) -> None:
    """Can be enabled and disabled repeatedly. For an unknown node, the error has the message of the tool."""
    for on in (True, True, False, False):
        await lab.admin.set_maintenance("pve3", on=on)
        assert ("pve3" in lab.cluster.read().ha_maintenance) is on
    with pytest.raises(ClusterFailed, match="no such cluster node 'pve9'"):
        await lab.admin.set_maintenance("pve9", on=True)


# --- whom it goes through -------------------------------------------------------------------------

CHANGES: dict[str, Callable[[ClusterAdmin], Awaitable[object]]] = {
    "strike_out": lambda admin: admin.remove_node("pve3", None),
    "tidy_up": lambda admin: admin.clean_up("pve3", "17"),
    "set_maintenance": lambda admin: admin.set_maintenance("pve3", on=True),
    "expect_votes": lambda admin: admin.expect_votes(2, avoid="pve3"),
    "add_node": lambda admin: admin.add_node("pve5", {"link0": "127.77.0.5"}, None),
}


@pytest.mark.parametrize("change", list(CHANGES))
async def test_without_an_ssh_key(lab: Lab, change: str) -> None:
    """The error names the setting, for every command that needs SSH."""
    with pytest.raises(ClusterFailed, match="provd cluster connect"):
        await CHANGES[change](lab.admin_with(None))


async def test_skips_offline_nodes(lab: Lab) -> None:
    """If all are offline, the error names each of them."""
    first, second, third = (node.name for node in lab.connection.remembered())
    await lab.off(first)
    await lab.admin.expect_votes(2, avoid=third)  # by the second
    await lab.off(second)
    with pytest.raises(ClusterFailed) as caught:
        await lab.admin.expect_votes(2, avoid=third)
    for name in (first, second):
        assert f"{lab.nodes.nodes[name].ip}:" in str(caught.value)
    assert lab.nodes.nodes[third].ip not in str(caught.value)


async def test_skips_a_node_that_hangs(simulation, lab: Lab) -> None:
    lab.nodes.nodes[lab.connection.remembered()[0].name].ssh_server.pause(True)
    await lab.off(lab.connection.remembered()[1].name)
    await lab.admin.expect_votes(2, avoid="nobody")
    assert lab.cluster.read().expected_votes == 2
    assert trio.current_time() > LOGIN_SECONDS


async def test_a_key_that_all_nodes_reject(lab: Lab) -> None:
    """The error names each node, and the key by its comment."""
    with pytest.raises(ClusterFailed, match=r"does not accept the key 'a stranger'.*; .*a stranger"):
        await lab.admin_with(KeyPair.generate("a stranger")).expect_votes(3, avoid="pve3")


@needs("sshd")
async def test_a_lost_connection_raises_cluster_failed(lab: Lab) -> None:
    """So that callers try again."""
    node = lab.connection.remembered()[0].name
    pvecm = lab.nodes.nodes[node].root / "usr/local/bin/pvecm"
    pvecm.write_text(KILL_OWN_SSHD)
    with pytest.raises(ClusterFailed, match=f"SSH to .*{lab.nodes.nodes[node].ip}"):
        await lab.admin.expect_votes(3, avoid="nobody")


async def test_a_wrong_password(lab: Lab) -> None:
    """The error says so. The SSH key is not used instead."""
    with pytest.raises(LoginRefused, match="password"):
        await lab.admin.remove_node("pve3", Secret("a guess"))
    assert nodes(lab) == ["pve1", "pve2", "pve3"]


# --- by which keys the nodes are known ----------------------------------------------------------


def pinned(lab: Lab) -> dict[str, tuple[str, ...]]:
    return {node.name: node.ssh_host_keys for node in lab.connection.remembered()}


async def test_a_host_key_is_pinned_at_the_first_contact(lab: Lab) -> None:
    """With one activity row that has the command to unpin it."""
    assert not any(pinned(lab).values())
    for _ in range(2):
        async with lab.admin.open_node("pve2") as session:
            assert (await session.run("cat /etc/hostname; echo $PROVD_ROOT")).stdout.endswith("/pve2\n")
    assert [name for name, keys in pinned(lab).items() if keys] == ["pve2"]
    [told] = lab.told()
    assert "of pve2 at the first SSH connection" in told
    assert "run `provd cluster forget pve2`" in told


async def test_rejects_another_host_key(lab: Lab) -> None:
    """The error has both fingerprints and the solution. No command runs there, and other nodes are used."""
    async with lab.admin.open_node("pve1"):
        pass
    [before] = pinned(lab)["pve1"]
    root = lab.nodes.nodes["pve1"].root
    await lab.off("pve1")
    ssh_keys.make_host_keys(root / "etc/ssh", "root@pve1")
    await lab.nodes.up("pve1")

    await lab.admin.expect_votes(3, avoid="nobody")
    await lab.off("pve2")
    await lab.off("pve3")
    with pytest.raises(ClusterFailed) as caught:
        await lab.admin.expect_votes(1, avoid="nobody")
    assert lab.cluster.read().expected_votes == 3
    assert pinned(lab)["pve1"] == (before,)
    sentence = str(caught.value)
    assert sentence.count("SHA256:") >= 2
    assert "provd cluster forget pve1" in sentence

    await lab.store.write(lambda db: stored_nodes.pin_host_keys(db, "pve1", []))
    await lab.admin.expect_votes(1, avoid="nobody")
    assert lab.cluster.read().expected_votes == 1


async def test_uses_the_host_keys_reported_by_the_installer(lab: Lab) -> None:
    """They replace keys that were pinned before the installation."""
    stale = KeyPair.generate("from before").public_line
    root = lab.nodes.nodes["pve2"].root
    own = (root / "etc/ssh/ssh_host_ed25519_key.pub").read_text().strip()

    def install(db: Db) -> None:
        host = hosts.register(db, "PVE2", Mac("02:00:00:00:00:02"), "nuc", HostOptions(), now())
        hosts.set_address(db, host.id, ip_address(lab.nodes.nodes["pve2"].ip), "dmi-2")
        hosts.set_host_keys(db, host.id, (own,))
        stored_nodes.pin_host_keys(db, "pve2", [stale])

    await lab.store.write(install)
    async with lab.admin.open_node("pve2"):
        pass
    assert pinned(lab)["pve2"] == (stale,)
    assert lab.told() == []


async def test_reads_the_nodes_that_ha_prefers(lab: Lab) -> None:
    with lab.cluster.edit() as state:
        for vmid in (100, 101):
            state.guests.append(Guest(vmid=vmid, node="pve1"))
            state.ha_resources.append(HaResource(sid=f"vm:{vmid}", node="pve1"))
        state.ha_rules.append(HaRule(rule="home", nodes=["pve3"], resources=["vm:100"]))
    rules = await lab.admin.affinities(PASSWORD)
    assert {vmid: list(rule.priorities) for vmid, rule in rules.items()} == {100: ["pve3"], 101: []}
