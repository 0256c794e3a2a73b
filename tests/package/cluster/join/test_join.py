"""How a host joins: with running nodes, a host with its own SSH server, and the membership lock."""

import getpass
import math
from collections.abc import AsyncIterator
from datetime import UTC, datetime
from functools import partial
from ipaddress import ip_address
from pathlib import Path

import pytest
import trio
from attrs import define
from trio.testing import MockClock

from deploy.lab.cluster import install_pve_tools, stop_daemons
from deploy.lab.cluster.api.https_server import serve_api
from deploy.lab.cluster.corosync.history import watchdog_resets
from deploy.lab.cluster.node import ssh_keys
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.state import HaResource
from deploy.lab.machine.installed_system import InstalledSystem
from package.proxmox.admin_lab import PASSWORD, Lab, open_admin
from project.lab.cluster_lab import put_guest
from provd.cluster.join.join import ClusterJoin, wait_for_certificate
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.quorum_guard import guard_quorum
from provd.domain.activity import Event
from provd.domain.cluster.config_backup import ClusterEntry
from provd.domain.errors import ClusterFailed, JoinFailed
from provd.domain.hosts import HostOptions, Mac
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Operation
from provd.domain.text.secrets import Secret
from provd.proxmox.api.client import CertificateChanged
from provd.proxmox.commands import join as commands
from provd.proxmox.context import OperationContext
from provd.proxmox.ssh.host import HostSsh
from provd.store import hosts, operations
from provd.store.host_changes import Change
from provd.system.keys import KeyPair
from support.timeouts import TIMEOUT

IP = "127.77.0.50"
NOW = datetime(2026, 11, 22, tzinfo=UTC)


@define
class Scene:
    """`host` is pve50, which was just installed."""

    lab: Lab
    root: Path
    ssh: HostSsh
    context: OperationContext
    cluster_join: ClusterJoin

    async def join(self) -> None:
        """As a rebuild does, and again after each restart of provd."""
        await self.cluster_join.acquire_lock(self.context)
        await self.cluster_join.run(self.context, self.ssh)

    async def join_until(self, event: Event) -> None:
        """provd is killed when `event` was reported."""
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self.join)
            while True:
                changed = self.lab.app_state.change_signal.next()
                if any(line.event == event for line in self.lab.activity()):
                    break
                await changed.wait()
            nursery.cancel_scope.cancel(reason="killed")

    def nodes(self) -> dict[str, bool]:
        return self.lab.nodes.online()

    def faults(self, **faults: object) -> None:
        with self.lab.cluster.edit() as state:
            for name, value in faults.items():
                setattr(state.faults, name, value)


