"""A simulated homelab in a directory: a cluster, machines, and a configuration for provd.

`prepare` creates the files. `run` runs the lab and simulates the operator, who powers on machines that have
to boot.
"""

import json
import random
import socket
import uuid
from collections.abc import Callable
from getpass import getuser
from ipaddress import ip_address
from pathlib import Path
from typing import Any

import httpx
import trio
import yaml
from attrs import asdict, evolve, frozen
from hypercorn.config import Config
from hypercorn.trio import serve

from deploy.lab import iso_mirror
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.state import Guest, HaResource, HaRule, Storage, Token
from deploy.lab.hypervisor import Hypervisor
from deploy.lab.installer_image import write_installer_iso, write_programs
from deploy.lab.machine.cluster_node import ClusterNode
from deploy.lab.machine.existing_node import make_existing_node
from deploy.lab.machine.faults import Faults
from deploy.lab.machine.hardware import Hardware, gpu_node, nuc
from deploy.lab.machine.machine import Machine
from deploy.lab.machine.packages import KERNEL, TOOLS, offer_updates
from deploy.lab.machines import MACHINES, LabMachine
from deploy.lab.operator import Operator

CLUSTER_IP = "127.77.0.1"
CLUSTER_PASSWORD = "lab-cluster-password"
TOKEN_NAME = "provd@pve!lab"
AUDITOR = ("Datastore.Audit", "Mapping.Audit", "Pool.Audit", "Sys.Audit", "VM.Audit")
"""The privileges of the role PVEAuditor that the simulated cluster supports."""
# crypt(3), SHA-512, of "lab-root-password"
ROOT_PASSWORD_HASH = (
    "$6$provdlab$zb19auskkzWU0zmKMyTTHANofiCs.RSF84d7J72Ftujcw0DEhFEirnS7vRfo2QNAgTjTe1w5UrPjfWOnIXm/G/"
)
FILES = {"vmlinuz": 16 << 10, "initrd.img": 64 << 10, "proxmox.iso": 256 << 10}
"""Placeholders for the installer files, with their sizes in bytes. The simulated machines do not run them."""

SERVER_TYPES = {
    "nuc": {
        "display_name": "NUC",
        "boot_disk": "/dev/nvme0n1",
        "management_nic": "enp2s0",
        "gpu": False,
        "hostname_prefix": "nuc",
    },
    "gpu-node": {
        "display_name": "GPU node",
        "boot_disk": "/dev/nvme0n1",
        "management_nic": "enp2s0",
        "gpu": True,
        "hostname_prefix": "gpu",
    },
}


@frozen(kw_only=True)
class Ports:
    daemon: int
    api: int
    files: int
    ssh: int
    images: int
    """provd's port for its own images."""
    plugs: int = 0
    phone: int = 0


