"""Reads the state of a cluster, from simulated nodes over real HTTPS and from arbitrary responses."""

from collections.abc import Mapping
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path
from typing import Any

import pytest
import trio
from attrs import evolve
from hypothesis import given
from hypothesis import strategies as st

from deploy.lab.cluster import Cluster
from deploy.lab.cluster import state as simulated
from package.proxmox.read.api_answers import ANSWERS, answering
from package.proxmox.served_cluster import NET, PASSWORD, TOKEN, served_cluster
from provd.domain.cluster.cluster import Guest, HaRule, HaService, ReplicationJob, Storage, Survey
from provd.domain.errors import ClusterFailed
from provd.domain.text.secrets import Secret
from provd.proxmox.api.logins import ApiLogins
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.read.cluster.survey import survey


async def looked_at(cluster: Cluster, login: Secret | ApiToken = PASSWORD) -> Survey:
    port = cluster.read().api_port
    async with ApiLogins() as logins:
        return await survey(await logins.log_in(f"{NET}.1", port, cluster.fingerprint("pve1"), login))


def with_token(cluster: Cluster, privileges: Mapping[str, list[str]]) -> ApiToken:
    with cluster.edit() as state:
        state.tokens[TOKEN.name] = simulated.Token(secret=TOKEN.secret.reveal(), privs=dict(privileges))
    return TOKEN


def populate(cluster: Cluster) -> None:
    with cluster.edit() as state:
        state.guests = [
            simulated.Guest(vmid=101, node="pve3", type="lxc", name="dns", status="stopped"),
            simulated.Guest(vmid=100, node="pve2", name="web", template=True),
        ]
        state.ha_resources = [simulated.HaResource(sid="vm:100", node="pve2")]
        state.ha_maintenance = ["pve3", "removed"]
        state.replication = [simulated.ReplicationJob(id="100-0", guest=100, source="pve2", target="pve1")]
        state.ha_rules = [
            simulated.HaRule(rule="near", nodes=["pve2:2", "pve3"], resources=["vm:100"], strict=True)
        ]
        state.storages = [
            simulated.Storage(storage="tank", type="zfspool", nodes=["pve2"]),
            simulated.Storage(storage="nas", type="nfs"),
        ]


# --- nodes that behave ---------------------------------------------------------------------------


@pytest.mark.parametrize("profile", ["pve81", "pve84", "pve91", "pve92"])
async def test_root_sees_everything(tmp_path: Path, profile: str) -> None:
    """Nodes with votes, links and certificates, guests, HA and replication, for every release."""
    async with served_cluster(tmp_path, profile=profile) as cluster:
        populate(cluster)
        with cluster.edit() as state:
            state.nodes["pve2"].votes = 2
            state.nodes["pve3"].online = False
        found = await looked_at(cluster)
        prints = {f"pve{n}": cluster.fingerprint(f"pve{n}") for n in (1, 2, 3)}
        version = cluster.read().release.version

    lab = found.cluster
    assert lab is not None
    assert lab.name == "lab"
    assert lab.quorate is True
    assert lab.expected_votes == 4
    assert lab.spare_votes() == 0
    assert [(n.name, n.nodeid, n.votes, n.online) for n in lab.nodes] == [
        ("pve1", 1, 1, True),
        ("pve2", 2, 2, True),
        ("pve3", 3, 1, False),
    ]
    assert lab.nodes[1].address == ip_address(f"{NET}.2")
    assert lab.nodes[1].links == {0: f"{NET}.2"}
    assert found.asked == f"pve1 ({NET}.1)"
    assert found.release == version
    assert found.guests == (
        Guest(vmid=100, kind="qemu", node="pve2", name="web", status="running", template=True),
        Guest(vmid=101, kind="lxc", node="pve3", name="dns", status="unknown"),
    )
    assert found.ha_services == (HaService(sid="vm:100", node="pve2", state="started"),)
    assert found.ha_maintenance == {"pve3"}
    assert found.replication == (ReplicationJob(id="100-0", guest=100, source="pve2", target="pve1"),)
    kind = "group" if profile.startswith("pve8") else "rule"
    binds = ("vm:100",) if kind == "rule" else ()
    assert found.ha_rules == (HaRule(id="near", kind=kind, nodes=("pve2", "pve3"), binds=binds),)
    assert [(storage.id, storage.kind, storage.nodes, storage.shared) for storage in found.storages] == [
        ("tank", "zfspool", ("pve2",), False),
        ("nas", "nfs", (), True),
    ]
    assert found.ceph_nodes == frozenset()
    assert found.releases == {"pve1": version, "pve2": version}
    assert found.unseen == {}
    assert {c.node: c.fingerprint for c in found.certificates} == prints
    ends = {c.node: c.not_after for c in found.certificates}
    assert ends["pve3"] is None  # nobody could be asked
    for name in ("pve1", "pve2"):
        end = ends[name]
        assert end is not None
        assert timedelta(days=1) < end - datetime.now(UTC) < timedelta(days=3650)