@pytest.fixture(params=[(3, True)], ids=["three by key"])
async def scene(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[Scene]:
    """Parameters: the number of nodes, and whether provd has an SSH key to them or the password."""
    size, has_key = request.param
    async with open_admin(tmp_path, size) as lab, trio.open_nursery() as nursery:
        root = tmp_path / "pve50"
        port = lab.cluster.read().ssh_port
        install_pve_tools(root, cluster_dir=lab.cluster.directory, hostname="pve50", ip=IP)
        for directory in ("run", "tmp", "var/log"):
            (root / directory).mkdir(parents=True, exist_ok=True)
        host_keys = ssh_keys.make_host_keys(root / "etc/ssh", "root@pve50")
        key = KeyPair.generate("temporary")
        (root / "root/.ssh/authorized_keys2").write_text(f"{key.public_line}\n")
        await nursery.start(InstalledSystem(root=root, ip=IP, ssh_port=port, say=print).serve_ssh)
        await nursery.start(partial(serve_api, lab.cluster, "pve50", root=root))

        def begin(change: Change) -> Operation:
            host = hosts.register(change.db, "pve50", Mac("02:00:00:00:00:50"), "nuc", HostOptions(), NOW)
            hosts.set_state(change.db, host.id, State.FIRST_BOOT, NOW)
            hosts.set_address(change.db, host.id, ip_address(IP), None, None)
            return operations.open_(change.db, host, Kind.REBUILD, "a test", NOW)

        operation = await lab.app_state.change(begin)
        password: Secret | None = None if has_key else PASSWORD
        admin = lab.admin if has_key else lab.admin_with(None)
        yield Scene(
            lab,
            root,
            HostSsh(
                address=ip_address(IP),
                port=port,
                user=getpass.getuser(),
                key=key,
                host_keys=tuple(host_keys.values()),
            ),
            OperationContext(app_state=lab.app_state, operation=operation, password=password),
            ClusterJoin(MembershipLock(lab.app_state), admin, nobody_is_off),
        )
        stop_daemons(root)
        nursery.cancel_scope.cancel(reason="the test is over")


async def nobody_is_off(context):
    return ()


every_access = pytest.mark.parametrize(
    "scene",
    [(1, True), (1, False), (3, True), (3, False)],
    indirect=True,
    ids=["one by key", "one by password", "three by key", "three by password"],
)


@every_access
async def test_a_host_joins(scene: Scene) -> None:
    """It gets corosync's files, and no credential of the cluster."""
    await scene.join()
    assert scene.nodes()["pve50"]
    assert all(scene.nodes().values())
    password = PASSWORD.reveal().encode()
    assert not any(password in path.read_bytes() for path in scene.root.rglob("*") if path.is_file())
    assert scene.lab.admin.key is not None
    assert scene.lab.activity()[-1].event == Event.JOIN_VERIFIED


@every_access
async def test_a_join_continues_after_a_kill(scene: Scene) -> None:
    """The host went on meanwhile; it is added once."""
    scene.faults(udp_blocked=True)
    await scene.join_until(Event.JOIN_WAITS_FOR_QUORUM)
    version = scene.lab.cluster.read().config_version
    scene.faults(udp_blocked=False)
    await scene.join()
    assert scene.nodes()["pve50"]
    assert scene.lab.cluster.read().config_version == version


async def test_a_host_that_was_listed_before_the_kill_is_added_again(scene: Scene) -> None:
    """Under the same entry: the expected votes do not change."""
    await scene.lab.admin.add_node("pve50", {"link0": IP}, None)
    before = len(scene.lab.cluster.history())
    await scene.join()
    assert scene.nodes()["pve50"]
    assert {moment.expected_votes for moment in scene.lab.cluster.history()[before:]} == {4}


@pytest.mark.parametrize("scene", [(1, True), (1, False)], indirect=True, ids=["key", "password"])
async def test_a_cluster_of_one_that_lost_its_quorum_by_a_kill(scene: Scene) -> None:
    """Right after the host was listed. provd restores the quorum over SSH, or in the API's shell."""
    await scene.lab.admin.add_node("pve50", {"link0": IP}, None)
    assert not scene.lab.cluster.read().quorate
    await scene.join()
    assert scene.nodes() == {"pve1": True, "pve50": True}


@pytest.fixture
def no_shell(monkeypatch: pytest.MonkeyPatch) -> None:
    async def fails(*_: object) -> None:
        raise ClusterFailed("the shell is tcsh")

    monkeypatch.setattr("provd.proxmox.admin.run_as_root", fails)


@pytest.mark.usefixtures("no_shell")
@pytest.mark.parametrize("scene", [(1, False)], indirect=True, ids=["password"])
async def test_names_the_commands_if_it_cannot_restore_the_quorum(scene: Scene) -> None:
    await scene.lab.admin.add_node("pve50", {"link0": IP}, None)
    with pytest.raises(ClusterFailed, match=r"`pvecm expected 1` and then `pvecm delnode pve50`.*tcsh"):
        await scene.cluster_join.run(scene.context, scene.ssh)


async def test_retries_while_the_cluster_refuses_the_host(scene: Scene) -> None:
    """Its reason is reported, and the host is not touched."""
    scene.faults(addnode_errors={"link0": "is wrong"})
    await scene.join_until(Event.JOIN_REFUSED)
    assert "invalid corosync.conf" in scene.lab.told()[-1]
    assert not (scene.root / "etc/corosync/authkey").exists()
    scene.faults(addnode_errors={})
    await scene.join()
    assert scene.nodes()["pve50"]


async def test_a_host_with_guests_does_not_join(scene: Scene) -> None:
    """The cluster's /etc/pve would replace their configuration. Nothing is added."""
    put_guest(scene.root, "pve50")
    with pytest.raises(JoinFailed, match="pve50 cannot join: it has guest 100"):
        await scene.join()
    assert "pve50" not in scene.nodes()


async def test_a_failed_join_leaves_nothing(scene: Scene) -> None:
    """The host's half is undone by the clean-up; here its entry goes, and the next try works."""
    scene.faults(corosync_fails=True)
    with pytest.raises(JoinFailed, match="corosync did not start"):
        await scene.join()
    assert scene.nodes()["pve50"] is False
    assert await scene.cluster_join.remove_entry(scene.context) == ""
    assert "pve50" not in scene.nodes()


@pytest.mark.usefixtures("no_shell")
@pytest.mark.parametrize("scene", [(1, False)], indirect=True, ids=["password"])
async def test_what_a_failed_join_left_is_named(scene: Scene) -> None:
    """A cluster of one has no quorum then."""
    scene.faults(corosync_fails=True)
    with pytest.raises(JoinFailed):
        await scene.join()
    assert any("run `pvecm expected 1` on pve1" in line for line in scene.lab.told())
    assert await scene.cluster_join.remove_entry(scene.context) == (
        "the cluster lists pve50 and has no quorum: run `pvecm expected 1` and then `pvecm delnode pve50` "
        "on another node"
    )


# --- corosync's networks ----------------------------------------------------------------------------

alone = pytest.mark.parametrize("scene", [(1, True), (1, False)], indirect=True, ids=["key", "password"])


def move_corosync(scene, link="127.78.0.{}", addresses=("127.78.0.50",)):
    with scene.lab.cluster.edit() as state:
        for node in state.nodes.values():
            node.links = {"0": link.format(node.nodeid)}
    with Machine(scene.root).edit() as own:
        own.addresses = list(addresses)


@alone
async def test_joins_a_corosync_network_with_names_that_only_nodes_know(scene):
    (scene.lab.cluster.machine_root("pve1") / "etc/hosts").write_text("127.78.0.1 ring-1\n")
    move_corosync(scene, "ring-{}")
    await scene.join()
    assert scene.lab.cluster.read().nodes["pve50"].links == {"0": "127.78.0.50"}
    assert "127.78.0.1 ring-1\n" in (scene.root / "etc/hosts").read_text()


async def test_is_not_added_without_an_address_in_the_corosync_network(scene):
    move_corosync(scene, addresses=())
    with pytest.raises(JoinFailed, match=r"no address in the network of corosync link 0 \(127.78.0.1"):
        await scene.join()
    assert "pve50" not in scene.nodes()


async def test_removes_an_entry_without_the_management_address(scene):
    move_corosync(scene)
    scene.faults(corosync_fails=True)
    with pytest.raises(JoinFailed, match="corosync did not start"):
        await scene.join()
    await scene.cluster_join.remove_entry(scene.context)
    assert "pve50" not in scene.nodes()


# --- the watchdog -----------------------------------------------------------------------------------


def use_ha(scene):
    with scene.lab.cluster.edit() as state:
        state.ha_resources.append(HaResource(sid="vm:100", node="pve1"))


@pytest.mark.parametrize("scene", [(1, True)], indirect=True)
async def test_a_bare_addnode_lets_the_watchdog_expire(scene):
    use_ha(scene)
    await scene.lab.admin.add_node("pve50", {"link0": IP}, None)
    assert watchdog_resets(scene.lab.cluster.history(), math.inf) == {"pve1"}


@alone
@pytest.mark.parametrize(("has_ha", "votes"), [(True, 1), (False, 1), (False, 2)])
async def test_the_only_node_survives_a_hanging_join_without_provd(scene, monkeypatch, has_ha, votes):
    monkeypatch.setattr(type(scene.context), "membership", ClusterEntry(votes=votes))
    if has_ha:
        use_ha(scene)
    scene.faults(udp_blocked=True)
    await scene.join_until(Event.JOIN_STARTED)
    while not scene.lab.cluster.read().quorate:
        await trio.sleep(0.1)
    assert scene.nodes() == {"pve1": True, "pve50": False}
    assert not watchdog_resets(scene.lab.cluster.history(), math.inf)
    scene.faults(udp_blocked=False)
    await scene.join()
    assert scene.lab.cluster.read().expected_votes == 2
    assert not (scene.lab.cluster.machine_root("pve1") / "run/provd-quorum-guard/pid").exists()


@pytest.mark.parametrize("scene", [(1, True)], indirect=True)
async def test_the_guard_beside_a_leaving_host_with_quorum_alone_needs_its_corosync_link(scene):
    pid_file = scene.lab.cluster.machine_root("pve1") / "run/provd-quorum-guard/pid"
    scene.lab.cluster.add_cluster_node("pve50", "127.77.0.50", online=False)
    with scene.lab.cluster.edit() as state:
        state.nodes["pve50"].votes = 2
        state.expected_votes = 3
    cluster = await scene.lab.admin.cluster(None)
    with pytest.raises(ClusterFailed, match="Repair its corosync link"):
        await guard_quorum(scene.context, scene.lab.admin, cluster, votes=2)
    assert not pid_file.exists()

    with scene.lab.cluster.edit() as state:
        state.nodes["pve50"].online = True
    await guard_quorum(scene.context, scene.lab.admin, await scene.lab.admin.cluster(None), votes=2)
    assert pid_file.exists()
    assert scene.nodes() == {"pve1": True, "pve50": True}
    assert scene.lab.cluster.read().expected_votes == 3

    with scene.lab.cluster.edit() as state:  # The host leaves.
        state.nodes["pve50"].online = False
    with trio.fail_after(TIMEOUT):
        while not scene.lab.cluster.read().quorate:
            await trio.sleep(0.1)


@pytest.mark.parametrize("scene", [(1, True)], indirect=True)
async def test_a_host_with_a_majority_says_that_it_has_not_connected(scene, monkeypatch):
    monkeypatch.setattr(type(scene.context), "membership", ClusterEntry(votes=2, keep_entry=True))
    monkeypatch.setattr(commands, "start_command", partial(commands.start_command, sync_seconds=0))
    scene.faults(udp_blocked=True)
    with pytest.raises(JoinFailed, match="corosync did not connect"):
        await scene.join()


@pytest.mark.usefixtures("no_shell")
@pytest.mark.parametrize("scene", [(1, False)], indirect=True)
async def test_is_not_added_if_the_only_node_cannot_be_guarded(scene):
    use_ha(scene)
    await scene.join_until(Event.JOIN_REFUSED)
    assert "HA would reset pve1" in scene.lab.told()[-1]
    assert "pve50" not in scene.nodes()


async def test_a_host_withdraws_if_the_cluster_file_system_does_not_arrive(scene, monkeypatch):
    monkeypatch.setattr(commands, "start_command", partial(commands.start_command, sync_seconds=0))
    (scene.lab.cluster.pve / "pve-root-ca.pem").unlink()
    with pytest.raises(JoinFailed, match="/etc/pve did not arrive"):
        await scene.join()
    assert not scene.nodes()["pve50"]


# --- the new certificate ----------------------------------------------------------------------------

FORMER = CertificateChanged("pve5", "AB", "CD")
SILENT = ClusterFailed("pve5 does not answer")


class ClusterNode:
    """Fails with `failure` for `seconds`, and then in every second comparison for as long again."""

    def __init__(self, failure: ClusterFailed, seconds: float) -> None:
        self._failure = failure
        self._seconds = seconds
        self._asked = 0
        self.reported: list[str] = []

    async def compare(self) -> None:
        await trio.sleep(0.1)
        self._asked += 1
        age = trio.current_time()
        if age < self._seconds or (age < 2 * self._seconds and self._asked % 2):
            raise self._failure

    async def report(self, sentence: str) -> None:
        await trio.lowlevel.checkpoint()
        self.reported.append(sentence)


async def test_the_former_certificate_means_not_yet(autojump_clock: MockClock) -> None:
    """pveproxy serves it for many seconds after `pvecm add` has ended, and then in turn with the new one."""
    node = ClusterNode(FORMER, 40)
    await wait_for_certificate("pve5", node.compare, node.report)
    assert 40 <= trio.current_time() < 45
    assert node.reported == ["waiting for pveproxy on pve5 to load its new certificate"]


async def test_another_certificate_for_good_is_a_failure(autojump_clock: MockClock) -> None:
    """Whoever answers at the host's address is not the node that the cluster knows."""
    node = ClusterNode(FORMER, 10**6)
    with pytest.raises(JoinFailed, match="AB was expected, it presents CD"):
        await wait_for_certificate("pve5", node.compare, node.report)


async def test_a_node_that_does_not_answer_is_reported(autojump_clock: MockClock) -> None:
    """The cluster's firewall may not let provd in: the join counts."""
    node = ClusterNode(SILENT, 10**6)
    await wait_for_certificate("pve5", node.compare, node.report)
    assert trio.current_time() < 15
    assert node.reported == [
        "pve5 is in the cluster, but its certificate could not be compared: pve5 does not answer"
    ]
