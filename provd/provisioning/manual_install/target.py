"""The system that a request names with `onto`."""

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
from provd.system.http_client import open_client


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
class Target:
    """That system, as provd has read it."""

    fresh: InstalledSystem
    system: ManualInstall
    mac: Mac
    """The network card that carries its address."""
    known_as: str = ""
    """The node or host whose system it is, according to its SSH host key."""

    @property
    def release(self) -> str:
        return ".".join(map(str, self.fresh.release))

    @property
    def address(self) -> StaticAddress | None:
        return network.static_address(self.fresh.network)

    @property
    def disks(self) -> Sequence[Disk]:
        """With their contents."""
        held = self.fresh.machine.contents
        return [evolve(one, contents=tuple(held.get(one.device, ()))) for one in self.fresh.disks]

    @property
    def other_disks(self) -> Sequence[Disk]:
        """Those that its installer has not erased."""
        return [one for one in self.disks if not one.system]


@frozen(eq=False)
class ManualInstallReader:
    config: Config
    server_types: ServerTypes
    store: Store

    @asynccontextmanager
    async def open_shell(self, onto: ManualLogin, address: str) -> AsyncIterator[Run]:
        """Raises `Invalid` for what the owner has entered, and `ClusterFailed`."""
        async with open_client(fingerprint=onto.fingerprint) as client:
            root = ApiClient.at(address, self.config.proxmox.api_port, client)
            await log_in(root, onto.password, None)
            await root.status()
            yield partial(read_as_root, root)

    async def read(self, onto: ManualLogin) -> Target:
        """It changes nothing there. Raises `Invalid` and `Conflict`."""
        try:
            address = str(await resolve(onto.address, self.config.proxmox.api_port))
            async with self.open_shell(onto, address) as run:
                return self._target(await read_system(run), address, onto.fingerprint)
        except Invalid as exc:
            if exc.field in ("address", "fingerprint", "password"):
                raise Invalid(str(exc), f"onto.{exc.field}") from exc
            cause = "Its user root has a second factor, so that system is not a new installation."
            raise Conflict(cause, advice=["Check the address."]) from exc
        except ClusterFailed as exc:
            advice = "Check the address, and wait until its web interface works."
            raise Conflict(f"provd cannot read the new system: {exc}.", advice=[advice]) from exc

    def _target(self, fresh: InstalledSystem, address: str, fingerprint: str) -> Target:
        identity, usual = fresh.machine.identity, self.config.ssh.port
        system = ManualInstall(
            address=address,
            ssh_port=usual if usual in fresh.ssh_ports else next(iter(fresh.ssh_ports), 22),
            fingerprint=fingerprint,
            machine_id=fresh.machine_id,
            host_keys=fresh.host_keys,
            machine=identity,
            hardware=Hardware(
                identity="",
                product=identity.product,
                installer=fresh.release,
                links=identity.links,
                disks=fresh.disks,
                memory_mib=fresh.memory_mib,
            ),
            layout=fresh.machine.layout or Layout(),
        )
        cabled = {one.card for one in network.management_uplinks(fresh.network, system.ip)}
        card = next((one for one in identity.links if one.name in cabled), identity.links[0])
        return Target(fresh=fresh, system=system, mac=card.mac)

    def for_host(self, target: Target, host: Host) -> Target:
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
    """An earlier attempt can have registered `host` with these keys, and with another name."""
    own = hosts.get(db, host.id).hostname if system.is_resumed else ""
    pinned = [(one.hostname, hosts.host_keys(db, one.id)) for one in hosts.everyone(db)]
    pinned += [(one.name.lower(), one.ssh_host_keys) for one in nodes.everyone(db)]
    return {
        name for name, keys in pinned for key in keys if " ".join(key.split()[:2]) in system.host_keys
    } - {own}
