"""The lab of `deploy/try`: prepared once, run as a program, and ended without leftovers."""

import stat
import subprocess
import sys
from itertools import count
from math import inf
from pathlib import Path
from unittest.mock import AsyncMock, Mock

import httpx
import pytest
import trio
import yaml

from deploy.lab import homelab, operator
from deploy.lab.cluster import Cluster
from deploy.lab.homelab import Lab, free_port, prepare, serve_files
from deploy.lab.machine.boot.firmware import NETWORK, BootOrder
from deploy.lab.machine.machine import Phase
from deploy.lab.machines import MACHINES
from project.lab.scripted_daemon import scripted_daemon
from support.known_warnings import STRICT
from support.tiers import needs
from support.timeouts import TIMEOUT

FIRST, SECOND, THIRD, NODE = (spec.mac for spec in MACHINES)


def processes_of(directory: Path) -> list[str]:
    """The command lines of all processes that contain the directory."""
    lines = []
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        try:
            lines.append(file.read_bytes().replace(b"\0", b" ").decode(errors="replace"))
        except OSError:
            continue
    return [line for line in lines if str(directory) in line]


def test_prepared_files(tmp_path: Path) -> None:
    """The daemon can read all of them, and only the owner the secrets. A second preparation fails."""
    made = prepare(tmp_path / "lab", port=18080)
    document = yaml.safe_load(made.configuration.read_text())
    assert document["server"] == {
        "public_url": "http://127.0.0.1:18080",
        "listen": "127.0.0.1:18080",
        "image_listen": f"127.0.0.1:{made.ports.images}",
    }
    assert document["pxe"] == {"enabled": False}
    assert document["proxmox"]["existing_node"] == homelab.CLUSTER_IP
    assert len(document["proxmox"]["join_fingerprint"].split(":")) == 32
    assert document["credentials"]["root_password_hash"].startswith("$6$")
    password = Path(document["credentials"]["cluster_password_file"])
    assert password.read_text().strip() == homelab.CLUSTER_PASSWORD
    for secret in (password, made.configuration):
        assert stat.S_IMODE(secret.stat().st_mode) == 0o600
    types = yaml.safe_load((tmp_path / "lab/server-types.yaml").read_text())["server_types"]
    assert [(name, kind["gpu"]) for name, kind in types.items()] == [("nuc", False), ("gpu-node", True)]
    assert Lab.open(tmp_path / "lab") == made
    with pytest.raises(FileExistsError):
        prepare(tmp_path / "lab", port=18080)


def test_the_cluster_of_the_lab(tmp_path: Path) -> None:
    """Three nodes, one of them a machine that is off. Token and key are valid."""
    made = prepare(tmp_path / "lab", port=18080)
    cluster = Cluster.open(made.cluster_dir)
    state = cluster.read()
    assert {name: node.online for name, node in state.nodes.items()} == {
        "pve1": True,
        "pve2": True,
        "pve3": False,
    }
    credentials = yaml.safe_load(made.configuration.read_text())["credentials"]
    name, _, secret = Path(credentials["cluster_token_file"]).read_text().strip().partition("=")
    assert state.tokens[name].secret == secret
    key = Path(credentials["cluster_ssh_key_file"])
    public = subprocess.run(["ssh-keygen", "-y", "-f", key], capture_output=True, text=True, check=True)
    assert any(public.stdout.split()[1] in line for line in cluster.authorized_keys())
    for secret_file in (key, Path(credentials["cluster_token_file"])):
        assert stat.S_IMODE(secret_file.stat().st_mode) == 0o600
    homelab.add_life(cluster)
    state = cluster.read()
    assert {guest.node for guest in state.guests} == {"pve1", "pve2"}
    assert [resource.node for resource in state.ha_resources] == ["pve1"]


def test_a_lab_without_token_and_key(tmp_path: Path) -> None:
    """The daemon has only the password, and the cluster one node."""
    made = prepare(tmp_path / "lab", port=18080, nodes=1, specs=(), trusted=False)
    credentials = yaml.safe_load(made.configuration.read_text())["credentials"]
    assert set(credentials) == {"root_password_hash", "cluster_password_file"}
    assert list(Cluster.open(made.cluster_dir).read().nodes) == ["pve1"]


