"""Changes what an operator entered about a host. Nothing changes on the machine."""

from collections.abc import Iterator
from typing import Annotated

from attrs import evolve, frozen

from provd.baremetal.stuck_live_systems import StuckLiveSystems
from provd.config.fields import Disk
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.identity import Identity, parse_label
from provd.domain.cluster.recognition import NodeMachine
from provd.domain.errors import Conflict, Invalid
from provd.domain.hosts import Host, HostId, Mac, Membership, StaticAddress, parse_hostname
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, kind_words
from provd.domain.provisioning.boot_mode import BootChoice
from provd.domain.provisioning.declared_options import DHCP, declare, without_system
from provd.domain.versions import check_version
from provd.provisioning.hosts.allocator import Allocator
from provd.provisioning.hosts.host_check import HostCheck, host_version
from provd.provisioning.hosts.server_type import with_type
from provd.proxmox.access import ClusterAccess
from provd.store import hosts, operations, unfinished_steps
from provd.store.baremetal import boot_once, identities
from provd.store.cluster import created_cluster, node_machines
from provd.store.database import Db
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
    cluster: Membership | None = None
    """With `none`, it stays standalone, and provd does not manage it."""


@frozen(kw_only=True, eq=False)
class HostEditor:
    config: Config
    server_types: ServerTypes
    access: ClusterAccess
    app_state: AppState
    stuck_live_systems: StuckLiveSystems

    async def edit(self, host_id: HostId, wanted: HostEdit, by: str, if_match: str | None = None) -> Host:
        """Validate and save the requested changes to a host, all or none, and return the host.

        Raises `Invalid` with the field, and `Conflict` if the host is busy or not of the version `if_match`.
        """

        def write(change: Change) -> Host:
            db = change.db
            old = hosts.get(db, host_id)
            check_version(if_match, host_version(db, old))
            rules = HostCheck(db, self.config, self.server_types)
            new = _edited(old, wanted)
            if wanted.server_type and wanted.server_type != old.server_type:
                new = with_type(
                    db,
                    self.server_types,
                    new,
                    rules.server_type(wanted.server_type).key,
                    Allocator(db, is_free=rules.is_free),
                )
            new = self._with_boot_mode(new, wanted.boot_mode)
            new = declare(new, {"cluster": wanted.cluster}) if wanted.cluster else new
            identity = identities.get(db, host_id)
            changes = list(_differences(old, new))
            serial = None if wanted.serial and identity.is_confirmed_as(wanted.serial) else wanted.serial
            if not changes and serial is None and new.options == old.options:
                return old
            self._check_can_change(db, old, new)
            rules.check(new, old, serial)
            if serial is not None:
                changes.append(f"machine {serial.described}")
                identities.put(db, host_id, evolve(identity, known=serial, confirmed=True))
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

    def _check_can_change(self, db: Db, old: Host, new: Host) -> None:
        """Raise `Invalid` for a change that the host's use rules out, and `Conflict` if it is busy."""
        _check_idle(db, old)
        nodes = node_machines.current(db)
        if new.hostname != old.hostname:
            self._check_can_rename(db, old, nodes)
        if new.mac != old.mac and boot_once.find(db, old.id) is not None:
            raise Invalid(f"{old.hostname} waits to boot a tool: cancel that first", "mac")
        leaves = self.server_types.is_standalone(new) and not self.server_types.is_standalone(old)
        if leaves and (reason := created_cluster.why_needed(db, old)):
            raise Conflict(reason)
        if leaves and self.access.joins(old) and _node_named_like(old, nodes) is not None:
            raise Invalid(
                f"{old.hostname} is in the cluster, and would be standalone after this change. "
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
    if wanted.disks:
        host = declare(host, {"disks": wanted.disks})
    elif wanted.disks is not None:
        # A RAID cannot do without its disks.
        dropped = ("disks", "filesystem", "raid") if len(host.declared.disks or ()) > 1 else ("disks",)
        host = without_system(declare(host, dict.fromkeys(dropped)))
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
