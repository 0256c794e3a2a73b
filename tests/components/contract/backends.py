"""The two clusters of the contract: a simulated one, and the real one that a file names."""

import hashlib
import ssl
from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial

import trio
import yaml
from attrs import frozen

from deploy.lab.cluster import Cluster, Storage
from deploy.lab.cluster.api.https_server import serve_api
from deploy.lab.machine.existing_node import make_existing_node
from deploy.lab.machine.installed_system import InstalledSystem
from deploy.lab.machine.kernel_view import write_kernel_view, write_root_view
from deploy.lab.machine.machine import Machine
from deploy.lab.machine.root_directory import write_file
from deploy.lab.machine.ssh import sshfs
from provd.domain.text.secrets import Secret
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.logins import ApiLogins
from provd.system.ssh import ssh_client
from provd.system.ssh.private_key import parse_private_key
from support.timeouts import TIMEOUT

ROOT = '"${PROVD_ROOT:-}"'
"""Precedes each absolute path in a command."""
MARKER = "/etc/provd-contract"


@frozen
class Node:
    name: str
    address: str
    _execute: Callable[[str, bytes], Awaitable[ssh_client.Completed]]

    async def run(self, command, stdin=b""):
        with trio.fail_after(TIMEOUT):
            return await self._execute(command, stdin)

    async def output(self, command):
        """Of a command that has to succeed."""
        done = await self.run(command)
        assert done.exit_status == 0, f"{self.name}: {command[-200:]}\n{done.stdout}{done.stderr}"
        return done.stdout.strip()

    async def refusal(self, command):
        """All that a command prints which has to fail."""
        done = await self.run(command)
        assert done.exit_status != 0, f"{self.name}: {command[-200:]}\n{done.stdout}{done.stderr}"
        return done.stdout + done.stderr


@frozen(kw_only=True)
class Pve:
    """A cluster of three nodes with one vote each."""

    nodes: list[Node]
    api: ApiClient
    """Of the first node, as root@pam."""
    release: tuple[int, ...]
    local: str
    """A directory storage on each node, for disks and backups."""
    pool: str
    """A ZFS storage on each node."""
    shared: str
    """A file storage for disks and backups."""
    template: str
    first_id: int
    backup_server: str = ""
    """A storage on a Proxmox Backup Server."""
    name_server: str = ""
    """The address of one that knows deb.debian.org."""
    unused_address: str = ""
    """In the subnet of the nodes."""

    @asynccontextmanager
    async def open_node(self, name):
        yield next(node for node in self.nodes if node.name == name)


@asynccontextmanager
async def real(file):
    settings = yaml.safe_load(file.read_text())
    key = parse_private_key(Secret((file.parent / settings.pop("ssh_key_file")).read_text()))
    password = (file.parent / settings.pop("password_file")).read_text().strip()
    async with AsyncExitStack() as stack:
        nodes = []
        for name, node in settings.pop("nodes").items():
            session = await stack.enter_async_context(
                ssh_client.connect(node["address"], 22, "root", key, [node["host_key"]])
            )
            nodes.append(Node(name, node["address"], session.run))
        yield await stack.enter_async_context(_logged_in(nodes, 8006, password, **settings))


@asynccontextmanager
async def simulated(directory, profile):
    cluster = Cluster.create(directory / "cluster", first_node=None, profile=profile)
    nodes = [_simulated_node(cluster, number) for number in (1, 2, 3)]
    everything = "images,rootdir,backup,vztmpl"
    with cluster.edit() as state:
        for node in state.nodes.values():
            node.online = True
        state.faults.only_nfs4 = [nodes[2].address]
        state.storages = [
            Storage(storage="local", content=everything),
            Storage(storage="tank", type="zfspool"),
            Storage(storage="nas", type="nfs", content=everything, shared=True),
            Storage(storage="pbs", type="pbs", content="backup", shared=True),
        ]
    settings = {"local": "local", "pool": "tank", "shared": "nas", "template": "local:vztmpl/any.tar.gz"}
    settings |= {"name_server": "127.78.9.53", "unused_address": "127.78.9.99", "backup_server": "pbs"}
    async with trio.open_nursery() as nursery:
        await nursery.start(serve_api, cluster, "pve1")
        async with _logged_in(nodes, cluster.read().api_port, "secret", first_id=9000, **settings) as pve:
            yield pve
        nursery.cancel_scope.cancel(reason="the test is over")


def _simulated_node(cluster, number):
    name = f"pve{number}"
    ip = f"127.78.9.{number}"
    mac = f"02:00:00:00:00:0{number}"
    directory = cluster.directory.parent / name
    machine = Machine(
        mac=mac, ip=ip, ssh_port=0, directory=directory, public_url="", cluster_dir=cluster.directory
    )
    make_existing_node(machine, name)
    write_kernel_view(machine.root, machine.hardware, pins={}, bridged=mac)
    write_root_view(machine.root, "ext4", None, [machine.hardware.disks[0].device])
    for file, text in {"idVendor": "0658", "idProduct": "0200", "uevent": "PRODUCT=658/200/0"}.items():
        write_file(machine.root / "sys/bus/usb/devices/1-2" / file, f"{text}\n")
    sshfs.install(machine.root)
    (machine.root / MARKER[1:]).touch()
    return Node(name, ip, partial(_run_in, InstalledSystem(root=machine.root, ip=ip, ssh_port=0, say=print)))


async def _run_in(system, command, stdin):
    done = await trio.run_process(
        ["sh", "-c", command],
        stdin=stdin,
        capture_stdout=True,
        capture_stderr=True,
        check=False,
        env=system.environment,
        cwd=system.root / "root",
    )
    assert b"Traceback" not in done.stderr + done.stdout, (done.stderr + done.stdout).decode()
    return ssh_client.Completed(done.returncode, done.stdout.decode(), done.stderr.decode())


@asynccontextmanager
async def _logged_in(nodes, port, password, **settings):
    assert len(nodes) == 3, "the contract needs three nodes"
    chain = await nodes[0].output(f"cd {ROOT}/etc/pve/local && (cat pveproxy-ssl.pem || cat pve-ssl.pem)")
    leaf = ssl.PEM_cert_to_DER_cert("".join(chain.partition(ssl.PEM_FOOTER)[:2]))
    fingerprint = hashlib.sha256(leaf).digest().hex(":").upper()
    async with ApiLogins() as logins:
        api = await logins.log_in(nodes[0].address, port, fingerprint, Secret(password))
        release = tuple(map(int, (await api.get("/version"))["release"].split(".")))
        yield Pve(nodes=nodes, api=api, release=release, **settings)