@frozen(kw_only=True)
class Lab:
    """A lab directory created by `prepare`."""

    directory: Path
    ports: Ports
    specs: tuple[LabMachine, ...]
    """Its machines."""

    @property
    def public_url(self) -> str:
        return f"http://127.0.0.1:{self.ports.daemon}"

    @property
    def cluster_dir(self) -> Path:
        return self.directory / "cluster"

    @property
    def configuration(self) -> Path:
        return self.directory / "provisioning.yaml"

    @property
    def iso(self) -> Path:
        """The installer for provd to import. Without it, machines download `FILES` from the lab."""
        return self.directory / "proxmox-ve.iso"

    @property
    def programs(self) -> Path:
        """The directory for provd's PROVD_LIVE_PROGRAMS."""
        return self.directory / "programs"

    @property
    def is_connected(self) -> bool:
        """Whether provd knows nodes of the cluster from the start."""
        return any(spec.register and spec.hostname for spec in self.specs)

    def machine(self, spec: LabMachine, *, pace: float, say: Callable[[str], None] | None) -> Machine:
        parts = {"nuc": nuc, "gpu-node": _tower}[spec.server_type]
        directory = self.directory / "machines" / spec.mac.replace(":", "-")
        hardware = _with_swapped_disks(parts(spec.mac, spec.ip), directory)
        if spec.router:
            hardware = evolve(hardware, lease=evolve(hardware.lease, gateway=spec.router, dns=spec.router))
        return Machine(
            mac=spec.mac,
            ip=spec.ip,
            ssh_port=self.ports.ssh,
            directory=directory,
            public_url=self.public_url,
            cluster_dir=self.cluster_dir,
            hardware=hardware,
            faults=Faults(memory_fails=spec.memory_fails),
            pace=pace,
            on_event=say,
            on_install=_offer_updates if spec.has_updates else None,
        )

    def hypervisor(self, *, pace: float, say: Callable[[str], None]) -> Hypervisor:
        return Hypervisor(
            cluster=Cluster.open(self.cluster_dir),
            directory=self.directory / "guests",
            public_url=self.public_url,
            ssh_port=self.ports.ssh,
            pace=pace,
            say=say,
        )

    def client(self, token: str | None) -> httpx.AsyncClient:
        """A client for provd's REST API."""
        headers = {} if token is None else {"authorization": f"Bearer {token}"}
        return httpx.AsyncClient(base_url=self.public_url, headers=headers, trust_env=False, timeout=60)

    def nodes(self, say: Callable[[str], None]) -> list[ClusterNode]:
        """The cluster nodes that are not machines of this lab."""
        cluster = Cluster.open(self.cluster_dir)
        nodes = cluster.read().nodes
        return [
            ClusterNode(cluster=cluster, name=name, ssh_port=self.ports.ssh, say=say)
            for name, node in nodes.items()
            if node.root and Path(node.root).is_relative_to(self.cluster_dir)
        ]

    @classmethod
    def open(cls, directory: Path) -> Lab:
        """Raises FileNotFoundError if the directory has no lab."""
        saved = json.loads((directory / "lab.json").read_text())
        specs = tuple(LabMachine(**spec) for spec in saved["specs"])
        return cls(directory=directory.resolve(), ports=Ports(**saved["ports"]), specs=specs)


def prepare(
    directory: Path,
    *,
    port: int,
    nodes: int = 2,
    specs: tuple[LabMachine, ...] = MACHINES,
    trusted: bool = True,
    own_images: bool = False,
    cluster_name: str = "lab",
) -> Lab:
    """Create a lab for provd on 127.0.0.1 and `port`. Raises FileExistsError if there already is one.

    The cluster has `nodes` nodes in addition to those in `specs`: pve1 at `CLUSTER_IP`, pve2 at the next
    address, and so on. With no node at all, there is no cluster, and provd can create one. `trusted` gives
    provd an API token and an SSH key in addition to the password. With `own_images`, provd serves the
    installer, as it does for real machines.
    """
    directory = directory.resolve()
    if (directory / "lab.json").exists():
        raise FileExistsError(f"{directory} already has a lab. Delete it to start again")
    directory.mkdir(parents=True, exist_ok=True)
    lab = Lab(directory=directory, ports=_free_ports(port), specs=specs)
    clustered = bool(nodes) or any(spec.hostname for spec in specs)
    if clustered:
        cluster = Cluster.create(
            lab.cluster_dir,
            name=cluster_name,
            first_node="pve1" if nodes else None,
            ip=CLUSTER_IP,
            api_port=lab.ports.api,
            root_password=CLUSTER_PASSWORD,
        )
    else:
        cluster = Cluster.create_empty(lab.cluster_dir, api_port=lab.ports.api)
    for name, size in FILES.items():
        file = directory / "files" / name
        file.parent.mkdir(exist_ok=True)
        file.write_bytes(name.encode().ljust(size, b"."))
    if own_images:
        write_installer_iso(lab.iso)
    write_programs(lab.programs)
    for number in range(2, nodes + 1):
        cluster.add_cluster_node(f"pve{number}", node_ip(number), root_password=CLUSTER_PASSWORD)
    for spec in specs:
        if spec.hostname is not None:
            machine = lab.machine(spec, pace=0, say=None)
            make_existing_node(machine, spec.hostname, root_password=CLUSTER_PASSWORD)
    for spec in specs:  # the first ones missed the others
        if spec.hostname is not None:
            cluster.repair_configuration(spec.hostname)
    (directory / "state").mkdir(mode=0o700, exist_ok=True)
    credentials = {}
    if clustered:
        credentials["cluster_password_file"] = _secret(directory / "cluster-password", CLUSTER_PASSWORD)
    if clustered and trusted:
        credentials |= _trust(cluster, directory)
    lab.configuration.touch(mode=0o600)
    lab.configuration.write_text(_yaml(_provisioning(lab, cluster, credentials)))
    (directory / "server-types.yaml").write_text(_yaml({"server_types": SERVER_TYPES}))
    saved = {
        "ports": asdict(lab.ports),
        "specs": [asdict(spec) for spec in specs],
    }
    (directory / "lab.json").write_text(json.dumps(saved))
    return lab


