"""Running nodes of a simulated cluster: SSH, power, services, removal and joining again."""

from collections.abc import AsyncIterator
from pathlib import Path

import httpx
import pytest
import trio

from deploy.lab.cluster import HaResource, Machine
from deploy.lab.cluster.state import Guest
from project.lab.cluster_lab import PASSWORD, Lab, eventually
from project.lab.node_lab import ClusterNodes, open_nodes
from support.tiers import needs


@pytest.fixture
async def three(tmp_path: Path) -> AsyncIterator[ClusterNodes]:
    async with open_nodes(tmp_path, 3) as lab:
        yield lab


async def api_answers(lab: ClusterNodes, name: str) -> bool:
    client = Lab(lab.cluster.directory, lab.cluster, lab.nursery, lab.cluster.directory)
    try:
        async with client.root_session(lab.nodes[name].ip, PASSWORD) as session:
            rows = (await session.get("/cluster/status")).raise_for_status().json()["data"]
    except httpx.ConnectError:
        return False
    return any(row["type"] == "node" and row["local"] and row["name"] == name for row in rows)


async def test_seven_nodes(tmp_path: Path) -> None:
    """They run at the same time, each with its own host keys."""
    async with open_nodes(tmp_path, 7) as lab:
        said = [(await lab.ssh(name, "hostname; pvecm nodes | grep -c pve")).out for name in lab.nodes]
        assert said == [f"pve{number}\n7\n" for number in range(1, 8)]
        keys = {(node.root / "etc/ssh/ssh_host_ed25519_key.pub").read_text() for node in lab.nodes.values()}
        assert len(keys) == 7


async def test_authorized_keys(three: ClusterNodes, tmp_path: Path) -> None:
    """One file applies to all nodes. Unknown and removed keys are rejected."""
    outsider = tmp_path / "stranger"
    from deploy.lab.cluster.node.ssh_keys import make_key

    line = make_key(outsider, "stranger")
    assert (await three.ssh("pve2", "true", key=outsider)).status == 255
    three.cluster.authorize(line)
    assert (await three.ssh("pve2", "true", key=outsider)).status == 0
    remove = "f=$PROVD_ROOT/etc/pve/priv/authorized_keys; grep -v stranger $f > $f.new; mv $f.new $f"
    assert (await three.ssh("pve1", remove)).status == 0
    assert (await three.ssh("pve3", "true", key=outsider)).status == 255
    owners = {line.split()[-1] for line in three.cluster.authorized_keys()}
    assert owners == {"operator", "root@pve1", "root@pve2", "root@pve3"}


@needs("sshd")
async def test_power(three: ClusterNodes) -> None:
    """A node that is off is unreachable and offline. `reboot` switches it off and on."""
    assert await api_answers(three, "pve2")
    sshd = three.nodes["pve2"].ssh_server
    await three.nodes["pve2"].power_off()
    assert three.online() == {"pve1": True, "pve2": False, "pve3": True}
    assert (await three.ssh("pve2", "true")).status == 255
    assert not await api_answers(three, "pve2")
    await three.up("pve2")
    assert three.online()["pve2"]
    assert await api_answers(three, "pve2")
    assert three.nodes["pve2"].ssh_server != sshd
    sshd = three.nodes["pve3"].ssh_server
    assert (await three.ssh("pve3", "systemctl reboot")).status in (0, 255)
    await eventually(lambda: three.nodes["pve3"].ssh_server not in (sshd, None) and three.online()["pve3"])
    await three.ssh("pve3", "poweroff")
    await eventually(lambda: not three.nodes["pve3"].is_on)
    assert three.online() == {"pve1": True, "pve2": True, "pve3": False}


async def test_corosync_by_systemctl(three: ClusterNodes) -> None:
    """A node with stopped corosync is offline and reports no quorum."""
    assert (await three.ssh("pve3", "systemctl stop corosync; test -e $PROVD_ROOT/etc/pve/local")).status == 1
    assert not three.online()["pve3"]
    assert (await three.ssh("pve3", "systemctl is-active corosync pve-cluster pveproxy")).out == (
        "inactive\nactive\nactive\n"
    )
    client = Lab(three.cluster.directory, three.cluster, three.nursery, three.cluster.directory)
    async with client.root_session("127.77.0.3", PASSWORD) as session:
        rows = (await session.get("/cluster/status")).json()["data"]
        assert [row["quorate"] for row in rows if row["type"] == "cluster"] == [0]
        assert {row["name"]: row["online"] for row in rows if row["type"] == "node"} == {
            "pve1": 0,
            "pve2": 0,
            "pve3": 1,
        }
        refused = await session.delete("/cluster/config/nodes/pve1")
        assert refused.status_code == 500
        assert refused.reason_phrase == "cluster not ready - no quorum?"
    assert (
        await three.ssh("pve3", "systemctl start corosync; test -e $PROVD_ROOT/etc/pve/local")
    ).status == 0
    assert three.online()["pve3"]


