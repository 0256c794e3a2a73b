"""The closed LAN of a trial, with its router, an inventory, provd and two machines."""

from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager
from copy import deepcopy
from functools import partial
from pathlib import Path
from typing import Any
from uuid import NAMESPACE_DNS, uuid5

import trio
import yaml
from attrs import frozen

from deploy.lab.cluster.node import shadow
from deploy.lab.vm_guest.packages import files_for_hosts
from deploy.lab.vm_lab import processes
from deploy.lab.vm_lab.daemon import HTTP_PORT, Provd, api_client, provisioning
from deploy.lab.vm_lab.iso import inventory, pool
from deploy.lab.vm_lab.iso.inventory import Inventory
from deploy.lab.vm_lab.iso.judge import Node
from deploy.lab.vm_lab.iso.login import Login
from deploy.lab.vm_lab.iso.machine import BlankMachine
from deploy.lab.vm_lab.iso.options import BootMode, Options
from deploy.lab.vm_lab.iso.owner import POOL_TYPE, SERVER_TYPE
from deploy.lab.vm_lab.iso.proxmox_api import ProxmoxApi
from deploy.lab.vm_lab.iso.state import TrialState
from deploy.lab.vm_lab.lan import ROUTER, Lan, dnsmasq, open_lan
from deploy.lab.vm_lab.port_forward import forwarded

ADDRESSES = {"pve1": "10.77.0.11", "pve2": "10.77.0.12"}
"""The first is static. The second comes by DHCP, and the router reserves it."""
BOOT_DISK = "largest nvme"
"""The machines have several NVMe disks, whose kernel names can swap at each boot."""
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
    inventory: Inventory
    loader_dir: Path
    is_zfs: bool
    proxmox_urls: dict[str, str]
    """Where this computer reaches the web interface of each node."""

    def node(self, machine: BlankMachine, note: Callable[[str], None] = lambda _: None) -> Node:
        return Node(
            name=machine.name,
            address=machine.address,
            mac=machine.mac,
            data_disk=machine.data_disk,
            is_zfs=self.is_zfs,
            has_pool=machine.has_pool,
            password=self.login.passwords[machine.address],
            api=ProxmoxApi(machine.name, self.proxmox_urls[machine.name]),
            note=note,
            run=partial(self.login.run, machine.address),
        )


@asynccontextmanager
async def open_iso_lab(state: TrialState, port: int, token: str, *, has_kvm: bool) -> AsyncIterator[IsoLab]:
    """Create the LAN. provd and the machines are not started yet. At the end, all of it is stopped."""
    directory = state.directory
    files = await trio.to_thread.run_sync(files_for_hosts, directory / "debian")
    async with AsyncExitStack() as stack:
        lan = stack.enter_context(open_lan())
        first, second = (_machine(name, directory, lan, has_kvm=has_kvm) for name in ADDRESSES)
        router = [
            *dnsmasq(directory),
            # The router names itself as the DNS server, and refuses each query at once.
            f"--dhcp-option=option:dns-server,{ROUTER}",
            # Firmware, iPXE and the installer send different client IDs.
            f"--dhcp-host={second.mac},id:*,{second.address}",
        ]
        servers = Inventory(directory / "inventory")
        for command, log in ((router, "dnsmasq.log"), (servers.command(ROUTER), "inventory.log")):
            await stack.enter_async_context(processes.started(lan.inside(lan.lan, command), directory / log))

        async def forward(namespace: str, port: int, target: tuple[str, int]) -> int:
            gate = forwarded(lan.inside(namespace, []), port, target, directory / "gate.log")
            return await stack.enter_async_context(gate)

        port = await forward(lan.server, port, ("127.0.0.1", HTTP_PORT))
        client = await stack.enter_async_context(api_client(port, token, seconds=REQUEST_SECONDS))
        launcher = lan.inside(lan.server, ["env", f"PROVD_LIVE_PROGRAMS={files}/live"])
        lab = IsoLab(
            provd=Provd(directory=directory, launcher=launcher, client=client, token=token),
            loader_dir=files / "ipxe",
            machines=(first, second),
            login=Login(
                lan, {address: state.progress.password_of(name) for name, address in ADDRESSES.items()}
            ),
            inventory=servers,
            is_zfs=state.progress.is_zfs,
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
        has_pool=name == "pve2",
        is_used=name == "pve2",
    )


def write_configuration(state: TrialState, options: Options, lab: IsoLab, *, has_kvm: bool) -> None:
    """Write provd's two files for the LAN. The trial changes no setting through the API."""
    directory = state.directory
    document: dict[str, Any] = provisioning(directory) | {
        "credentials": {"root_password_hash": shadow.hashed(state.progress.root_password)},
        "infrastructure": {
            "base_url": f"http://{ROUTER}:{inventory.PORT}{inventory.BASE}",
            "server_type_map": dict.fromkeys((SERVER_TYPE, POOL_TYPE), inventory.TYPE_ID),
        },
    }
    document["pxe"]["loader_dir"] = str(lab.loader_dir)
    kernel_arguments = ["console=tty0", "console=ttyS0,115200"]
    if not has_kvm:
        document["deadlines"] = EMULATION_DEADLINES
        # With random addresses, QEMU translates the code of each new process again.
        kernel_arguments += ["mitigations=off", "norandmaps"]
    server_type = {
        "display_name": "Virtual machine",
        "boot_disk": BOOT_DISK,
        "hostname_prefix": "pve",
        "installer_arguments": kernel_arguments,
    }
    if options.boot_mode is not BootMode.AUTO:
        server_type["boot_mode"] = options.boot_mode.value
        # In this mode, only a serial number can select a disk. The first node names its own.
        server_type["boot_disk"] = lab.machines[-1].system_serial
    if options.zfs:
        server_type |= {"filesystem": "zfs", "raid": "raid0"}
    storage = pool.storage_on(lab.machines[-1].pool_serial, is_zfs=options.zfs)
    types = {SERVER_TYPE: server_type, POOL_TYPE: deepcopy(server_type) | {"profile": {"storage": [storage]}}}
    (directory / "provisioning.yaml").write_text(yaml.safe_dump(document))
    (directory / "server-types.yaml").write_text(yaml.safe_dump({"server_types": types}))