async def test_uses_the_custom_certificate(tmp_path: Path) -> None:
    """pveproxy serves `pveproxy-ssl.pem` if it exists."""
    async with served_cluster(tmp_path) as cluster:
        before = await looked_at(cluster)
        with cluster.edit() as state:
            state.faults.peer_other_cert = ["pve1"]
        found = await looked_at(cluster)
        own = next(c for c in found.certificates if c.node == "pve1")
        assert own.fingerprint == cluster.fingerprint("pve1")
        assert own.fingerprint not in {c.fingerprint for c in before.certificates}
        assert own.not_after is not None


async def test_knows_only_the_processors_that_nodes_report(tmp_path: Path) -> None:
    async with served_cluster(tmp_path) as cluster:
        with cluster.edit() as state:
            state.nodes["pve2"].machine = "aarch64"
            state.nodes["pve3"].machine = None
        found = await looked_at(cluster)
    assert found.processors == {"pve1": "amd64", "pve2": "arm64"}
    assert dict(found.unseen) == {}


async def test_without_a_cluster(tmp_path: Path) -> None:
    """The survey has no cluster."""
    async with served_cluster(tmp_path, size=1, name=None) as alone:
        found = await looked_at(alone)
    assert found.cluster is None
    assert found.guests == ()


# --- what a token may not see ----------------------------------------------------------------------


@pytest.mark.parametrize(
    ("privileges", "seen"),
    [
        ({"/": ["Sys.Audit", "VM.Audit"]}, True),
        ({"/": ["Sys.Audit"], "/vms": ["VM.Audit"]}, True),
        ({"/": ["Sys.Audit"]}, False),
        ({"/": ["Sys.Audit"], "/vms/100": ["VM.Audit"]}, False),
        ({"/": ["Sys.Audit", "VM.Audit"], "/vms": ["VM.Config"]}, False),
    ],
)
async def test_guests_are_unknown_without_vm_audit(
    tmp_path: Path, privileges: Mapping[str, list[str]], seen: bool
) -> None:
    """An incomplete list is not used."""
    async with served_cluster(tmp_path) as cluster:
        populate(cluster)
        found = await looked_at(cluster, with_token(cluster, privileges))
    assert (found.guests is not None) == seen
    assert (found.replication is not None) == seen
    assert ("guests" in found.unseen) == (not seen)
    assert ("replication" in found.unseen) == (not seen)
    assert found.denied & {"guests", "replication"} == (set() if seen else {"guests", "replication"})
    if not seen:
        assert "VM.Audit" in found.unseen["guests"]
        assert TOKEN.name in found.unseen["guests"]
    assert TOKEN.secret.reveal() not in str(found)


async def test_a_token_without_sys_audit(tmp_path: Path) -> None:
    """The error has the status and the missing privilege."""
    async with served_cluster(tmp_path, size=1) as cluster:
        with pytest.raises(ClusterFailed, match=r"403.*Sys\.Audit.*has no permission"):
            await looked_at(cluster, with_token(cluster, {"/": ["VM.Audit"]}))


# --- answers as real nodes give them -------------------------------------------------------------


async def test_a_full_cluster() -> None:
    """Every field, in the formats of real nodes. Inaccessible data is marked as unknown."""
    found = await survey(answering(ANSWERS))
    lab = found.cluster
    assert lab is not None
    assert [(n.name, n.votes, n.online, n.address and str(n.address)) for n in lab.nodes] == [
        ("a", 1, True, "10.0.0.1"),
        ("b", 1, False, "10.0.0.2"),
        ("c", 1, False, None),
    ]
    assert lab.nodes[1].links == {0: "10.0.0.2", 1: "b.lan"}
    assert lab.qdevice_votes == 1
    assert lab.qdevice_online is True
    assert lab.expected_votes == 4
    assert found.guests == (Guest(vmid=100, kind="qemu", node="a", name="", status="unknown"),)
    assert found.replication == (ReplicationJob(id="100-0", guest=100, source="a", target="b"),)
    assert found.ha_services == (HaService(sid="ct:101", node="a", state="error"),)
    assert found.ha_maintenance == {"a", "b"}
    assert found.ha_rules == (HaRule(id="near", kind="rule", nodes=("a", "b"), written="a:2,b"),)
    assert found.storages == (
        Storage(id="local", kind="dir", path="/var/lib/vz"),
        Storage(id="tank", kind="zfspool", nodes=("a", "b")),
        Storage(id="san", kind="lvm", shared=True, pool="vg", base="lun"),
        Storage(
            id="nas", kind="nfs", shared=True, server="nas.lan", export="/vms", directories={"iso": "cds"}
        ),
        Storage(id="lun", kind="iscsi", shared=True, server="fd00::5", disabled=True),
    )
    assert [str(task) for task in found.tasks] == ["vzdump on a"]
    assert found.ceph_nodes == {"a", "b"}
    assert [(c.node, c.fingerprint, c.not_after) for c in found.certificates] == [
        ("a", ":".join(["AB"] * 32), datetime.fromtimestamp(1_900_000_000, UTC))
    ]
    assert found.releases == {"a": "9.1.4"}
    assert found.unseen == {}