async def test_quorumtool(three: ClusterNodes) -> None:
    """`-s` prints the status. Its exit status has the quorum."""
    shown = await three.ssh("pve1", "corosync-quorumtool -s")
    assert shown.status == 0
    assert "Quorate:          Yes\n" in shown.out
    assert "Expected votes:   3\n" in shown.out
    for name in ("pve2", "pve3"):
        await three.nodes[name].power_off()
    shown = await three.ssh("pve1", "corosync-quorumtool -s")
    assert shown.status == 2
    assert "Quorum:           2 Activity blocked\n" in shown.out


async def test_psmisc_is_missing(three: ClusterNodes) -> None:
    """Even if this computer has it."""
    missing = await three.ssh("pve1", "killall --version")
    assert missing.err == "sh: killall: not found\n"
    assert missing.status == 127


async def test_pmxcfs_stops_and_starts(three: ClusterNodes) -> None:
    """Without pve-cluster, /etc/pve is empty, and its tools and keys do not work."""
    both = "systemctl stop pve-cluster; ls $PROVD_ROOT/etc/pve; pvecm status"
    stopped = await three.ssh("pve2", both)
    assert stopped.out == ""
    assert stopped.status == 111
    assert stopped.err.startswith("ipcc_send_rec[1] failed")
    assert (await three.ssh("pve2", "true")).status == 255
    assert three.online()["pve2"]  # corosync is another service
    root = three.nodes["pve2"].root
    done = await trio.run_process([root / "usr/local/bin/systemctl", "restart", "pve-cluster"])
    assert done.returncode == 0
    assert (await three.ssh("pve2", "cat $PROVD_ROOT/etc/pve/nodes/pve1/host.fw")).out.startswith("[OPTIONS]")
    assert (three.cluster.pve / "nodes/pve3/pve-ssl.pem").exists()


async def test_disarmed_node_does_not_come_back(three: ClusterNodes) -> None:
    """Disabled services stay off when the old system boots. No key works."""
    disarm = (
        "systemctl disable --now pve-ha-lrm pve-ha-crm corosync pve-cluster"
        " && rm $PROVD_ROOT/etc/corosync/corosync.conf $PROVD_ROOT/etc/corosync/authkey"
        " && systemctl is-enabled corosync pve-ha-lrm pveproxy"
    )
    ended = await three.ssh("pve3", disarm)
    assert ended.out == "disabled\ndisabled\nenabled\n"
    assert ended.status == 0
    assert not three.online()["pve3"]
    await three.nodes["pve3"].power_off()
    await three.up("pve3")
    assert not three.online()["pve3"]
    assert list(Machine(three.nodes["pve3"].root).pve.iterdir()) == []
    assert (await three.ssh("pve3", "true")).status == 255


@pytest.mark.parametrize(("removed", "comes_back"), [("corosync.conf", True), ("authkey", False)])
async def test_pmxcfs_restores_corosync_conf(three: ClusterNodes, removed: str, comes_back: bool) -> None:
    """At the next boot it starts corosync. Only the missing key prevents a return."""
    stop = f"systemctl disable --now corosync; rm $PROVD_ROOT/etc/corosync/{removed}"
    assert (await three.ssh("pve3", stop)).status == 0
    assert (await three.ssh("pve3", "systemctl is-active corosync")).out == "inactive\n"
    await three.nodes["pve3"].power_off()
    await three.up("pve3")
    active = (await three.ssh("pve3", "systemctl is-active corosync")).out
    assert active == ("active\n" if comes_back else "failed\n")
    assert (three.nodes["pve3"].root / "etc/corosync/corosync.conf").exists()
    assert three.online()["pve3"] is comes_back