def node_ip(number: int) -> str:
    """The address of `pve<number>`."""
    return str(ip_address(CLUSTER_IP) + number - 1)


def _trust(cluster: Cluster, directory: Path) -> dict[str, str]:
    """Create an API token and an SSH key for the cluster. Returns their configuration keys and paths."""
    from deploy.lab.cluster.node import ssh_keys

    secret = str(uuid.uuid4())
    with cluster.edit() as state:
        state.tokens[TOKEN_NAME] = Token(secret=secret, privs={"/": list(AUDITOR)})
    key = directory / "cluster-key"
    cluster.authorize(ssh_keys.make_key(key, "provd"))
    return {
        "cluster_token_file": _secret(directory / "cluster-token", f"{TOKEN_NAME}={secret}"),
        "cluster_ssh_key_file": str(key),
    }


def _secret(file: Path, line: str) -> str:
    file.touch(mode=0o600)
    file.write_text(f"{line}\n")
    return str(file)


def add_life(cluster: Cluster) -> None:
    """Guests on pve1 and pve2, one of them with high availability, storages for them, and updates."""
    with cluster.edit() as state:
        for node in state.nodes.values():
            if node.root:
                _offer_updates(Path(node.root))
        state.guests += [
            Guest(vmid=100, node="pve1", name="dns"),
            Guest(vmid=101, node="pve1", name="files", type="lxc"),
            Guest(vmid=102, node="pve2", name="media"),
        ]
        state.ha_resources.append(HaResource(sid="vm:100", node="pve1"))
        state.ha_rules.append(HaRule(rule="dns-stays", nodes=["pve1:2", "pve2"], resources=["vm:100"]))
        state.storages += [
            Storage(storage="local-lvm", type="lvmthin"),
            Storage(storage="nas", type="nfs", content="images,backup", shared=True),
        ]


def _offer_updates(root: Path) -> None:
    offer_updates(root, [*TOOLS, *KERNEL], pace=0.7)


def _provisioning(lab: Lab, cluster: Cluster, credentials: dict[str, str]) -> dict[str, Any]:
    existing = {}
    if cluster.read().nodes:
        existing = {"existing_node": CLUSTER_IP, "join_fingerprint": cluster.fingerprint("pve1")}
    return {
        "server": {
            "public_url": lab.public_url,
            "listen": f"127.0.0.1:{lab.ports.daemon}",
            "image_listen": f"127.0.0.1:{lab.ports.images}",
        },
        "pxe": {"enabled": False},
        "proxmox": {
            **existing,
            "api_port": lab.ports.api,
            "iso_mirror": f"http://127.0.0.1:{lab.ports.files}/iso",
            "installer_url": "" if lab.iso.exists() else f"http://127.0.0.1:{lab.ports.files}",
        },
        "credentials": {"root_password_hash": ROOT_PASSWORD_HASH, **credentials},
        "ssh": {"user": getuser(), "port": lab.ports.ssh},
        "infrastructure": {"base_url": ""},
        "paths": {"state_dir": str(lab.directory / "state")},
    }


def _yaml(document: dict[str, Any]) -> str:
    return yaml.safe_dump(document, sort_keys=False)


def _free_ports(daemon: int) -> Ports:
    """All machines use the same SSH port, each with its own address."""
    return Ports(
        daemon=daemon,
        api=free_port(),
        files=free_port(),
        ssh=free_port(),
        images=free_port(),
        plugs=free_port(),
        phone=free_port(),
    )


