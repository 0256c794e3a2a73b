"""The lab: a LAN with a DHCP server, provd, machines with real firmware, and a cluster with one node or none.

The cluster is simulated, and the machines boot a small replacement for the Proxmox ISO.
"""

import sys
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from pathlib import Path
from uuid import uuid4

import trio
import yaml
from attrs import define, field

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.database_writes import when
from deploy.lab.homelab import CLUSTER_PASSWORD, ROOT_PASSWORD_HASH
from deploy.lab.vm_guest.iso import build_iso
from deploy.lab.vm_guest.kernel_arguments import KERNEL_ARGUMENTS
from deploy.lab.vm_guest.packages import NEWER_DEBIAN, default_cache, files_for_hosts
from deploy.lab.vm_lab import processes
from deploy.lab.vm_lab.cluster_share import fetch_virtiofsd
from deploy.lab.vm_lab.daemon import HTTP_PORT, Json, Provd, api_client, provisioning
from deploy.lab.vm_lab.lan import NODE, Lan, dnsmasq, open_lan
from deploy.lab.vm_lab.machine import Firmware, VirtualMachine
from deploy.lab.vm_lab.port_forward import forwarded
from provd.domain.activity import Event

API_PORT = 8006

NIC = "enp0s1"
"""The name of the machines' NIC in udev: the first free slot of QEMU's PCI bus."""

SERVER_TYPE = {
    "display_name": "Virtual machine",
    "boot_disk": "/dev/vda",
    "management_nic": NIC,
    "gpu": False,
    "hostname_prefix": "vm",
    "installer_arguments": KERNEL_ARGUMENTS,
}


@define(eq=False, kw_only=True)
class VmLab(Provd):
    lan: Lan
    cluster: Cluster
    machines: list[VirtualMachine] = field(factory=list)

    async def import_stand_in(self, signed_from: str = NEWER_DEBIAN) -> None:
        """Build a small replacement for the Proxmox ISO and import it. Only once per directory."""
        iso = self.directory / "stand-in.iso"
        if not iso.exists():
            await trio.to_thread.run_sync(build_iso, iso, default_cache(), signed_from)
            await self.provd("image", "import", str(iso))

    # --- machines ---

    def add_machine(self, firmware: Firmware) -> VirtualMachine:
        number = len(self.machines) + 1
        name = f"machine{number}"
        machine = VirtualMachine(
            name=name,
            mac=f"02:00:00:00:02:{number:02x}",
            uuid=str(uuid4()),
            firmware=firmware,
            directory=self.directory / name,
            lan=self.lan,
            tap=self.lan.add_tap(),
            cluster_dir=self.cluster.directory,
        )
        self.machines.append(machine)
        return machine

    async def register(self, machine: VirtualMachine, **more: object) -> Json:
        body = {"mac": machine.mac, "server_type": "vm", "serial": machine.name, **more}
        return await self.call("POST", "/api/hosts", body)

    async def rebuild(self, host: Json, **more: object) -> Json:
        return await self.call("POST", f"/api/hosts/{host['id']}/rebuild", more)

    async def host(self, host: Json) -> Json:
        return await self.call("GET", f"/api/hosts/{host['id']}")

    async def operation(self, operation: Json) -> Json:
        return await self.call("GET", f"/api/operations/{operation['id']}")

    async def activity(self, host: Json) -> list[Json]:
        """The host's activity, oldest first."""
        lines = (await self.call("GET", f"/api/activity?host_id={host['id']}&limit=1000"))["activity"]
        return list(reversed(lines))

    async def reported(self, host: Json, event: Event, about: str = "", times: int = 1) -> None:
        """Wait until the host's activity has so many lines of `event` that contain the value `about`."""

        def said(lines: list[Json]) -> bool:
            found = [line for line in lines if line["event"] == event and about in line["message"]]
            return len(found) >= times

        await self._when(partial(self.activity, host), said)

    async def until(self, host: Json, *states: str) -> Json:
        return await self._when(partial(self.host, host), lambda now: now["state"] in states)

    async def until_over(self, operation: Json) -> Json:
        return await self._when(partial(self.operation, operation), lambda now: not now["active"])

    async def _when[T](self, look: Callable[[], Awaitable[T]], right: Callable[[T], bool]) -> T:
        return await when(self.directory / "state", look, right)