async def test_removed_while_it_was_off(three: ClusterNodes) -> None:
    """Its corosync exits when the old system boots, so it has no quorum."""
    await three.nodes["pve3"].power_off()
    assert (await three.ssh("pve1", "pvecm delnode pve3")).status == 0
    await three.up("pve3")
    assert list(three.online()) == ["pve1", "pve2"]
    assert (await three.ssh("pve3", "systemctl is-active corosync")).out == "failed\n"
    status = await three.ssh("pve3", "pvecm status; test -e $PROVD_ROOT/etc/pve/local")
    assert status.err == "Cannot initialize CMAP service\n"
    assert status.status == 1
    # What it writes now is its own affair.
    await three.ssh("pve3", "rm -r $PROVD_ROOT/etc/pve/nodes/pve1")
    assert (three.cluster.pve / "nodes/pve1/pve-ssl.pem").exists()


async def test_removed_while_it_runs(three: ClusterNodes) -> None:
    """The cluster ends its corosync. The node is reachable, but sees no other members."""
    ended = await three.ssh("pve1", "pvecm delnode pve3")
    assert ended.out == "Killing node 3\n"
    assert ended.err == ""
    assert (await three.ssh("pve3", "systemctl is-active corosync")).out == "inactive\n"
    client = Lab(three.cluster.directory, three.cluster, three.nursery, three.cluster.directory)
    async with client.root_session("127.77.0.3", PASSWORD) as session:
        rows = (await session.get("/cluster/status")).json()["data"]
        assert [row["quorate"] for row in rows if row["type"] == "cluster"] == [0]
    three_left = "ls $PROVD_ROOT/etc/pve/nodes"
    assert (await three.ssh("pve1", three_left)).out == "pve1\npve2\npve3\n"


async def test_unfinished_steps_of_a_removed_node(three: ClusterNodes) -> None:
    """Its directory and key are kept. A quorate node can save and remove them."""
    await three.nodes["pve3"].power_off()
    await three.ssh("pve1", "pvecm delnode pve3")
    listed = (await three.ssh("pve2", "ls $PROVD_ROOT/etc/pve/nodes/pve3")).out.split()
    assert listed == ["host.fw", "lrm_status", "pve-ssl.key", "pve-ssl.pem", "ssh_known_hosts"]
    tidy = (
        "cd $PROVD_ROOT/etc/pve && tar -C nodes -cf $PROVD_ROOT/tmp/pve3.tar pve3 && rm -r nodes/pve3"
        " && grep -v root@pve3 priv/authorized_keys > priv/keys.new && mv priv/keys.new priv/authorized_keys"
        " && tar -tf $PROVD_ROOT/tmp/pve3.tar | grep -c /"
    )
    assert (await three.ssh("pve2", tidy)).out == "6\n"
    assert not (three.cluster.pve / "nodes/pve3").exists()
    with three.cluster.edit():
        pass
    assert not (three.cluster.pve / "nodes/pve3").exists()
    assert not any("root@pve3" in line for line in three.cluster.authorized_keys())


async def test_guests_are_files(three: ClusterNodes) -> None:
    """A guest's configuration is in its node's directory, and can be moved or removed."""
    with three.cluster.edit() as state:
        state.guests = [Guest(vmid=100, node="pve3"), Guest(vmid=101, node="pve3", type="lxc")]
    listed = "cd $PROVD_ROOT/etc/pve/nodes; ls pve*/qemu-server/* pve*/lxc/* 2>/dev/null"
    assert (await three.ssh("pve1", listed)).out == "pve3/lxc/101.conf\npve3/qemu-server/100.conf\n"
    with three.cluster.edit() as state:
        state.guests[0].node = "pve2"
    assert (await three.ssh("pve1", listed)).out == "pve2/qemu-server/100.conf\npve3/lxc/101.conf\n"
    await three.ssh("pve1", "rm -r $PROVD_ROOT/etc/pve/nodes/pve3/lxc")
    with three.cluster.edit() as state:
        state.ha_maintenance = []
    assert (await three.ssh("pve1", listed)).out == "pve2/qemu-server/100.conf\n"


async def test_removed_configuration_comes_back_with_a_change(three: ClusterNodes) -> None:
    """pmxcfs writes corosync.conf again when the cluster's configuration changes."""
    await three.ssh("pve2", "rm $PROVD_ROOT/etc/corosync/corosync.conf")
    conf = three.nodes["pve2"].root / "etc/corosync/corosync.conf"
    with three.cluster.edit() as state:
        state.ha_maintenance = []
    assert not conf.exists()
    assert (await three.ssh("pve1", "pvecm delnode pve3")).status == 0
    assert conf.read_bytes() == (three.cluster.pve / "corosync.conf").read_bytes()


