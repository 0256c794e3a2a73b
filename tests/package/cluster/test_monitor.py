"""The cluster monitor, with simulated nodes, a real sshd and a real database."""

import json
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import trio
import trio.testing
from attrs import evolve

from deploy.lab.homelab import free_port
from package.cluster.monitor_lab import CREDENTIALS, of, open_lab
from package.proxmox.served_cluster import NET
from provd.cli.output import check_lines
from provd.cluster.monitor import cluster_report_view
from provd.domain.checks import Check, Result, checks_view
from provd.proxmox.credentials.files import ClusterCredentials
from provd.store.cluster import nodes
from provd.system.keys import KeyPair

# --- the watch -------------------------------------------------------------------------------------


async def test_a_healthy_cluster(tmp_path: Path) -> None:
    """All nodes with release and certificate, and no problem."""
    async with open_lab(tmp_path) as lab:
        look = await lab.observe()
        view = cluster_report_view(look, ())
    assert Result.BLOCKED not in {check.result for check in look.checks}
    assert view["name"] == "lab"
    assert view["votes"] == 3
    assert view["spare_votes"] == 1
    assert view["quorate"] is True
    rows = view["members"]
    assert isinstance(rows, list)
    assert [row["name"] for row in rows] == ["pve1", "pve2", "pve3"]
    assert all(row["online"] and row["fingerprint"] and row["certificate_ends"] for row in rows)
    json.dumps(view)


async def test_reports_each_change_once(tmp_path: Path) -> None:
    """Nodes and quorum lost and regained, and an unreachable cluster: one activity row each."""
    async with open_lab(tmp_path) as lab:
        await lab.observe()
        assert lab.told() == []
        with lab.cluster.edit() as state:
            state.nodes["pve3"].online = False
        for _ in range(2):
            await lab.observe()
        assert lab.told() == ["cluster node pve3 is offline"]
        with lab.cluster.edit() as state:
            state.faults.peer_no_quorum = True
        await lab.observe()
        with lab.cluster.edit() as state:
            state.faults.peer_down = ["pve1", "pve2", "pve3"]
        for _ in range(2):
            await lab.observe()
        with lab.cluster.edit() as state:
            state.faults.peer_down = []
            state.faults.peer_no_quorum = False
            state.nodes["pve3"].online = True
        while (await lab.observe()).survey is None:
            pass  # the simulated API looks at the faults every 0.02 s
        _, lost, silent, *ended = lab.told()
        assert lost == "the cluster lost its quorum"
        assert "is unreachable" in silent
        assert len(ended) == 3
        assert {"the cluster has quorum again", "the cluster is reachable again"} < set(ended)


async def test_checks_run_one_at_a_time(tmp_path: Path) -> None:
    """The second one starts after the first. A cancelled one does not block the next."""
    async with open_lab(tmp_path) as lab:
        looks = []

        async def look() -> None:
            looks.append(await lab.observe())

        async with trio.open_nursery() as nursery:
            for _ in range(2):
                nursery.start_soon(look)
            while lab.watch.lock.statistics().tasks_waiting == 0:
                await trio.lowlevel.checkpoint()
            assert lab.watch.busy
        assert looks[0].at < looks[1].at
        async with trio.open_nursery() as nursery:
            nursery.start_soon(look)
            while not lab.watch.busy:
                await trio.lowlevel.checkpoint()
            nursery.cancel_scope.cancel()
        assert not lab.watch.busy
        assert (await lab.observe()).survey is not None