@asynccontextmanager
async def open_vm_lab(
    directory: Path,
    *,
    port: int,
    token: str,
    configure: Callable[[Json], None] = lambda _: None,
    clustered: bool = True,
) -> AsyncIterator[VmLab]:
    """Start everything except provd, with an image that is not imported yet. At the end all of it is stopped.

    `port` on 127.0.0.1 is forwarded to provd. `configure` can change its configuration. Without `clustered`,
    there is no cluster, and provd can create one.
    """
    async with AsyncExitStack() as stack:
        lan = stack.enter_context(open_lan())
        await trio.to_thread.run_sync(fetch_virtiofsd)  # Later, a BMC would time out during the download.
        files = await trio.to_thread.run_sync(files_for_hosts, default_cache())
        cluster = _prepare(directory, files / "ipxe", configure, clustered=clustered)
        await stack.enter_async_context(
            processes.started(lan.inside(lan.lan, dnsmasq(directory)), directory / "dnsmasq.log")
        )
        if clustered:
            node = [sys.executable, "-m", "deploy.lab.vm_lab.first_node", str(cluster.directory)]
            await stack.enter_async_context(
                processes.started(lan.inside(lan.lan, node), directory / "cluster.log")
            )
        await stack.enter_async_context(
            forwarded(lan.inside(lan.server, []), port, ("127.0.0.1", HTTP_PORT), directory / "gate.log")
        )
        vm_lab = VmLab(
            directory=directory,
            launcher=lan.inside(lan.server, ["env", f"PROVD_LIVE_PROGRAMS={files}/live"]),
            client=await stack.enter_async_context(api_client(port, token, seconds=30)),
            token=token,
            lan=lan,
            cluster=cluster,
        )
        try:
            yield vm_lab
        finally:
            with trio.move_on_after(20, shield=True):
                for machine in vm_lab.machines:
                    await machine.power_off()
                await vm_lab.stop_provd()


def _prepare(
    directory: Path, loader_dir: Path, configure: Callable[[Json], None], *, clustered: bool
) -> Cluster:
    if (directory / "cluster" / "cluster.json").exists():
        cluster = Cluster.open(directory / "cluster")
    elif clustered:
        cluster = Cluster.create(
            directory / "cluster", ip=NODE, api_port=API_PORT, root_password=CLUSTER_PASSWORD
        )
    else:
        cluster = Cluster.create_empty(directory / "cluster", api_port=API_PORT)
    (directory / "state").mkdir(mode=0o700, exist_ok=True)
    document = provisioning(directory)
    document["pxe"]["loader_dir"] = str(loader_dir)
    document["proxmox"] = {"api_port": API_PORT}
    document["credentials"] = {"root_password_hash": ROOT_PASSWORD_HASH}
    if clustered:
        password = directory / "cluster-password"
        _write_private(password, CLUSTER_PASSWORD + "\n")
        document["proxmox"] |= {"existing_node": NODE, "join_fingerprint": cluster.fingerprint("pve1")}
        document["credentials"]["cluster_password_file"] = str(password)
    configure(document)
    _write_private(directory / "provisioning.yaml", yaml.safe_dump(document, sort_keys=False))
    write_server_types(directory)
    return cluster


def write_server_types(directory: Path, **more: object) -> None:
    """The only server type `vm`, with `more` settings. provd reads the file again when it changes."""
    draft = directory / "server-types.new"
    draft.write_text(yaml.safe_dump({"server_types": {"vm": {**SERVER_TYPE, **more}}}))
    draft.replace(directory / "server-types.yaml")


def _write_private(path: Path, text: str) -> None:
    path.touch(mode=0o600)
    path.write_text(text)