async def test_serves_the_files_of_the_installer(tmp_path: Path) -> None:
    """Only these three, with their length, also for HEAD."""
    made = prepare(tmp_path / "lab", port=1)
    async with trio.open_nursery() as nursery, httpx.AsyncClient(trust_env=False, timeout=TIMEOUT) as client:
        [url] = await nursery.start(serve_files, made.directory / "files", made.ports.files)
        for name, size in homelab.FILES.items():
            assert len((await client.get(f"{url}/{name}")).content) == size
            assert (await client.head(f"{url}/{name}")).headers["content-length"] == str(size)
        assert (await client.get(f"{url}/../lab.json")).status_code == 404
        assert (await client.post(f"{url}/vmlinuz")).status_code == 404
        nursery.cancel_scope.cancel()


async def test_waits_until_every_idle_machine_can_be_installed(monkeypatch: pytest.MonkeyPatch) -> None:
    """Unregistered machines count as not ready. Busy ones and nodes are skipped."""
    monkeypatch.setattr(operator, "READY_POLL_SECONDS", 0)
    hosts = [
        {"id": 1, "mac": FIRST, "operation_id": 7},
        {"id": 2, "mac": SECOND, "operation_id": None},
        {"id": 3, "mac": NODE.upper(), "operation_id": None},
    ]
    registered = iter(range(1, 4))
    verdicts = {2: ["blocked", "blocked", "warning"]}

    def answer(request: httpx.Request) -> httpx.Response:
        if request.url.path == "/api/hosts":
            return httpx.Response(200, json={"hosts": hosts[: next(registered, 3)]})
        if request.url.path == "/api/cluster/updates":
            return httpx.Response(200)
        assert request.url.query == b"dry_run=true"
        return httpx.Response(200, json={"verdict": verdicts[int(request.url.path.split("/")[3])].pop(0)})

    transport = httpx.MockTransport(answer)
    async with httpx.AsyncClient(base_url="http://provd", transport=transport) as client:
        with trio.fail_after(TIMEOUT):
            await operator.wait_for_rebuilds(client, MACHINES)
    assert verdicts == {2: []}


async def test_a_machine_that_is_on_is_not_powered_on(tmp_path: Path) -> None:
    """The unregistered machine has a system if it was installed in an earlier run of the lab."""
    made = prepare(tmp_path / "lab", port=1)
    [spec] = [spec for spec in made.specs if not spec.register]
    machine = made.machine(spec, pace=inf, say=print)
    checks = count()
    checked = trio.Event()

    def answer(request: httpx.Request) -> httpx.Response:
        if next(checks) == 2:
            checked.set()
        return httpx.Response(200, json={"hosts": []})

    async with (
        httpx.AsyncClient(base_url="http://provd", transport=httpx.MockTransport(answer)) as client,
        trio.open_nursery() as nursery,
    ):
        nursery.start_soon(machine.run_until_off)
        await machine.wait_phase(Phase.FIRMWARE)
        work = operator.Operator(
            specs=(spec,),
            machines=(machine,),
            client=client,
            iso=None,
            nursery=nursery,
            say=print,
            poll_seconds=0,
        ).work
        nursery.start_soon(work)
        await checked.wait()
        nursery.cancel_scope.cancel()
    assert machine.boots == 1


@pytest.mark.parametrize("armed_until", [None, "2026-01-01T00:00:00Z"])
async def test_the_operator_of_a_rehearsal_waits_for_the_offer(armed_until: str | None) -> None:
    host = {"mac": NODE, "state": "ready", "operation_id": 1, "armed_until": armed_until}
    reply = {"hosts": [host], "kind": "rehearsal", "steps": [{"step": "live", "place": "here"}]}
    machine = Mock(mac=NODE, phase=Phase.OFF, wait_phase=AsyncMock())
    transport = httpx.MockTransport(lambda _: httpx.Response(200, json=reply))
    async with httpx.AsyncClient(base_url="http://provd", transport=transport) as client:
        await operator.Operator(
            specs=(Mock(plug=False),),
            machines=(machine,),
            client=client,
            iso=None,
            nursery=Mock(),
            say=print,
            poll_seconds=0,
        ).look()
    assert machine.power_off.called == bool(armed_until)