async def test_checks_periodically(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Soon after the start, then at intervals. Not without a cluster or credentials."""
    monkeypatch.setattr("provd.cluster.monitor.SOON", 0.0)
    monkeypatch.setattr("provd.cluster.monitor.EVERY", 0.05)
    async with open_lab(tmp_path) as lab:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(lab.watch.serve)
            seen = set()
            while len(seen) < 2:
                await trio.sleep(0.01)
                if lab.watch.last is not None:
                    seen.add(lab.watch.last.at)
            nursery.cancel_scope.cancel()
        for idle in (
            lab.open_watch(ClusterCredentials()),
            lab.open_watch(existing_node=None, join_fingerprint=""),
        ):
            async with trio.open_nursery() as nursery:
                nursery.start_soon(idle.serve)
                await trio.testing.wait_all_tasks_blocked()
                nursery.cancel_scope.cancel()
            assert idle.last is None


async def test_repeats_an_incomplete_check_soon(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The API of a node that has just joined does not respond yet."""
    monkeypatch.setattr("provd.cluster.monitor.SOON", 0.0)
    monkeypatch.setattr("provd.store.retry.FIRST_DELAY", 0.05)
    async with open_lab(tmp_path) as lab, trio.open_nursery() as nursery:
        with lab.cluster.edit() as state:
            state.faults.peer_down = ["pve3"]
        nursery.start_soon(lab.watch.serve)
        while lab.watch.last is None:
            await trio.sleep(0.01)
        assert lab.watch.last.survey is not None
        assert lab.watch.last.survey.unseen
        with lab.cluster.edit() as state:
            state.faults.peer_down = []
        while not lab.watch.last.complete:
            await trio.sleep(0.01)
        nursery.cancel_scope.cancel()


async def test_without_credentials(tmp_path: Path) -> None:
    """Only the certificate is read. The report has the command that creates credentials."""
    async with open_lab(tmp_path) as lab:
        look = await lab.open_watch(ClusterCredentials()).observe()
        assert look.survey is None
        assert "provd cluster connect" in of(look, "access")[0].advice
        assert lab.told() == []

        async def compared(**changes: Any) -> Check:
            [check] = of(
                await lab.open_watch(ClusterCredentials(), **changes).observe(), "proxmox.join_fingerprint"
            )
            return check

        outdated = await compared(join_fingerprint=":".join(["AB"] * 32))
        assert outdated.result is Result.BLOCKED
        named = outdated.message.split()[-1].rstrip(".")
        assert (await compared(join_fingerprint=named)).result is Result.OK
        assert (await compared(api_port=free_port())).result is Result.BLOCKED


# --- SSH -------------------------------------------------------------------------------------------


@asynccontextmanager
async def open_sshd(directory: Path, key: KeyPair) -> AsyncIterator[int]:
    """A real sshd on the addresses of all nodes that accepts `key` for this user."""
    port = free_port()
    directory.mkdir()
    directory.chmod(0o700)
    await trio.run_process(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", directory / "host"])
    (directory / "keys").write_text(key.public_line + "\n")
    (directory / "config").write_text(
        f"Port {port}\n"
        + "".join(f"ListenAddress {NET}.{number}\n" for number in (1, 2))
        + f"HostKey {directory}/host\nAuthorizedKeysFile {directory}/keys\nPidFile none\n"
        "StrictModes no\nUsePAM no\nPermitRootLogin prohibit-password\nPasswordAuthentication no\n"
        f"SetEnv HOME={directory}\n"  # without the user's .bashrc
    )
    program = next(path for path in ("/usr/sbin/sshd", "/usr/bin/sshd") if os.path.exists(path))
    async with trio.open_nursery() as nursery:
        run = partial(
            trio.run_process, [program, "-D", "-e", "-f", directory / "config"], stderr=-3, check=False
        )
        await nursery.start(run)
        while True:
            try:
                await (await trio.open_tcp_stream(f"{NET}.1", port)).aclose()
                break
            except OSError:
                await trio.sleep(0.02)
        yield port
        nursery.cancel_scope.cancel(reason="the test is over")


@pytest.mark.skipif(not os.path.exists("/usr/sbin/sshd"), reason="needs openssh-server")
@pytest.mark.skipif(os.geteuid() != 0, reason="logs in as root")
async def test_tests_ssh_and_pins_host_keys(tmp_path: Path) -> None:
    """After the first connection, other host keys are rejected until the node is forgotten."""
    key = KeyPair.generate("provd")
    credentials = evolve(CREDENTIALS, key=key)
    async with open_lab(tmp_path) as lab:
        async with open_sshd(tmp_path / "ssh", key) as port:
            watch = lab.open_watch(credentials, port)
            look = await watch.observe(check_ssh=True)
            assert of(look, "SSH")[-1].result == Result.OK
            assert "pve1, pve2" in of(look, "SSH")[-1].message
            assert of(look, "SSH")[0].result == Result.WARNING
            assert "pve3" in of(look, "SSH")[0].message
            assert any("host key SHA256:" in line for line in lab.told())
            pinned = {node.name: node.ssh_host_keys for node in lab.store.read(nodes.everyone)}
            assert len(pinned["pve1"]) == 1
            assert pinned["pve3"] == ()
            outsider = KeyPair.generate("a key that is not authorized")
            look = await lab.open_watch(evolve(credentials, key=outsider), port).observe(check_ssh=True)
            assert outsider.public_line in "".join(check_lines(checks_view(of(look, "SSH")), 60))
        async with open_sshd(tmp_path / "other", key) as port:
            look = await lab.open_watch(credentials, port).observe(check_ssh=True)
            assert {check.result for check in of(look, "SSH")} == {Result.WARNING, Result.BLOCKED}
            assert "host key SHA256:" in of(look, "SSH")[0].message
            advises_forget = ["cluster forget" in check.advice for check in of(look, "SSH")[:3]]
            assert advises_forget == [True, True, False], "pve3 is only unreachable"
            await lab.store.write(lambda db: nodes.forget(db, ["pve1"]))
            look = await lab.open_watch(credentials, port).observe(check_ssh=True)
            assert of(look, "SSH")[-1].result == Result.OK
            assert "pve1" in of(look, "SSH")[-1].message
