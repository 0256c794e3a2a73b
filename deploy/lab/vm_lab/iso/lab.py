"""The closed LAN of a trial, with its router, provd and two machines."""

import os
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from pathlib import Path
from uuid import NAMESPACE_DNS, uuid5

import trio
import yaml
from attrs import frozen

from deploy.lab.vm_guest.packages import unpacked
from deploy.lab.vm_lab import processes
from deploy.lab.vm_lab.daemon import HTTP_PORT, Provd, api_client, provisioning
from deploy.lab.vm_lab.iso.judge import Node
from deploy.lab.vm_lab.iso.login import Login
from deploy.lab.vm_lab.iso.machine import BlankMachine
from deploy.lab.vm_lab.iso.options import BootMode, Options
from deploy.lab.vm_lab.iso.owner import SERVER_TYPE
from deploy.lab.vm_lab.iso.state import TrialState
from deploy.lab.vm_lab.lan import ROUTER, Lan, dnsmasq, open_lan
from deploy.lab.vm_lab.port_forward import forwarded

ADDRESSES = {"pve1": "10.77.0.11", "pve2": "10.77.0.12"}
PROXMOX_PORT = 8006
REQUEST_SECONDS = 900.0
"""provd runs the checks of an operation while its request waits."""
EMULATION_DEADLINES = {
    "pxe_booted": "1h",
    "installing": "4h",
    "installed": "1h",
    "first_boot": "2h",
    "joining": "1h",
}
"""With KVM, provd's defaults have to suffice."""


@frozen(kw_only=True, eq=False)
class IsoLab:
    provd: Provd
    machines: tuple[BlankMachine, ...]
    login: Login
    loader_dir: Path
    proxmox_urls: dict[str, str]
    """Where this computer reaches the web interface of each node."""

    def node(self, machine: BlankMachine) -> Node:
        run = partial(self.login.run, machine.address)
        return Node(name=machine.name, address=machine.address, data_disk=machine.data_disk, run=run)


@asynccontextmanager
async def open_iso_lab(state: TrialState, port: int, token: str, *, has_kvm: bool) -> AsyncIterator[IsoLab]:
    """Create the LAN. provd and the machines are not started yet. At the end, all of it is stopped."""
    directory = state.directory
    busybox = next((await _unpacked("busybox-static", directory)).glob("**/bin/busybox"))
    ipxe = await _unpacked("ipxe", directory)
    async with AsyncExitStack() as stack:
        lan = stack.enter_context(open_lan())
        # The router names itself as the DNS server, and refuses each query at once.
        router = lan.inside(lan.lan, [*dnsmasq(directory), f"--dhcp-option=option:dns-server,{ROUTER}"])
        await stack.enter_async_context(processes.started(router, directory / "dnsmasq.log"))

        async def forward(namespace: str, port: int, target: tuple[str, int]) -> int:
            gate = forwarded(lan.inside(namespace, []), port, target, directory / "gate.log")
            return await stack.enter_async_context(gate)

        port = await forward(lan.server, port, ("127.0.0.1", HTTP_PORT))
        client = await stack.enter_async_context(api_client(port, token, seconds=REQUEST_SECONDS))
        launcher = lan.inside(lan.server, ["env", f"PATH={busybox.parent}:{os.environ['PATH']}"])
        lab = IsoLab(
            provd=Provd(directory=directory, launcher=launcher, client=client, token=token),
            loader_dir=ipxe / "usr/lib/ipxe",
            machines=tuple(_machine(name, directory, lan, has_kvm=has_kvm) for name in ADDRESSES),
            login=Login(lan, state.progress.root_password),
            proxmox_urls={
                name: f"https://127.0.0.1:{await forward(lan.lan, 0, (address, PROXMOX_PORT))}"
                for name, address in ADDRESSES.items()
            },
        )
        try:
            yield lab
        finally:
            with trio.CancelScope(shield=True):  # bounded by `processes`
                await lab.provd.stop_provd()
                for machine in lab.machines:
                    await machine.power_off()


async def _unpacked(package: str, directory: Path) -> Path:
    """Return the files of a package that provd sends to machines.

    It is not installed, because that would change this computer's initramfs or boot menu.
    """
    return await trio.to_thread.run_sync(unpacked, package, directory / "debian")


def _machine(name: str, directory: Path, lan: Lan, *, has_kvm: bool) -> BlankMachine:
    address = ADDRESSES[name]
    return BlankMachine(
        name=name,
        address=address,
        mac=f"02:00:00:00:03:{address.rpartition('.')[2]}",
        uuid=str(uuid5(NAMESPACE_DNS, name)),
        directory=directory / name,
        lan=lan,
        tap=lan.add_tap(),
        has_kvm=has_kvm,
    )


def write_configuration(directory: Path, options: Options, loader_dir: Path, *, has_kvm: bool) -> None:
    """Write provd's two files for the LAN."""
    document = provisioning(directory)
    document["pxe"]["loader_dir"] = str(loader_dir)
    kernel_arguments = ["console=tty0", "console=ttyS0,115200"]
    if not has_kvm:
        document["deadlines"] = EMULATION_DEADLINES
        kernel_arguments.append("mitigations=off")
    server_type = {
        "display_name": "Virtual machine",
        "boot_disk": "system disk",
        "hostname_prefix": "pve",
        "installer_arguments": kernel_arguments,
    }
    if options.boot_mode is not BootMode.AUTO:
        server_type["boot_mode"] = options.boot_mode.value
    (directory / "provisioning.yaml").write_text(yaml.safe_dump(document))
    (directory / "server-types.yaml").write_text(yaml.safe_dump({"server_types": {SERVER_TYPE: server_type}}))
