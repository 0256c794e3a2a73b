"""Changes what an operator entered about a host. Nothing changes on the machine."""

from collections.abc import Iterator
from typing import Annotated

from attrs import evolve, frozen

from provd.baremetal.installer.plan import check_options
from provd.baremetal.stuck_live_systems import StuckLiveSystems
from provd.config.fields import Disk
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.identity import Identity, parse_label
from provd.domain.cluster.recognition import NodeMachine
from provd.domain.errors import Conflict, Invalid
from provd.domain.hosts import Host, HostId, Mac, StaticAddress, parse_hostname
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, kind_words
from provd.domain.provisioning.boot_mode import BootChoice
from provd.domain.provisioning.declared_options import DHCP, declare, without_system
from provd.provisioning.hosts.allocator import Allocator
from provd.provisioning.hosts.server_type import with_type
from provd.provisioning.preflight import address_conflicts
from provd.proxmox.access import ClusterAccess
from provd.store import hosts, operations, unfinished_steps
from provd.store.baremetal import boot_once, identities
from provd.store.cluster import node_machines
from provd.store.database import Db
from provd.store.guests import infrastructure_guests
from provd.store.host_changes import AppState, Change
from provd.store.host_os import config_backup
from provd.store.updates import rollouts


@frozen(kw_only=True)
class HostEdit:
    """What is left out stays as it is."""

    hostname: Annotated[str, parse_hostname] | None = None
    mac: Mac | None = None
    server_type: str | None = None
    serial: Annotated[Identity, parse_label] | None = None
    """The machine's serial number or UUID. provd then installs no other machine."""
    address: StaticAddress | None = None
    dhcp: bool = False
    """Give up the static address."""
    disks: tuple[Disk, ...] | None = None
    """The disks to install on. An empty list: those of the server type, with its file system."""
    boot_mode: BootChoice | None = None
    """How it boots the installer. provd also forgets that the live system got stuck on it."""


@frozen(kw_only=True, eq=False)
class HostEditor:
    config: Config
    server_types: ServerTypes
    access: ClusterAccess
    app_state: AppState
    stuck_live_systems: StuckLiveSystems

    async def edit(self, host_id: HostId, wanted: HostEdit, by: str) -> Host:
        """Validate and save the requested changes to a host, all or none, and return the host.

        Raises `Invalid` with the field, and `Conflict` if the host is busy.
        """

        def write(change: Change) -> Host:
            db = change.db
            old = hosts.get(db, host_id)
            new = _edited(old, wanted)
            if wanted.server_type and wanted.server_type != old.server_type:
                new = with_type(db, self.server_types, new, self._known(wanted.server_type), Allocator(db))
            new = self._with_boot_mode(new, wanted.boot_mode)
            identity = identities.get(db, host_id)
            changes = list(_differences(old, new))
            if wanted.serial is not None and not identity.is_confirmed_as(wanted.serial):
                changes.append(f"machine {wanted.serial.described}")
                identities.put(db, host_id, evolve(identity, known=wanted.serial, confirmed=True))
            if not changes and new.options == old.options:
                return old
            self._check(db, old, new)
            hosts.rename(db, host_id, new.hostname)
            hosts.set_mac(db, host_id, new.mac)
            hosts.set_server_type(db, host_id, new.server_type)
            hosts.save_declared(db, new)
            message = f"edited by {by}: {'; '.join(changes) or 'options'}"
            change.note(NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host_id))
            return hosts.get(db, host_id)

        host = await self.app_state.change(write)
        if wanted.boot_mode is not None:
            self.stuck_live_systems.forget(host)
        return host

    def _with_boot_mode(self, host: Host, choice: BootChoice | None) -> Host:
        """Return the host with this boot mode. If its type has that too, the host follows the type again."""
        if choice is None:
            return host
        of_type = declare(host, {"boot_mode": None})
        if self.server_types.boot_choice(of_type) is choice:
            return of_type
        return declare(host, {"boot_mode": choice})

    def _known(self, key: str) -> str:
        """Return the key of a server type. Raises `Invalid` if there is no such type."""
        if key not in self.server_types.current:
            known = ", ".join(sorted(self.server_types.current)) or "none"
            raise Invalid(f"there is no server type {key!r}. Known: {known}", "server_type")
        return key

    def _check(self, db: Db, old: Host, new: Host) -> None:
        """Raise `Invalid` if the edited host would clash with another machine or could not be installed.

        It also refuses to rename a node or to make it standalone. Raises `Conflict` if the host is busy.
        """
        _check_idle(db, old)
        others = [other for other in hosts.everyone(db) if other.id != old.id]
        nodes = node_machines.current(db)
        if new.hostname != old.hostname:
            self._check_can_rename(db, old, nodes)
        if (new.hostname, new.mac) != (old.hostname, old.mac):
            _check_unique(new, others)
            _check_is_own_node(old, new, nodes)
        if new.mac != old.mac and boot_once.find(db, old.id) is not None:
            raise Invalid(f"{old.hostname} waits to boot a tool: cancel that first", "mac")
        if new.options.address != old.options.address:
            _check_address(new, others, nodes)
            _check_address_conflicts(db, new, self.config.server.public_url)
        check_options(self.config, self.server_types.current[self._known(new.server_type)], new)
        leaves = self.server_types.is_standalone(new) and not self.server_types.is_standalone(old)
        if leaves and self.access.joins(old) and _node_named_like(old, nodes) is not None:
            raise Invalid(
                f"{old.hostname} is in the cluster, and hosts of the type {new.server_type} are not. "
                "Remove it from the cluster first",
                "server_type",
            )

    def _check_can_rename(self, db: Db, host: Host, nodes: list[NodeMachine]) -> None:
        """Raise `Invalid` if the host is a node of the cluster, or if its last rebuild is not complete.

        provd finds a node, and with it its guests, by the name of the host.
        """
        node = _node_named_like(host, nodes)
        if node is not None:
            is_node = not node.machine.links or node.machine.has(host.mac)
        else:
            is_node = not nodes and host.state is not State.REGISTERED and self.access.joins(host)
        if is_node:
            raise Invalid(
                f"{host.hostname} is in the cluster, and Proxmox VE cannot rename one. Remove it from the "
                "cluster, then add it again under the new name, which erases its system disk",
                "hostname",
            )
        if (
            host.retry_until
            or config_backup.pinned(db, host.id) is not None
            or unfinished_steps.of(db, host.id)
        ):
            raise Invalid(
                f"the last rebuild of {host.hostname} is not complete, and needs this name", "hostname"
            )