@needs("sshd")
async def test_a_running_lab(tmp_path: Path) -> None:
    """It waits for the daemon, registers three machines, boots them on request, and ends cleanly."""
    made = prepare(tmp_path / "lab", port=free_port())
    command = [
        sys.executable,
        *STRICT,
        "-m",
        "deploy.lab",
        "run",
        str(made.directory),
        "--pace",
        "0",
        "--poll-seconds",
        "0.05",
    ]
    program = await trio.lowlevel.open_process(
        command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL
    )
    said = b""

    async def read_until(text: str) -> None:
        nonlocal said
        assert program.stdout is not None
        while text.encode() not in said:
            chunk = await program.stdout.receive_some()
            print(chunk.decode(), end="")  # for whoever reads a failure
            assert chunk
            said += chunk
        said = said.partition(text.encode())[2]

    try:
        with trio.fail_after(TIMEOUT):
            await read_until("waiting for provd: ")
            async with scripted_daemon(made.ports.daemon) as daemon:
                daemon.armed = False
                await daemon.wait_for("/api/hosts", 4)
                await daemon.wait_for(f"/ipxe/{THIRD.replace(':', '-')}")
                assert set(daemon.hosts) == {FIRST, SECOND, NODE}
                registered = [request.json for request in daemon.of("/api/hosts")[:3]]
                assert [host["server_type"] for host in registered] == ["nuc", "gpu-node", "nuc"]
                assert [host.get("hostname") for host in registered] == [None, None, "pve3"]
                assert not daemon.of(f"/ipxe/{FIRST.replace(':', '-')}")
                first = made.directory / "machines" / FIRST.replace(":", "-")
                power = first / "root/run/initctl"
                for times in (1, 2, 3):
                    daemon.armed = True
                    daemon.hosts[FIRST] = "pxe_ready"
                    if times == 3:  # it restarts by itself, and the operator leaves its button alone
                        await daemon.wait_for("/api/hosts", len(daemon.of("/api/hosts")) + 1)
                        async with daemon.replying:  # The operator knows the state, and cannot look again.
                            power.write_text("reboot\n")
                            await read_until(f"{FIRST}  was told to reboot")
                            await read_until(f"{FIRST}  starts")
                    await daemon.wait_for("/api/hosts/1/installed", times)
                    await read_until(f"{FIRST}  has completed its start")
                    # provd's first-boot script does this, and the scripted one does not.
                    BootOrder(first / "efivars").put_first(NETWORK)
                    seen = len(daemon.of("/api/hosts"))
                    await daemon.wait_for("/api/hosts", seen + operator.RESTART_CHECKS + 3)
                    # One network boot each time, although the host is still said to be pxe_ready.
                    assert len(daemon.of(f"/ipxe/{FIRST.replace(':', '-')}")) == times
                    daemon.hosts[FIRST] = "ready"
                    await daemon.wait_for("/api/hosts", seen + operator.RESTART_CHECKS + 5)
            assert processes_of(made.directory / "machines")
            program.terminate()
            await read_until("the lab is stopped")
            assert await program.wait() == 0
    finally:
        program.terminate()  # SIGKILL would leave its sshd processes behind
        with trio.move_on_after(TIMEOUT, shield=True):
            await program.wait()
            assert program.stdout is not None
            await program.stdout.aclose()
    assert Cluster.open(made.cluster_dir).read().nodes["pve3"].online is False
    wipes = made.directory / "machines" / FIRST.replace(":", "-") / "disks/nvme0n1.wipes"
    assert wipes.read_text() == "3"
    assert not processes_of(made.directory)