async def test_ha_groups_and_rules() -> None:
    """PVE 8 has groups. PVE 9 may reject the request for them, which is no problem."""
    groups = [{"group": "left", "nodes": "a:1,b:2", "type": "group"}]
    old = {path: data for path, data in ANSWERS.items() if path != "/cluster/ha/rules"}
    found = await survey(answering(old | {"/cluster/ha/groups": groups}))
    assert found.ha_rules == (HaRule(id="left", kind="group", nodes=("a", "b"), written="a:1,b:2"),)
    refusal = {"/cluster/ha/groups": (500, "cannot read groups: ha groups have been migrated to rules")}
    assert [rule.id for rule in (await survey(answering(ANSWERS, refusal))).ha_rules or ()] == ["near"]
    neither = await survey(answering(old))
    assert neither.ha_rules is None
    assert "this release of Proxmox VE does not support it" in neither.unseen["ha_rules"]


@pytest.mark.parametrize(
    ("status", "message", "seen"),
    [
        (500, "pveceph configuration not initialized\n", True),
        (500, "binary not installed: /usr/bin/ceph-mon", True),
        (500, "rados_connect failed - Connection timed out", False),
        (403, "Permission check failed (/, Sys.Audit) not installed", False),
        (501, "", False),
    ],
)
async def test_no_ceph_and_unknown_ceph(status: int, message: str, seen: bool) -> None:
    """A node without Ceph reports this. Other errors mean that the state is unknown."""
    rest = {path: data for path, data in ANSWERS.items() if "ceph" not in path}
    found = await survey(answering(rest, {"/cluster/ceph/metadata": (status, message)}))
    assert found.ceph_nodes == (frozenset() if seen else None)
    assert ("ceph_nodes" in found.unseen) is not seen


@pytest.mark.parametrize(
    ("device", "votes", "online"),
    [
        ({}, 0, True),
        ({"State": "Connected", "Algorithm": "Fifty-Fifty split"}, 1, True),
        ({"State": "Disconnected", "Algorithm": "Fifty-Fifty split"}, 1, False),
        ({"State": "Connected", "Algorithm": "LMS"}, 1, True),
    ],
)
async def test_the_votes_of_a_qdevice(device: Mapping[str, str], votes: int, online: bool) -> None:
    """Always expected, but present only while it is connected."""
    found = await survey(answering(ANSWERS | {"/cluster/config/qdevice": device}))
    assert found.cluster is not None
    assert found.cluster.qdevice_votes == votes
    assert found.cluster.qdevice_online == online
    without = evolve(found.cluster, qdevice_votes=0)
    assert found.cluster.votes_without() - without.votes_without() == (votes if online else 0)


@pytest.mark.parametrize(
    ("permissions", "seen"),
    [
        ({"/": {"VM.Audit": 0}}, False),
        ({"/": {"VM.Audit": "1"}}, True),
        ({"/": {"VM.Audit": 1}, "/nodes": {"VM.Audit": 1}}, False),  # /vms would be listed: NoAccess there
        ({"/": {"VM.Audit": 1}, "/nodes": {}, "/vms": {"VM.Audit": 1}}, True),
        ({"/vms": {"VM.Audit": 1}}, True),
        ({}, False),
        ([], False),
        ({"/": None}, False),
    ],
)
async def test_reads_propagated_permissions(permissions: Any, seen: bool) -> None:
    """1 also applies to child paths, 0 does not."""
    found = await survey(answering(ANSWERS | {"/access/permissions": permissions, "/cluster/resources": []}))
    assert found.guests == (() if seen else None)


json_values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=6),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=6), inner, max_size=3),
    max_leaves=6,
)


def leaves(value: Any, at: tuple[Any, ...] = ()) -> list[tuple[Any, ...]]:
    """The paths to every value, including the whole."""
    inner = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ()
    return [at, *(way for key, item in inner for way in leaves(item, (*at, key)))]


def replaced(value: Any, way: tuple[Any, ...], other: Any) -> Any:
    if not way:
        return other
    copy = dict(value) if isinstance(value, dict) else list(value)
    copy[way[0]] = replaced(value[way[0]], way[1:], other)
    return copy


@given(way=st.sampled_from(leaves(ANSWERS)[1:]), other=json_values)
def test_random_responses_raise_only_cluster_failed(way: tuple[Any, ...], other: Any) -> None:
    """With a one-line message."""

    async def look() -> list[str]:
        try:
            found = await survey(answering(replaced(ANSWERS, way, other)))
        except ClusterFailed as exc:
            return [str(exc)]
        return [found.asked, found.release, *found.unseen.values()]

    assert all(sentence.isprintable() for sentence in trio.run(look))