def _edited(host: Host, wanted: HostEdit) -> Host:
    """Return a copy of the host with the edited name, MAC address, address and disks.

    Raises `Invalid` if it has both DHCP and an address.
    """
    if wanted.dhcp and wanted.address is not None:
        raise Invalid("choose either DHCP or a static address", "address")
    if wanted.dhcp or wanted.address is not None:
        host = declare(host, {"address": wanted.address or DHCP})
    if wanted.disks is not None:
        host = declare(host, {"disks": wanted.disks or None})
        host = host if wanted.disks else without_system(host)
    return evolve(host, hostname=wanted.hostname or host.hostname, mac=wanted.mac or host.mac)


def _differences(old: Host, new: Host) -> Iterator[str]:
    """Yield a phrase for the log, such as "name a becomes b", for each field that differs."""
    before = _described(old)
    after = _described(new)
    return (f"{name} {before[name]} becomes {after[name]}" for name in before if before[name] != after[name])


def _described(host: Host) -> dict[str, str]:
    """Return the host's editable fields as text, by their labels."""
    address = host.options.address
    otherwise = "from DHCP" if host.options.dhcp or host.ip is None else str(host.ip)
    return {
        "name": host.hostname,
        "MAC address": str(host.mac),
        "server type": host.server_type,
        "address": f"{address.cidr} via {address.gateway} (DNS {address.dns})" if address else otherwise,
        "disks": ", ".join(host.options.disks or ["default"]),
        "boot mode": host.options.boot_mode or "default",
    }


def _node_named_like(host: Host, nodes: list[NodeMachine]) -> NodeMachine | None:
    return next((node for node in nodes if node.is_called(host.hostname)), None)


def _check_idle(db: Db, host: Host) -> None:
    """Raise `Conflict` if the host has an active operation, or still waits in an active rollout."""
    if (busy := operations.busy(db, host)) is not None:
        raise Conflict(busy)
    rollout = rollouts.latest(db)
    if (
        rollout
        and rollout.active
        and any(entry.host_id == host.id and not entry.done for entry in rollout.nodes)
    ):
        page = "Cluster" if rollout.kind is Kind.REBUILD else "Updates"
        raise Conflict(
            f"{host.hostname} waits for its {kind_words(rollout.kind)}: leave it out on the page {page} first"
        )


def _check_unique(host: Host, others: list[Host]) -> None:
    """Raise `Invalid` if another host has the same name or MAC address."""
    for other in others:
        if other.hostname.lower() == host.hostname.lower():
            raise Invalid(f"the name {host.hostname} belongs to the host with {other.mac}", "hostname")
        if other.mac == host.mac:
            raise Invalid(f"{host.mac} belongs to the host {other.hostname}", "mac")


def _check_is_own_node(old: Host, new: Host, nodes: list[NodeMachine]) -> None:
    """Raise `Invalid` if the new MAC address is that of a node with another name, or the reverse.

    Name and NIC must mean one machine. Otherwise provd would check one and erase another.
    """
    field = "hostname" if new.hostname != old.hostname else "mac"
    for node in nodes:
        named = node.is_called(new.hostname)
        has_nic = node.machine.has(new.mac)
        if has_nic and not named:
            raise Invalid(f"{new.mac} is a network card of {node}, and needs its name", field)
        if named and node.machine.links and not has_nic:
            raise Invalid(f"{node} has no network card {new.mac}", field)


def _check_address_conflicts(db: Db, host: Host, public_url: str) -> None:
    """Raise `Invalid` if the host's new static address certainly belongs to provd or to a guest.

    This uses only stored data. The checks of an installation also search for machines that provd does not
    know.
    """
    if (address := host.options.address) is None or address.cidr.ip == host.ip:
        return
    for conflict in address_conflicts.recorded_conflicts(
        address.cidr.ip, [host.mac], infrastructure_guests.get(db), public_url
    ):
        if conflict.is_certain:
            raise Invalid(f"{conflict.address} is the address of {conflict.who}", "address.cidr")


def _check_address(host: Host, others: list[Host], nodes: list[NodeMachine]) -> None:
    """Raise `Invalid` if the host's static address belongs to another host or node."""
    if host.options.address is None:
        return
    wanted = host.options.address.cidr.ip
    for other in others:
        static = other.options.address
        if wanted in (other.ip, static.cidr.ip if static else None, *(other.options.links or ())):
            raise Invalid(f"{wanted} is the address of {other.hostname}", "address.cidr")
    for node in nodes:
        if str(wanted) in node.addresses and not node.is_called(host.hostname):
            raise Invalid(f"{wanted} is the address of {node}", "address.cidr")
