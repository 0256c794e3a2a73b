"""A small simulated cluster on loopback: a real HTTPS server, and programs that run as real processes."""

import shutil
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import httpx
import trio
from attrs import define

from deploy.lab.cluster import Cluster, Machine, install_pve_tools, stop_daemons
from deploy.lab.cluster.api.https_server import serve_api
from support.daemon.command import Ended
from support.timeouts import TIMEOUT

PASSWORD = "correct horse"
NODE = "127.77.0.1"
NEWCOMER = "127.77.0.5"
EPHEMERAL = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEphemeral provd-ephemeral"


@define
class Lab:
    directory: Path
    cluster: Cluster
    nursery: trio.Nursery
    newcomer: Path

    @property
    def cluster_node(self) -> Path:
        root = self.cluster.machine_root("pve1")
        assert root is not None
        return root

    def machine(self, name: str, ip: str) -> Path:
        root = self.directory / name
        install_pve_tools(
            root, cluster_dir=self.cluster.directory, hostname=name, ip=ip, root_password="local"
        )
        return root

    async def run(
        self, root: Path, program: str, *words: str, stdin: bytes = b"", cwd: Path | None = None
    ) -> Ended:
        done = await trio.run_process(
            [root / "usr/local/bin" / program, *words],
            stdin=stdin,
            capture_stdout=True,
            capture_stderr=True,
            check=False,
            cwd=cwd or Path("/"),
        )
        return Ended(done.returncode, done.stdout.decode(), done.stderr.decode())

    async def join(self, *options: str) -> None:
        """Make the newcomer a node: add it on pve1, hand it corosync's files, and start its services."""
        machine = Machine(self.newcomer)
        own = machine.read()
        done = [
            await self.run(self.cluster_node, "pvecm", "addnode", own.hostname, "--link0", own.ip, *options),
            await self.run(self.newcomer, "systemctl", "stop", "pve-cluster"),
        ]
        shutil.rmtree(machine.database)
        for file in ("authkey", "corosync.conf"):
            shutil.copy(self.cluster_node / "etc/corosync" / file, self.newcomer / "etc/corosync" / file)
        done.append(await self.run(self.newcomer, "systemctl", "start", "corosync", "pve-cluster"))
        done.append(await self.run(self.newcomer, "pvecm", "updatecerts", "--force"))
        assert not any(ended.status for ended in done), done

    @asynccontextmanager
    async def root_session(
        self, ip: str = NODE, password: str = PASSWORD
    ) -> AsyncIterator[httpx.AsyncClient]:
        """A client with root@pam's ticket."""
        async with self.client(ip) as client:
            answer = await client.post("/access/ticket", data={"username": "root@pam", "password": password})
            login = answer.raise_for_status().json()["data"]
            client.cookies["PVEAuthCookie"] = login["ticket"].replace(":", "%3A").replace("=", "%3D")
            client.headers["CSRFPreventionToken"] = login["CSRFPreventionToken"]
            yield client

    def client(self, ip: str = NODE, token: str | None = None) -> httpx.AsyncClient:
        port = self.cluster.read().api_port
        headers = {"Authorization": f"PVEAPIToken={token}"} if token else {}
        return httpx.AsyncClient(
            base_url=f"https://{ip}:{port}/api2/json",
            verify=False,
            headers=headers,
            trust_env=False,
            timeout=TIMEOUT,
        )


def put_guest(root: Path, node: str, vmid: int = 100) -> None:
    """A virtual machine's configuration in /etc/pve of the machine in `root`."""
    file = root / f"etc/pve/nodes/{node}/qemu-server/{vmid}.conf"
    file.parent.mkdir(exist_ok=True)
    file.write_text("memory: 2048\n")


async def eventually(happened: Callable[[], bool]) -> None:
    """Wait until another process has changed a file."""
    with trio.fail_after(TIMEOUT):
        while not happened():
            await trio.sleep(0.01)


@asynccontextmanager
async def open_lab(directory: Path, **options: Any) -> AsyncIterator[Lab]:
    """A cluster with pve1, whose API runs, and a standalone machine pve5."""
    cluster = Cluster.create(directory / "cluster", ip=NODE, root_password=PASSWORD, **options)
    async with trio.open_nursery() as nursery:
        await nursery.start(serve_api, cluster, "pve1")
        lab = Lab(directory, cluster, nursery, directory / "pve5")
        lab.machine("pve5", NEWCOMER)
        try:
            yield lab
        finally:
            stop_daemons(lab.newcomer)
            nursery.cancel_scope.cancel(reason="the test is over")
