"""Logs in to the manually installed system that a request names with `manual_install`, and reads it."""

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from functools import partial
from typing import Annotated

from attrs import evolve, frozen

from provd.cluster.connect.address import resolve
from provd.cluster.connect.login import log_in
from provd.config import fields
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.domain.baremetal.hardware import Disk, Hardware
from provd.domain.errors import ClusterFailed, Conflict, Invalid
from provd.domain.hosts import Host, Mac, StaticAddress
from provd.domain.lifecycle import State
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.manual_install import ManualInstall
from provd.domain.text.secrets import Secret
from provd.host_os.restore import network
from provd.provisioning.manual_install.system import InstalledSystem, Run, read_system
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.root_shell import read_as_root
from provd.store import hosts
from provd.store.baremetal import manual_installs
from provd.store.cluster import nodes
from provd.store.database import Db, Store
from provd.system.http.http_client import open_client


@frozen(kw_only=True)
class ManualLogin:
    """A Proxmox VE that you have just installed."""

    address: str
    """The IP address that it has now."""
    fingerprint: Annotated[str, fields.fingerprint]
    """SHA-256 of its certificate. No other machine gets the password."""
    password: Secret
    """Of its root user. provd does not keep it."""


@frozen(kw_only=True)
class ManualSystem:
    """A manually installed system, as provd has read it."""

    fresh: InstalledSystem
    """What the system has reported about itself."""
    system: ManualInstall
    """The record of the system that the operation stores."""
    mac: Mac
    """The MAC address of the NIC that carries its IP address."""
    known_as: str = ""
    """The node or host whose system it is, according to its SSH host key. Empty if there is none."""

    @property
    def release(self) -> str:
        """The system's Proxmox VE release as text, such as `9.1`."""
        return ".".join(map(str, self.fresh.release))

    @property
    def address(self) -> StaticAddress | None:
        """The static address in the system's network configuration, or None if it has none."""
        return network.static_address(self.fresh.network)

    @property
    def disks(self) -> Sequence[Disk]:
        """The machine's disks, each with its contents."""
        held = self.fresh.machine.contents
        return [evolve(disk, contents=tuple(held.get(disk.device, ()))) for disk in self.fresh.disks]

    @property
    def other_disks(self) -> Sequence[Disk]:
        """The disks that do not hold the new system, so its installer has not erased them."""
        return [disk for disk in self.disks if not disk.system]


@frozen(eq=False)
class ManualInstallReader:
    """Reads a manually installed system through its Proxmox VE API, with the root password."""

    config: Config
    server_types: ServerTypes
    store: Store

    @asynccontextmanager
    async def open_shell(self, manual_install: ManualLogin, address: str) -> AsyncIterator[Run]:
        """Log in to the system's API as root, and yield a function that runs shell commands there.

        Raises `Invalid` for a wrong value that the owner has entered, and `ClusterFailed`.
        """
        async with open_client(fingerprint=manual_install.fingerprint) as client:
            root = ApiClient.at(address, self.config.proxmox.api_port, client)
            await log_in(root, manual_install.password, None)
            await root.status()
            yield partial(read_as_root, root)

    async def read(self, manual_install: ManualLogin) -> ManualSystem:
        """Log in to the system that `manual_install` names, and return its description.

        It changes nothing there. Raises `Invalid` for a wrong address, fingerprint or password, and otherwise
        `Conflict`.
        """
        try:
            address = str(await resolve(manual_install.address, self.config.proxmox.api_port))
            async with self.open_shell(manual_install, address) as run:
                return self._target(await read_system(run), address, manual_install.fingerprint)
        except Invalid as exc:
            if exc.field in ("address", "fingerprint", "password"):
                raise Invalid(str(exc), f"onto.{exc.field}") from exc
            cause = "Its user root has a second factor, so that system is not a new installation."
            raise Conflict(cause, advice=["Check the address."]) from exc
        except ClusterFailed as exc:
            advice = "Check the address, and wait until its web interface works."
            raise Conflict(f"provd cannot read the new system: {exc}.", advice=[advice]) from exc

    def _target(self, installed: InstalledSystem, address: str, fingerprint: str) -> ManualSystem:
        """Build the `ManualSystem` from the system's report, and choose its SSH port and management NIC."""
        identity = installed.machine.identity
        usual = self.config.ssh.port
        system = ManualInstall(
            address=address,
            ssh_port=usual if usual in installed.ssh_ports else next(iter(installed.ssh_ports), 22),
            fingerprint=fingerprint,
            machine_id=installed.machine_id,
            host_keys=installed.host_keys,
            machine=identity,
            hardware=Hardware(
                identity="",
                product=identity.product,
                installer=installed.release,
                links=identity.links,
                disks=installed.disks,
                memory_mib=installed.memory_mib,
                gpus=installed.machine.gpus,
            ),
            layout=installed.machine.layout or Layout(),
        )
        cabled = {uplink.card for uplink in network.management_uplinks(installed.network, system.ip)}
        nic = next((link for link in identity.links if link.name in cabled), identity.links[0])
        return ManualSystem(fresh=installed, system=system, mac=nic.mac)

    def for_host(self, target: ManualSystem, host: Host) -> ManualSystem:
        """Return the target with the facts that depend on the host that it is to become.

        These are whether it overrides the disk settings of the server type, whether it resumes a failed
        attempt, and which known machine has its SSH host key.
        """
        chosen = self.server_types.of(host)
        unfinished = self.store.read(lambda db: manual_installs.unfinished(db, host.id))
        system = evolve(
            target.system,
            overrides_type=chosen is not None and bool(chosen.filesystem or chosen.raid or chosen.disks),
            is_resumed=host.state is State.FAILED and target.system.machine_id in unfinished,
        )
        owners = self.store.read(partial(_owners, system, host))
        return evolve(target, system=system, known_as=min(owners, default=""))


def _owners(system: ManualInstall, host: Host, db: Db) -> set[str]:
    """Return the names of the hosts and nodes that have one of the system's SSH host keys.

    For a resumed attempt, `host` is left out: the earlier one can have registered it with these keys, and
    with another name.
    """
    own = hosts.get(db, host.id).hostname if system.is_resumed else ""
    pinned = [(other.hostname, hosts.host_keys(db, other.id)) for other in hosts.everyone(db)]
    pinned += [(node.name.lower(), node.ssh_host_keys) for node in nodes.everyone(db)]
    owners = {name for name, keys in pinned for key in keys if _without_comment(key) in system.host_keys}
    return owners - {own}


def _without_comment(key: str) -> str:
    return " ".join(key.split()[:2])