def free_port() -> int:
    """A port that is free on all addresses, reserved for this process.

    It is below the range for outgoing connections (ip(7), ip_local_port_range: 32768 to 60999). An abstract
    socket name reserves it, because other labs run at the same time, and its server may restart.
    """
    while True:
        port = random.randrange(20_000, 32_000)
        name = socket.socket(socket.AF_UNIX)
        try:
            name.bind(f"\0provd-lab-port-{port}")
            with socket.socket() as probe:
                probe.bind(("", port))
        except OSError:
            name.close()
            continue
        name.detach()  # the kernel closes it when this process ends
        return port


# --- a lab that runs -----------------------------------------------------------------------------


async def run(
    lab: Lab,
    *,
    token: str | None,
    pace: float,
    poll_seconds: float = 1.0,
    say: Callable[[str], None],
    task_status: trio.TaskStatus[tuple[Machine, ...]] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Run the lab until cancelled. Reports its machines when the cluster and files are available.

    `pace` is the duration of each simulated step, `poll_seconds` the time between two requests, in seconds.
    """
    machines = tuple(lab.machine(spec, pace=pace, say=say) for spec in lab.specs)
    async with lab.client(token) as client, trio.open_nursery() as nursery:
        for node in lab.nodes(say):
            await nursery.start(node.run_until_off)
        await nursery.start(serve_files, lab.directory / "files", lab.ports.files)
        for machine in machines:
            if machine.has_system:
                nursery.start_soon(machine.run_until_off)
        nursery.start_soon(lab.hypervisor(pace=pace, say=say).serve)
        task_status.started(machines)
        operator = Operator(
            specs=lab.specs,
            machines=machines,
            client=client,
            iso=lab.iso if lab.iso.exists() else None,
            nursery=nursery,
            say=say,
            poll_seconds=poll_seconds,
            plug_port=lab.ports.plugs,
        )
        await operator.work()


async def serve_files(
    directory: Path, port: int, *, task_status: trio.TaskStatus[list[str]] = trio.TASK_STATUS_IGNORED
) -> None:
    """Serve `FILES` and the ISO mirror over HTTP on 127.0.0.1 until cancelled. Reports the URLs."""

    async def app(scope: Any, receive: Any, send: Any) -> None:
        if scope["type"] == "lifespan":
            while True:
                event = (await receive())["type"]
                await send({"type": f"{event}.complete"})
        name = scope["path"].removeprefix("/")
        files = {f"iso/{name}": content for name, content in iso_mirror.files().items()}
        found = (directory / name).read_bytes() if name in FILES else files.get(name)
        wanted = dict(scope["headers"]).get(b"range", b"").decode()
        status, headers, content = iso_mirror.reply(
            found if scope["method"] in ("GET", "HEAD") else None, wanted
        )
        fields = [(key.encode(), value.encode()) for key, value in headers.items()]
        fields.append((b"content-length", str(len(content)).encode()))
        await send({"type": "http.response.start", "status": status, "headers": fields})
        await send({"type": "http.response.body", "body": b"" if scope["method"] == "HEAD" else content})

    config = Config()
    config.bind = [f"127.0.0.1:{port}"]
    config.errorlog = None
    config.accesslog = None
    await serve(app, config, task_status=task_status)


def swap_system_disks(machine: Machine) -> None:
    """Put blank disks into a machine that is off. It still has them when the lab resumes."""
    assert machine.hardware is not None
    for disk in [disk for disk in machine.hardware.disks if machine.holds_system(disk)]:
        serial = f"S6B0NX{random.randrange(10**8):08}"
        machine.replace_disk(disk.slot, serial=serial)
        (machine.directory / f"{disk.slot}.serial").write_text(serial)


def _with_swapped_disks(hardware: Hardware, directory: Path) -> Hardware:
    new = {file.stem: file.read_text() for file in directory.glob("*.serial")}
    disks = (
        evolve(disk, serial=new[disk.slot], wwn=None) if disk.slot in new else disk for disk in hardware.disks
    )
    return evolve(hardware, disks=tuple(disks))


def _tower(mac: str, ip: str) -> Hardware:
    """Its disks have one size, so that the installer accepts any two of them as a ZFS mirror."""
    found = gpu_node(mac, ip)
    boot, *data = found.disks
    return evolve(found, disks=(evolve(boot, size=data[0].size, model="Samsung SSD 990 PRO 4TB"), *data))