async def test_missed_change_of_nodes(three: ClusterNodes) -> None:
    """Corosync exits on a node that was off during a change, until it gets the new corosync.conf.

    Online nodes get it automatically.
    """
    await three.nodes["pve2"].power_off()
    with three.cluster.edit() as state:
        state.expected_votes = 1
    assert (await three.ssh("pve1", "pvecm delnode pve3")).status == 0
    conf = (three.nodes["pve1"].root / "etc/corosync/corosync.conf").read_text()
    assert "name: pve3" not in conf
    await three.up("pve2")
    assert not three.online()["pve2"]
    assert (await three.ssh("pve2", "systemctl is-active corosync")).out == "failed\n"
    assert (await three.ssh("pve2", "systemctl restart corosync")).status == 1
    three.cluster.repair_configuration("pve2")
    assert (await three.ssh("pve2", "systemctl restart corosync")).status == 0
    assert three.online() == {"pve1": True, "pve2": True}


# --- high availability ----------------------------------------------------------------------------------


async def test_maintenance(three: ClusterNodes) -> None:
    """HA services leave a node in maintenance mode after a moment, and return afterwards."""
    with three.cluster.edit() as state:
        state.guests = [Guest(vmid=100, node="pve3"), Guest(vmid=101, node="pve3")]
        state.ha_resources = [
            HaResource(sid="vm:100", node="pve3"),
            HaResource(sid="vm:101", node="pve3", state="stopped"),
        ]
        state.timings.ha_move = 0.3
    assert (await three.ssh("pve1", "ha-manager crm-command node-maintenance enable pve3")).status == 0
    state = three.cluster.read()
    assert state.ha_resources[0].node == "pve3"
    assert state.ha_maintenance == ["pve3"]
    shown = (await three.ssh("pve2", "ha-manager status")).out
    assert "\nlrm pve3 (maintenance mode, " in shown
    await eventually(lambda: three.cluster.read().ha_resources[0].node == "pve1")
    assert (await three.ssh("pve3", "qm set 101 --onboot 1")).status == 0
    assert [guest.node for guest in three.cluster.read().guests] == ["pve1", "pve3"]
    assert "\nservice vm:100 (pve1, started)\n" in (await three.ssh("pve2", "ha-manager status")).out
    assert (await three.ssh("pve1", "ha-manager crm-command node-maintenance disable pve3")).status == 0
    await eventually(lambda: three.cluster.read().ha_resources[0].node == "pve3")
    assert three.cluster.read().ha_maintenance == []


@pytest.mark.parametrize(
    ("words", "err"),
    [
        ("crm-command node-maintenance enable pve9", "no such cluster node 'pve9'\n"),
        ("crm-command node-maintenance enable", "400 not enough arguments\n"),
        ("crm-command node-maintenance enable 'a b'", "400 Parameter verification failed.\n"),
        ("", "ERROR: no command specified\n"),
        ("dance", "ERROR: unknown command 'ha-manager dance'\n"),
    ],
)
async def test_maintenance_errors(three: ClusterNodes, words: str, err: str) -> None:
    """They change nothing."""
    ended = await three.ssh("pve1", f"ha-manager {words}")
    assert ended.err.startswith(err)
    assert ended.status == 255
    assert three.cluster.read().ha_maintenance == []


async def test_maintenance_needs_quorum_and_another_node(three: ClusterNodes) -> None:
    """Otherwise the services stay."""
    with three.cluster.edit() as state:
        state.ha_resources = [HaResource(sid="ct:100", node="pve1")]
        state.timings.ha_move = 0.0
    await three.nodes["pve3"].power_off()
    with three.cluster.edit() as state:
        state.ha_maintenance = ["pve2"]
    await three.ssh("pve1", "ha-manager crm-command node-maintenance enable pve1")
    assert three.cluster.read().ha_resources[0].node == "pve1"
    await three.nodes["pve2"].power_off()
    ended = await three.ssh("pve1", "ha-manager crm-command node-maintenance disable pve1")
    assert ended.err == "cfs-lock 'domain-ha' error: no quorum!\n"
    assert ended.status == 255
